/** The history of an instance, by its steps or entry by entry. Choosing a line unfolds it, and shows the diagram as it was then. */
import type { ComponentChildren } from 'preact';
import { useEffect, useRef, useState } from 'preact/hooks';
import type { EventTone } from '../../../history/history-sentences.ts';
import type { Visit } from '../../../history/open-visits.ts';
import type { ShownEntry } from '../../../history/shown-entries.ts';
import { lineOf } from '../../../history/step-lines.ts';
import type { InstanceDetail } from '../../api/responses.ts';
import { formatDuration, formatInstant } from '../../components/format.ts';
import { IconButton } from '../../components/icon.tsx';
import { Card, Tabs } from '../../components/layout.tsx';
import { Loaded } from '../../components/loaded.tsx';
import { Json } from '../../components/values.tsx';
import { linkWith, navigate, query } from '../../shell/location.ts';
import { describeEntry, oneLineJson } from './describe-entry.ts';
import { entryName, StepDetails, StepWords } from './step-details.tsx';
import type { LoadedHistory, ShownHistory } from './use-history.ts';

const VIEWS = [
  ['', 'Steps'],
  ['entries', 'All entries'],
] as const;

/** More lines would make the page slow. */
const LINES_AT_ONCE = 500;

interface HistoryProps {
  instance: InstanceDetail;
  history: LoadedHistory;
  /** The number of the chosen entry, or of the entry with which the chosen step began. */
  step: number | null;
}

function goTo(step: number | null | undefined): void {
  navigate(linkWith({ step }), true);
}

function listed(history: ShownHistory | undefined): readonly (Visit | ShownEntry)[] {
  return (query()['history'] === 'entries' ? history?.entries : history?.steps) ?? [];
}

export function Stepper({ history, step }: Pick<HistoryProps, 'history' | 'step'>) {
  const steps = listed(history.data).map(({ number }) => number);
  const before = steps.findLast((each) => each < (step ?? Infinity));
  return (
    <div class="row stepper">
      <IconButton
        name="left"
        label="Previous step"
        isDisabled={before === undefined}
        onClick={() => goTo(before)}
      />
      <input
        type="range"
        aria-label="Step of the history"
        min={0}
        max={steps.length}
        value={step === null ? steps.length : steps.findLastIndex((each) => each <= step)}
        onInput={({ currentTarget }) => goTo(steps[currentTarget.valueAsNumber])}
      />
      <IconButton
        name="right"
        label="Next step"
        isDisabled={step === null}
        onClick={() => goTo(steps.find((each) => each > (step ?? 0)))}
      />
      <button type="button" class="quiet" disabled={step === null} onClick={() => goTo(null)}>
        Now
      </button>
    </div>
  );
}

export function History({ instance, history, step }: HistoryProps) {
  const list = useRef<HTMLOListElement>(null);
  const [wantedCount, setWantedCount] = useState(LINES_AT_ONCE);
  const all = listed(history.data);
  const count = Math.max(wantedCount, all.findIndex(({ number }) => number === step) + 1);
  useEffect(() => {
    const row = list.current?.querySelector<HTMLElement>(
      step === null ? ':scope > :last-child' : '.is-current',
    );
    // An unfolded line can be nearly as high as the list.
    if (row) list.current?.scrollTo({ top: row.offsetTop - list.current.clientHeight / 6 });
  }, [step, all.length === 0, query()['history']]);
  const showMore = () => (all.length > count ? setWantedCount(count + LINES_AT_ONCE) : history.loadMore());
  return (
    <Card title="History" actions={<Tabs name="history" label="Detail of the history" tabs={VIEWS} />}>
      <Loaded of={history}>
        {(data) => (
          <ol class="timeline" ref={list}>
            {all.slice(0, count).map((each) => {
              const place = { instance, number: each.number, isCurrent: each.number === step };
              return 'event' in each ? (
                <EntryLine {...place} entry={each} />
              ) : (
                <StepLine {...place} visit={each} history={data} />
              );
            })}
            {(all.length > count || !data.isWhole) && (
              <li class="warn">
                <button type="button" onClick={showMore}>
                  The history and the path continue. Load more
                </button>
              </li>
            )}
          </ol>
        )}
      </Loaded>
    </Card>
  );
}

interface LinePlace {
  instance: InstanceDetail;
  number: number;
  isCurrent: boolean;
}

function StepLine({ visit, history, ...place }: LinePlace & { visit: Visit; history: ShownHistory }) {
  const line = lineOf(visit, oneLineJson, history.isWhole);
  return (
    <Line
      {...place}
      tone={line.tone}
      atMs={visit.fromMs}
      words={<StepWords line={line} hasPreview={!place.isCurrent} />}
    >
      {place.isCurrent && <StepDetails instanceId={place.instance.id} visit={visit} history={history} />}
    </Line>
  );
}

function EntryLine({ entry, ...place }: LinePlace & { entry: ShownEntry }) {
  const { text, tone } = describeEntry(entry);
  const line = { name: entryName(entry), notes: [], text, preview: '' };
  return (
    <Line {...place} tone={tone} atMs={Date.parse(entry.at)} words={<StepWords line={line} />}>
      {place.isCurrent && Object.keys(entry.detail).length > 0 && <Json value={entry.detail} />}
    </Line>
  );
}

function Line(
  props: LinePlace & { tone: EventTone; atMs: number; words: ComponentChildren; children: ComponentChildren },
) {
  const { instance, number, isCurrent, tone, atMs } = props;
  return (
    <li class={isCurrent ? `${tone} is-current` : tone}>
      <button type="button" aria-expanded={isCurrent} onClick={() => goTo(isCurrent ? null : number)}>
        {props.words}
        <time class="muted" title={formatInstant(atMs)}>
          +{formatDuration(atMs - Date.parse(instance.createdAt))}
        </time>
      </button>
      {props.children}
    </li>
  );
}
