/** Shows where an instance's time went, with a bar for each step. */
import { useState } from 'preact/hooks';
import type { Visit } from '../../../history/open-visits.ts';
import { notesOf, stepName } from '../../../history/step-lines.ts';
import { barOf, type Phase } from '../../../history/timeline-bars.ts';
import { engineNowMs } from '../../api/engine-time.ts';
import type { InstanceDetail } from '../../api/responses.ts';
import { Legend } from '../../components/charts.tsx';
import { formatInstant, formatMeasured, plural, sum } from '../../components/format.ts';
import { Card } from '../../components/layout.tsx';
import { oneLineJson } from './describe-entry.ts';
import type { LoadedHistory } from './use-history.ts';

const PHASES = {
  waiting: { label: 'Waiting for a worker', tone: 'info' },
  person: { label: 'Waiting for a person', tone: 'info' },
  event: { label: 'Waiting for a timer or an event', tone: 'info' },
  answer: { label: 'Waiting for an answer', tone: 'info' },
  working: { label: 'Working', tone: 'good' },
  retrying: { label: 'Failures and retries', tone: 'warn' },
  stuck: { label: 'Stuck', tone: 'bad' },
} as const satisfies Record<Phase, object>;

const LEGEND = [
  { label: 'Waiting', tone: 'info' },
  PHASES.working,
  PHASES.retrying,
  PHASES.stuck,
  { label: 'Other time', tone: 'neutral' },
] as const;

const ROWS_AT_ONCE = 200;

const MOMENTS = /^(?:startEvent|endEvent|boundaryEvent|subProcess)$|Gateway$/;

interface Axis {
  readonly fromMs: number;
  readonly toMs: number;
}

export function Timeline({ instance, history }: { instance: InstanceDetail; history: LoadedHistory }) {
  const [rowCount, setRowCount] = useState(ROWS_AT_ONCE);
  const { entries = [], steps = [], isWhole = true } = history.data ?? {};
  const lastMs = Date.parse(entries.at(-1)?.at ?? instance.createdAt);
  const toMs = isWhole && instance.endedAt === null ? Math.max(lastMs, engineNowMs()) : lastMs;
  const axis = { fromMs: Date.parse(instance.createdAt), toMs };
  const bars = steps.filter(hasBar);
  if (bars.length === 0) return null;
  const showMore = () => (bars.length > rowCount ? setRowCount(rowCount + ROWS_AT_ONCE) : history.loadMore());
  return (
    <Card title="Timeline" actions={<Legend items={LEGEND} />}>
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
        {bars.slice(0, rowCount).map((visit) => (
          <Row visit={visit} axis={axis} />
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

/** Blocks, choices, starts, ends and the beginnings of handlers get no bar if they took no time. */
function hasBar({ elementId, element, fromMs, toMs }: Visit): boolean {
  return elementId !== null && (toMs !== fromMs || !MOMENTS.test(element?.kind ?? ''));
}

function Row({ visit, axis }: { visit: Visit; axis: Axis }) {
  const bar = barOf(visit, axis.toMs);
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
    ...notesOf(visit, oneLineJson),
    bar.attempts > 1 && plural(bar.attempts, 'attempt'),
    visit.isInterrupted && 'interrupted',
  ];
  return (
    <div class="gantt-row">
      <span>
        {stepName(visit)} <small class="muted">{notes.filter(Boolean).join(', ')}</small>
      </span>
      <div class="gantt-track" role="img" title={description} aria-label={description}>
        <i class="neutral" style={place(bar)} />
        {bar.spans.map((span) => (
          <i class={PHASES[span.phase].tone} style={place(span)} />
        ))}
      </div>
      <span>
        {formatMeasured(bar.toMs - bar.fromMs)} {bar.isOpen && <small class="muted">so far</small>}
      </span>
    </div>
  );
}
