/**
 * Gives tasks the variables of the moment at which they are handed out, where their process has that rule.
 *
 * The stored body stays as it is. Rewriting it in each turn would cost a write for every open task of a wide loop.
 */
import { getOrAdd } from '../../base/get-or-add.ts';
import { InvariantError } from '../../base/invariant-error.ts';
import { toPlainJson } from '../../definitions/data/values/plain-json.ts';
import type { PackageModel } from '../../definitions/model/package-model.ts';
import { currentInputs } from '../core/semantics/current-input.ts';
import { deploymentsIn } from '../core/state/called-instance.ts';
import { decodePart } from '../core/state/snapshot-codec.ts';
import type { Part, Snapshot } from '../core/state/snapshot.ts';
import type { DeploymentRegistry } from '../deployments/registry.ts';
import type { CurrentTasks, TaskWithBody } from '../ports/task-completion.ts';
import type { Database } from '../store/driver/database.ts';
import { isDamage } from '../store/encryption/open-rows.ts';
import { readParts } from '../store/instances/parts.ts';
import { inReadGroups, readInstances, type InstanceRow } from '../store/queries/instances.ts';
import { wholeInstance } from '../store/queries/whole-instance.ts';
import { partOfKey } from '../turns/implicit-key.ts';

export interface CurrentInputDeps {
  readonly database: Database;
  readonly deployments: Pick<DeploymentRegistry, 'compiledModel' | 'model'>;
}

export function getsCurrentInput(
  model: PackageModel | null,
  { processId, contentType }: Pick<TaskWithBody, 'processId' | 'contentType'>,
): boolean {
  const process = model?.processes.get(processId);
  return process?.rules.handsOutCurrentVariables === true && contentType === 'application/json';
}

/** Returns null, and reads nothing, if all tasks keep their stored bodies. */
export function withCurrentInput<Task extends TaskWithBody>(
  deps: CurrentInputDeps,
  tasks: readonly Task[],
  maxBytes: number,
): Promise<CurrentTasks<Task>> | null {
  const mayHaveRule = (task: Task): boolean => {
    const model = deps.deployments.compiledModel(task.deploymentId);
    return model === undefined || getsCurrentInput(model, task);
  };
  return tasks.some(mayHaveRule) ? replaceBodies(deps, tasks, maxBytes) : null;
}

async function replaceBodies<Task extends TaskWithBody>(
  deps: CurrentInputDeps,
  tasks: readonly Task[],
  maxBytes: number,
): Promise<CurrentTasks<Task>> {
  const byInstance = new Map<string, Task[]>();
  for (const task of tasks) {
    if (getsCurrentInput(await deps.deployments.model(task.deploymentId), task))
      getOrAdd(byInstance, task.instanceId, () => []).push(task);
  }
  const handed = new Map(tasks.map((task) => [task.id, task]));
  const surplus: Task[] = [];
  let bytes = 0;
  const replace = async (ids: readonly string[]): Promise<void> => {
    for (const row of await readInstances(deps.database, ids)) {
      const own = byInstance.get(row.id) ?? [];
      const inputOf = await inputsOf(deps, row, own);
      for (const task of own) {
        if (bytes > maxBytes) {
          if (handed.delete(task.id)) surplus.push(task);
          continue;
        }
        const input = inputOf?.(task.idempotencyKey) ?? null;
        if (input === null) continue;
        const body = Buffer.from(toPlainJson(input));
        bytes += body.length;
        handed.set(task.id, { ...task, body, bodyValues: undefined });
      }
    }
  };
  // As in a claim, a task with damaged data is left out, so that it does not hold up the others.
  for (const id of await findDamaged(inReadGroups([...byInstance.keys()]), replace))
    for (const task of byInstance.get(id) ?? []) handed.delete(task.id);
  return { tasks: [...handed.values()], surplus };
}

/** Reads the instances in groups, and those of a group with damage one by one. Returns the ids of the damaged ones. */
async function findDamaged(
  groups: Iterable<readonly string[]>,
  read: (ids: readonly string[]) => Promise<void>,
): Promise<readonly string[]> {
  const damaged: string[] = [];
  for (const group of groups) {
    try {
      await read(group);
    } catch (error) {
      if (!isDamage(error)) throw error;
      const singles = group.map((id) => [id]);
      damaged.push(...(group.length === 1 ? group : await findDamaged(singles, read)));
    }
  }
  return damaged;
}

/** Returns null if the instance has been deleted meanwhile. */
async function inputsOf(
  { database, deployments }: CurrentInputDeps,
  row: InstanceRow,
  tasks: readonly TaskWithBody[],
): Promise<ReturnType<typeof currentInputs> | null> {
  const whole = await wholeInstance(database, row);
  if (whole === null) return null;
  const snapshot = { ...whole.snapshot, parts: await partsOf(database, whole.snapshot, tasks) };
  const models = new Map<string, PackageModel | null>();
  for (const id of deploymentsIn(snapshot)) models.set(id, await deployments.model(id));
  return currentInputs(snapshot, ({ deploymentId, processId }) => {
    const process = models.get(deploymentId)?.processes.get(processId);
    if (process !== undefined) return process;
    throw new InvariantError(`the process ${processId} of the deployment ${deploymentId} cannot be read`);
  });
}

/** Reads only the runs of parallel loops that hold the tasks. */
async function partsOf(
  database: Database,
  snapshot: Snapshot,
  tasks: readonly TaskWithBody[],
): Promise<readonly Part[]> {
  const { instanceId, tokens } = snapshot;
  const partIds = new Set(tasks.flatMap(({ idempotencyKey }) => partOfKey(idempotencyKey) ?? []));
  const parts: Part[] = [];
  let keys = [...partIds].map((partId) => ({ instanceId, partId }));
  while (keys.length > 0) {
    const rows = await readParts(database, keys);
    for (const { data } of rows) if (data !== null) parts.push(decodePart(data, snapshot));
    keys = rows.filter(({ data }) => data === null);
  }
  // An operator may have moved the loop between the two reads.
  return parts.filter(({ ownerTokenId }) => tokens.some(({ id }) => id === ownerTokenId));
}
