/**
 * Moves or cancels the waiting job of an application's key.
 *
 * C1 The key's lock orders changes and replacements. The task's lock decides between a change and a worker's claim.
 * C2 A job that a worker has ever had is left alone, also between two attempts.
 * C3 The answer goes into the inbox in the same commit, even if no job was found. So a repeat never reaches a later job.
 */
import { EngineError } from '../../base/engine-error.ts';
import { newId } from '../../base/new-id.ts';
import type { Transaction } from '../store/driver/database.ts';
import { knownFormat, requireFormat } from '../store/format/format.ts';
import { insertInboxRows, readInboxReply, type InboxKey } from '../store/instances/inbox.ts';
import { dropJob, lockDebounceKeys, readKeyHolder, type KeyOutcome } from '../store/runs/debounce.ts';
import { delayJobs, type DelayedJob, type JobTime } from '../store/runs/jobs.ts';
import { lockRuns, updateRuns } from '../store/runs/runs.ts';
import type { ChannelAddress } from './channel-package.ts';
import { hashOf, storedKeyOf } from './job-key.ts';
import type { JobWriterOptions } from './job-writer.ts';

/** The inbox has the answers under this channel. No channel of a package has such a name. */
const INBOX_CHANNEL = '(job)';

export interface JobChange extends ChannelAddress {
  readonly key: string;
  /** The job's new time, or null to cancel it. */
  readonly time: JobTime | null;
  /** It holds for this channel, key and action. */
  readonly idempotencyKey: string | null;
  readonly submissionId?: string | undefined;
}

export interface ChangedJob extends KeyOutcome {
  readonly isDuplicate: boolean;
}

type FirstAnswer = KeyOutcome & Pick<JobChange, 'time' | 'submissionId'>;

/** @throws EngineError SUTRA.RUN.TIME_DIFFERS */
export async function changeJob(
  { database, deferred }: Pick<JobWriterOptions, 'database' | 'deferred'>,
  change: JobChange,
): Promise<ChangedJob> {
  const { time, submissionId } = change;
  const key = storedKeyOf(change, change.key);
  const inboxKey = inboxKeyOf(change, key);
  const delayed: DelayedJob[] = [];
  const changed = await database.transaction(async (transaction) => {
    if (knownFormat(database) < 8) await requireFormat(transaction, 8, 'changing a job by its key');
    const [locked] = await lockDebounceKeys(transaction, [key]);
    const first = inboxKey && (await readAnswer(transaction, inboxKey));
    if (first !== null) return repeat(first, change);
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
    if (inboxKey !== null) await recordAnswer(transaction, inboxKey, { ...answer, time, submissionId });
    return { ...answer, isDuplicate: false };
  });
  for (const { channel, dueInMs } of delayed) deferred(channel, dueInMs);
  return changed;
}

function inboxKeyOf({ tenant, module, time, idempotencyKey }: JobChange, key: string): InboxKey | null {
  if (idempotencyKey === null) return null;
  const dedupKey = hashOf(key, time === null ? 'cancel' : 'move', idempotencyKey);
  return { tenant, module, channel: INBOX_CHANNEL, dedupKey };
}

function repeat({ outcome, job, time, submissionId }: FirstAnswer, change: JobChange): ChangedJob {
  if (time?.delayMs !== change.time?.delayMs || time?.runAtMs !== change.time?.runAtMs)
    throw new EngineError(
      'SUTRA.RUN.TIME_DIFFERS',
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
