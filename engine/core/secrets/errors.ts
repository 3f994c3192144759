/** Decides what readers get of an error's code and message. Flows always get them as they were reported. */
import { channelsAt } from '../semantics/send.ts';
import type { LiveScope } from '../state/live-state.ts';
import type { BpmnError, WaitOf } from '../state/snapshot.ts';
import type { Step } from '../state/step.ts';
import { secretOfCall } from './arrivals.ts';
import { WITHHELD_TEXT } from './masking.ts';
import { isNamedCode } from './named-codes.ts';

export type ErrorMarks = Pick<BpmnError, 'messageHiddenBy' | 'codeHiddenBy'>;

/** Returns the marks of an error that a worker or a service has reported. A code that the engine or a model names is no secret. */
export function errorMarks(
  step: Step,
  scope: LiveScope,
  call: WaitOf<'call'>,
  code: string | null,
): ErrorMarks {
  const secret = secretOfCall(scope, call);
  const isOpen =
    secret !== null && channelsAt(step, scope)?.definitionOf?.(call.requestChannel)?.isOpen === true;
  if (secret === null || isOpen) return {};
  const { context, scopes } = step;
  const deploymentIds = new Set([scope, ...scopes.values()].map(({ deploymentId }) => deploymentId));
  const models = [...deploymentIds].map((id) => context.calls?.packageOf?.(id) ?? null);
  const isShown = code === null || isNamedCode(code, models);
  return { messageHiddenBy: secret, ...(!isShown && { codeHiddenBy: secret }) };
}

/** Returns the code that chooses the handler, as readers get it. */
export function shownCodeOf({
  code,
  workerCode,
  codeHiddenBy,
}: Pick<BpmnError, 'code' | 'workerCode' | 'codeHiddenBy'>): string {
  // Beside a worker's own code, `code` is the engine's.
  return codeHiddenBy === undefined || (workerCode ?? code) !== code ? code : WITHHELD_TEXT;
}
