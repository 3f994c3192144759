import { positionsIn, stuckTokens } from '../../../base/operate/positions.ts';
import type { InstanceDetail } from '../../api/responses.ts';

/** Returns the elements of the instance's own process that have stuck work. Work in a called process counts at its call. */
export function stuckElementIds(instance: InstanceDetail): ReadonlySet<string> {
  const { failure, openTasks, deliveries, interruptedCalls = [], tokens, scopes } = instance;
  const work = [...openTasks, ...deliveries];
  const stuck = stuckTokens(instance, work);
  // A stuck join, a message that was given up and an iteration that is not listed have no stuck token to go by.
  const others: readonly { elementId: string | null; processId?: string }[] = [
    ...(failure === null ? [] : [failure]),
    ...work.filter(({ state }) => state !== 'open'),
    ...interruptedCalls.filter(({ state }) => state === 'incident'),
  ];
  const guessed = others.flatMap(({ elementId, processId }) => {
    if (!elementId || stuck.some((token) => token.elementId === elementId)) return [];
    const scopeId =
      processId === undefined
        ? tokens.find((token) => token.elementId === elementId)?.scopeId
        : scopes.find(({ called }) => called?.processId === processId)?.id;
    return [{ elementId, scopeId: scopeId ?? 0 }];
  });
  return new Set(
    [...stuck, ...guessed].map(positionsIn(instance)).flatMap(([outermost]) => outermost?.elementId ?? []),
  );
}
