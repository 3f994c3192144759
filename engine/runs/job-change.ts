/**
 * Moves or cancels the waiting job of an application's key, and guards its replacement.
 *
 * C1 The key's lock orders changes and replacements. The task's lock decides between a change and a worker's claim.
 * C2 A job that a worker has ever had is left alone, also between two attempts.
 * C3 The answer goes into the inbox in the same commit, even if no job was found. So a repeat never reaches a later job.
 * C4 A replacement leaves its idempotency key there too, because its run ends when it is replaced, and may then be deleted.
 * C5 A request over HTTP does not overtake one that an application has committed to the send queue.
 */
import { EngineError } from '../../base/engine-error.ts';
import { newId } from '../../base/new-id.ts';
import type { Database, Transaction } from '../store/driver/database.ts';
import { insertInboxRows, readInboxReply, type InboxKey } from '../store/instances/inbox.ts';
import { dropJob, lockDebounceKeys, readKeyHolder, type KeyOutcome } from '../store/runs/debounce.ts';
import { delayJobs, type DelayedJob, type JobTime } from '../store/runs/jobs.ts';
import { lockRuns, updateRuns } from '../store/runs/runs.ts';
import { mayBeQueued } from '../store/send-queue.ts';
import type { ChannelAddress } from './channel-package.ts';
import { hashOf, storedKeyOf } from './job-key.ts';

/** The inbox has the answers under this channel. No channel of a package has such a name. */
const INBOX_CHANNEL = '(job)';

/** The engine usually takes a row of the send queue within a few milliseconds. The number is a guess. */
const QUEUE_RETRY_MS = 100;

export interface JobChangeOptions {
  readonly database: Database;
  /** Announces that a task of the channel becomes fetchable after `delayMs`. */
  readonly deferred: (channel: string, delayMs: number) => void;
}

export interface KeyRequest extends ChannelAddress {
  readonly key: string;
  /** It holds for this channel, key and action. */
  readonly idempotencyKey: string;
  /** The request itself comes from the send queue. */
  readonly isQueued: boolean;
}

export interface Replacement extends KeyRequest {
  readonly isDebounced: boolean;
  /** The job comes from a dead letter. */
  readonly isReplay: boolean;
}

export interface JobChange extends KeyRequest {
  /** The job's new time, or null to cancel it. */
  readonly time: JobTime | null;
  readonly submissionId?: string | undefined;
}

export interface ChangedJob extends KeyOutcome {
  readonly isDuplicate: boolean;
}

type FirstAnswer = KeyOutcome & Pick<JobChange, 'time' | 'submissionId'>;

/** @throws EngineError SUTRA.INBOUND.KEY_REUSED, SUTRA.RUN.BUSY */
export async function changeJob(
  { database, deferred }: JobChangeOptions,
  change: JobChange,
): Promise<ChangedJob> {
  const { time, submissionId } = change;
  const key = storedKeyOf(change, change.key);
  const inboxKey = inboxKeyOf(change, time === null ? 'cancel' : 'move');
  const delayed: DelayedJob[] = [];
  const changed = await database.transaction(async (transaction) => {
    const [locked] = await lockDebounceKeys(transaction, [key]);
    const first = await readAnswer(transaction, inboxKey);
    if (first !== null) return repeat(first, change);
    await refuseOvertaking(transaction, change);
    let answer: KeyOutcome;
    if (locked === undefined || locked.taskId === null) {
      const holder = await readKeyHolder(transaction, key);
      answer = holder?.unchanged ?? { outcome: 'NOT_FOUND', job: null };
    } else {
      const job = { id: locked.taskId, runId: locked.runId };
      await lockRuns(transaction, [job.runId]);
      if (time === null) await dropJob(transaction, job.id, change.channel);
      else delayed.push(...(await delayJobs(transaction, [{ id: job.id, time }])));
      await updateRuns(transaction, [job.runId]);
      answer = { outcome: time === null ? 'CANCELLED' : 'MOVED', job };
    }
    await recordAnswer(transaction, inboxKey, { ...answer, time, submissionId });
    return { ...answer, isDuplicate: false };
  });
  for (const { channel, dueInMs } of delayed) deferred(channel, dueInMs);
  return changed;
}

