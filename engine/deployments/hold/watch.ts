/**
 * Raises the incident of each held instance (`holds.ts`) and stops its tasks, timers and calls, and undoes both after a repair.
 * Every replica runs it. Two that do the same work write it once.
 *
 * W1 The instances of a deployment are checked once for each set of files that they have not always run on. While it does not
 *    compile, they are checked at each start too.
 * W2 A replica that has not loaded the latest repair writes nothing, so it cannot hold what another has released.
 * W3 The buffered messages of a module with held instances do not expire.
 */
import { asError } from '../../../base/as-error.ts';
import { EngineError } from '../../../base/engine-error.ts';
import { newId } from '../../../base/new-id.ts';
import { WakeLoop } from '../../../base/wake-loop.ts';
import type { PackageModel } from '../../../definitions/model/package-model.ts';
import { deploymentsIn } from '../../core/state/called-instance.ts';
import { decodePart, parseSnapshot } from '../../core/state/snapshot-codec.ts';
import { isPaged } from '../../core/state/snapshot-pages.ts';
import type { Snapshot } from '../../core/state/snapshot.ts';
import type { StatementRunner } from '../../ports/statement-runner.ts';
import type { Database } from '../../store/driver/database.ts';
import * as store from '../../store/holds.ts';
import { raiseInstanceIncidents, type InstanceIncident } from '../../store/instances/journal.ts';
import { readAllParts } from '../../store/instances/parts.ts';
import { readInstance } from '../../store/queries/instances.ts';
import { wholeInstance } from '../../store/queries/whole-instance.ts';
import { countRevisions, markCheckedFiles } from '../../store/runnable-files.ts';
import { holdInstances } from '../../store/tasks/settle.ts';
import type { Log } from '../../telemetry/observe.ts';
import type { DeploymentRegistry } from '../registry.ts';
import { isHold, misfitRefusal } from './holds.ts';
import { misfitOf } from './misfit.ts';

/** A page has at most 13 MiB of snapshots, and locks its instances only if it changes them. */
const PAGE_SIZE = 200;

/** While anything is held, a replica looks this often for releases by others, and keeps the buffered messages. It is a guess. */
const HELD_INTERVAL_MS = 2_000;

/** The work that a release has made due. */
export interface Released {
  /** Counts the tasks by channel. */
  readonly tasks: ReadonlyMap<string, number>;
  readonly transports: ReadonlySet<string>;
}

export interface HoldWatchOptions {
  readonly database: Database;
  readonly registry: DeploymentRegistry;
  readonly released: (work: Released) => void;
  readonly log: Log;
}

type Cause = Pick<InstanceIncident, 'code' | 'message' | 'elementId'>;

/** The incident that each instance should have, or null. */
type Wanted = ReadonlyMap<string, InstanceIncident | null>;

export class HoldWatch {
  readonly #options: HoldWatchOptions;
  readonly #loop: WakeLoop;
  /** This maps each deployment to the files for which this replica has nothing more to check. */
  readonly #checked = new Map<string, string>();
  readonly #noticedIds = new Set<string>();
  #passing: Promise<unknown> = Promise.resolve();

