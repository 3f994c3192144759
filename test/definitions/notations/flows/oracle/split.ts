/** Moves blocks of a flow into flows with inputs, as an author would. The law is that this changes no call. */
import { Random } from '../../../../system/fuzz/random.ts';
import { allIn, isAny, listsOf, namesWrittenBy, undoOf } from './steps.ts';

const NAME = /\b(?:order|a|count|seen|later|(?:v|item|list)\d+|\w+(?:Why|Note))\b/g;
/** Other paths, undo steps or people may set these variables at any time, so they cannot pass through a signature. */
const SHARED = /^(?:count|seen|later)$|Why$|Note$/;

const namesIn = (part) => [...new Set(JSON.stringify(part).match(NAME))];

export function split(flow, seed) {
  const copy = structuredClone(flow);
  const targets = allIn(flow.steps).map(({ compensate }) => compensate);
  const visit = (steps, isInRace) => {
    for (const step of steps) for (const list of listsOf(step)) visit(list, isInRace || isAny(step));
    for (let index = steps === copy.steps ? 2 : 0; index < steps.length; index += 1) {
      // The choice depends only on the step, so it stays the same while a flow is shrunk.
      const random = new Random(seed, steps[index].id);
      const block = steps.splice(index, random.between(1, 3));
      const mayMove = random.chance(0.8) && isSelfContained(block, targets);
      const call = mayMove ? callOf(block, copy, isInRace) : null;
      steps.splice(index, 0, ...(call === null ? block : [call]));
    }
  };
  visit(copy.steps, false);
  return copy;
}

/** A `compensate` step cannot name a step of another flow. */
function isSelfContained(block, targets) {
  return allIn(block).every(
    (step) =>
      !['end', 'break', 'next', 'compensate', 'user-task'].includes(Object.keys(step)[0]) &&
      (!targets.includes(step.id) || (block.length === 1 && block[0] === step && step.try === undefined)),
  );
}

/** Returns the step that calls the block, or null if its data cannot pass through a signature. @param rest the flow without it */
function callOf(block, rest, isInRace) {
  const inside = allIn(block);
  const last = block.at(-1);
  const passed = namesIn(block).filter((name) => namesIn(rest).includes(name));
  const sendsAll = (step) => step.call !== undefined && step.input === undefined;
  const isSeen = (name) => passed.includes(name) || allIn(rest.steps).some(sendsAll);
  // An error or an interruption would lose an earlier write.
  const early = inside.filter((step) => step !== last || !step.call || step.throws).flatMap(namesWrittenBy);
  if (early.some(isSeen) || inside.some((step) => sendsAll(step) || step.merge)) return null;
  if (namesIn(block).some((name) => SHARED.test(name))) return null;
  if (isInRace && passed.some((name) => !/^order|^item/.test(name))) return null;
  const read = namesIn(JSON.stringify(block).match(/"=[^"]*"/g));
  // An undo step sees the latest value of a variable that was unset, and an input never is.
  const undone = namesIn(inside.map(undoOf)).filter((name) => name !== last.output || block.length > 1);
  if (undone.some((name) => passed.includes(name) && /^v|^list/.test(name))) return null;
  const given = passed.filter((name) => read.includes(name));
  const byName = (names, valueOf) => Object.fromEntries(names.map((name) => [name, valueOf(name)]));
  return {
    flow: `of-${block[0].id}`,
    id: block[0].id,
    input: byName(given, (name) => `=${name}`),
    output: byName(namesWrittenBy(last).filter(isSeen), (name) => `=${name}`),
    signature: { inputs: byName(given, () => 'Any') },
    steps: block,
  };
}
