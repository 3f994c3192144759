/** Interprets the engine's refusals for a task that is being worked on. */
import { CallError, LockLostError, WithdrawnError, type AbortReason, type WhyGone } from '../errors.ts';
import { describe, REVOKED, type RefusedReply, type UnansweredReply } from '../http/engine-client.ts';

type Meaning = readonly [kind: typeof LockLostError | typeof WithdrawnError, why: WhyGone, message: string];

/** Maps a refusal's code to its error. The `why` holds for a refusal without a `reason`. */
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
  'SUTRA.TENANT.REMOVED': [WithdrawnError, 'cancelled', "the task's tenant has been removed"],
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

type Fields = Readonly<Record<string, unknown>>;

/** The engine keeps 4,000 characters of a message, so a note goes in front of a message that is nearly that long. */
const MAX_LENGTH_BEFORE_NOTE = 3_000;
/** A refusal that names no field, such as a proxy's for a large body, costs the first of these that the failure has. */
const DISPENSABLE = ['errorDetails', 'code', 'retryTimeout'];

/**
 * Changes only the field of a failure that the engine has refused, and says so in the failure's message. A delay or a number
 * of retries over its limit becomes that limit, and any other field is left out.
 * @returns null if nothing is left to change
 */
export function amendedFailure(fields: Fields, { field, limit }: Fields): Fields | null {
  const name =
    typeof field === 'string' && field in fields ? field : DISPENSABLE.find((each) => each in fields);
  if (name === undefined || name === 'errorMessage') return null;
  const { [name]: refused, ...others } = fields;
  const isOver = name === 'retries' ? Number(refused) > Number(limit) : name === 'retryTimeout';
  const isLowered = isOver && (typeof limit === 'string' || typeof limit === 'number') && limit !== refused;
  const note = isLowered
    ? `(${name} ${String(refused)} is over the engine's limit, so the worker asked for ${String(limit)})`
    : `(the engine refused the ${name} of this failure)`;
  const message = String(fields['errorMessage']);
  const errorMessage = message.length > MAX_LENGTH_BEFORE_NOTE ? `${note} ${message}` : `${message} ${note}`;
  return { ...others, ...(isLowered ? { [name]: limit } : {}), errorMessage };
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
