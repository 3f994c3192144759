/** Interprets the engine's refusals for a task that is being worked on. */
import { CallError, LockLostError, WithdrawnError, type AbortReason, type WhyGone } from '../errors.ts';
import { describe, REVOKED, type RefusedReply, type UnansweredReply } from '../http/engine-client.ts';

type Meaning = readonly [kind: typeof LockLostError | typeof WithdrawnError, why: WhyGone, message: string];

/** Maps a refusal's code to its error. The `why` is used with an engine before 0.3.0, which gives no `reason`. */
const MEANINGS: Readonly<Record<string, Meaning>> = {
  'SUTRA.EXTERNAL_TASK.LOCK_LOST': [LockLostError, 'lost', 'the lock ran out or was released'],
  'SUTRA.EXTERNAL_TASK.LOCK_HELD': [
    LockLostError,
    'lost',
    'another worker, or a later attempt of this one, holds the lock',
  ],
  'SUTRA.EXTERNAL_TASK.TERMINAL': [
    LockLostError,
    'exhausted',
    'the task has spent its failure budget, or an operator ended it',
  ],
  'SUTRA.EXTERNAL_TASK.BLOCKED': [LockLostError, 'cancelled', 'an administrator has blocked the instance'],
  [REVOKED]: [LockLostError, 'lost', "the worker's registration was revoked"],
  'SUTRA.EXTERNAL_TASK.COMPLETION_CONFLICT': [
    LockLostError,
    'done',
    'this attempt was ended before with another result, which stands',
  ],
  'SUTRA.EXTERNAL_TASK.WITHDRAWN': [WithdrawnError, 'cancelled', 'the task is not wanted any more'],
  'SUTRA.EXTERNAL_TASK.NOT_FOUND': [WithdrawnError, 'done', 'there is no such task any more'],
};
const STOP_REQUESTED: Meaning = [WithdrawnError, 'cancelled', 'the task is to be stopped'];
const REASONS: readonly WhyGone[] = ['cancelled', 'lost', 'exhausted', 'done'];

/** Returns the reason to stop the work, or null if the refusal says nothing about the lock. */
export function lossOf({
  code,
  attributes,
}: Pick<RefusedReply, 'code' | 'attributes'>): LockLostError | WithdrawnError | null {
  const meaning = MEANINGS[code] ?? (attributes['cancelRequested'] === true ? STOP_REQUESTED : null);
  if (meaning === null) return null;
  const [Kind, why, message] = meaning;
  return new Kind(message, { why: REASONS.find((reason) => reason === attributes['reason']) ?? why });
}

/** The engine has refused a report for its size. Another attempt would repeat the work only to be refused again. */
export function isTooLarge({ code, attributes }: Pick<RefusedReply, 'code' | 'attributes'>): boolean {
  return [code, attributes['causeCode']].some((each) => /TOO_(?:LARGE|MANY_VALUES)$/.test(String(each)));
}

export function callErrorOf(reply: RefusedReply | UnansweredReply): CallError {
  return new CallError(
    describe(reply),
    reply.code ?? null,
    reply.status,
    reply.kind === 'refused' ? reply.attributes : {},
  );
}

/** A loss says why an attempt has to stop. Its `code` is the engine's, or null if the worker concluded this by itself. */
export interface Loss {
  readonly reason: AbortReason;
  readonly code: string | null;
}