  constructor(options: HoldWatchOptions) {
    const { registry, log } = (this.#options = options);
    this.#loop = new WakeLoop({
      firstDelayMs: 0,
      pass: async () => {
        await this.check();
        return registry.holds.modules().length > 0 ? HELD_INTERVAL_MS : null;
      },
      onFailure: (error, failures) => {
        if (failures === 1) log.warn('instances-unchecked', { error: asError(error).message });
      },
    });
    registry.holds.onChange = (instanceId) => {
      if (instanceId !== undefined) this.#noticedIds.add(instanceId);
      this.#loop.wake();
    };
  }

  /** The buffer's first sweep follows, and must not find messages that are to be kept. */
  async start(): Promise<void> {
    await this.#keepMessages(this.#isAnyInDoubt());
    await this.#loop.start();
  }

  stop(): Promise<void> {
    return this.#loop.stop();
  }

  /** Resolves when the incidents agree with the files that this replica has loaded. */
  check(): Promise<void> {
    const pass = this.#passing.then(() => this.#pass());
    this.#passing = pass.catch(() => undefined);
    return pass;
  }

  async #pass(): Promise<void> {
    const { database, registry } = this.#options;
    const mayHaveMisfits = this.#noticedIds.size > 0 || this.#isAnyInDoubt();
    for (const { id, revision, hash, checkedFiles } of registry.runnable()) {
      const key = `${revision} ${hash ?? ''}`;
      if (this.#checked.get(id) === key) continue;
      if (hash !== (checkedFiles ?? id)) {
        await markCheckedFiles(database, id, revision, '');
        if (!(await this.#checkDeployment(id))) return;
        if (hash !== null && !registry.isBroken(id)) await markCheckedFiles(database, id, revision, hash);
      }
      this.#checked.set(id, key);
    }
    const noticedIds = [...this.#noticedIds].slice(0, PAGE_SIZE);
    if (noticedIds.length > 0) await this.#checkInstances(noticedIds);
    for (const id of noticedIds) this.#noticedIds.delete(id);
    await this.#keepMessages(mayHaveMisfits);
  }

  /** Deployments that have always run their own files cost no statement. */
  #isAnyInDoubt(): boolean {
    const { registry } = this.#options;
    return (
      registry.holds.misfitModules.length > 0 ||
      registry.runnable().some(({ id, hash, checkedFiles }) => hash !== id || checkedFiles !== null)
    );
  }

  async #keepMessages(mayHaveMisfits: boolean): Promise<void> {
    const { database, registry } = this.#options;
    if (mayHaveMisfits) registry.holds.misfitModules = await store.listMisfitModules(database);
    for (const { tenant, module } of registry.holds.modules())
      await store.keepBufferedMessages(database, tenant, module);
  }

  /** Returns false if the engine stops before the end. */
  async #checkDeployment(deploymentId: string): Promise<boolean> {
    for (const list of store.instanceLists) {
      for (let after = store.FIRST_LISTED as store.ListedInstance | undefined; after !== undefined;) {
        if (this.#loop.isStopping) return false;
        const page = await list(this.#options.database, deploymentId, after, PAGE_SIZE);
        if (page.length > 0) await this.#checkInstances(page.map(({ id }) => id));
        after = page[PAGE_SIZE - 1];
      }
    }
    return true;
  }

  async #checkInstances(ids: readonly string[]): Promise<void> {
    const { database, registry } = this.#options;
    const { revisionCount } = registry;
    const wanted = new Map<string, InstanceIncident | null>(ids.map((id) => [id, null]));
    for (const row of await store.readInstancesToCheck(database, ids)) {
      const { id: instanceId, tenant, module, processId } = row;
      const cause = row.hasEnded ? null : await this.#causeOf(row);
      if (cause !== null)
        wanted.set(instanceId, { id: newId(), tenant, module, processId, instanceId, callId: 0, ...cause });
    }
    const changedIds = differing(wanted, await store.readOpenHolds(database, ids));
    if (changedIds.length === 0) return;
    const released = await database.transaction(async (transaction) => {
      const locked = await store.lockInstancesToHold(transaction, changedIds);
      if ((await countRevisions(transaction)).count !== revisionCount) return null;
      return write(transaction, new Map(changedIds.map((id) => [id, wanted.get(id) ?? null])), locked);
    });
    if (released !== null) return this.#options.released(released);
    await registry.sync();
    return this.#checkInstances(ids);
  }

  async #causeOf(row: store.InstanceToCheck): Promise<Cause | null> {
    const snapshot = await this.#snapshotOf(row);
    if (snapshot === null) return null;
    const models = new Map<string, PackageModel | null>();
    try {
      for (const id of deploymentsIn(snapshot)) models.set(id, await this.#options.registry.modelToRun(id));
    } catch (error) {
      if (!isHold(error)) throw error;
      return { code: error.code, message: error.message, elementId: '' };
    }
    const misfit = misfitOf(snapshot, (id, processId) => models.get(id)?.processes.get(processId) ?? null);
    if (misfit === null) return null;
    const { code, message } = misfitRefusal(row.id, misfit);
    return { code, message, elementId: misfit.elementId ?? '' };
  }

  /** Reads the snapshot with all its parts. Its large values are left out if it has no parts. */
  async #snapshotOf({ id, snapshot: text }: store.InstanceToCheck): Promise<Snapshot | null> {
    const { database, log } = this.#options;
    try {
      const short = text === null || isPaged(text) ? null : parseSnapshot(text);
      if (short?.tokens.every(({ loop }) => loop?.isParted !== true)) return short;
      const row = await readInstance(database, id);
      const snapshot = (row && (await wholeInstance(database, row)))?.snapshot;
      if (snapshot === undefined) return null;
      const parts = (await readAllParts(database, [id])).map(({ data }) => decodePart(data, snapshot));
      return { ...snapshot, parts };
    } catch (error) {
      if (error instanceof EngineError && error.code === 'SUTRA.PERSISTENCE_UNAVAILABLE') throw error;
      // No repair of files would help a damaged snapshot, and it must not keep the other instances from being checked.
      log.error('instances-unchecked', { instanceId: id, error: asError(error).message });
      return null;
    }
  }
}

/** Lists the instances whose open incident is not the wanted one. */
function differing(wanted: Wanted, open: readonly store.OpenHold[]): string[] {
  const byInstance = new Map(open.map((hold) => [hold.instanceId, hold]));
  return [...wanted].flatMap(([id, incident]) => {
    const hold = byInstance.get(id);
    return incident?.code === hold?.code && incident?.elementId === hold?.elementId ? [] : id;
  });
}

async function write(
  transaction: StatementRunner,
  wanted: Wanted,
  locked: readonly { readonly id: string; readonly status: string; readonly isPaused: boolean }[],
): Promise<Released> {
  const open = await store.readOpenHolds(transaction, [...wanted.keys()]);
  const ids = differing(wanted, open);
  const statuses = new Map(locked.map(({ id, status }) => [id, status]));
  const isLive = (id: string): boolean => statuses.get(id) === 'running' || statuses.get(id) === 'failed';
  const raised = ids.filter(isLive).flatMap((id) => wanted.get(id) ?? []);
  const heldIds = raised.map(({ instanceId }) => instanceId);
  const freeIds = ids.filter((id) => !heldIds.includes(id));
  const closedIds = open.filter(({ instanceId }) => ids.includes(instanceId)).map(({ id }) => id);
  // The tasks and timers of a failed or paused instance wait for its own repair or resume.
  const pausedIds = new Set(locked.filter(({ isPaused }) => isPaused).map(({ id }) => id));
  const isNotHalted = (id: string): boolean => statuses.get(id) !== 'failed' && !pausedIds.has(id);
  await store.closeHolds(transaction, closedIds);
  await raiseInstanceIncidents(transaction, raised);
  await store.postponeCalls(transaction, heldIds, true);
  await holdInstances(transaction, heldIds.filter(isNotHalted), true);
  const transports = new Set(await store.postponeCalls(transaction, freeIds, false));
  return { transports, tasks: await holdInstances(transaction, freeIds.filter(isNotHalted), false) };
}
