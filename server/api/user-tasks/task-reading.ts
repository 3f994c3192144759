/** Reads a user task for the person who does it: its description, the variables that it sees, and its form. */
import type { Context } from '../../../definitions/data/values/value.ts';
import { withSentTimes } from '../../../definitions/model/time/sent-times.ts';
import type { Form } from '../../../definitions/model/user-task.ts';
import type { TaskPlace } from '../../../definitions/package/user-tasks/earlier-entries.ts';
import type { InstanceMarks } from '../../../engine/core/secrets/instance-marks.ts';
import { WITHHELD_TEXT } from '../../../engine/core/secrets/masking.ts';
import { marksOf } from '../../../engine/core/secrets/snapshot-marks.ts';
import { decodePart } from '../../../engine/core/state/snapshot-codec.ts';
import type { Scope, Snapshot } from '../../../engine/core/state/snapshot.ts';
import { processesOf } from '../../../engine/intake/instance-secrets.ts';
import { listInstanceParts, readInstance } from '../../../engine/store/queries/instances.ts';
import type { UserTaskRow } from '../../../engine/store/queries/user-tasks.ts';
import { wholeInstance } from '../../../engine/store/queries/whole-instance.ts';
import type { Services } from '../services.ts';
import { scopesIn } from '../views/instance-scopes.ts';
import { loopVariablesOf } from '../views/loop-variables.ts';
import { findTaskForm, inlineFormOf } from './task-form.ts';
import { sightsOf, type TaskSights } from './task-secrets.ts';

export interface TaskReading extends TaskSights {
  /** The key of the whole instance, as its readers get it. */
  readonly businessKey: string | null;
  /** The real values of the variables that the task sees. */
  readonly stored: Context;
  readonly marks: InstanceMarks | null;
  /** The real names, which only decide who may do the task. */
  readonly excludedUsers: readonly string[];
  readonly form: Form | null;
  readonly place: TaskPlace;
  /** The loop's counter and counts, which Camunda 7 clients get in addition to the variables. */
  readonly loopVariables: Context;
  /** The scopes whose variables the task sees, the innermost first. */
  readonly scopes: readonly Scope[];
  /** Of its parts, the snapshot has only the task's own. */
  readonly snapshot: Snapshot;
}

/** Returns null if the task is no longer open. */
export async function readTask(
  { database, deployments }: Pick<Services, 'database' | 'deployments'>,
  task: UserTaskRow,
): Promise<TaskReading | null> {
  const { tokenId, deploymentId, processId, elementId } = task;
  const found = await readTaskInstance(database, task);
  if (found === null) return null;
  const { snapshot, businessKey } = found;
  const all = [snapshot, ...(snapshot.parts ?? [])];
  const wait = all
    .flatMap(({ waits }) => waits)
    .find((each) => each.kind === 'user-task' && each.tokenId === tokenId);
  const tokens = all.flatMap((each) => each.tokens);
  const token = tokens.find(({ id }) => id === tokenId);
  if (wait?.kind !== 'user-task' || token === undefined) return null;

  const model = await deployments.model(deploymentId);
  const process = model?.processes.get(processId);
  const node = process?.nodes.get(elementId);
  // Without the model its form is unknown, and a completion would go unchecked.
  if (!model || !process || node?.kind !== 'userTask')
    throw new Error(`the model of the user task ${elementId} cannot be read`);
  const processOf = await processesOf({ database, deployments }, snapshot);
  const marks = marksOf(snapshot, processOf);
  const scopes = new Map(all.flatMap(scopesIn).map((scope) => [scope.id, scope]));
  let stored: Context = {};
  const around = [];
  // The scopes are read from the inside out. A called process does not see its caller's variables.
  for (
    let scope = scopes.get(wait.id) ?? scopes.get(token.scopeId);
    scope !== undefined;
    scope = scope.kind === 'called' ? undefined : scopes.get(scope.parentId ?? -1)
  ) {
    stored = { ...scope.variables, ...stored };
    around.push(scope);
  }
  const form =
    inlineFormOf(node.details, task) ?? (await findTaskForm({ database, deployments }, task))?.form ?? null;
  const facts = wait.task ?? {};
  const variables = withSentTimes(process.rules, stored);
  return {
    ...sightsOf({ process, node, facts, form, variables }, marks, snapshot, processOf),
    businessKey: shownKey(businessKey, marks),
    place: { model, process, node },
    excludedUsers: facts.excludedUsers ?? [],
    form,
    stored,
    marks,
    scopes: around,
    snapshot,
    loopVariables: loopVariablesOf(process, around, tokens),
  };
}

export interface MarkedInstance {
  readonly businessKey: string | null;
  readonly marks: InstanceMarks | null;
}

/** Reads what decides how the summary of a completed task is shown. Returns null if the instance has been deleted. */
export async function readMarkedInstance(
  services: Pick<Services, 'database' | 'deployments'>,
  task: UserTaskRow,
): Promise<MarkedInstance | null> {
  const found = await readTaskInstance(services.database, task);
  if (found === null) return null;
  const { snapshot, businessKey } = found;
  const marks = marksOf(snapshot, await processesOf(services, snapshot));
  return { businessKey: shownKey(businessKey, marks), marks };
}

/** An earlier release has not noted whether the key came from a secret. */
function shownKey(businessKey: string | null, marks: InstanceMarks | null): string | null {
  return businessKey !== null && marks?.isAll === true ? WITHHELD_TEXT : businessKey;
}

async function readTaskInstance(
  database: Services['database'],
  { instanceId, partId }: UserTaskRow,
): Promise<Pick<TaskReading, 'snapshot' | 'businessKey'> | null> {
  const row = await readInstance(database, instanceId);
  const whole = row === null ? null : await wholeInstance(database, row);
  if (whole === null) return null;
  const partRows = partId === null ? [] : await listInstanceParts(database, instanceId, partId - 1, 1);
  const parts = partRows.map(({ data }) => decodePart(data, whole.snapshot));
  return { snapshot: { ...whole.snapshot, parts }, businessKey: whole.summary.businessKey };
}
