/** Maps the answer of a turn to the result or error for its caller. */
import { EngineError } from '../../base/engine-error.ts';
import type { Stimulus } from '../core/state/stimulus.ts';
import type { SettledTurn } from './ports.ts';
import type { InstanceTarget, Target, TurnAnswer } from './turn.ts';

/** Builds a target that reaches the instance by its id, whichever tenant and module it belongs to. */
export function instanceTarget(
  instanceId: string,
  stimulus: Exclude<Stimulus, { kind: 'start' }>,
): InstanceTarget {
  return { kind: 'instance', instanceId, scope: null, stimulus };
}

/** Has a failed instance keep the outcome of a call until its repair. */
export function keptIfFailed<Of extends Target>(target: Of, heedsSuspension?: true): Of {
  if (target.kind !== 'instance') return target;
  const { stimulus } = target;
  const isOutcome = stimulus.kind === 'message' || stimulus.kind === 'callError';
  if (!isOutcome) return target;
  return { ...target, stimulus: { ...stimulus, isKept: true, ...(heedsSuspension && { heedsSuspension }) } };
}

/** @throws EngineError if the turn was refused */
export function settledTurn(answer: TurnAnswer): SettledTurn {
  switch (answer.kind) {
    case 'applied':
    case 'duplicate':
    case 'replayed':
    case 'buffered':
      return 'done';
    case 'gone':
    case 'busy':
      return answer.kind;
    case 'previewed':
      throw new Error('a dry turn settles nothing');
    case 'refused':
      throw answer.error;
  }
}

/** Builds the error for a turn whose instance or task stayed locked too long. `what` is the id of either. */
export function busyError(what: string): EngineError {
  return new EngineError('SUTRA.INTAKE.INSTANCE_BUSY', 'The instance is locked by other work; try again.', {
    attributes: { subject: what, retryable: true },
  });
}
