/**
 * Tells a task's worker that the call keeps its result. A completion without one would pass the request off as the result, so
 * the SDKs fail such a task instead. The model is asked at each hand-out, so the mark also follows a migration.
 */
import type { ServiceTask } from '../../definitions/model/model.ts';
import type { PackageModel } from '../../definitions/model/package-model.ts';
import { isKeyOfCall } from '../core/keys/public-key.ts';
import type { MarkedTask } from '../ports/task-completion.ts';

interface Models {
  compiledModel(deploymentId: string): PackageModel | undefined;
  model(deploymentId: string): Promise<PackageModel | null>;
}

/** Sets `needsResult` of each task. Returns null if no model had to be loaded for that. */
export function markNeededResults(models: Models, tasks: readonly MarkedTask[]): Promise<void> | null {
  const unloaded: MarkedTask[] = [];
  for (const task of tasks) {
    const model = models.compiledModel(task.deploymentId);
    if (model === undefined) unloaded.push(task);
    else mark(task, model);
  }
  return unloaded.length === 0 ? null : loadAndMark(models, unloaded);
}

async function loadAndMark(models: Models, tasks: readonly MarkedTask[]): Promise<void> {
  for (const task of tasks) mark(task, await models.model(task.deploymentId));
}

function mark(task: MarkedTask, model: PackageModel | null): void {
  const node = model?.processes.get(task.processId)?.nodes.get(task.elementId);
  task.needsResult = node?.kind === 'serviceTask' && keepsResult(node) && isKeyOfCall(task.idempotencyKey);
}

/** BPMN merges a result unasked, and the echo of a call without an input brings no new value. So only a flow's `merge` with an input counts. */
function keepsResult({ outputVariable, dropsAnswer, params, place }: ServiceTask): boolean {
  return (
    outputVariable !== null ||
    (dropsAnswer !== true && params.length > 0 && /\.ya?ml$/.test(place.file ?? ''))
  );
}
