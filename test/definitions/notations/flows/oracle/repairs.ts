/**
 * An instance begins on a version whose undo steps read less, and is migrated before the first of them runs. Unless that is refused,
 * it must make the calls of an instance that began on the new version, although its undo steps fail and are retried.
 */
import { Random } from '../../../../system/fuzz/random.ts';
import { play, seenOf, worldOf } from './compare.ts';
import { compile, EngineRun } from './engine-run.ts';
import { allIn } from './steps.ts';

const RUN_COUNT = 3;

const undoCallsOf = (flow) =>
  allIn(flow.steps)
    .flatMap(({ compensate }) => (Array.isArray(compensate) ? compensate : []))
    .filter(({ call }) => call !== undefined);

/** Each undo call reads one property of its first variable, and not its second variable. */
function earlierVersionOf(flow) {
  const earlier = structuredClone(flow);
  for (const { input } of undoCallsOf(earlier))
    if (input?.given !== undefined) input.given = input.given.replace(/^=\[(\w+).*/, '=$1.ok');
  return earlier;
}

export function judgeRepairs(given, seed) {
  // Most flows never undo anything by themselves.
  const steps = given.steps.filter((step) => !('end' in step));
  const pause = { wait: { timer: 'PT1M' }, id: 'beforeUndoing' };
  const flow = { ...given, steps: [...steps, pause, { compensate: 'all', id: 'undoAll' }] };
  const undoIds = undoCallsOf(flow).map(({ id }) => id);
  if (undoIds.length === 0) return 'no undo call';
  const earlier = compile(earlierVersionOf(flow)).model;
  const { model } = compile(flow);
  if (earlier === null || model === null) return 'not accepted';
  const verdicts = Array.from({ length: RUN_COUNT }, (_, index) =>
    judgeRun({ flow, earlier, model, undoIds }, `${seed}.${index}`),
  );
  return verdicts.find(({ kind }) => kind) ?? verdicts.find((each) => each === 'migrated') ?? verdicts[0];
}

function judgeRun({ flow, earlier, model, undoIds }, seed) {
  const world = worldOf(seed);
  const turns = play(new EngineRun(model, world), world, seed);
  const hasUndo = (text) => undoIds.some((id) => text.includes(`call ${id} `));
  const firstUndoAt = turns.findIndex(({ seen }) => hasUndo(seen));
  if (firstUndoAt < 1) return 'nothing undone';
  const migratedAt = new Random(seed, 'migration').between(Math.ceil(firstUndoAt / 2), firstUndoAt);
  const run = new EngineRun(earlier, world);
  for (const [index, { label, answer, seen }] of turns.entries()) {
    if (index === migratedAt && !run.migrate(model)) return 'migration refused';
    // The call is retried at once, because one that sends all variables may see others later.
    const before = index === 0 ? [] : run.open;
    const sent = run.turn(label, answer);
    const [fresh, ...others] = run.open.filter((each) => !before.includes(each));
    if (fresh !== undefined && others.length === 0 && hasUndo(fresh)) run.failAndRetry(fresh);
    const found = seenOf(run, sent);
    if (found === seen) continue;
    const story = `migrated before turn ${migratedAt}; turn ${index}\nplain:    ${seen}\nrepaired: ${found}`;
    return { kind: 'a repair changes a call', story };
  }
  return 'migrated';
}
