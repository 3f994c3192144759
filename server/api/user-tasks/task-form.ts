/** Finds the form that a user task names, in its own package or among the forms that were uploaded alone. */
import type { PackageModel } from '../../../definitions/model/package-model.ts';
import {
  findForm,
  SHARED_FORMS_MODULE,
  type Form,
  type UserTaskDetails,
} from '../../../definitions/model/user-task.ts';
import { findActiveVersions } from '../../../engine/store/camunda/versions.ts';
import type { UserTaskRow } from '../../../engine/store/queries/user-tasks.ts';
import type { Services } from '../services.ts';

/** Returns the form that is written in the task's model, or null. */
export function inlineFormOf(details: UserTaskDetails | undefined, task: UserTaskRow): Form | null {
  if (!details?.inlineForm) return null;
  const id = details.formId ?? task.formKey ?? task.elementId;
  return { id, path: null, schema: details.inlineForm, jsonSchema: null };
}

/**
 * A task keeps the version that was the latest when it was created. If there was none, it takes the current one.
 * @returns the form with the package that has it
 */
export async function findTaskForm(
  { database, deployments }: Pick<Services, 'database' | 'deployments'>,
  task: UserTaskRow,
): Promise<{ readonly form: Form; readonly model: PackageModel } | null> {
  const own = await deployments.model(task.deploymentId);
  const node = own?.processes.get(task.processId)?.nodes.get(task.elementId);
  if (node?.kind !== 'userTask') return null;
  const key = node.details?.formId ?? task.formKey;
  if (key === null) return null;
  const shared = node.details?.takesLatestForm
    ? await findActiveVersions(database, task.tenant, SHARED_FORMS_MODULE, task.createdAt)
    : null;
  for (const id of [shared?.earlierId, task.deploymentId, shared?.currentId]) {
    const model = id ? await deployments.model(id) : null;
    const form = model && findForm(model.forms, key);
    if (model && form) return { form, model };
  }
  return null;
}
