/**
 * Lists the user tasks that release 0.1.0 created. Their waits have no settings, and so no row in `user_task`.
 *
 * C1 A dry turn evaluates the missing settings, so the instance itself is not changed. Its rows are written only if it has
 *    had no turn since. Replicas may overlap: a task that has a row keeps it.
 * C2 Replicas of 0.1.0 keep running through an upgrade. So passes over the changed instances repeat, ever more rarely, for
 *    a week after the migration. An installation that never ran 0.1.0 pays one statement at its start.
 */
import { EngineError } from '../base/engine-error.ts';
import { hasUserTasks } from '../definitions/model/package-model.ts';
import { userTaskRows } from '../engine/commit/write/user-task-writes.ts';
import type { Service } from '../engine/ports/service.ts';
import { errorLabel } from '../engine/scheduler/refusal.ts';
import { WakeLoop } from '../engine/scheduler/wake-loop.ts';
import { insertMissingUserTasks, type UserTaskWrite } from '../engine/store/instances/user-tasks.ts';
import {
  advanceCatchUp,
  endCatchUp,
  readCatchUps,
  readChangedInstances,
  type CatchUp,
  type ChangedInstance,
} from '../engine/store/maintenance/user-task-catch-up.ts';
import type { Services } from './api/services.ts';

const WEEK_MS = 7 * 86_400_000;
const MIN_PAUSE_MS = 30_000;
/** A row has the time at which its transaction began, which may be this long before others see it. A guess. */
const COMMIT_MS = 60_000;
/** Turns at a time. Few enough to leave the queue to other work. */
const PAGE_SIZE = 100;
const NOTHING_TO_LIST = [
  'SUTRA.CORE.WAIT_GONE',
  'SUTRA.CORE.INSTANCE_ENDED',
  'SUTRA.CORE.BLOCKED',
  'SUTRA.INSTANCE.NOT_FOUND',
];
const NIL_ID = '00000000-0000-0000-0000-000000000000';

export class UserTaskCatchUp implements Service {
  readonly #services: Pick<Services, 'database' | 'deployments' | 'instances' | 'log'>;
  readonly #loop: WakeLoop;
  #isStopping = false;

  constructor(services: Pick<Services, 'database' | 'deployments' | 'instances' | 'log'>) {
    this.#services = services;
    this.#loop = new WakeLoop({
      pass: () => this.#pass(),
      onFailure: (error, failures, delayMs) =>
        services.log.warn('user-tasks.catch-up-failed', { cause: errorLabel(error), failures, delayMs }),
      random: Math.random,
    });
  }

  async start(): Promise<void> {
    await this.#loop.start();
    this.#loop.wake();
  }

  async stop(): Promise<void> {
    this.#isStopping = true;
    await this.#loop.stop();
  }

  /** @returns the pause until the next pass; null: there is none */
  async #pass(): Promise<number | null> {
    const { database, deployments } = this.#services;
    let pauseMs: number | null = null;
    for (const catchUp of await readCatchUps(database)) {
      const { deploymentId, createdAt, now } = catchUp;
      const model = await deployments.model(deploymentId);
      const isNeeded = model === null || hasUserTasks(model);
      const isDone = !isNeeded || (model !== null && (await this.#visit(catchUp)));
      const ageMs = now.getTime() - createdAt.getTime();
      if (!isNeeded || (isDone && ageMs > WEEK_MS)) {
        await endCatchUp(database, deploymentId);
        continue;
      }
      if (isDone) await advanceCatchUp(database, deploymentId, new Date(now.getTime() - COMMIT_MS));
      pauseMs = Math.min(pauseMs ?? Infinity, Math.max(MIN_PAUSE_MS, isDone ? ageMs / 10 : 0));
    }
    return pauseMs;
  }

  /** False: an instance was missed, so the next pass must begin where this one did. */
  async #visit(catchUp: CatchUp): Promise<boolean> {
    let isWhole = true;
    for (let afterId = NIL_ID; !this.#isStopping;) {
      const page = await readChangedInstances(this.#services.database, catchUp, afterId, PAGE_SIZE);
      const rows = await Promise.all(page.map((instance) => this.#rowsOf(instance)));
      // One at a time, to leave the connections to other work.
      for (const [index, instance] of page.entries()) {
        const tasks = rows[index] ?? null;
        const isListed =
          tasks !== null &&
          (tasks.length === 0 || (await insertMissingUserTasks(this.#services.database, instance, tasks)));
        isWhole &&= isListed;
      }
      if (page.length < PAGE_SIZE) return isWhole;
      afterId = page.at(-1)?.id ?? afterId;
    }
    return false;
  }

  /** Null: the instance cannot be read now. */
  async #rowsOf(instance: ChangedInstance): Promise<readonly UserTaskWrite[] | null> {
    try {
      return userTaskRows(instance, await this.#services.instances.withUserTasksDescribed(instance.id));
    } catch (error) {
      if (!(error instanceof EngineError)) throw error;
      if (NOTHING_TO_LIST.includes(error.code)) return [];
      this.#services.log.warn('user-tasks.catch-up-failed', { cause: error.code, instanceId: instance.id });
      return null;
    }
  }
}
