/** Plays a flow with random answers in a random order, and asks whether the program could have done the same. */
import { Random } from '../../../../system/fuzz/random.ts';
import { EngineRun } from './engine-run.ts';
import { Program } from './program.ts';

const MAX_TURNS = 150;
/** So many orders of the program's paths are tried before a run counts as different. */
const MAX_ORDERS = 300;

export function worldOf(seed) {
  return {
    // A saga shows its faults only if calls fail, and the steps after it only if they do not.
    errorRate: 0.1,
    payload: { ok: new Random(seed).chance(0.5) },
    isTaken: (label) => new Random(seed, label).chance(0.7),
  };
}

/** Returns the turns of a run: what was answered, and what the outside saw then. */
export function play(run, world, seed) {
  const random = new Random(seed, 'answers');
  const turns = [];
  const take = (label, answer) => turns.push({ label, answer, seen: seenOf(run, run.turn(label, answer)) });
  take(null);
  while (run.open.length > 0 && turns.length < MAX_TURNS) {
    const labels = run.answerable ?? run.open;
    // Most calls are answered before their time is up.
    const label = random.weighted(
      labels.map((each) => ({ each, weight: each.startsWith('timer') ? 1 : 3 })),
    ).each;
    take(label, answerTo(label, world, random, turns.length));
  }
  return turns;
}

function answerTo(label, world, random, number) {
  const [, id, request] = /call (\w+) (.*)/.exec(label) ?? [];
  if (id !== undefined && !id.startsWith('sure') && random.chance(world.errorRate))
    return { error: 'E', variables: id.startsWith('inner') ? {} : { [`${id}Why`]: number } };
  // The worker protocol answers a task without a result with its request.
  if (id !== undefined && random.chance(0.1)) return { result: JSON.parse(request) };
  return { result: { ok: random.chance(0.5), a: number } };
}

/** A failed instance stops in the middle of its turn, so what its other paths have sent is left out. */
export function seenOf({ open, end }, sent) {
  return JSON.stringify(end === 'failed' ? { end } : { open: open.toSorted(), sent: sent.toSorted(), end });
}

/** Runs the program through the turns, up to the first one in which it differs. */
function follow(flow, world, turns, orders) {
  const program = new Program(flow, world);
  const choices = [];
  for (const [index, { label, answer, seen }] of turns.entries()) {
    const expected = seenOf(program, program.turn(label, answer, pickOf(orders[index])));
    if (program.hadChoice) choices.push(index);
    if (expected !== seen) return { program, index, expected, choices, orders };
  }
  return { program, index: turns.length, choices, orders };
}

function pickOf(order) {
  if (order === undefined) return undefined;
  const random = new Random(order);
  const stickiness = random.pick([0, 0.7, 0.95]);
  return (ready) => (random.chance(stickiness) ? ready.at(-1) : random.pick(ready));
}

/** Returns the program that has followed one run of the engine, and how they differ, or null. */
export function compare(flow, model, seed) {
  const world = worldOf(seed);
  const run = new EngineRun(model, world);
  const turns = play(run, world, seed);
  const random = new Random(seed, 'orders');
  let best = follow(flow, world, turns, []);
  for (
    let order = 0;
    order < MAX_ORDERS && best.index < turns.length && best.choices.length > 0;
    order += 1
  ) {
    const orders = [...best.orders];
    orders[random.chance(0.5) ? best.choices.at(-1) : random.pick(best.choices)] = order;
    const other = follow(flow, world, turns, orders);
    if (other.index >= best.index) best = other;
  }
  const { program, index, expected } = best;
  if (index === turns.length) return { program, turnCount: index, difference: null };
  const story = turns
    .slice(1, index + 1)
    .map(({ label, answer }) => `  ${label} gets ${JSON.stringify(answer)}`);
  const failure = index === turns.length - 1 && run.failure ? ` ${JSON.stringify(run.failure)}` : '';
  const difference = [...story, `program: ${expected}`, `engine:  ${turns[index].seen}${failure}`].join('\n');
  return { program, turnCount: index, difference };
}
