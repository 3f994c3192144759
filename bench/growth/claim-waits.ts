/** What the slowest fetches waited for, from samples of `pg_stat_activity`. */
import { setTimeout as sleep } from 'node:timers/promises';
import { withClient, type OwnDatabase } from '../engine-process.ts';

const SAMPLE_EVERY_MS = 20;

export interface WaitSample {
  /** As `Date.now`. */
  readonly atMs: number;
  /** The claim's wait event, and the server's background work at that moment. */
  readonly text: string;
}

const SAMPLE = `
SELECT concat_ws(' + ',
  coalesce(min(coalesce(wait_event, 'running')) FILTER (WHERE query LIKE '%pair (channel%'), 'no claim in the database'),
  string_agg(DISTINCT regexp_replace(query, '\\(.*\\) |public\\.', '', 'g'), ' + ') FILTER (WHERE query ~ '^(autovacuum|VACUUM)'),
  min('checkpoint ' || coalesce(wait_event, 'running')) FILTER (WHERE backend_type = 'checkpointer')) AS text
FROM pg_stat_activity
WHERE pid <> pg_backend_pid()
  AND (state = 'active' AND datname = current_database()
    OR backend_type = 'checkpointer' AND wait_event IS DISTINCT FROM 'CheckpointerMain')`;

/** Takes samples for as long as `work` runs. */
export function withWaitSamples<Result>(
  database: OwnDatabase,
  work: () => Promise<Result>,
): Promise<[Result, WaitSample[]]> {
  return withClient(database.url, (client) => {
    const done = new AbortController();
    const sample = async (): Promise<WaitSample[]> => {
      const samples: WaitSample[] = [];
      while (!done.signal.aborted) {
        const atMs = Date.now();
        const { rows } = await client.query<{ text: string }>({ name: 'sample', text: SAMPLE });
        samples.push({ atMs, text: rows[0]?.text ?? '' });
        await sleep(SAMPLE_EVERY_MS);
      }
      return samples;
    };
    return Promise.all([work().finally(() => done.abort()), sample()]);
  });
}

/** The commonest samples within the intervals, with their counts. */
export function waitsText(
  samples: readonly WaitSample[],
  intervals: readonly (readonly [fromMs: number, toMs: number])[],
): string {
  const counts = new Map<string, number>();
  for (const { atMs, text } of samples) {
    if (intervals.some(([fromMs, toMs]) => atMs >= fromMs && atMs <= toMs))
      counts.set(text, (counts.get(text) ?? 0) + 1);
  }
  const commonest = [...counts].sort(([, left], [, right]) => right - left).slice(0, 5);
  return commonest.map(([text, count]) => `${String(count)} x ${text}`).join('; ');
}
