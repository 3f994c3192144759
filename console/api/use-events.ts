/** Follows the events of an instance while its page is visible. A browser has few connections to a host, so a hidden tab holds none. */
import { useEffect } from 'preact/hooks';
import { openStream, path, withQuery } from './client.ts';
import { parseJson } from './json.ts';
import type { StreamEvent } from './responses.ts';

const RECONNECT_MS = 2_000;
/** The stream begins with this many of the latest turns, because a long loop may have written millions. */
const TURNS = 200;
const DATA = 'data: ';

/** Calls `onEvents` with each group of events that arrives. */
export function useEvents(id: string, onEvents: (events: readonly StreamEvent[]) => void): void {
  useEffect(() => {
    let last: StreamEvent | undefined;
    let connection: AbortController | undefined;
    let timer: number | undefined;
    const connect = (): void => {
      clearTimeout(timer);
      connection?.abort();
      if (document.hidden || last?.type === 'ended') return;
      const { signal } = (connection = new AbortController());
      const url = withQuery(path`/sutra/events/${id}`, { turns: TURNS, after: last?.id });
      const take = (events: readonly StreamEvent[]): void => {
        last = events.at(-1);
        onEvents(events);
      };
      // The page's own requests report an outage or a refusal.
      void readEvents(url, signal, take)
        .catch(() => true)
        .then((mayGoOn) => {
          if (mayGoOn && !signal.aborted) timer = setTimeout(connect, RECONNECT_MS);
        });
    };
    document.addEventListener('visibilitychange', connect);
    connect();
    return () => {
      document.removeEventListener('visibilitychange', connect);
      clearTimeout(timer);
      connection?.abort();
    };
  }, [id]);
}

/** Reads one response to its end, and returns whether another request may bring more. */
async function readEvents(
  url: string,
  signal: AbortSignal,
  take: (events: readonly StreamEvent[]) => void,
): Promise<boolean> {
  const { status, body } = await openStream(url, signal);
  if (status !== 200 || body === null) return status === 401 || status === 429 || status >= 500;
  const reader = body.pipeThrough(new TextDecoderStream()).getReader();
  for (let rest = ''; ;) {
    const { value, done } = await reader.read();
    if (done) return true;
    const lines = (rest + value).split('\n');
    rest = lines.pop() ?? '';
    const events = lines
      .filter((line) => line.startsWith(DATA))
      .map((line) => parseJson(line.slice(DATA.length)));
    if (events.length > 0) take(events as StreamEvent[]);
  }
}
