/** `npm run bench:table` measures the table of README.md: a new project on this build and on an earlier one, and the peers. */
import { tmpdir } from 'node:os';
import { resolve } from 'node:path';
import { option, optional, readArguments, wholeNumber } from './harness/arguments.ts';
import { withCleanup } from './harness/cleanup.ts';
import { Database, findServer, type Server } from './harness/database.ts';
import { root, startEngine } from './harness/engine-process.ts';
import { runBenchmark, type Report } from './harness/report.ts';
import { DriverProcess } from './peers/driver-process.ts';
import { makePeer } from './peers/make-peer.ts';
import type { Peer } from './peers/peer.ts';
import { deployProject, projectSettings } from './peers/project.ts';
import { startCountingProxy } from './peers/round-trips.ts';
import { settingsOf, type Settings } from './peers/settings.ts';
import { COST_FIGURES, perSecond, RATE, rateFigure, recordUsage } from './peers/usage.ts';

const options = readArguments('npm run bench:table -- [options]', {
  baseline: optional(String, 'a built checkout of 0.7.0 or later, to measure beside this one'),
  only: option((text) => new RegExp(text), '.', 'a pattern for the names of the rows to measure'),
  seconds: option(wholeNumber, '5', 'the length of each measurement'),
  // On two busy cores, the engine is still far from its full rate after ten seconds.
  'warm-up': option(wholeNumber, '25', 'seconds of load before each measurement'),
  'data-dir': option(String, tmpdir(), "a folder on a disk, for Restate's data"),
});

const WORKERS = 64;
/** The lowest count among this many lone units leaves out the round trips of the engine's background loops. */
const COUNTED_UNITS = 41;

interface Row {
  readonly name: string;
  readonly peer: string;
  readonly settings?: Settings;
  /** The name of the row by whose rate this one's is divided. */
  readonly against?: string;
  readonly countsRoundTrips?: boolean;
  readonly checkout?: string;
}

function withBaseline(row: Row): Row[] {
  if (options.baseline === undefined) return [row];
  return [{ ...row, name: `${row.name}, baseline`, checkout: resolve(options.baseline) }, row];
}

/** The worker keeps the `concurrency` of the template. A tuned one has 256. */
const AS_CREATED = { concurrency: 0 };
const SMALL = { fiveCallBytes: 300 };
const LARGE = { fiveCallBytes: 50_000 };
const LISTS = { batchSends: true, senders: 1_000 };

/** The load is that of the row `order`. */
const ASYNC_PYTHON = { isAsync: true, senders: WORKERS, maxOpen: WORKERS * 4 };

const ORDER = { peer: 'sutra-sdk', against: 'pg-boss' };
const JOB = { peer: 'sutra-jobs', against: 'pg-boss' };
const FIVE_CALLS = { peer: 'sutra-sdk', against: 'Restate' };

