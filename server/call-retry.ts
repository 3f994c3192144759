/** Decides whether the failure of a registered function counts as a failed attempt of its call (`q:retry`). */
import type { PackageModel } from '../definitions/model/package-model.ts';
import type { ServerCode } from './api/errors/codes.ts';

/** A function's error gets this code if it has none of its own. */
export const FUNCTION_FAILED: ServerCode = 'SUTRA.REGISTERED.FAILED';

export function hasRetry(
  model: PackageModel | undefined,
  { processId, elementId }: { readonly processId: string; readonly elementId: string },
): boolean {
  const node = model?.processes.get(processId)?.nodes.get(elementId);
  return node !== undefined && 'retry' in node && node.retry !== null;
}
