/**
 * Serialises fetched tasks.
 *
 * J1 The response is always valid JSON. A body that does not match its JSON or text type is sent as `bodyBase64`.
 */
import { instantText } from '../../../../base/instant-text.ts';
import { attemptDeadlineOf, type LockedTask } from '../../../../channels/pull/dispatch/claim-plan.ts';
import { bodyJson } from '../../views/task-body.ts';

const HEAD = Buffer.from('{"tasks":[');
const TAIL = Buffer.from(']}');

/** `{"tasks":[…]}` in UTF-8. */
export function encodeFetchAnswer(tasks: readonly LockedTask[]): Buffer {
  // Task by task: together they may be longer than a string can be.
  const parts = tasks.map((task, index) => Buffer.from(`${index === 0 ? '' : ','}${encodeTask(task)}`));
  return Buffer.concat([HEAD, ...parts, TAIL]);
}

export function encodeTask(task: LockedTask): string {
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
    idempotencyKey: task.idempotencyKey,
    headers: task.headers,
    contentType: task.contentType,
    attempts: task.generation,
    retries: task.retries,
    priority: task.priority,
    lockToken: task.lockToken,
    lockExpiresAt: instantText(task.lockExpiresAt),
    createdAt: instantText(task.createdAt),
    // Left out of the JSON where it is undefined.
    deadline: task.deadline?.toISOString(),
    effect: task.terms === null ? undefined : (task.terms.effect ?? 'unknown'),
    attemptDeadline: task.terms === null ? undefined : attemptDeadlineOf(task)?.toISOString(),
  });
  return `${before.slice(0, -1)},${bodyField(task)}}`;
}

function bodyField(task: LockedTask): string {
  const json = bodyJson(task);
  return json === null ? `"bodyBase64":"${Buffer.from(task.body).toString('base64')}"` : `"body":${json}`;
}
