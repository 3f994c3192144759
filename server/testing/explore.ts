/**
 * Tries a test under many orders of results, failures, lost locks and timers, and shortens the first order that fails it.
 *
 * A property-testing library would have to draw an order before the run, but which tasks there are to choose from is
 * known only during it.
 */
import { asError } from '../../base/as-error.ts';
import { quoteText } from '../../base/quote-text.ts';
import { sha256 } from '../../base/sha256.ts';
import { shorten } from './shorten.ts';
import { TaskOrder, type Choice, type Choose } from './task-order.ts';
import type { ExploreOptions } from './test-engine.ts';

/** Runs the test on a new engine whose tasks end in this order. It resolves with what the test threw, or with null. */
export type Play = (order: TaskOrder) => Promise<{ readonly error: unknown } | null>;

interface FailedOrder {
  readonly order: TaskOrder;
  readonly error: unknown;
}

const COUNTS = {
  runs: { standard: 50, min: 1, max: 100_000 },
  seed: { standard: 1, min: 0, max: Number.MAX_SAFE_INTEGER },
  failures: { standard: 1, min: 0, max: 100 },
  lostLocks: { standard: 1, min: 0, max: 100 },
  timers: { standard: 0, min: 0, max: 100 },
  timeouts: { standard: 0, min: 0, max: 100 },
} as const;
type Counts = Readonly<Record<keyof typeof COUNTS, number>>;

const PLAIN: Choice = { position: 0, ending: 'r' };
/** The search for a shorter order ends after this many runs. The number is a guess. */
const MAX_SHORTENING_RUNS = 200;

/** @throws Error that lists the failing order, with the test's error as its cause; TypeError for a wrong option */
export async function explore(play: Play, options: ExploreOptions): Promise<void> {
  const counts = countsOf(options);
  if (options.replay !== undefined) {
    const failed = await attempt(play, following(parseOrder(options.replay)));
    if (failed !== null) throw failureOf(failed, 'The test fails in this order:');
    return;
  }
  let plainLength = 0;
  for (let run = 1; run <= counts.runs; run += 1) {
    const order: TaskOrder = new TaskOrder(run === 1 ? following([]) : atRandom(counts, run, plainLength));
    const failure = await play(order);
    if (failure !== null) {
      const heading = `The test fails in run ${run} of seed ${counts.seed}. The shortest failing order found is:`;
      throw failureOf(await shortest(play, { order, ...failure }), heading);
    }
    plainLength ||= order.choices.length;
    if (plainLength === 0)
      throw new TypeError(
        'the test ran no handler, so it has no orders; use the engine that explore gives to it',
      );
  }
}

function countsOf(options: ExploreOptions): Counts {
  const names = [...Object.keys(COUNTS), 'replay'];
  const unknown = Object.keys(options).find((name) => !names.includes(name));
  if (unknown !== undefined)
    throw new TypeError(`explore has no option ${quoteText(unknown)}; it has ${names.join(', ')}`);
  const read = (name: keyof Counts): number => {
    const { standard, min, max } = COUNTS[name];
    const count = options[name] ?? standard;
    if (Number.isInteger(count) && count >= min && count <= max) return count;
    throw new TypeError(`${name} must be a whole number from ${min} to ${max}`);
  };
  return {
    runs: read('runs'),
    seed: read('seed'),
    failures: read('failures'),
    lostLocks: read('lostLocks'),
    timers: read('timers'),
    timeouts: read('timeouts'),
  };
}

