/** Makes a flow smaller for as long as it keeps its fault. */
import { listsOf } from './steps.ts';

const OPTIONS = [
  'compensate',
  'output',
  'timeout',
  'throws',
  'until',
  'collect',
  'at-once',
  'on-error',
  'on-timeout',
  'on-escalation',
];

export function shrink(flow, hasFault) {
  let small = flow;
  for (let index = 0, isChanged = false; ; index += 1) {
    const copy = structuredClone(small);
    // The start and the first `set` stay.
    const change = changesOf(copy.steps, 2)[index];
    if (change === undefined && !isChanged) return small;
    if (change === undefined) [index, isChanged] = [-1, false];
    else {
      change();
      if (hasFault(copy)) [small, index, isChanged] = [copy, index - 1, true];
    }
  }
}

function changesOf(steps, from = 0) {
  const own = steps.slice(from).flatMap((step, index) => [
    () => steps.splice(from + index, 1),
    ...listsOf(step).map((list) => () => steps.splice(from + index, 1, ...list)),
    ...Object.keys(step)
      .slice(1)
      .filter((key) => OPTIONS.includes(key))
      .map((key) => () => Reflect.deleteProperty(step, key)),
    ...[step.parallel?.any ?? step.parallel, step.choose, step['on-error']]
      .filter((list) => list?.length > 1)
      .flatMap((list) => list.map((_, at) => () => list.splice(at, 1))),
    ...(step.input?.given === undefined || step.input.given === '=[]'
      ? []
      : [() => (step.input.given = '=[]')]),
  ]);
  return [...own, ...steps.flatMap((step) => listsOf(step).flatMap((list) => changesOf(list)))];
}
