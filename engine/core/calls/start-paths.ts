/** Lets a start at given elements name the steps of called flows, such as `review/check`. */
import { choicesText, exactNameOf, isStepPath } from '../../../base/operate/step-names.ts';
import { ElementFailure } from '../state/element-failure.ts';
import type { LiveScope } from '../state/live-state.ts';
import type { Position } from '../state/position.ts';
import type { Step } from '../state/step.ts';
import { findStepsFrom } from './find-steps.ts';

/** Moves each path into `calls`, under its first calling step. That call does the same with the rest. @throws ElementFailure */
export function withoutPaths(step: Step, scope: LiveScope, position: Position): Position {
  const elementIds = position.elementIds.filter((text) => !isStepPath(text));
  const timers = new Map<string, number>();
  const calls = new Map(position.calls);
  for (const text of position.elementIds.filter(isStepPath)) {
    const [id, rest] = splitPath(step, scope, text);
    if (rest === '' || !elementIds.includes(id)) elementIds.push(id);
    const called = calls.get(id);
    if (rest !== '') calls.set(id, { ...called, elementIds: [...(called?.elementIds ?? []), rest] });
  }
  for (const [text, dueAtMs] of position.timers ?? []) {
    const [id, rest] = isStepPath(text) ? splitPath(step, scope, text) : [text, ''];
    const called = calls.get(id);
    if (rest === '') timers.set(id, dueAtMs);
    else if (called === undefined)
      throw invalid(text, 'is in a flow that has none of the elements to begin at');
    else calls.set(id, { ...called, timers: new Map(called.timers).set(rest, dueAtMs) });
  }
  return { ...position, elementIds, timers, calls };
}

/** Returns an element of the scope's own process, and the name of the step inside it, which may be empty. */
function splitPath(step: Step, scope: LiveScope, text: string): readonly [id: string, rest: string] {
  const { positions, isIncomplete } = findStepsFrom(step, scope, text);
  const [own, ...inner] = positions[0] ?? [];
  const { process } = scope.graph;
  if (own === undefined) {
    const advice = isIncomplete
      ? '; some calls could not be followed, and their steps must be given in `calls`'
      : '';
    throw invalid(text, `is no step of ${process.id} or of a flow that it calls${advice}`);
  }
  const node = process.nodes.get(own.elementId);
  if (inner.length > 0 && node?.kind === 'callActivity' && node.called.kind !== 'process')
    throw invalid(
      text,
      `is inside ${node.id}, which chooses its process as it runs: give the step in \`calls\``,
    );
  if (positions.length > 1)
    throw invalid(
      text,
      `stands in several places: name one, as in ${choicesText(positions.map(exactNameOf))}`,
    );
  return [own.elementId, exactNameOf(inner)];
}

function invalid(text: string, reason: string): ElementFailure {
  return new ElementFailure('SUTRA.CORE.POSITION_INVALID', `${JSON.stringify(text)} ${reason}`);
}