/** The more tasks a run without faults has, the rarer each fault is, so that the last tasks of a long process get their share. */
function atRandom(
  { seed, failures, lostLocks, timers, timeouts }: Counts,
  run: number,
  plainLength: number,
): Choose {
  return (heldCount, earlier) => {
    const bytes = sha256(`${seed} ${run} ${earlier.length}`);
    const position = bytes.readUInt32BE(0) % heldCount;
    const failuresLeft = failures - earlier.filter(({ ending }) => ending === 'f').length;
    const lossesLeft = lostLocks - earlier.filter(({ ending }) => ending === 'l' || ending === 'w').length;
    const timersLeft = timers - earlier.filter(({ ending }) => ending === 't').length;
    const timeoutsLeft = timeouts - earlier.filter(({ ending }) => ending === 'u').length;
    const otherCount = plainLength + failuresLeft + lossesLeft + timersLeft;
    const lot = bytes.readUInt32BE(4) % (otherCount + timeoutsLeft);
    if (lot >= otherCount) return { position, ending: 'u' };
    if (lot >= plainLength + failuresLeft + lossesLeft) return { position, ending: 't' };
    if (lot < failuresLeft) return { position, ending: 'f' };
    if (lot >= failuresLeft + lossesLeft) return { position, ending: 'r' };
    // Three of four locks are lost after the work, because that finds more mistakes.
    return { position, ending: bytes.readUInt8(8) % 4 === 0 ? 'l' : 'w' };
  };
}

function following(choices: readonly Choice[]): Choose {
  return (_heldCount, earlier) => choices[earlier.length] ?? PLAIN;
}

async function attempt(play: Play, choose: Choose): Promise<FailedOrder | null> {
  const order = new TaskOrder(choose);
  const failure = await play(order);
  return failure && { order, ...failure };
}

function shortest(play: Play, first: FailedOrder): Promise<FailedOrder> {
  return shorten<readonly Choice[], FailedOrder>(first, {
    variantsOf: ({ order }) => variantsOf(order.choices),
    textOf: orderText,
    attempt: async (choices, best) => {
      const failed = await attempt(play, following(choices));
      return failed !== null && isSimpler(failed.order.choices, best.order.choices) ? failed : null;
    },
    maxRuns: MAX_SHORTENING_RUNS,
  });
}

/** Lists simpler orders. Each postpones one choice, stops before it, leaves it out, or removes its fault or its overtaking. */
function variantsOf(choices: readonly Choice[]): readonly (readonly Choice[])[] {
  return choices.flatMap((choice, index) => [
    swapped(choices, index),
    choices.slice(0, index),
    choices.toSpliced(index, 1),
    choices.with(index, { ...choice, ending: 'r' }),
    choices.with(index, { ...choice, position: 0 }),
  ]);
}

/** Swaps a choice with the next one. The positions change so that both still mean the same tasks. */
function swapped(choices: readonly Choice[], index: number): readonly Choice[] {
  const [first, second] = choices.slice(index);
  if (first === undefined || second === undefined) return choices;
  return second.position >= first.position
    ? choices.toSpliced(index, 2, { ...second, position: second.position + 1 }, first)
    : choices.toSpliced(index, 2, second, { ...first, position: first.position - 1 });
}

/** The shorter order is simpler, then the one with fewer faults, and then the one in which fewer tasks overtake others. */
function isSimpler(one: readonly Choice[], other: readonly Choice[]): boolean {
  const moreOf = (counts: (choice: Choice) => boolean): number =>
    one.filter(counts).length - other.filter(counts).length;
  return (
    (one.length - other.length ||
      moreOf(({ ending }) => ending !== 'r') ||
      moreOf(({ position }) => position > 0)) < 0
  );
}

/** Plain choices at the end are left out, because an order goes on with them anyway. */
function orderText(choices: readonly Choice[]): string {
  const words = choices.map(({ position, ending }) => `${position}${ending}`);
  return words.slice(0, words.findLastIndex((word) => word !== '0r') + 1).join(' ') || '0r';
}

function parseOrder(text: unknown): readonly Choice[] {
  return String(text)
    .split(' ')
    .map((word) => {
      const [, digits, ending] = /^(\d{1,6})([rflwut])$/.exec(word) ?? [];
      if (ending === undefined)
        throw new TypeError('replay must be an order that explore has printed, such as "1r 0w"');
      return { position: Number(digits), ending: ending as Choice['ending'] };
    });
}

function failureOf({ order, error }: FailedOrder, heading: string): Error {
  const steps = order.lines.map((line, index) => `  ${index + 1}. ${line}`);
  const again = `Run only this order with { replay: '${orderText(order.choices)}' }.`;
  return new Error([heading, ...steps, again, '', asError(error).message].join('\n'), { cause: error });
}
