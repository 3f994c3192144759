/** Reads the facts that a Camunda 7 client needs from the model of an external task, because the task's row lacks them. */
import type { Context } from '../../../../definitions/data/values/value.ts';
import { isActivity, type ProcessDefinition } from '../../../../definitions/model/model.ts';
import type { PackageModel } from '../../../../definitions/model/package-model.ts';
import { SCOPE_SUFFIX } from '../../../../definitions/vendors/zeebe/listener-scope.ts';
import type { CompatTask } from '../../../../engine/store/camunda/tasks.ts';
import type { Services } from '../../services.ts';
import { countsFromZero } from '../../views/loop-variables.ts';
import { noteOf } from './variables.ts';

type TaskPlace = Pick<CompatTask, 'deploymentId' | 'processId' | 'channel'>;

export interface TaskModel {
  /** The task's process, or undefined if this replica cannot read the deployment. */
  readonly process: ProcessDefinition | undefined;
  /** The default retry count, which is hidden from clients. Null if the channel declares retries. */
  readonly defaultRetries: number | null;
}

/** Reads the deployments of the tasks, each once. */
export async function taskModels(
  { deployments, settings }: Services,
  tasks: readonly TaskPlace[],
): Promise<(task: TaskPlace) => TaskModel> {
  const models = new Map<string, PackageModel | null>();
  for (const { deploymentId } of tasks) {
    if (!models.has(deploymentId)) models.set(deploymentId, await deployments.model(deploymentId));
  }
  return ({ deploymentId, processId, channel }) => {
    const model = models.get(deploymentId);
    const declared = model?.channels.get(channel)?.task?.retries ?? null;
    return {
      process: model?.processes.get(processId),
      defaultRetries: declared === null ? settings.externalTask.retries : null,
    };
  };
}

/** Returns the variables that the task's input parameters set. Outside Camunda 7 models, all of a task's variables count as local. */
export function localVariablesOf({ process }: TaskModel, elementId: string, variables: Context): Context {
  const node = process?.rules.keepsResultLocals === true ? process.nodes.get(elementId) : undefined;
  if (node === undefined || !isActivity(node)) return variables;
  // A task with listeners is wrapped in a sub-process, which holds its input parameters.
  const around = process?.nodes.get(elementId + SCOPE_SUFFIX);
  const inputs = around !== undefined && isActivity(around) ? around.data.locals : [];
  const names = new Set([...node.data.locals, ...inputs].flatMap((name) => [name, noteOf(name)]));
  return Object.fromEntries(Object.entries(variables).filter(([name]) => names.has(name)));
}

/**
 * Whether a `loopCounter` at the task is that of a loop in a Camunda 7 model, and not a variable of the user.
 * @param isCalled the task is in a called process, whose caller may have passed the counter
 */
export function hasLoopCounter({ process }: TaskModel, elementId: string, isCalled: boolean): boolean {
  if (process === undefined || !countsFromZero(process)) return false;
  for (let node = process.nodes.get(elementId); node !== undefined; node = process.nodes.get(node.parentId)) {
    if (isActivity(node) && node.loop !== null) return true;
  }
  return isCalled;
}
