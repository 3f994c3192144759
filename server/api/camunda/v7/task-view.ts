/** An external task as clients of Camunda 7 read it. */
import type { CompatTask } from '../../../../engine/store/camunda/tasks.ts';
import { clientIdOfTask } from '../shared/instance-ids.ts';
import { camundaDate, definitionIdOf, tenantIdOf } from './engine-ids.ts';
import type { TaskModel } from './task-model.ts';

/** Returns the fields that fetched and listed tasks have in common. */
export function taskView(
  task: CompatTask,
  { process, defaultRetries }: TaskModel,
  businessKey: string | null = null,
): Readonly<Record<string, unknown>> {
  const instanceId = clientIdOfTask(task);
  return {
    id: task.id,
    topicName: task.channel,
    workerId: task.lockOwner,
    lockExpirationTime: task.lockExpiresAt === null ? null : camundaDate(task.lockExpiresAt),
    createTime: camundaDate(task.createdAt),
    processInstanceId: instanceId,
    executionId: instanceId,
    activityId: task.elementId,
    activityInstanceId: `${task.elementId}:${task.id}`,
    processDefinitionId: definitionIdOf(task, task),
    processDefinitionKey: task.processId,
    processDefinitionVersionTag: process?.versionTag ?? task.version,
    tenantId: tenantIdOf(task.tenant),
    businessKey,
    // Camunda 7 workers recognise a first attempt by `retries: null`, and then choose their own retry count.
    retries: task.hasChosenRetries || task.retries !== defaultRetries ? task.retries : null,
    priority: task.priority,
    suspended: task.isHeld,
    // A failure without a message is stored with an empty string.
    errorMessage: task.lastError === '' ? null : task.lastError,
  };
}
