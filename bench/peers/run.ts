/** `npm run bench:peers` compares Sutra with other durable engines and queues, in turn, on one PostgreSQL server. */
import { withCleanup } from '../harness/cleanup.ts';
import { findServer } from '../harness/database.ts';
import { runBenchmark, type Report } from '../harness/report.ts';
import { mean, median } from '../harness/statistics.ts';
import { makePeer } from './make-peer.ts';
import { overridesFor, readOptions } from './options.ts';
import type { Peer } from './peer.ts';
import { settingsOf } from './settings.ts';
import { perSecond, rateFigure, recordUsage } from './usage.ts';

const SLICE_SECONDS = 0.5;
/** The peers also warm up in turn, because V8 discards the compiled code of a process that idles for long. */
const WARM_UP_SHARES = 4;

const options = readOptions();
const { measure, seconds, 'warm-up': warmUpSeconds } = options;

const underLoad = (peer: string, workers: number): string => `${peer}, ${workers} workers`;
const singleRate = (peer: string): string => rateFigure(`${peer}, one at a time`);

/** Calls `act` for each peer. A peer that fails leaves the set, and the run continues without it. */
async function inTurn(
  report: Report,
  peers: Set<Peer>,
  act: (peer: Peer) => Promise<unknown>,
): Promise<void> {
  for (const peer of peers) {
    await act(peer).catch((error: unknown) => {
      peers.delete(peer);
      report.fail(`${peer.name}: ${String(error)}`);
    });
  }
}

/**
 * All peers run at once and get short slices in turn. A machine's speed can change by half within seconds: when they were
 * measured one after the other, the same two peers had ratios from 0.33 to 1.25.
 */
async function measureOneAtATime(report: Report, peers: Set<Peer>): Promise<void> {
  await inTurn(report, peers, (peer) => peer.start());
  for (let share = 0; share < WARM_UP_SHARES; share += 1) {
    await inTurn(report, peers, (peer) => peer.oneAtATime(warmUpSeconds / WARM_UP_SHARES));
  }
  const rates = new Map<Peer, number[]>([...peers].map((peer) => [peer, []]));
  for (let slice = 0; slice < seconds / SLICE_SECONDS; slice += 1) {
    await inTurn(report, peers, async (peer) => rates.get(peer)?.push(await peer.oneAtATime(SLICE_SECONDS)));
  }
  for (const peer of peers) report.record(singleRate(peer.name), mean(rates.get(peer) ?? []));
}

async function measureAlone(report: Report, peer: Peer): Promise<void> {
  await peer.start();
  for (const workers of measure.includes('throughput') ? options.workers : []) {
    const usage = await peer.throughput({ workers, seconds, warmUpSeconds });
    recordUsage(report, underLoad(peer.name, workers), usage);
    report.note(`  ${underLoad(peer.name, workers)}: ${perSecond(usage).toFixed(0)} orders/s`);
  }
  if (!measure.includes('pickUp') || peer.pickUp === undefined) return;
  const { afterCommitMs, afterRequestMs } = await peer.pickUp(options['pick-ups']);
  report.recordLatencies(`${peer.name}: pick-up after the commit`, afterCommitMs);
  report.recordLatencies(`${peer.name}: pick-up after the request`, afterRequestMs);
}

function recordRatios(report: Report): void {
  const bestRate = (peer: string): string =>
    options.workers
      .map((workers) => rateFigure(underLoad(peer, workers)))
      .reduce((best, next) => (median(report.values(next)) > median(report.values(best)) ? next : best));
  const ofSdk = ['sutra-jobs', 'sutra-sdk'].filter((name) => options.peers.includes(name));
  for (const ours of ofSdk.length > 0 ? ofSdk : ['sutra']) {
    // Jobs are compared with orders, but not also the other way round.
    for (const peer of options.peers.filter((name) => name !== ours && name !== 'sutra-jobs')) {
      report.recordRatio(`${ours} / ${peer}, under load`, bestRate(ours), bestRate(peer));
      report.recordRatio(`${ours} / ${peer}, one at a time`, singleRate(ours), singleRate(peer));
    }
  }
}

await runBenchmark('peers', options, async (report) => {
  const server = await findServer(report);
  const peers = new Set<Peer>();
  for (const name of options.peers) {
    for (const workers of [1, ...options.workers]) {
      report.note(
        `${underLoad(name, workers)}: ${JSON.stringify(settingsOf(name, workers, overridesFor(name, options)))}`,
      );
    }
    peers.add(await makePeer(name, server, overridesFor(name, options), options));
  }
  for (let round = 1; round <= options.rounds; round += 1) {
    report.note(`round ${round}`);
    if (measure.includes('oneAtATime')) await withCleanup(() => measureOneAtATime(report, peers));
    if (measure.includes('throughput') || measure.includes('pickUp')) {
      await inTurn(report, peers, (peer) => withCleanup(() => measureAlone(report, peer)));
    }
  }
  recordRatios(report);
});
