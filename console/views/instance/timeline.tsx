/** Shows where an instance's time went, with a bar for each step. */
import { useState } from 'preact/hooks';
import { barsOf, type Bar, type Phase } from '../../../base/operate/timeline-bars.ts';
import { engineNowMs } from '../../api/engine-time.ts';
import type { InstanceDetail } from '../../api/responses.ts';
import { Legend } from '../../components/charts.tsx';
import { formatInstant, formatMeasured, plural, sum } from '../../components/format.ts';
import { Card } from '../../components/layout.tsx';
import type { LoadedHistory } from './history.tsx';
import type { Processes } from './processes.ts';

const PHASES = {
  waiting: { label: 'Waiting for a worker', tone: 'info' },
  working: { label: 'Working', tone: 'good' },
  retrying: { label: 'Failures and retries', tone: 'warn' },
  stuck: { label: 'Stuck', tone: 'bad' },
} as const satisfies Record<Phase, object>;

const ROWS_AT_ONCE = 200;

const MOMENTS = new Set(['startEvent', 'endEvent', 'boundaryEvent']);

interface Axis {
  readonly fromMs: number;
  readonly toMs: number;
}

export function Timeline(props: { instance: InstanceDetail; history: LoadedHistory; processes: Processes }) {
  const { instance, history, processes } = props;
  const [rowCount, setRowCount] = useState(ROWS_AT_ONCE);
  const { entries = [], nextCursor = null } = history.data ?? {};
  const isWhole = nextCursor === null;
  const lastMs = Date.parse(entries.at(-1)?.at ?? instance.createdAt);
  const toMs = isWhole && instance.endedAt === null ? Math.max(lastMs, engineNowMs()) : lastMs;
  const axis = { fromMs: Date.parse(instance.createdAt), toMs };
  const bars = barsOf(entries, isWhole ? instance : { ...instance, openTasks: [] }, toMs).filter((bar) =>
    isStep(bar, processes),
  );
  if (bars.length === 0) return null;
  const showMore = () => (bars.length > rowCount ? setRowCount(rowCount + ROWS_AT_ONCE) : history.loadMore());
  return (
    <Card
      title="Timeline"
      actions={<Legend items={[...Object.values(PHASES), { label: 'Other time', tone: 'neutral' }]} />}
    >
      <div class="gantt" role="group" aria-label="Timeline" tabIndex={0}>
        <div class="gantt-row gantt-axis muted">
          <span>Step</span>
          <div>
            {[0, 1, 2, 3].map((quarter) => (
              <span>{quarter === 0 ? '0' : formatMeasured(((toMs - axis.fromMs) * quarter) / 4)}</span>
            ))}
          </div>
          <span>Duration</span>
        </div>
        {bars.slice(0, rowCount).map((bar) => (
          <Row bar={bar} axis={axis} name={processes.nameOf(bar.elementId, bar.processId)} />
        ))}
        {(bars.length > rowCount || !isWhole) && (
          <button type="button" class="quiet" onClick={showMore}>
            Show later steps
          </button>
        )}
      </div>
    </Card>
  );
}

/** Hidden frames and a block's iterations get no bar, and neither do blocks, starts and ends that took no time. */
function isStep({ elementId, processId, iteration, fromMs, toMs }: Bar, { elementOf }: Processes): boolean {
  const { kind = '', isHidden = false } = elementOf(elementId, processId) ?? {};
  if (kind === 'subProcess') return !isHidden && iteration === undefined && toMs !== fromMs;
  return toMs !== fromMs || !(isHidden || MOMENTS.has(kind));
}

function Row({ bar, axis, name }: { bar: Bar; axis: Axis; name: string }) {
  const whole = { fromMs: bar.fromMs, toMs: bar.toMs ?? axis.toMs };
  const share = (ms: number): string => `${(100 * Math.max(0, ms)) / Math.max(1, axis.toMs - axis.fromMs)}%`;
  const place = ({ fromMs, toMs }: Axis) => ({
    left: share(fromMs - axis.fromMs),
    width: share(toMs - fromMs),
  });
  const phases = Object.entries(PHASES).flatMap(([phase, { label }]) => {
    const ms = sum(bar.spans.filter((span) => span.phase === phase).map(({ fromMs, toMs }) => toMs - fromMs));
    return ms > 0 ? [`${label}: ${formatMeasured(ms)}`] : [];
  });
  const description = [`Began ${formatInstant(bar.fromMs)}`, ...phases].join('\n');
  const notes = [
    bar.iteration !== undefined && `iteration ${bar.iteration}`,
    bar.attempts > 1 && plural(bar.attempts, 'attempt'),
    bar.isInterrupted && 'interrupted',
  ];
  return (
    <div class="gantt-row">
      <span>
        {name} <small class="muted">{notes.filter(Boolean).join(', ')}</small>
      </span>
      <div class="gantt-track" role="img" title={description} aria-label={description}>
        <i class="neutral" style={place(whole)} />
        {bar.spans.map((span) => (
          <i class={PHASES[span.phase].tone} style={place(span)} />
        ))}
      </div>
      <span>
        {formatMeasured(whole.toMs - whole.fromMs)} {bar.toMs === null && <small class="muted">so far</small>}
      </span>
    </div>
  );
}
