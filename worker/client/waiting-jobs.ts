/** Moves and cancels a waiting job by its key. */
import { checkOptions, placeOf } from './call-options.ts';
import type { ClientCaller } from './client-caller.ts';
import type { ChangedJob, JobChangeOptions, MoveJobOptions } from './client-types.ts';
import { CALLER, type Client } from './client.ts';
import { firstOutcome, newKey } from './new-key.ts';
import { CHANGE_JOB, type ChangeInTransaction } from './transaction-client.ts';

type AnyClient = Pick<Client, 'getRun'>;
/** A typed client's `inTransaction` has this much in common with a `TransactionClient`. */
type AnyTransactionClient = { enqueue(...job: never): Promise<void> };

/** Gives the job of the channel that has this key another time, unless it has begun. @throws CallError */
export function moveWaitingJob(
  client: AnyClient,
  channel: string,
  key: string,
  options: MoveJobOptions,
): Promise<ChangedJob>;
/** Moves the job when the transaction commits. */
export function moveWaitingJob(
  transaction: AnyTransactionClient,
  channel: string,
  key: string,
  options: MoveJobOptions,
): Promise<void>;
export async function moveWaitingJob(
  client: object,
  channel: string,
  key: string,
  options: MoveJobOptions,
): Promise<ChangedJob | void> {
  checkOptions('moveWaitingJob', options);
  const { delay = null, runAt = null } = options;
  if ((delay === null) === (runAt === null))
    throw new TypeError('moveWaitingJob takes either a delay or runAt');
  return change(client, 'move', { channel, key, delay, runAt }, options);
}

/** Skips the job of the channel that has this key, unless it has begun. @throws CallError */
export function cancelWaitingJob(
  client: AnyClient,
  channel: string,
  key: string,
  options?: JobChangeOptions,
): Promise<ChangedJob>;
/** Cancels the job when the transaction commits. */
export function cancelWaitingJob(
  transaction: AnyTransactionClient,
  channel: string,
  key: string,
  options?: JobChangeOptions,
): Promise<void>;
export async function cancelWaitingJob(
  client: object,
  channel: string,
  key: string,
  options: JobChangeOptions = {},
): Promise<ChangedJob | void> {
  checkOptions('cancelWaitingJob', options);
  return change(client, 'cancel', { channel, key }, options);
}

async function change(
  client: object,
  action: 'move' | 'cancel',
  fields: { readonly channel: string; readonly key: string; readonly [field: string]: unknown },
  options: JobChangeOptions,
): Promise<ChangedJob | void> {
  const { idempotencyKey, signal } = options;
  const inTransaction = Reflect.get(client, CHANGE_JOB) as ChangeInTransaction | undefined;
  if (inTransaction !== undefined) return inTransaction(action, { ...fields, idempotencyKey }, options);
  const caller = Reflect.get(client, CALLER) as ClientCaller | undefined;
  if (caller === undefined)
    throw new TypeError(`${action}WaitingJob takes a client, or the result of its inTransaction, first`);
  const body = { ...fields, idempotencyKey: idempotencyKey ?? newKey(), ...placeOf(options, caller.place) };
  const mayShareKey = idempotencyKey !== undefined;
  const changed = await caller.keyOrder.inTurn(fields.channel, fields.key, () =>
    caller.json<ChangedJob>({ method: 'POST', path: `/sutra/jobs/${action}`, body, signal, mayShareKey }),
  );
  return firstOutcome(changed, idempotencyKey);
}
