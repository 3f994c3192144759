/** A worker may throw any code, but the engine throws its own only at steps with certain options. */
import { nearestName } from '../../../base/nearest-name.ts';
import { quoteText } from '../../../base/quote-text.ts';
import type { FlowNode, ServiceTask } from '../../model/model.ts';
import type { PackageModel } from '../../model/package-model.ts';
import { transportKindOf } from '../../notations/channels/transports.ts';
import { AT_MOST } from '../../notations/flows/flow.ts';

export const TIMEOUT = 'SUTRA.CALL.TIMEOUT';
/** A guarded call without undo steps throws this code, but only to a handler that names it. */
export const OUTCOME_UNKNOWN = 'SUTRA.CALL.OUTCOME_UNKNOWN';
export const TERMINAL = 'SUTRA.EXTERNAL_TASK.TERMINAL';
export const EXHAUSTED = 'SUTRA.OUTBOX.ATTEMPTS_EXHAUSTED';

/** A call whose request was given up throws one of these. */
export const GIVEN_UP: readonly string[] = [EXHAUSTED, 'SUTRA.OUTBOX.REFUSED'];

/**
 * Says why a handler can never catch one of the engine's codes, and what to do. Returns null if it can.
 * @param thrown the errors that reach the handler, where null stands for any code
 */
export function reasonAgainstCode(
  code: string,
  handler: FlowNode,
  thrown: readonly { readonly code: string | null; readonly thrower: FlowNode }[],
  { channels }: PackageModel,
): string | null {
  if (code.split('.')[0] !== 'SUTRA') return null;
  const throwersOf = (wanted: string | null): readonly FlowNode[] =>
    thrown.flatMap((each) => (each.code === wanted ? [each.thrower] : []));
  const [named, open] = [throwersOf(code), throwersOf(null)];
  // The options of a process in another package, or of an undo step, are not known here.
  if (!open.every(isCall) || !named.every(isCall)) return null;
  const isPulled = ({ implementation }: ServiceTask): boolean =>
    implementation.kind === 'channel' &&
    transportKindOf(channels.get(implementation.channel))?.hasWorkers === true;
  const hasHttpAttempts = ({ implementation, taskRetry }: ServiceTask): boolean =>
    implementation.kind === 'channel' &&
    (taskRetry ?? channels.get(implementation.channel)?.service) !== undefined;
  if (code === TERMINAL) {
    const tasks = [...named, ...open].filter(
      (call) => isPulled(call) || hasHttpAttempts(call) || call.implementation.kind === 'registered',
    );
    if (tasks.length === 0)
      return 'no call that it covers goes to a worker or has a q:retry with attempts; remove it';
    // This is the rule of `terminalWaitOf` in the core.
    const isThrown = tasks.some(
      (call) => call.taskRetry !== undefined || call.boundaryEventIds.includes(handler.id),
    );
    return isThrown
      ? null
      : 'a call without its own q:retry raises an incident instead; give the call a q:retry with attempts';
  }
  if (named.length > 0) return null;
  if (code === OUTCOME_UNKNOWN)
    return 'only a call without undo steps throws it, to the nearest such handler, and only if its channel has an effect; give the channel effect: idempotent or once, or remove the handler';
  // A worker may throw these codes too, and a call with `maxAttempts` does so on every transport.
  if (GIVEN_UP.includes(code) && open.length > 0 && !open.some(isPulled)) {
    const isThrown = open.some(
      (call) =>
        call.implementation.kind !== 'channel' ||
        call.retry !== null ||
        call.taskRetry !== undefined ||
        (hasHttpAttempts(call) && call.boundaryEventIds.includes(handler.id)),
    );
    return isThrown
      ? null
      : 'a call without its own q:retry raises an incident instead, or is repeated without end; give the call a q:retry';
  }
  if (code === TIMEOUT)
    return open.some(({ timeoutMs }) => timeoutMs !== null)
      ? 'an inner handler catches it first; remove one of the two'
      : 'no call that it covers has its own q:timeout; give the call one';
  if (code === AT_MOST)
    return 'no repeat that it covers has both a condition and at-most; give the repeat both';
  const near = nearestName(code, [TIMEOUT, OUTCOME_UNKNOWN, TERMINAL, AT_MOST]);
  // Other transports, and registered functions, fail with codes of their own.
  if (!open.every(isPulled)) return null;
  return `the engine does not throw that code there; ${near === null ? 'remove it' : `the nearest is ${quoteText(near)}`}`;
}

export function isCall(node: FlowNode): node is ServiceTask {
  return node.kind === 'serviceTask' || node.kind === 'businessRuleTask';
}
