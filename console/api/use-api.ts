/** Hooks that load data and keep it current. */
import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import { apiEvents, get } from './client.ts';

export interface Resource<Data> {
  /** The last loaded data stays when a later load fails. */
  readonly data: Data | undefined;
  readonly error: Error | undefined;
}

/** This says when data is loaded again. `live` reloads it at intervals and after each command. */
type Updates = 'live' | 'after-commands' | 'never';

const POLL_MS = 2_000;
/** After this time, the page of a new address has been rendered. */
const RENDER_MS = 50;
/** The next load waits this many times as long as the last one took, so that a slow database is left alone. */
const BACKOFF_FACTOR = 10;

export function asError(thrown: unknown): Error {
  return thrown instanceof Error ? thrown : new Error(String(thrown));
}

/** Loads data when `key` changes, and again while the page is visible. If `key` is null, nothing is loaded. */
export function useLoad<Data>(
  key: string | null,
  load: () => Promise<Data>,
  updates: Updates = 'live',
): Resource<Data> {
  const [state, setState] = useState<Resource<Data> & { key: string }>();
  const page = useRef('');
  page.current = location.pathname;
  // The request starts before the browser lays out and paints, so that the engine works meanwhile.
  useLayoutEffect(() => {
    if (key === null) return undefined;
    let timer: number | undefined;
    let latest = 0;
    let hasFailed = false;
    const run = async (): Promise<void> => {
      clearTimeout(timer);
      if (latest > 0 && document.hidden) return;
      // After a deletion the console opens another page, and must not request the deleted item again. A list may stay on it.
      if (latest > 0 && location.pathname !== page.current) {
        timer = setTimeout(again, RENDER_MS);
        return;
      }
      const own = ++latest;
      const startedAt = performance.now();
      const result = await load().then(
        (data) => ({ data, error: undefined }),
        (thrown: unknown) => ({ error: asError(thrown) }),
      );
      if (own !== latest) return;
      hasFailed = result.error !== undefined;
      setState((before) => ({ key, data: before?.key === key ? before.data : undefined, ...result }));
      if (updates === 'live')
        timer = setTimeout(again, Math.max(POLL_MS, BACKOFF_FACTOR * (performance.now() - startedAt)));
    };
    const again = (): void => void run();
    const listening = new AbortController();
    apiEvents.addEventListener('resumed', () => hasFailed && again(), listening);
    if (updates !== 'never') {
      apiEvents.addEventListener('changed', again, listening);
      document.addEventListener('visibilitychange', again, listening);
    }
    again();
    return () => {
      latest = NaN;
      clearTimeout(timer);
      listening.abort();
    };
  }, [key]);
  return state?.key === key ? state : { data: undefined, error: undefined };
}

export function useApi<Data>(url: string | null, updates: Updates = 'live'): Resource<Data> {
  return useLoad(url, () => get<Data>(url ?? ''), updates);
}
