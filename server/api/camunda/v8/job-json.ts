/**
 * Serialises a locked task as an activated job of Camunda 8.
 *
 * J1 A body that is a JSON object is sent as it is stored, so its numbers keep all their digits.
 * J2 Any other body becomes one variable: `payload`, or `payloadBase64` for bytes.
 */
import { isUtf8 } from 'node:buffer';
import type { LockedTask } from '../../../../channels/pull/dispatch/claim-plan.ts';
import { parseExactJson } from '../../../../definitions/data/values/exact-json.ts';
import { toPlainJson } from '../../../../definitions/data/values/plain-json.ts';
import { wholeBody } from '../../../../engine/store/tasks/bodies.ts';
import { bodyFormOf } from '../../http/media-type.ts';
import { clientIdOfTask } from '../shared/instance-ids.ts';
import type { Definition } from './definitions.ts';
import { keyOf } from './keys.ts';
import { listenerFields, withTaskKeyHeader } from './listener-jobs.ts';

export interface JobWording {
  readonly worker: string;
  /** Null asks for all variables. */
  readonly fetchVariables: readonly string[] | null;
  readonly withLease: boolean;
}

/** Returns the view of a job without its variables. */
export function jobView(task: LockedTask, definition: Definition, { worker, withLease }: JobWording): object {
  const jobKey = keyOf(task.id);
  const rootProcessInstanceKey = keyOf(task.instanceId);
  const instanceId = clientIdOfTask(task);
  return {
    type: task.channel,
    jobKey,
    processInstanceKey: instanceId === task.instanceId ? rootProcessInstanceKey : keyOf(instanceId),
    rootProcessInstanceKey,
    processDefinitionKey: definition.processDefinitionKey,
    processDefinitionId: definition.processDefinitionId,
    processDefinitionVersion: definition.processDefinitionVersion,
    elementId: task.elementId,
    // An element instance has no id in this engine, so the job's key is used for it.
    elementInstanceKey: jobKey,
    customHeaders: task.headers,
    worker,
    retries: task.retries,
    priority: task.priority,
    deadline: task.lockExpiresAt.getTime(),
    tenantId: definition.tenantId,
    kind: 'BPMN_ELEMENT',
    listenerEventType: 'UNSPECIFIED',
    tags: [],
    physicalTenantId: 'default',
    businessId: undefined,
    userTask: undefined,
    ...(withLease && { jobLeaseToken: task.lockToken }),
    ...listenerFields(task.headers),
  };
}

/** One entry of `jobs`, as JSON. @param view the finished `jobView` */
export function jobJson(
  task: LockedTask,
  view: Readonly<Record<string, unknown>>,
  wording: JobWording,
): string {
  return `${JSON.stringify(withTaskKeyHeader(view)).slice(0, -1)},"variables":${variablesJson(task, wording)}}`;
}

function variablesJson(
  { contentType, body, bodyValues }: Pick<LockedTask, 'contentType' | 'body' | 'bodyValues'>,
  { fetchVariables }: JobWording,
): string {
  // A body that refers to a large variable is a JSON object that the engine wrote, so it needs no parsing.
  if (fetchVariables === null && bodyValues?.[0]?.path[0] !== undefined)
    return new TextDecoder().decode(wholeBody(body));
  const { variables, json } = storedVariables(contentType, wholeBody(body));
  if (fetchVariables === null) return json ?? toPlainJson(variables);
  const wanted = fetchVariables.filter((name) => Object.hasOwn(variables, name));
  return toPlainJson(Object.fromEntries(wanted.map((name) => [name, variables[name]])));
}

interface StoredVariables {
  readonly variables: Readonly<Record<string, unknown>>;
  /** The variables as JSON text, or null if the stored body is not a JSON object. */
  readonly json: string | null;
}

function storedVariables(contentType: string, body: Uint8Array): StoredVariables {
  const bytes = Buffer.from(body.buffer, body.byteOffset, body.byteLength);
  const form = bodyFormOf(contentType);
  const parsed = form === 'json' ? parseExactJson(bytes) : null;
  if (parsed?.ok === true) {
    const json = bytes.toString('utf8');
    // The text is tested for a brace, because an exact decimal is a JavaScript object too.
    if (/^\s*\{/.test(json)) return { variables: parsed.value as Readonly<Record<string, unknown>>, json };
    return { variables: { payload: parsed.value }, json: null };
  }
  if (form === 'text' && isUtf8(bytes)) return { variables: { payload: bytes.toString('utf8') }, json: null };
  return { variables: { payloadBase64: bytes.toString('base64') }, json: null };
}
