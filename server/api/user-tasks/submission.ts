/**
 * Checks the values that a person submits to a user task or a start.
 *
 * S1 A form takes only its fields. Without a form nothing is taken, so that nobody can overwrite what an earlier step has decided.
 * S2 A task without a form takes any values if they all go into its `output`, or if it has the rules of another engine.
 * S3 A form is checked and computed with the real values, whatever the person may see of them.
 */
import { EngineError } from '../../../base/engine-error.ts';
import { withoutFields } from '../../../base/operate/form-fields.ts';
import type { Context } from '../../../definitions/data/values/value.ts';
import { withSentTimes } from '../../../definitions/model/time/sent-times.ts';
import type { Form } from '../../../definitions/model/user-task.ts';
import { earlierEntriesOf, type TaskPlace } from '../../../definitions/package/user-tasks/earlier-entries.ts';
import { checkForm } from '../../../engine/codec/form-check.ts';
import { MAX_FIELD_ERRORS, type FieldError } from '../../../engine/codec/form-components.ts';
import type { RowOrigins } from '../../../engine/codec/form-rows.ts';
import type { StimulusOf } from '../../../engine/core/apply-stimulus.ts';
import { causeAt } from '../../../engine/core/secrets/expression-marks.ts';
import { listUserTasks, type UserTaskRow } from '../../../engine/store/queries/user-tasks.ts';
import type { Services } from '../services.ts';
import { readTask, type TaskReading } from './task-reading.ts';

/** The part of a completion that comes from the person. */
export type TaskAnswer = Pick<StimulusOf<'completeUserTask'>, 'variables' | 'secret'>;

export function takesAnyVariables(form: Form | null, { process, node }: TaskPlace): boolean {
  return form === null && (process.rules.isOfOtherEngine || node.details?.output !== undefined);
}

/** Returns the values that the form writes. A start has no `place`. @throws EngineError SUTRA.USER_TASK.FORM_INVALID */
export function checked(
  { form, place, stored }: Pick<TaskReading, 'form' | 'stored'> & Partial<TaskReading>,
  submitted: Context,
  origins: RowOrigins,
): Context {
  if (form === null) {
    if (place && takesAnyVariables(form, place)) return submitted;
    const message = `is no field: ${place ? 'the task has neither a form nor an output' : 'the start has no form'}`;
    refuseFields(Object.keys(submitted).map((name) => ({ field: name.slice(0, 300), message })));
    return {};
  }
  const shown = place ? withSentTimes(place.process.rules, stored) : stored;
  const earlier = place ? earlierEntriesOf(place, form, shown).answers : [];
  const base = { shown, stored: withoutFields(stored, earlier), origins };
  const { variables, errors } = checkForm(form, submitted, base);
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

/**
 * Every completion goes through here, so that none can leave out the mark of an answer.
 * @param origins is null if the form is not checked
 * @throws EngineError SUTRA.USER_TASK.FORM_INVALID
 */
export function answerTo(
  reading: TaskReading | null,
  submitted: Context,
  origins: RowOrigins | null,
): TaskAnswer {
  if (reading === null) return { variables: submitted };
  const variables = origins === null ? submitted : checked(reading, submitted, origins);
  const secret = reading.secret ?? copiedSecretOf(reading, variables);
  return { variables, ...(secret !== null && { secret }) };
}

/** A field such as `order.note` keeps the other properties of `order`. An `output` takes them away from their marks. */
function copiedSecretOf({ marks, place: { process, node } }: TaskReading, written: Context): string | null {
  if (marks === null || node.details?.output === undefined) return null;
  const causes = Object.keys(written).map((name) => causeAt(marks, process, [name], {}));
  return causes.find((cause) => cause !== null) ?? null;
}

/** Reads a task whose form is not checked. Only a form can show a secret that the core does not know of. */
export async function readUncheckedTask(
  services: Pick<Services, 'database' | 'deployments'>,
  task: UserTaskRow,
): Promise<TaskReading | null> {
  const model = await services.deployments.model(task.deploymentId);
  const node = model?.processes.get(task.processId)?.nodes.get(task.elementId);
  const hasForm = task.formKey !== null || (node?.kind === 'userTask' && Boolean(node.details?.inlineForm));
  return hasForm ? readTask(services, task) : null;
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
export async function answerAtToken(
  services: Pick<Services, 'database' | 'deployments'>,
  token: { readonly instanceId: string; readonly tokenId: number },
  submitted: Context,
): Promise<TaskAnswer> {
  const access = { all: null, own: null, person: null };
  const { rows } = await listUserTasks(services.database, access, token, {
    cursor: null,
    limit: 1,
    order: 'created',
  });
  const [task] = rows;
  if (task === undefined) return { variables: submitted };
  return (await isOfOtherEngine(services, task))
    ? answerTo(await readUncheckedTask(services, task), submitted, null)
    : answerTo(await readTask(services, task), submitted, {});
}
