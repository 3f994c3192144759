/**
 * Checks the values that a person submits to a user task or a start.
 *
 * S1 A form takes only its fields. Without a form nothing is taken, so that nobody can overwrite what an earlier step has decided.
 * S2 A task without a form takes any values if they all go into its `output`, or if it has the rules of another engine.
 */
import { EngineError } from '../../../base/engine-error.ts';
import { withoutFields } from '../../../base/operate/form-fields.ts';
import type { Context } from '../../../definitions/data/values/value.ts';
import type { Form } from '../../../definitions/model/user-task.ts';
import { earlierEntriesOf, type TaskPlace } from '../../../definitions/package/user-tasks/earlier-entries.ts';
import { checkForm } from '../../../engine/codec/form-check.ts';
import { MAX_FIELD_ERRORS, type FieldError } from '../../../engine/codec/form-components.ts';
import type { RowOrigins } from '../../../engine/codec/form-rows.ts';
import { listUserTasks, type UserTaskRow } from '../../../engine/store/queries/user-tasks.ts';
import type { Services } from '../services.ts';
import { readTask, type TaskReading } from './task-reading.ts';

export function takesAnyVariables(form: Form | null, { process, node }: TaskPlace): boolean {
  return form === null && (process.rules.isOfOtherEngine || node.details?.output !== undefined);
}

/** Returns the values that the form writes. A start has no `place`. @throws EngineError SUTRA.USER_TASK.FORM_INVALID */
export function checked(
  { form, place, ...data }: Pick<TaskReading, 'form' | 'shown' | 'stored'> & Partial<TaskReading>,
  submitted: Context,
  origins: RowOrigins,
): Context {
  if (form === null) {
    if (place && takesAnyVariables(form, place)) return submitted;
    const message = `is no field: ${place ? 'the task has neither a form nor an output' : 'the start has no form'}`;
    refuseFields(Object.keys(submitted).map((name) => ({ field: name.slice(0, 300), message })));
    return {};
  }
  const earlier = place ? earlierEntriesOf(place, form, data.shown).answers : [];
  const stored = withoutFields(data.stored, earlier);
  const { variables, errors } = checkForm(form, submitted, { ...data, stored, origins });
  refuseFields(errors);
  return variables;
}

function refuseFields(errors: readonly FieldError[]): void {
  if (errors.length === 0) return;
  const named = errors
    .slice(0, 5)
    .map(({ field, message }) => `${field === '' ? 'the form' : field} ${message}`);
  const attributes = { fields: errors.slice(0, MAX_FIELD_ERRORS) };
  throw new EngineError('SUTRA.USER_TASK.FORM_INVALID', named.join('; '), { attributes });
}

/** Camunda checks no form when a task is completed, so an operator may submit anything to the task of such a model. */
export async function isOfOtherEngine(
  { deployments }: Pick<Services, 'deployments'>,
  { deploymentId, processId }: UserTaskRow,
): Promise<boolean> {
  const model = await deployments.model(deploymentId);
  return model?.processes.get(processId)?.rules.isOfOtherEngine === true;
}

/**
 * Checks what an operator or a scenario submits to the task at a token. If no task waits there, the core refuses the completion.
 * @throws EngineError SUTRA.USER_TASK.FORM_INVALID
 */
export async function checkedAtToken(
  services: Pick<Services, 'database' | 'deployments'>,
  token: { readonly instanceId: string; readonly tokenId: number },
  submitted: Context,
): Promise<Context> {
  const access = { all: null, own: null, person: null };
  const { rows } = await listUserTasks(services.database, access, token, {
    cursor: null,
    limit: 1,
    order: 'created',
  });
  const [task] = rows;
  if (task === undefined || (await isOfOtherEngine(services, task))) return submitted;
  const reading = await readTask(services, task);
  return reading === null ? submitted : checked(reading, submitted, {});
}
