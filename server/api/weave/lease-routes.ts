/** Claims and heartbeats of the Weave worker protocol. Both answer with whole leases. */
import {
  attemptDeadlineOf,
  lockedAtMsOf,
  type LockedTask,
} from '../../../channels/pull/dispatch/claim-plan.ts';
import { checkField, countViolation } from '../../../channels/pull/task-limits.ts';
import { keyOfAttempt, publicKeyOf } from '../../../engine/core/keys/public-key.ts';
import type { SentContent } from '../../../engine/ports/transport.ts';
import { wholeBody } from '../../../engine/store/tasks/bodies.ts';
import type { HeldTask } from '../../../engine/store/workers/held-task.ts';
import type { Registration } from '../../../engine/store/workers/workers.ts';
import { taskRefusal } from '../../../engine/tasks/refusals.ts';
import { tasksFor, type CallerTasks } from '../caller-tasks.ts';
import { bytesAnswer, type Answer } from '../http/answer.ts';
import { bodyJson } from '../views/task-body.ts';
import { proofOf, readProof, workerOf } from './proof.ts';
import { weaveRoute } from './protocol.ts';
import { claimRequest, proof, type Proof } from './requests.ts';

type LeasedTask = Pick<HeldTask, 'channel' | 'idempotencyKey' | 'contentType' | 'lockExpiresAt'> &
  Pick<SentContent, 'body'>;

/** A lease must have a deadline. This one applies to a release that was admitted through the native API, on a channel without a timeout. */
const DEFAULT_ATTEMPT_MS = 86_400_000;

export const claimRoute = weaveRoute({
  path: 'tasks/claim',
  grant: 'tasks:work',
  isAudited: false,
  body: claimRequest,
  handle: async (call, services) => {
    const worker = await workerOf(services, call, call.body.worker_id);
    const { id: workerId, channels } = worker;
    const maxTasks = call.body.limit;
    checkField('limit', countViolation(maxTasks, services.tasks.limits.maxTasks));
    const tasks = tasksFor(services, call);
    const demand = { workerId, channels, maxTasks, lockDurationMs: null, waitMs: 0, isPolling: true };
    const fetched = await tasks.fetch(demand, call.signal);
    const leases = await Promise.all(fetched.tasks.map((task) => firstLease(tasks, worker, task)));
    return { undelivered: fetched.release, ...jsonText(`[${leases.join(',')}]`) };
  },
});

async function firstLease(tasks: CallerTasks, worker: Registration, task: LockedTask): Promise<string> {
  const { id: taskId, lockToken, lockExpiresAt } = task;
  const lockedAtMs = lockedAtMsOf(task);
  const deadlineMs = deadlineOf(worker, task.channel, lockedAtMs, attemptDeadlineOf(task));
  if (deadlineMs < lockExpiresAt.getTime()) {
    // The release's timeout is shorter than the channel's lock. If this fails, the lock only ends later.
    await tasks.extend({ taskId, workerId: worker.id, lockToken }, deadlineMs - lockedAtMs).catch(() => {});
  }
  return leaseJson(proofOf(taskId, task.generation, worker.id, lockToken), task, deadlineMs, worker);
}

export const heartbeatRoute = weaveRoute({
  path: 'tasks/heartbeat',
  grant: 'tasks:work',
  isAudited: false,
  body: proof,
  handle: async (call, services) => {
    const { worker, lock } = await readProof(services, call, call.body);
    const tasks = tasksFor(services, call);
    const task = await tasks.readHeld(lock, { hasBody: true });
    const deadlineMs = deadlineOf(worker, task.channel, task.lockedAt.getTime(), task.deadline);
    const leftMs = deadlineMs - task.readAt.getTime();
    if (leftMs <= 0) throw taskRefusal('LOCK_LOST', lock.taskId);
    const lockMs = task.lockDurationMs ?? services.settings.externalTask.defaultLockDurationMs;
    const { lockExpiresAt } = await tasks.extend(lock, Math.min(lockMs, leftMs));
    return jsonText(leaseJson(call.body, { ...task, lockExpiresAt }, deadlineMs, worker));
  },
});

/** The earlier of the task's own deadline and the timeout that the release declares. */
function deadlineOf(
  { capabilities }: Registration,
  channel: string,
  lockedAtMs: number,
  own: Date | null,
): number {
  const declaredMs = capabilities.find((capability) => capability.channel === channel)?.timeoutMs;
  if (own === null) return lockedAtMs + (declaredMs ?? DEFAULT_ATTEMPT_MS);
  return Math.min(own.getTime(), lockedAtMs + (declaredMs ?? Infinity));
}

function leaseJson(held: Proof, task: LeasedTask, deadlineMs: number, { releaseId }: Registration): string {
  const fields = JSON.stringify({
    proof: held,
    operation_key: keyOfAttempt(publicKeyOf(task.idempotencyKey), 1),
    deadline: new Date(deadlineMs),
    expires_at: new Date(Math.min(task.lockExpiresAt.getTime(), deadlineMs)),
    capability: task.channel,
    worker_release_id: releaseId,
  });
  const input =
    bodyJson(task)?.toString() ?? JSON.stringify(Buffer.from(wholeBody(task.body)).toString('base64'));
  return `${fields.slice(0, -1)},"input":${input}}`;
}

function jsonText(json: string): Answer {
  return bytesAnswer(200, 'application/json', Buffer.from(json));
}
