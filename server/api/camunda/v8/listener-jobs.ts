/** The jobs of listeners: what an activation says of their element, and the `result` of a task listener's completion. */
import { isUuid } from '../../../../base/new-id.ts';
import { parseExactJsonText } from '../../../../definitions/data/values/exact-json.ts';
import type { Context } from '../../../../definitions/data/values/value.ts';
import type { ProcessDefinition } from '../../../../definitions/model/model.ts';
import {
  CORRECTED_SETTINGS,
  LISTENER_HEADER,
  LISTENER_RESULT,
} from '../../../../definitions/model/user-task.ts';
import { corrected } from '../../../../engine/core/semantics/task-changes.ts';
import { ElementFailure } from '../../../../engine/core/state/element-failure.ts';
import type { TaskHolder } from '../../../../engine/store/camunda/jobs.ts';
import { isJsonObject } from '../../http/parse-request.ts';
import type { Services } from '../../services.ts';
import { isUnset } from '../shared/camunda-route.ts';
import { keyOf } from './keys.ts';
import type { RequestBody } from './request-body.ts';

const EVENT_HEADER = `${LISTENER_HEADER}listenerEventType`;
const ID_HEADER = `${LISTENER_HEADER}userTaskId`;

/** Returns the fields in which the job of an execution listener differs, or null for any other job. */
export function executionListenerFields(
  process: ProcessDefinition | undefined,
  taskId: string,
): object | null {
  const listener = process?.marks?.listenerJobs.get(taskId);
  if (listener === undefined) return null;
  const { elementId, event } = listener;
  return { kind: 'EXECUTION_LISTENER', listenerEventType: event.toUpperCase(), elementId };
}

/** Returns the `errorType` of a job that has no retries left. Source: JobFailProcessor. */
export function noRetriesTypeOf(process: ProcessDefinition | undefined, taskId: string): string {
  if (process?.marks?.listenerJobs.has(taskId) === true) return 'EXECUTION_LISTENER_NO_RETRIES';
  return process?.marks?.userTasks.has(taskId) === true ? 'TASK_LISTENER_NO_RETRIES' : 'JOB_NO_RETRIES';
}

/** Returns the extra fields of a task listener's job, or null if the job does not belong to a task listener. */
export function listenerFields(headers: Readonly<Record<string, string>>): object | null {
  if (!isUuid(headers[ID_HEADER] ?? '')) return null;
  const { [EVENT_HEADER]: event = '', [ID_HEADER]: id = '', ...others } = headers;
  const text = (name: string): string | null => headers[LISTENER_HEADER + name] ?? null;
  const parsed = (name: string): unknown => {
    const json = parseExactJsonText(text(name) ?? '');
    return json.ok ? json.value : null;
  };
  return {
    kind: 'TASK_LISTENER',
    listenerEventType: event.toUpperCase(),
    customHeaders: others,
    userTask: {
      userTaskKey: keyOf(id),
      formKey: undefined,
      action: text('action') ?? '',
      ...Object.fromEntries(['assignee', 'dueDate', 'followUpDate'].map((name) => [name, text(name)])),
      ...Object.fromEntries(
        ['candidateUsers', 'candidateGroups', 'changedAttributes'].map((name) => [name, parsed(name) ?? []]),
      ),
      priority: parsed('priority'),
    },
  };
}

/** Repeats the user task's key, in the form that the job shows, among the headers of a listener's job. */
export function withTaskKeyHeader(job: Readonly<Record<string, unknown>>): object {
  const { userTask, customHeaders } = job;
  if (!isJsonObject(userTask) || !isJsonObject(customHeaders)) return job;
  return {
    ...job,
    customHeaders: { ...customHeaders, [`${LISTENER_HEADER}userTaskKey`]: userTask['userTaskKey'] },
  };
}

/** Whether a completion has a listener's `result`. Some clients always send an empty one, which can count only if the job is gone. */
function hasResult(body: RequestBody, isJobKnown: boolean): boolean {
  if (!body.has('result')) return false;
  const { type: _, corrections, ...others } = body.variables('result');
  const values = [...Object.values(others), ...Object.values(Object(corrections ?? {}) as Context)];
  const isEmpty = values.every((value) => isUnset(value) || value === false);
  return !isEmpty || (!isJobKnown && Object.keys(body.variables()).length === 0);
}

/** The variables of a completion, or its `result` as the engine takes it from a listener. */
export async function completionPayload(
  { deployments }: Services,
  { element }: TaskHolder,
  body: RequestBody,
): Promise<Context> {
  const process =
    element && (await deployments.model(element.deploymentId))?.processes.get(element.processId);
  const kind = element && process?.nodes.get(element.elementId)?.kind;
  if (kind !== 'userTask' && !hasResult(body, typeof kind === 'string')) return body.variables();
  if (kind !== 'userTask' && typeof kind === 'string')
    throw body.refusal('result', 'is for the job of a task listener');
  body.refuseUnlessEmpty('variables', 'cannot be set by a task listener');
  if (!body.has('result')) return {};
  const result = body.object('result', ['type', 'denied', 'deniedReason', 'corrections']);
  if (result.has('corrections')) result.object('corrections', Object.keys(CORRECTED_SETTINGS));
  const [denied, corrections] = [result.optionalBoolean('denied') ?? false, result.variables('corrections')];
  try {
    corrected({}, corrections);
  } catch (error) {
    throw error instanceof ElementFailure
      ? result.refusal('corrections', `are wrong: ${error.message}`)
      : error;
  }
  if (denied && Object.values(corrections).some((value) => value !== null))
    throw result.refusal('corrections', 'cannot be given together with denied');
  return { [LISTENER_RESULT]: { denied, corrections } };
}
