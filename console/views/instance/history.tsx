/** The history of an instance. Choosing an entry shows the diagram as it was then. */
import { useEffect, useRef, useState } from 'preact/hooks';
import { get, path, withQuery } from '../../api/client.ts';
import type { NameOf } from '../../api/models.ts';
import type { HistoryEntry, InstanceDetail, Page } from '../../api/responses.ts';
import { useLoad, type Resource } from '../../api/use-api.ts';
import { formatDuration, formatInstant } from '../../components/format.ts';
import { IconButton } from '../../components/icon.tsx';
import { Card } from '../../components/layout.tsx';
import { Loaded } from '../../components/loaded.tsx';
import { Json } from '../../components/values.tsx';
import { linkWith, navigate } from '../../shell/location.ts';
import { describeEntry } from './describe-entry.ts';

type HistoryPage = Page<'entries', HistoryEntry>;
export type LoadedHistory = Resource<HistoryPage> & { loadMore: () => void };

export function useHistory({ id }: InstanceDetail): LoadedHistory {
  const [pageCount, setPageCount] = useState(1);
  const history = useLoad(`${id} ${pageCount}`, async () => {
    let all: HistoryPage = { entries: [], nextCursor: null };
    for (let count = 0; count === 0 || (count < pageCount && all.nextCursor !== null); count++) {
      const page = await get<HistoryPage>(
        withQuery(path`/sutra/instances/${id}/history`, { cursor: all.nextCursor }),
      );
      all = { entries: [...all.entries, ...page.entries], nextCursor: page.nextCursor };
    }
    return all;
  });
  return { ...history, loadMore: () => setPageCount(pageCount + 1) };
}

interface HistoryProps {
  history: LoadedHistory;
  step: number | null;
  nameOf: NameOf;
  startedAt: string;
}

function goTo(step: number | null | undefined): void {
  navigate(linkWith({ step }), true);
}

/** In these pairs of events at one element, the second implies the first, which is not listed. The next set is the reverse. */
const IMPLIED_BY_NEXT = new Set(['entered completed', 'entered sent', 'entered decided', 'sent taskParked']);
const IMPLIED_BY_PREVIOUS = new Set(['taskCompleted messageReceived']);

/** Returns the history entries to list. It omits redundant entries, and sequence flows, which only the diagram shows. */
function listedSteps(entries: readonly HistoryEntry[]) {
  const pairAt = (index: number): string => {
    const [first, second] = [entries[index], entries[index + 1]];
    return first && first.elementId === second?.elementId ? `${first.event} ${second.event}` : '';
  };
  const isListed = (event: string, index: number): boolean =>
    event !== 'flowTaken' &&
    event !== 'exited' &&
    !IMPLIED_BY_NEXT.has(pairAt(index)) &&
    !IMPLIED_BY_PREVIOUS.has(pairAt(index - 1));
  return entries.flatMap((entry, index) =>
    isListed(entry.event, index) ? [{ entry, step: index + 1 }] : [],
  );
}

export function Stepper({ history, step }: Pick<HistoryProps, 'history' | 'step'>) {
  const steps = listedSteps(history.data?.entries ?? []).map((each) => each.step);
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

export function History({ history, step, nameOf, startedAt }: HistoryProps) {
  const list = useRef<HTMLOListElement>(null);
  useEffect(() => {
    const row = list.current?.querySelector<HTMLElement>(step === null ? 'li:last-child' : '.is-current');
    if (row) list.current?.scrollTo({ top: row.offsetTop - list.current.clientHeight / 2 });
  }, [step, history.data === undefined]);
  return (
    <Card title="History">
      <Loaded of={history}>
        {({ entries, nextCursor }) => (
          <ol class="timeline" ref={list}>
            {listedSteps(entries).map(({ entry, step: own }) => {
              const { text, tone } = describeEntry(entry);
              return (
                <li class={own === step ? `${tone} is-current` : tone}>
                  <button
                    type="button"
                    aria-pressed={own === step}
                    onClick={() => goTo(own === step ? null : own)}
                  >
                    <span>
                      {entry.elementId !== null && (
                        <strong>{nameOf(entry.elementId, entry.calledProcessId)} </strong>
                      )}
                      <span class={entry.elementId === null ? undefined : 'muted'}>{text}</span>
                    </span>
                    <time class="muted" title={formatInstant(entry.at)}>
                      +{formatDuration(Date.parse(entry.at) - Date.parse(startedAt))}
                    </time>
                  </button>
                  {own === step && Object.keys(entry.detail).length > 0 && <Json value={entry.detail} />}
                </li>
              );
            })}
            {nextCursor !== null && (
              <li class="warn">
                <button type="button" onClick={history.loadMore}>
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
