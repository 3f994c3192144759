/** Sagas whose undo steps stand on calls and on blocks, in called flows and in loops, and whose second version moves them. */
import type { Random } from '../random.ts';
import { allSteps, type Plan, type PlanStep } from './plan.ts';

export function sagaPlan(random: Random): Plan {
  const notation = random.pick(['flow', 'flow', 'flow', 'flow', 'bpmn', 'bpmn', 'camunda7', 'camunda8']);
  const isFlow = notation === 'flow';
  const changeChance = random.pick([0, 0.3, 0.5]);
  let count = 0;
  const make = (kind, blocks = [], more = {}): PlanStep => ({
    id: `${kind}${++count}`,
    kind,
    blocks,
    ...more,
  });
  const withFlag = (name: string, probability: number) => {
    const isSet = random.chance(probability);
    return {
      ...(isSet && { [name]: true }),
      ...(random.chance(changeChance) && { next: { [name]: !isSet } }),
    };
  };
  const list = (depth: number) => Array.from({ length: random.between(1, 2) }, () => work(depth));
  const guard = (body) =>
    make('guard', [body, []], {
      event: 'timer',
      undoes: random.chance(0.7),
      ...(notation.startsWith('camunda') && { isInside: true }),
    });
  const makers = {
    call: () => make('call', [], withFlag('undoes', 0.7)),
    block: (depth) => make('block', [list(depth)], withFlag('undoes', 0.9)),
    child: (depth) => make('child', [list(depth)], isFlow ? withFlag('hasInputs', 0.5) : {}),
    each: (depth) =>
      make('each', [list(depth)], { runs: random.between(2, 3), isSequential: random.chance(0.3) }),
    parallel: (depth) => make('parallel', [[work(depth)], [work(depth)]]),
    guard: (depth) => guard(list(depth)),
  };
  const work = (depth: number): PlanStep =>
    makers[depth === 0 ? 'call' : random.pick(['child', ...Object.keys(makers)])](depth - 1);
  const steps = [guard([work(3), work(random.below(2)), make('user')]), make('user')];
  return { notation, isWide: true, isWidest: true, steps, jobs: [] };
}

/** Does some of the work, perhaps migrates the instance or lets it time out, and mostly cancels it. No worker fails. */
export function tidyStory({ steps }: Plan, random: Random): string[] {
  const ids = allSteps(steps).flatMap(({ step }) => (['call', 'block'].includes(step.kind) ? step.id : []));
  const finish = (id: string) => [`fetch ${id}`, `complete ${id}`];
  const some = () => ids.filter(() => random.chance(0.6));
  const choices = [
    { weight: 3, make: () => ['work'] },
    { weight: 5, make: () => some().flatMap(finish) },
    { weight: 2, make: () => some().flatMap((id) => finish(`undo-${id}`)) },
    { weight: 2, make: () => ['migrate'] },
    { weight: 1, make: () => ['pass 330'] },
  ];
  const events = Array.from({ length: random.between(0, 6) }, () => random.weighted(choices).make()).flat();
  const end = random.pick(['cancel-undoing', 'cancel-undoing', 'cancel-undoing', 'cancel', 'pass 330']);
  const underWay = end === 'cancel-undoing' && random.chance(0.4) ? some().map((id) => `fetch ${id}`) : [];
  return [...events, ...underWay, end];
}