/** Rows that are compared stand close together, because the machine's speed changes over time. */
const rows: readonly Row[] = [
  ...withBaseline({ ...ORDER, name: 'order, Python', peer: 'sutra-python' }),
  { ...ORDER, name: 'order, Python, async', peer: 'sutra-python', settings: ASYNC_PYTHON },
  { ...ORDER, name: 'order, default concurrency', settings: { concurrency: 8 } },
  { ...ORDER, name: 'order, tuned' },
  ...withBaseline({ ...ORDER, name: 'order', settings: AS_CREATED, countsRoundTrips: true }),
  { name: 'pg-boss', peer: 'pg-boss' },
  ...withBaseline({ ...JOB, name: 'job', settings: AS_CREATED, countsRoundTrips: true }),
  { ...JOB, name: 'job, tuned' },
  {
    name: 'jobs in lists, tuned',
    peer: 'sutra-jobs',
    // `enqueueMany` sends a hundred jobs at a time, and a worker has at most 256 slots. pg-boss gains nothing from shorter lists.
    settings: { ...LISTS, listSize: 100, workerCount: 4, maxOpen: 1_000 },
    against: 'pg-boss in bulk',
  },
  {
    name: 'items, 100 in a job',
    peer: 'sutra-jobs',
    settings: { ...AS_CREATED, itemsPerJob: 100 },
    against: 'pg-boss in bulk',
  },
  { name: 'pg-boss in bulk', peer: 'pg-boss', settings: { ...LISTS, batchSize: 1_000 } },
  { ...FIVE_CALLS, name: 'five calls, tuned', settings: SMALL },
  ...withBaseline({ ...FIVE_CALLS, name: 'five calls', settings: { ...SMALL, ...AS_CREATED } }),
  { name: 'Restate', peer: 'restate', settings: SMALL },
  ...withBaseline({
    name: 'five calls, 50 kB',
    peer: 'sutra-sdk',
    // This is the template's `concurrency`, which an earlier template lacks.
    settings: { ...LARGE, concurrency: 64 },
    against: 'Restate, 50 kB',
  }),
  { name: 'Restate, 50 kB', peer: 'restate', settings: LARGE },
  ...withBaseline({
    name: 'five calls, 50 kB read',
    peer: 'sutra-sdk',
    settings: { ...LARGE, readBody: true, concurrency: 64 },
    against: 'Restate, 50 kB read',
  }),
  { name: 'Restate, 50 kB read', peer: 'restate', settings: { ...LARGE, readBody: true } },
].filter(({ name }) => options.only.test(name));

async function countRoundTrips(server: Server, { peer, checkout = root }: Row): Promise<number> {
  const proxy = await startCountingProxy((await Database.create(server)).url);
  const engine = await startEngine(
    { ...projectSettings(checkout), SUTRA_DATASOURCE_URL: proxy.url },
    { checkout },
  );
  await deployProject(engine, checkout);
  const settings = settingsOf(peer, WORKERS, { checkout });
  const driver = await DriverProcess.start(peer, {
    url: engine.url,
    role: 'all',
    workers: 1,
    isLatency: true,
    settings,
  });
  const counts: number[] = [];
  while (counts.length < COUNTED_UNITS) {
    const before = proxy.roundTripCount();
    await driver.ask({ kind: 'pickUp', units: 1 });
    counts.push(proxy.roundTripCount() - before);
  }
  return Math.min(...counts);
}

async function measure(report: Report, name: string, peer: Peer): Promise<void> {
  await peer.start();
  const usage = await peer.throughput({
    workers: WORKERS,
    seconds: options.seconds,
    warmUpSeconds: options['warm-up'],
  });
  if (usage.units === 0) throw new Error('nothing was completed; try a longer --warm-up');
  recordUsage(report, name, usage);
  report.note(`  ${name}: ${perSecond(usage).toFixed(0)} a second`);
}

await runBenchmark('table', options, async (report) => {
  report.showAsTable(
    rows.map(({ name }) => name),
    [RATE, 'ratio to the peer', 'round trips', ...Object.keys(COST_FIGURES)],
  );
  const server = await findServer(report);
  const peers = new Map<string, Peer>();
  for (const row of rows) {
    const { name, peer, settings, checkout } = row;
    peers.set(name, await makePeer(peer, server, { ...settings, ...(checkout && { checkout }) }, options));
    if (row.countsRoundTrips)
      report.record(`${name}: round trips`, await withCleanup(() => countRoundTrips(server, row)));
  }
  for (let round = 1; round <= options.rounds; round += 1) {
    report.note(`round ${round}`);
    for (const [name, peer] of peers) {
      await withCleanup(() => measure(report, name, peer)).catch((error: unknown) => {
        report.record(rateFigure(name), NaN);
        report.fail(`${name}: ${String(error)}`);
      });
    }
  }
  for (const { name, against } of rows)
    if (against !== undefined)
      report.recordRatio(`${name}: ratio to the peer`, rateFigure(name), rateFigure(against));
  for (const { name } of rows.filter((row) => peers.has(`${row.name}, baseline`))) {
    for (const figure of [RATE, ...Object.keys(COST_FIGURES)])
      report.recordRatio(
        `${name} / baseline: ${figure}`,
        `${name}: ${figure}`,
        `${name}, baseline: ${figure}`,
      );
  }
});
