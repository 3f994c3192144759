/** Reads a user task for the person who does it: its description, the variables that it sees, and its form. */
import type { Context } from '../../../definitions/data/values/value.ts';
import { withSentTimes } from '../../../definitions/model/time/sent-times.ts';
import type { Form } from '../../../definitions/model/user-task.ts';
import { changesSecretIn } from '../../../definitions/package/sensitive-names.ts';
import type { TaskPlace } from '../../../definitions/package/user-tasks/earlier-entries.ts';
import type { FormData } from '../../../engine/codec/form-components.ts';
import { WITHHELD_TEXT } from '../../../engine/core/hiding/hidden-spans.ts';
import type { SensitiveValues } from '../../../engine/core/hiding/sensitive-values.ts';
import { scopesIn, sensitiveValuesOf } from '../../../engine/core/hiding/snapshot-values.ts';
import { decodePart } from '../../../engine/core/state/snapshot-codec.ts';
import type { Scope, Snapshot } from '../../../engine/core/state/snapshot.ts';
import { processesOf } from '../../../engine/intake/instance-secrets.ts';
import { listInstanceParts, readInstance } from '../../../engine/store/queries/instances.ts';
import type { UserTaskRow } from '../../../engine/store/queries/user-tasks.ts';
import { wholeInstance } from '../../../engine/store/queries/whole-instance.ts';
import type { Services } from '../services.ts';
import { snapshotView, type SnapshotView } from '../views/instance-view.ts';
import { loopVariablesOf } from '../views/loop-variables.ts';
import { readSensitiveData } from '../views/sensitive-data.ts';
import { findTaskForm, inlineFormOf } from './task-form.ts';

export interface TaskReading extends FormData {
  /** The key of the whole instance, before any masking. */
  readonly businessKey: string | null;
  readonly description: string | null;
  readonly excludedUsers: readonly string[] | undefined;
  /** The names of the variables that the task has and does not show. */
  readonly hiddenVariables: readonly string[];
  readonly form: Form | null;
  readonly place: TaskPlace;
  /** The loop's counter and counts, which Camunda 7 clients get in addition to `shown`. */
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
  const { instanceId, tokenId, partId, deploymentId, processId, elementId } = task;
  const row = await readInstance(database, instanceId);
  const whole = row === null ? null : await wholeInstance(database, row);
  if (whole === null) return null;
  const partRows = partId === null ? [] : await listInstanceParts(database, instanceId, partId - 1, 1);
  const parts = partRows.map(({ data }) => decodePart(data, whole.snapshot));
  const snapshot = { ...whole.snapshot, parts };
  const all = [snapshot, ...parts];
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
  const view = snapshotView(snapshot, processOf);
  const shownIn = variablesByScope(view);
  const scopes = new Map(all.flatMap(scopesIn).map((scope) => [scope.id, scope]));
  let shown: Context = {};
  let stored: Context = {};
  const around = [];
  // The scopes are read from the inside out. A called process does not see its caller's variables.
  for (
    let scope = scopes.get(wait.id) ?? scopes.get(token.scopeId);
    scope !== undefined;
    scope = scope.kind === 'called' ? undefined : scopes.get(scope.parentId ?? -1)
  ) {
    shown = { ...shownIn.get(scope.id), ...shown };
    stored = { ...scope.variables, ...stored };
    around.push(scope);
  }
  const { description, excludedUsers } = wait.task ?? {};
  const values = sensitiveValuesOf(snapshot, processOf);
  return {
    businessKey: whole.summary.businessKey,
    place: { model, process, node },
    description: shownDescription({ process, node }, description, values),
    excludedUsers: excludedUsers?.map((user) => values.hide(user)),
    form:
      inlineFormOf(node.details, task) ?? (await findTaskForm({ database, deployments }, task))?.form ?? null,
    shown: withSentTimes(process.rules, shown),
    stored,
    hiddenVariables: hiddenNamesOf(stored, shown, view),
    scopes: around,
    snapshot,
    loopVariables: loopVariablesOf(process, around, tokens),
  };
}

function shownDescription(
  { process, node }: Pick<TaskPlace, 'process' | 'node'>,
  computed: string | undefined,
  values: SensitiveValues,
): string | null {
  if (computed === undefined) return node.details?.description ?? null;
  return changesSecretIn(process, node, 'description') ? WITHHELD_TEXT : values.redact(computed);
}

/** The view lists a variable without its name if that is a secret itself. */
function hiddenNamesOf(stored: Context, shown: Context, view: SnapshotView): readonly string[] {
  const scopes = [view, ...view.scopes];
  const named = new Set(scopes.flatMap(({ hiddenVariables }) => hiddenVariables));
  return Object.keys(stored)
    .filter((name) => !Object.hasOwn(shown, name))
    .map((name) => (named.has(name) || !named.has(WITHHELD_TEXT) ? name : WITHHELD_TEXT));
}

function variablesByScope(view: SnapshotView): ReadonlyMap<number, Context | null> {
  return new Map([[0, view.variables], ...view.scopes.map(({ id, variables }) => [id, variables] as const)]);
}

/**
 * Masks sensitive values in a task's computed title. A fixed title needs no query. The core stores no title that cuts a secret, but
 * the task may be older than that rule, or than the version that has made its variable sensitive.
 */
export async function withSafeName(
  services: Pick<Services, 'database' | 'deployments'>,
  task: UserTaskRow,
  mayHaveSecrets?: () => Promise<boolean>,
): Promise<UserTaskRow> {
  const { name, instanceId, deploymentId, processId, elementId } = task;
  const process = (await services.deployments.model(deploymentId))?.processes.get(processId);
  const node = process?.nodes.get(elementId);
  if (name === null || name === node?.name) return task;
  if (process && node && changesSecretIn(process, node, 'title')) return { ...task, name: WITHHELD_TEXT };
  return {
    ...task,
    name: (await readSensitiveData(services, instanceId, deploymentId, task.partId, mayHaveSecrets)).text(
      name,
    ),
  };
}
