/** The handling of `startInstructions` that Camunda 7 and Camunda 8 share. */
import { MAX_PLACED_ELEMENTS, type Position } from '../../../../engine/core/state/position.ts';
import type { Scope } from '../../../../engine/ports/scope.ts';
import type { Call } from '../../http/route.ts';

/** Checks that the instructions are an array within the size limit. @param given null if the field is absent */
export function instructionsOf(given: unknown, refusal: (why: string) => Error): readonly unknown[] {
  if (given === null) return [];
  if (!Array.isArray(given)) throw refusal('must be an array');
  if (given.length <= MAX_PLACED_ELEMENTS) return given;
  throw refusal(`has ${given.length} entries; at most ${MAX_PLACED_ELEMENTS} are taken`);
}

/** Starting at chosen elements can skip an approval, so it needs an operator's grant. @throws EngineError with status 403 */
export function startingAt(
  { caller, scope }: Pick<Call, 'caller' | 'scope'>,
  elementIds: readonly string[],
): { readonly scope: Scope; readonly position?: Position } {
  if (elementIds.length === 0) return { scope };
  caller.authorize('instances:write');
  return { scope: caller.scope('instances:write'), position: { elementIds } };
}
