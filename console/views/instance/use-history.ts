/** Loads the history of an instance page by page, and sorts it into the steps that its author wrote. */
import { useMemo, useRef, useState } from 'preact/hooks';
import type { Visit } from '../../../history/open-visits.ts';
import {
  processesIn,
  readOutlines,
  shownEntries,
  type Outlines,
  type ShownEntry,
} from '../../../history/shown-entries.ts';
import { hasLine } from '../../../history/step-lines.ts';
import { visitsOf } from '../../../history/visits.ts';
import { get, path, withQuery } from '../../api/client.ts';
import { loadOnce } from '../../api/models.ts';
import type { HistoryEntry, InstanceDetail, Page } from '../../api/responses.ts';
import { useLoad, type Resource } from '../../api/use-api.ts';

type HistoryPage = Page<'entries', HistoryEntry>;

export interface ShownHistory {
  readonly entries: readonly ShownEntry[];
  /** The visits that have a line. */
  readonly steps: readonly Visit[];
  /** The history has been read to its end. */
  readonly isWhole: boolean;
}

export type LoadedHistory = Resource<ShownHistory> & { loadMore: () => void };

export function useHistory(instance: InstanceDetail): LoadedHistory {
  const { id, openTasks } = instance;
  const [pageCount, setPageCount] = useState(1);
  const { data, error } = useLoad(`${id} ${pageCount}`, () => readPages(id, pageCount));
  const outlines = useOutlines(instance, data?.entries);
  const shown = useMemo(() => {
    if (data === undefined || outlines === undefined) return undefined;
    const isWhole = data.nextCursor === null;
    const entries = shownEntries(data.entries, instance, outlines);
    return { entries, steps: visitsOf(entries, isWhole ? openTasks : []).filter(hasLine), isWhole };
  }, [data, outlines, instance]);
  return { data: shown, error, loadMore: () => setPageCount(pageCount + 1) };
}

async function readPages(id: string, pageCount: number): Promise<HistoryPage> {
  let all: HistoryPage = { entries: [], nextCursor: null };
  for (let count = 0; count === 0 || (count < pageCount && all.nextCursor !== null); count++) {
    const page = await get<HistoryPage>(
      withQuery(path`/sutra/instances/${id}/history`, { cursor: all.nextCursor }),
    );
    all = { entries: [...all.entries, ...page.entries], nextCursor: page.nextCursor };
  }
  return all;
}

/** The outlines that are there stay while that of a newly called process is loaded. One that cannot be loaded is left out. */
function useOutlines(
  instance: InstanceDetail,
  entries: readonly HistoryEntry[] | undefined,
): Outlines | undefined {
  const places = entries === undefined ? null : processesIn(entries, instance);
  const read = () => readOutlines(places ?? [], (url) => loadOnce(url).catch(() => null));
  const latest = useRef<Outlines | undefined>(undefined);
  latest.current = useLoad(places && places.join(' '), read, 'never').data ?? latest.current;
  return latest.current;
}
