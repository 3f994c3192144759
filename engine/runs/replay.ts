/**
 * Replays a terminal task, of a job or of a process, as it is or on another version of its contract.
 *
 * P1 A task's input and a contract version never change, so whether one fits the other is judged before the lock. That the
 *    task is terminal, replayable and still on the expected version is judged under it, by the turn.
 * P2 No preview shows the input.
 */
import { EngineError } from '../../base/engine-error.ts';
import { quoteText } from '../../base/quote-text.ts';
import { parseExactJson } from '../../definitions/data/values/exact-json.ts';
import type { Value } from '../../definitions/data/values/value.ts';
import type { TaskTerms } from '../../definitions/model/task-contract.ts';
import { inputViolation } from '../codec/contract-checks.ts';
import type { DeploymentRegistry } from '../deployments/registry.ts';
import { requirePlace } from '../deployments/scope-checks.ts';
import type { Scope } from '../ports/scope.ts';
import { byNoWorker, type TaskCallPort, type TaskUpgrade } from '../ports/task-completion.ts';
import { reopenDeployments } from '../store/deployments.ts';
import { afterCommit } from '../store/driver/connection-errors.ts';
import type { Database } from '../store/driver/database.ts';
import { readReplayableTask, type ReplayableTask } from '../store/tasks/replay.ts';
import { termsOf } from '../store/tasks/stored-terms.ts';
import { explainTask } from '../tasks/known-tasks.ts';
import { replayRefusal, taskRefusal } from '../tasks/refusals.ts';
import { hidingOf, shownText } from '../tasks/row-secrets.ts';
import { jobTask, taskOn, type TaskMaking } from './job-task.ts';
import type { RunChannels, ServedChannel } from './run-channels.ts';
import { upgradeChanges } from './upgrade-changes.ts';

export interface Upgrade {
  readonly served: ServedChannel;
  readonly version: string;
  /** The replay writes this change to the task. */
  readonly change: TaskUpgrade;
  readonly terms: TaskTerms;
  /** This says why the target's schema refuses the stored input. It is null if the input fits. */
  readonly inputError: string | null;
  readonly isForbidden: boolean;
  /** This names everything that the upgrade would change for the task. */
  readonly changes: readonly string[];
}

export interface ReplayPreview {
  readonly task: Omit<ReplayableTask, 'body'>;
  readonly version: string | null;
  /** A replay would be refused with this error. It is null if the task can be replayed. */
  readonly refusal: EngineError | null;
  readonly upgrades: readonly Upgrade[];
}

export interface ReplayRequest {
  /** The task gets this many further attempts. */
  readonly maxAttempts: number;
  /** Without a target, the task stays on its version. */
  readonly targetVersion: string | null;
  /** Without an expected version, the task may be on any. */
  readonly expectedVersion: string | null;
  readonly actor: string | null;
  /** The scope must also cover the target's channel. */
  readonly scope: Scope;
}

export interface ReplaysOptions extends TaskMaking {
  readonly database: Database;
  readonly registry: Pick<DeploymentRegistry, 'model' | 'live'>;
  readonly channels: RunChannels;
  readonly turns: Pick<TaskCallPort, 'call'>;
  readonly published: () => Promise<void>;
  readonly released: (counts: ReadonlyMap<string, number>) => void;
}

/** Splits `name@version`. The version is null if the channel has none. */
export function splitVersion(channel: string): readonly [name: string, version: string | null] {
  const [, name = channel, version = null] = /^(.+)@([^@]+)$/s.exec(channel) ?? [];
  return [name, version];
}

export class Replays {
  readonly #options: ReplaysOptions;

  constructor(options: ReplaysOptions) {
    this.#options = options;
  }

  /** @throws EngineError SUTRA.EXTERNAL_TASK.NOT_FOUND, WITHDRAWN */
  async preview(taskId: string): Promise<ReplayPreview> {
    const { body, ...task } = await this.#read(taskId);
    const upgrades = await this.#upgradesOf({ body, ...task }, null);
    upgrades.sort((one, other) => one.version.localeCompare(other.version, 'en', { numeric: true }));
    return { task, version: splitVersion(task.channel)[1], refusal: replayRefusal(task), upgrades };
  }

