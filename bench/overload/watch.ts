/** Samples the engine during an overload, and measures how soon it recovers. */
import { setTimeout as sleep } from 'node:timers/promises';
import { residentBytes } from '../harness/cpu.ts';
import { readMetrics, type EngineProcess } from '../harness/engine-process.ts';
import { HttpClient } from '../harness/http-client.ts';
import type { Report } from '../harness/report.ts';
import { mean, quantile } from '../harness/statistics.ts';

/** Samples the engine's memory and metrics once a second, until `load` settles. */
export async function watchEngine(
  report: Report,
  engine: EngineProcess,
  load: Promise<unknown>,
): Promise<void> {
  const memoryMb: number[] = [];
  const turnsInFlight: number[] = [];
  const metricsMs: number[] = [];
  const sample = async (): Promise<void> => {
    memoryMb.push(residentBytes(engine.pid) / 2 ** 20);
    const startedAt = performance.now();
    const total = await readMetrics(engine.url);
    metricsMs.push(performance.now() - startedAt);
    turnsInFlight.push(total('sutra_turns_in_flight'));
  };
  const timer = setInterval(() => {
    sample().catch((error: unknown) => report.note(`a sample is missing: ${String(error)}`));
  }, 1000);
  await load.finally(() => clearInterval(timer));
  report.record('most turns in flight', quantile(turnsInFlight, 1));
  report.recordLatencies('/metrics', metricsMs);
  report.record('peak memory, MB', quantile(memoryMb, 1));
  const quarter = Math.floor(memoryMb.length / 4);
  if (quarter < 2) return;
  const growth = mean(memoryMb.slice(-quarter)) / mean(memoryMb.slice(-2 * quarter, -quarter));
  report.record('memory, last quarter / third quarter', growth, { atMost: 1.1 });
}

const GOOD_PROBE_MS = 50;
const RECOVERY_TIMEOUT_MS = 30_000;
const PROBE_EVERY_MS = 50;
/** The engine has recovered after this many good probes in a row, which take one second. */
const GOOD_IN_A_ROW = 20;

/** Sends an order every 50 ms until a second's worth is accepted quickly. Returns the ids of the instances that they started. */
export async function probeUntilRecovered(report: Report, url: string): Promise<string[]> {
  const client = new HttpClient(url, 200);
  const startedAt = performance.now();
  const sent: { readonly at: number; isGood: boolean | null }[] = [];
  const instanceIds: string[] = [];
  const open = new Set<Promise<void>>();
  const probe = async (entry: (typeof sent)[number], number: number): Promise<void> => {
    const answer = await client
      .post('/channels/bench-orders', `{"orderId":"probe-${String(number)}","amount":129.5,"country":"DE"}`)
      .catch(() => null);
    const ms = performance.now() - entry.at;
    if (answer?.status === 202)
      instanceIds.push((JSON.parse(answer.text) as { instanceId: string }).instanceId);
    entry.isGood = answer?.status === 202 && ms <= GOOD_PROBE_MS;
  };
  let recoveredMs: number | null = null;
  while (recoveredMs === null && performance.now() - startedAt < RECOVERY_TIMEOUT_MS) {
    const entry = { at: performance.now(), isGood: null };
    sent.push(entry);
    const answered = probe(entry, sent.length).finally(() => open.delete(answered));
    open.add(answered);
    await sleep(PROBE_EVERY_MS);
    recoveredMs = goodSince(sent, startedAt);
  }
  await Promise.all(open);
  client.close();
  if (recoveredMs === null) report.fail(`the engine did not recover within ${RECOVERY_TIMEOUT_MS} ms`);
  else report.record('recovered after, ms', recoveredMs, { atMost: 5000 });
  return instanceIds;
}

function goodSince(
  sent: readonly { readonly at: number; readonly isGood: boolean | null }[],
  startedAt: number,
): number | null {
  const lastBad = sent.findLastIndex(({ isGood }) => isGood === false);
  const after = sent.slice(lastBad + 1);
  const answered = after.findIndex(({ isGood }) => isGood === null);
  const good = answered === -1 ? after.length : answered;
  const first = after[0];
  return good >= GOOD_IN_A_ROW && first !== undefined ? first.at - startedAt : null;
}
