/**
 * `npm run bench:builds` shows whether a change made the engine faster. Several builds run at once and get the load of
 * `bench:peers` in turn. The slices are so short that a change in the machine's speed affects all builds alike.
 */
import { flag, option, readArguments, wholeNumber } from '../harness/arguments.ts';
import { Database, findServer } from '../harness/database.ts';
import { runBenchmark, type Report } from '../harness/report.ts';
import { perSecond, rateFigure, recordUsage, totalUsage, type Usage } from '../peers/usage.ts';
import { parseBuild, QUEUES } from './build.ts';
import { Side } from './side.ts';

const USAGE = `npm run bench:builds -- [options] <build> <build>...

A build is a checkout that is installed and built, or one of ${QUEUES.join(', ')}. All are compared with the first.
Its argument may also hold options of Node and settings of peers/settings.ts, as in ". --max-semi-space-size=64 maxTasks=20", and:

  sdk=1                a new project of that build runs, with its settings and its SDK
  python=1             the same, with Python's SDK
  jobs=1               the SDK sends jobs instead of orders; with batchSends=1, by enqueueMany
  fiveCallBytes=50000  an order has that size and goes to five calls; with readBody=1, each reads all of it.
                       Large orders end in waves, so add maxOpen=64 and --slice-ms 2000
  channels=1000        the orders go to so many processes, each with its own pull channel
  secret=1             the amount of a new project's order is sensitive
  encrypted=1          the engine encrypts its payloads
  packed=1             the engine packs snapshots and histories
  auth=1               the engine requires authentication
  gated=500            the workers' channel has a circuit, and that limit on its locks
  processes=2          the engine starts with --processes`;

const OPTIONS = {
  workers: option(wholeNumber, '64', 'workers; 1 sends one order at a time'),
  batch: flag('complete all tasks of a fetch in one call'),
  bytes: flag('also measure the stored bytes of an order'),
  slices: option(wholeNumber, '42', 'slices for each build, spread over the rounds'),
  'slice-ms': option(wholeNumber, '500', 'the measured length of a slice'),
  'warm-up': option(wholeNumber, '15', 'seconds of load for each build before the slices'),
};

/** The builds also warm up in turn, because V8 discards the compiled code of a process that idles for long. */
const WARM_UP_SHARES = 5;

const options = readArguments(USAGE, OPTIONS, Infinity);

async function measureRound(report: Report, sides: readonly Side[], from: number, to: number): Promise<void> {
  const slices = new Map<Side, Usage[]>(sides.map((side) => [side, []]));
  for (let slice = from; slice < to; slice += 1) {
    for (const side of slice % 2 === 0 ? sides : sides.toReversed()) {
      slices.get(side)?.push(await side.load(options['slice-ms']));
    }
  }
  for (const [side, usages] of slices) {
    recordUsage(report, side.name, totalUsage(usages));
    for (const usage of usages) report.record(rateFigure(`${side.name}, by slice`), perSecond(usage));
    await side.recordCounters(report);
    if (options.bytes)
      report.record(`${side.name}: stored, kB/order`, (await side.storedBytesPerOrder()) / 1000);
  }
}

await runBenchmark('builds', options, async (report) => {
  const server = await findServer(report);
  const sides: Side[] = [];
  for (const [index, text] of options.operands.entries()) {
    const build = parseBuild(text, options.batch ? 'sutra-batch' : 'sutra', options.workers);
    const side = await Side.start(`[${index + 1}] ${text}`, build, await Database.create(server));
    if (options.bytes) await side.measureEmptySize();
    sides.push(side);
  }
  const [first, ...others] = sides;
  if (first === undefined) throw new Error('name at least one build; see --help');
  for (let share = 0; share < WARM_UP_SHARES; share += 1) {
    for (const side of sides) await side.load((1000 * options['warm-up']) / WARM_UP_SHARES);
  }
  const firstSlice = (round: number): number => Math.ceil((round * options.slices) / options.rounds);
  for (let round = 0; round < options.rounds; round += 1) {
    await measureRound(report, sides, firstSlice(round), firstSlice(round + 1));
  }
  for (const { name } of others) {
    for (const suffix of ['', ', by slice']) {
      report.recordRatio(
        `${name} / [1]${suffix}`,
        rateFigure(name + suffix),
        rateFigure(first.name + suffix),
      );
    }
  }
});