/** Without an idempotency key, a repeat could not be told from a new request. @throws EngineError SUTRA.INBOUND.DEDUP_KEY_INVALID */
export function requireKey(idempotencyKey: string | null): string {
  if (idempotencyKey !== null) return idempotencyKey;
  throw new EngineError(
    'SUTRA.INBOUND.DEDUP_KEY_INVALID',
    'replacing, moving or cancelling a job needs an idempotencyKey or the header Idempotency-Key, so that a repeat cannot change a later job',
  );
}

/**
 * Admits a new job with `replace` or `debounce`, under the lock of its key (C4, C5).
 * @param runKey the idempotency key of the job's run. Without one, no repeat can create that run again.
 * @throws EngineError SUTRA.RUN.OUTDATED, SUTRA.RUN.BUSY
 */
export async function admitReplacement(
  transaction: Transaction,
  request: Replacement,
  runKey: string | null,
): Promise<void> {
  const { key, isDebounced, isReplay } = request;
  const row = { ...inboxKeyOf(request, `replace ${runKey ?? ''}`), instanceId: newId(), reply: null };
  const [insertedCount, holders] = await Promise.all([
    runKey === null ? null : insertInboxRows(transaction, [row]),
    isReplay ? lockDebounceKeys(transaction, [storedKeyOf(request, key)]) : [],
    isDebounced ? null : refuseOvertaking(transaction, request),
  ]);
  if (insertedCount !== 0 && holders.length === 0) return;
  const cause =
    insertedCount === 0
      ? 'an earlier job with this key had the same idempotency key, and its run has been deleted'
      : 'this job comes from a dead letter, and another one has its key';
  throw new EngineError('SUTRA.RUN.OUTDATED', `no job was added: ${cause}`);
}

async function refuseOvertaking(transaction: Transaction, request: KeyRequest): Promise<void> {
  const { tenant, module, channel, key, isQueued } = request;
  if (isQueued || !(await mayBeQueued(transaction, tenant, module, channel, key)).isQueued) return;
  throw new EngineError(
    'SUTRA.RUN.BUSY',
    'a request for this key may still wait in the table send_queue, and must take effect first; try again',
    { attributes: { retryable: true, retryAfterMs: QUEUE_RETRY_MS } },
  );
}

function inboxKeyOf(request: KeyRequest, action: `replace ${string}` | 'move' | 'cancel'): InboxKey {
  const { tenant, module, key, idempotencyKey } = request;
  const dedupKey = hashOf(storedKeyOf(request, key), action, idempotencyKey);
  return { tenant, module, channel: INBOX_CHANNEL, dedupKey };
}

function repeat({ outcome, job, time, submissionId }: FirstAnswer, change: JobChange): ChangedJob {
  if (time?.delayMs !== change.time?.delayMs || time?.runAtMs !== change.time?.runAtMs)
    throw new EngineError(
      'SUTRA.INBOUND.KEY_REUSED',
      'no job was moved: an earlier move has the same idempotency key, but another time',
    );
  return { outcome, job, isDuplicate: submissionId === undefined || submissionId !== change.submissionId };
}

async function readAnswer(transaction: Transaction, key: InboxKey): Promise<FirstAnswer | null> {
  const reply = await readInboxReply(transaction, key);
  return reply && (JSON.parse(Buffer.from(reply.bodyBase64, 'base64').toString()) as FirstAnswer);
}

/** The row belongs to no run, so it outlives the job's erasure. It has only hashes, ids and a time. */
function recordAnswer(transaction: Transaction, key: InboxKey, answer: FirstAnswer): Promise<unknown> {
  const bodyBase64 = Buffer.from(JSON.stringify(answer)).toString('base64');
  const reply = { contentType: 'application/json', headers: {}, bodyBase64 };
  return insertInboxRows(transaction, [{ ...key, instanceId: newId(), reply }]);
}