  /** Returns the channel that the task is on now. @throws EngineError SUTRA.REPLAY.*, or what `preview` names */
  async replay(
    taskId: string,
    request: ReplayRequest,
  ): Promise<Pick<ReplayableTask, 'channel' | 'instanceId'>> {
    const { database, registry, turns, published, released } = this.#options;
    const { maxAttempts, targetVersion, expectedVersion, actor, scope } = request;
    const task = await this.#read(taskId);
    const refusal = replayRefusal(task);
    if (refusal !== null) throw refusal;
    const [name, version] = splitVersion(task.channel);
    const expectedChannel = expectedVersion === null ? task.channel : `${name}@${expectedVersion}`;
    const isUpgrade = targetVersion !== null && targetVersion !== version;
    if (isUpgrade)
      requirePlace(scope, { tenant: task.tenant, module: task.module, channel: `${name}@${targetVersion}` });
    const upgrade = isUpgrade ? await this.#upgradeTo(task, targetVersion) : null;
    const replay = { actor, expectedChannel, upgrade };
    await turns.call(byNoWorker(taskId, { kind: 'rearm', retries: maxAttempts, replay }));
    const { channel, deploymentId } = upgrade ?? task;
    // A terminal task does not keep its deployment from retiring, and only a live one has workers.
    if (!registry.live().some(({ id }) => id === deploymentId))
      await afterCommit(reopenDeployments(database).then(published));
    released(new Map([[channel, 1]]));
    return { channel, instanceId: task.instanceId };
  }

  async #read(taskId: string): Promise<ReplayableTask> {
    const { database } = this.#options;
    const task = await readReplayableTask(database, taskId);
    if (task !== null) return task;
    const { lockStatus } = await explainTask(database, { taskId });
    throw taskRefusal(lockStatus === 'WITHDRAWN' ? lockStatus : 'NOT_FOUND', taskId);
  }

  async #upgradeTo(task: ReplayableTask, version: string): Promise<TaskUpgrade> {
    const [target] = await this.#upgradesOf(task, version);
    const refused = (why: string): EngineError =>
      new EngineError(
        'SUTRA.REPLAY.UPGRADE_REFUSED',
        `task ${task.id} cannot go to version ${quoteText(version)}: ${why}`,
      );
    if (target === undefined) throw refused('it is not among the upgrades of the preview');
    if (target.isForbidden) throw refused('that contract forbids replays');
    if (target.inputError !== null) throw refused(target.inputError);
    return target.change;
  }

  /** Lists the upgrade to the version `only`, or to every version if that is null. */
  async #upgradesOf(task: ReplayableTask, only: string | null): Promise<Upgrade[]> {
    // The result of a plain send goes to whoever listens on its channel, so the channel is part of the model.
    if (!task.expectsAnswer && task.terms.isStep !== true) return [];
    const [name] = splitVersion(task.channel);
    const own = await this.#options.registry.model(task.deploymentId);
    const input = parseExactJson(task.body);
    return (await this.#options.channels.declared()).flatMap((served): Upgrade | [] => {
      const { model, channel } = served;
      const [otherName, version] = splitVersion(channel.name);
      const isOfModule = model.identity.tenant === task.tenant && model.identity.module === task.module;
      if (!isOfModule || otherName !== name || version === null || channel.name === task.channel) return [];
      if (only !== null && version !== only) return [];
      const { inputSchemaName = null, terms } = channel.task?.contract ?? {};
      const notJson = inputSchemaName === null ? null : 'The stored input is not JSON.';
      const violation = input.ok ? inputViolation(model, channel.name, input.value as Value) : notJson;
      const inputError = violation && shownText(violation, hidingOf(task.policy, own ?? undefined), 'reason');
      const make = task.terms.isStep === true ? jobTask : taskOn;
      // On a channel with limits for each key, claims find tasks by their key. A task without one uses its own id.
      const key = channel.task?.keyLimit && { fairnessKey: task.id };
      const wishes = {
        input: null,
        idempotencyKey: '',
        maxAttempts: null,
        timeoutMs: null,
        priority: 0,
        ...key,
      };
      const newTask = make(this.#options, served, { id: task.instanceId, name: task.processId }, wishes);
      const { deploymentId, policy } = newTask;
      return {
        served,
        change: { channel: newTask.channel, deploymentId, version: newTask.version, policy },
        terms: termsOf(policy),
        version,
        inputError,
        isForbidden: terms?.isReplayForbidden === true,
        changes: upgradeChanges(
          { model: own, channel: task.channel, policy: task.policy },
          { model, channel: channel.name, policy },
        ),
      };
    });
  }
}
