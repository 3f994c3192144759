/**
 * Serialises fetched tasks.
 *
 * J1 The response is always valid JSON. A body that does not match its JSON or text type is sent as `bodyBase64`.
 */
import { instantText } from '../../../../base/instant-text.ts';
import { formatDuration } from '../../../../base/iso8601.ts';
import {
  attemptDeadlineOf,
  workerDeadlineOf,
  lockedAtMsOf,
  type LockedTask,
} from '../../../../channels/pull/dispatch/claim-plan.ts';
import { publicKeyOf } from '../../../../engine/core/keys/public-key.ts';
import { piecesOf } from '../../../../engine/store/tasks/bodies.ts';
import { bodyJson } from '../../views/task-body.ts';

const HEAD = Buffer.from('{"tasks":[');
const COMMA = Buffer.from(',');
const TASK_END = Buffer.from('}');
const TAIL = Buffer.from(']}');
/** A smaller answer arrives within a lock's time on any usable line. */
export const LOCKS_FIRST_BYTES = 65_536;

/** Serialises the tasks as `{"tasks":[…]}` in UTF-8. With `wantsLocksFirst`, a large answer begins with a line of its locks. */
export function encodeFetchAnswer(tasks: readonly LockedTask[], wantsLocksFirst = false): Buffer {
  const parts: Uint8Array[] = [HEAD];
  for (const task of tasks) {
    if (parts.length > 1) parts.push(COMMA);
    for (const part of partsOf(task)) parts.push(part);
  }
  parts.push(TAIL);
  if (wantsLocksFirst && parts.reduce((sum, { length }) => sum + length, 0) > LOCKS_FIRST_BYTES) {
    const locks = tasks.map(({ id, lockToken, lockMs }) => ({
      id,
      lockToken,
      lockDuration: formatDuration(Math.max(Math.round(lockMs), 1)),
    }));
    parts[0] = Buffer.from(`{"locks":${JSON.stringify(locks)}\n,"tasks":[`);
  }
  return Buffer.concat(parts);
}

export function encodeTask(task: LockedTask): string {
  return Buffer.concat(partsOf(task)).toString();
}

/** Serialises one task. Its body stays a buffer, because converting a large one to a string and back would dominate the cost. */
function partsOf(task: LockedTask): readonly Uint8Array[] {
  const before = JSON.stringify({
    id: task.id,
    channel: task.channel,
    tenant: task.tenant,
    module: task.module,
    version: task.version,
    deploymentId: task.deploymentId,
    processId: task.processId,
    elementId: task.elementId,
    instanceId: task.instanceId,
    idempotencyKey: publicKeyOf(task.idempotencyKey),
    headers: task.headers,
    contentType: task.contentType,
    attempts: task.generation,
    retries: task.retries,
    priority: task.priority,
    lockToken: task.lockToken,
    lockedAt: instantText(new Date(lockedAtMsOf(task))),
    lockExpiresAt: instantText(task.lockExpiresAt),
    createdAt: instantText(task.createdAt),
    // `JSON.stringify` omits the following fields when they are undefined.
    deadline: workerDeadlineOf(task)?.toISOString(),
    undoable: task.policy.isUndoable,
    needsResult: task.needsResult || undefined,
    effect: task.terms.effect ?? 'unknown',
    attemptDeadline: attemptDeadlineOf(task)?.toISOString(),
  });
  const head = (name: string): Buffer => Buffer.from(`${before.slice(0, -1)},"${name}":`);
  if (!(task.body instanceof Uint8Array)) return [head('body'), ...piecesOf(task.body), TASK_END];
  const json = bodyJson(task);
  if (json !== null) return [head('body'), json, TASK_END];
  return [head('bodyBase64'), Buffer.from(`"${Buffer.from(task.body).toString('base64')}"`), TASK_END];
}
