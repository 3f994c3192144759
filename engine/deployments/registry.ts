/**
 * Holds this replica's copy of the live deployments: their compiled models and the routing table.
 *
 * G1 The database is the source of truth. A replica follows it by polling, and sooner after a notification.
 * G2 Listeners get the whole new set after each change, never a part of it.
 * G3 A turn loads its instance's deployment on demand if this replica does not know it yet.
 * G4 A replica may start an instance on a deployment before it hears that the deployment is draining. So a deployment retires
 * only after draining for `retireGraceMs`. Replicas then check for such late starts for a while, and make the deployment drain
 * again if they find one.
 * G5 A deployment that does not compile is not served, and its instances are held (`hold/holds.ts`).
 * G6 A draining deployment with a stored summary is served by a lazy model, and is compiled when it is first needed. A summary
 * counts only for the release and the files that it was made from.
 * G7 An id may come to stand for other files or tables: after a repair, and when a package is deployed again after its tenant's
 * removal. So a replica compares those whenever a deployment has another revision or has been activated.
 */
import { performance } from 'node:perf_hooks';
import { isDeepStrictEqual } from 'node:util';
import { asError } from '../../base/as-error.ts';
import { EngineError } from '../../base/engine-error.ts';
import { heapLimits } from '../../base/heap-limits.ts';
import { packageVersion } from '../../base/package-version.ts';
import { runAtOnce, runInSlices, type Steps } from '../../base/steps.ts';
import { Poll } from '../../base/wake-loop.ts';
import { prepareXsd } from '../../definitions/data/xsd/libxml.ts';
import type { StoreTable } from '../../definitions/model/data-store.ts';
import type { PackageFile, PackageModel } from '../../definitions/model/package-model.ts';
import { STORES_FILE } from '../../definitions/package/data-stores.ts';
import { deployedFiles, deploymentIdOf } from '../../definitions/package/identity.ts';
import { packageSteps, readPackageHead } from '../../definitions/package/package.ts';
import { withStoreTables } from '../../definitions/package/store-uses.ts';
import { withEnvironment, type ReadVariable } from '../../definitions/package/with-environment.ts';
import type { Service } from '../ports/service.ts';
import type { StatementRunner } from '../ports/statement-runner.ts';
import {
  readDeploymentFiles,
  readDeploymentSummary,
  readStoreTables,
  reopenDeployments,
  retireDeployments,
  writeDeploymentSummary,
} from '../store/deployments.ts';
import type { Database } from '../store/driver/database.ts';
import { listFormerSecrets } from '../store/instances/migrated-instances.ts';
import { readDeployment } from '../store/queries/deployments.ts';
import { readRevision } from '../store/runnable-files.ts';
import { listServedDeployments, readRunChannelFiles, type ServedRow } from '../store/runs/channels.ts';
import type { Log } from '../telemetry/observe.ts';
import { BoundVersions } from './bound-versions.ts';
import { Holds, unreadableRefusal } from './hold/holds.ts';
import { lazyModel, summaryText, type StoredSummary } from './lazy-model.ts';
import { RemovedTenants } from './removed-tenants.ts';
import {
  buildRoutingTable,
  routeOf,
  type ChannelRoute,
  type LiveDeployment,
  type RoutingTable,
} from './routing.ts';
import { ServiceCatalog } from './service-catalog.ts';
import { VersionHeap } from './version-heap.ts';

export interface RegistryOptions {
  readonly database: Database;
  readonly pollIntervalMs: number;
  readonly log: Log;
  readonly readVariable?: ReadVariable | undefined;
  /** Runs before a changed set is published. If it throws, the next poll tries again. */
  readonly prepare?: (deployments: readonly LiveDeployment[]) => Promise<void>;
  /** Compiles the validators of a model that is about to get messages. */
  readonly prepareChecks?: (model: PackageModel) => Promise<void>;
  /** This is called when the live deployments or the settings of a service have changed. */
  readonly changed: (deployments: readonly LiveDeployment[], services: ServiceCatalog) => void;
  /**
   * A deployment drains for at least this long, which must exceed every replica's poll interval. With a shorter time, late starts
   * reopen retired deployments more often. Default: three of this replica's polls and a second.
   */
  readonly retireGraceMs?: number;
  /** A held replica retires no deployment. */
  readonly isHeld?: boolean;
}

/** These tell whether a cached model is still the stored one (G7). */
interface StoredTerms {
  readonly revision: number;
  /** The hash of the files. It equals the deployment's id unless they have been replaced. */
  readonly hash: string;
  readonly tables: ReadonlyMap<string, StoreTable>;
}

interface StoredPackage extends StoredTerms {
  readonly files: readonly PackageFile[];
  readonly isGenerated: boolean;
}

/** The files of a live deployment, as this replica has loaded them. */
export interface RunnableFiles extends Pick<ServedRow, 'id' | 'revision' | 'checkedFiles'> {
  /** It is null if they do not compile. */
  readonly hash: string | null;
}

/** At most this many models of retired deployments stay cached, for late turns of their instances. None stays if the heap is short. */
const maxRetiredModels = 64;

/**
 * Each poll checks for late starts for this long after a retirement. Turns that were routed before this replica heard of it
 * commit within seconds, or within the statement timeout, and this is above both. The sweep of
 * `engine/scheduler/retention.ts` finds any start that is later still.
 */
const lateStartsMs = 60_000;

/** The grace period allows for one lost poll, one slow poll, and slow timers and statements. */
function defaultGraceMs(pollIntervalMs: number): number {
  return 3 * pollIntervalMs + 1_000;
}

export class DeploymentRegistry implements Service {
  readonly services: ServiceCatalog;
  readonly heap: VersionHeap;
  readonly removed: RemovedTenants;
  readonly holds = new Holds();
  /** The sum of all revisions that this replica has caught up with. */
  revisionCount = 0;
  readonly #options: RegistryOptions;
  readonly #models = new Map<string, PackageModel>();
  /** The packages of those `#models` that are still lazy. */
  readonly #uncompiled = new Map<string, StoredPackage>();
  /** The terms of each model that was read from the database, and of each of the `#broken`. */
  readonly #storedTerms = new Map<string, StoredTerms>();
  readonly #release = packageVersion();
  /** The refusals of the deployments that do not compile, by id. */
  readonly #broken = new Map<string, EngineError>();
  #runnable: readonly RunnableFiles[] = [];
  readonly #bound: BoundVersions;
  #live: readonly LiveDeployment[] = [];
  #table: RoutingTable = new Map();
  #signature = '';
  #liveIds: ReadonlySet<string> = new Set();
  #formerSecretIds: ReadonlySet<string> | null = null;
  /** Polls check for instances that started on a retired deployment until this time of `performance.now()`. */
  #lateStartsUntil = -Infinity;
  readonly #polling: Poll;
  #syncing: Promise<void> | null = null;
  #isSyncWanted = false;
  #isStopped = true;

  constructor(options: RegistryOptions) {
    this.#options = options;
    this.heap = new VersionHeap(options.log);
    this.removed = new RemovedTenants(options.database);
    this.#polling = new Poll(options.pollIntervalMs, () => this.#poll());
    this.services = new ServiceCatalog(options.database, () => options.changed(this.#live, this.services));
    this.#bound = new BoundVersions(options.database, (deploymentId) => this.lazyModel(deploymentId));
  }

  async start(): Promise<void> {
    this.#isStopped = false;
    await this.sync();
    this.#polling.resume();
  }

  async stop(): Promise<void> {
    this.#isStopped = true;
    await this.#polling.stop();
    await this.#syncing?.catch(() => undefined);
  }

  /** Every replica has learnt of a change after this time. */
  get graceMs(): number {
    return this.#options.retireGraceMs ?? defaultGraceMs(this.#options.pollIntervalMs);
  }

  live(): readonly LiveDeployment[] {
    return this.#live;
  }

  /** Whether a release before 0.9.0 has migrated instances to the deployment with sensitive values of another version. It may have retired. */
  hasFormerSecrets(deploymentId: string): boolean {
    return this.#formerSecretIds?.has(deploymentId) ?? true;
  }

  runnable(): readonly RunnableFiles[] {
    return this.#runnable;
  }

  /** Whether the deployment is active, and no held instance of its module may need a channel that it lacks. */
  isSettledActive(deploymentId: string): boolean {
    const identity = this.#live.find(({ id, state }) => id === deploymentId && state === 'active')?.model
      .identity;
    return identity !== undefined && this.holds.refusalIn(identity.tenant, identity.module) === null;
  }

  isBroken(deploymentId: string): boolean {
    return this.#broken.has(deploymentId);
  }

  /**
   * @param isAnswer the answer to a call can reach only its own instance, whatever has become of the module's active deployment
   * @throws EngineError SUTRA.DEPLOYMENT.UNREADABLE
   */
  route(tenant: string, module: string, channel: string, isAnswer = false): ChannelRoute | undefined {
    if (!isAnswer) this.holds.refuseActive(tenant, module);
    return routeOf(this.#table, tenant, module, channel);
  }

  /** Returns the model if this replica has it. It may be lazy. */
  loadedModel(deploymentId: string): PackageModel | undefined {
    return this.#models.get(deploymentId);
  }

  /** Returns the model if reading it compiles nothing. */
  compiledModel(deploymentId: string): PackageModel | undefined {
    return this.#uncompiled.has(deploymentId) ? undefined : this.#models.get(deploymentId);
  }

  /**
   * Returns the compiled model, or null if the deployment is missing or unreadable. A caller that holds a connection passes it as
   * `runner`, because waiting for a second one could deadlock the pool.
   * @throws EngineError when the database cannot be reached.
   */
  async model(
    deploymentId: string,
    runner: StatementRunner = this.#options.database,
  ): Promise<PackageModel | null> {
    const known = this.compiledModel(deploymentId);
    if (known !== undefined || this.#broken.has(deploymentId)) return known ?? null;
    const stored = this.#uncompiled.get(deploymentId) ?? (await this.#read(deploymentId, runner));
    return stored && runInSlices(this.#compile(deploymentId, stored));
  }

  /** Works like `model`, for a caller that needs only the channels or the summary (G6). */
  async lazyModel(deploymentId: string): Promise<PackageModel | null> {
    const { database } = this.#options;
    const known = this.#models.get(deploymentId);
    if (known !== undefined || this.#broken.has(deploymentId)) return known ?? null;
    const stored = await this.#read(deploymentId, database);
    if (stored === null) return null;
    const row = await readDeploymentSummary(database, deploymentId, this.#summaryKey(deploymentId, stored));
    if (row !== null) {
      // A compilation that runs at once cannot wait for the library.
      await prepareXsd(stored.files);
      if (!this.#models.has(deploymentId) && !this.#broken.has(deploymentId))
        this.#keepLazy(deploymentId, stored, JSON.parse(row.summary) as StoredSummary);
    }
    return this.#models.get(deploymentId) ?? runInSlices(this.#compile(deploymentId, stored));
  }

  #summaryKey(deploymentId: string, { hash }: StoredTerms): string {
    return hash === deploymentId ? this.#release : `${this.#release} ${hash}`;
  }

  /** Returns the compiled models of the tenant's live deployments. */
  async modelsOfTenant(tenant: string): Promise<readonly PackageModel[]> {
    const live = this.#live.filter(({ model }) => model.identity.tenant === tenant);
    return (await Promise.all(live.map(({ id }) => this.model(id)))).filter((model) => model !== null);
  }

  /** Compiles what a message on the route needs. Returns false if a version did not compile, so that the route has changed. */
  async loadRoute({ deploymentId, drainingIds }: ChannelRoute): Promise<boolean> {
    for (const id of drainingIds) {
      const model = await this.model(id);
      if (model === null) {
        await this.sync();
        return false;
      }
      if (id === deploymentId) await this.#options.prepareChecks?.(model);
    }
    return true;
  }

  /** Compiles all live deployments, with their validators. */
  async loadAll(): Promise<void> {
    for (const { id } of this.#live) {
      const model = await this.model(id);
      if (model !== null) await this.#options.prepareChecks?.(model);
    }
  }

  async #read(deploymentId: string, runner: StatementRunner): Promise<StoredPackage | null> {
    // The revision is read first, so that files are never taken for newer than they are.
    const revision = (await readRevision(runner, deploymentId))?.revision ?? 0;
    const deployed = await readDeploymentFiles(runner, deploymentId);
    const isGenerated = deployed.length === 0;
    const files = isGenerated ? await readRunChannelFiles(runner, deploymentId) : deployed;
    if (files.length === 0) return null;
    const hasStores = files.some(({ path }) => path === STORES_FILE);
    const tables = hasStores ? await readStoreTables(runner, deploymentId) : new Map<string, StoreTable>();
    return { files, isGenerated, tables, revision, hash: deploymentIdOf(deployedFiles(files)) };
  }

  /** Replaces what is cached of the deployment if that is no longer stored (G7). */
  async #reload(deploymentId: string): Promise<void> {
    const stored = await this.#read(deploymentId, this.#options.database);
    const known = this.#storedTerms.get(deploymentId);
    if (stored === null || known === undefined) return;
    if (stored.hash === known.hash && isDeepStrictEqual(stored.tables, known.tables)) {
      this.#storedTerms.set(deploymentId, termsOf(stored));
      return;
    }
    await prepareXsd(stored.files);
    // This does not pause, because a turn under way would take a missing model for an unknown channel.
    this.#forget(deploymentId);
    runAtOnce(this.#compile(deploymentId, stored));
    this.#signature = '';
  }

  /** Loads the model for a caller that must run it. @throws EngineError SUTRA.DEPLOYMENT.UNREADABLE */
  async modelToRun(deploymentId: string, runner?: StatementRunner): Promise<PackageModel | null> {
    const model = this.compiledModel(deploymentId) ?? (await this.model(deploymentId, runner));
    const refusal = this.#broken.get(deploymentId);
    if (refusal !== undefined) throw refusal;
    // A repair may have been loaded since the model was found missing.
    return model ?? this.compiledModel(deploymentId) ?? null;
  }

  *#compile(deploymentId: string, stored: StoredPackage): Steps<PackageModel | null> {
    const { files, tables, isGenerated } = stored;
    // Another caller may have compiled it while this one waited for its turn, or while these steps were paused.
    const isSettled = (): boolean =>
      this.#broken.has(deploymentId) || this.compiledModel(deploymentId) !== undefined;
    if (isSettled()) return this.compiledModel(deploymentId) ?? null;
    const parts = this.heap.newParts(true);
    const { model, findings } = yield* packageSteps(files, { parts, storedId: deploymentId, isGenerated });
    if (isSettled()) return this.compiledModel(deploymentId) ?? null;
    const wasLazy = this.#uncompiled.delete(deploymentId);
    if (model === null) {
      this.#forget(deploymentId);
      this.#broken.set(deploymentId, unreadableRefusal(deploymentId, findings));
      this.#storedTerms.set(deploymentId, termsOf(stored));
      this.#options.log.error('deployment-unreadable', { deploymentId, findings: findings.slice(0, 5) });
      if (wasLazy) this.notify();
      return null;
    }
    const here = withStoreTables(this.withEnvironment(model).model, tables);
    this.heap.add(deploymentId, parts);
    this.#storedTerms.set(deploymentId, termsOf(stored));
    if (wasLazy) {
      this.#models.set(deploymentId, here);
      this.#options.log.info('deployment-loaded', { deploymentId });
    } else this.keep(here);
    return here;
  }

  #keepLazy(deploymentId: string, { files, ...rest }: StoredPackage, summary: StoredSummary): void {
    const parts = this.heap.newParts(true);
    const stored = { files: files.map((file) => parts.shareFile(file)), ...rest };
    const head = readPackageHead({
      deploymentId,
      channelRequests: summary.channelRequests,
      files: stored.files,
    });
    if (head === null) return;
    const compiled = (): PackageModel => {
      const model = this.compiledModel(deploymentId) ?? runAtOnce(this.#compile(deploymentId, stored));
      if (model !== null) return model;
      throw this.#broken.get(deploymentId) ?? unreadableRefusal(deploymentId, []);
    };
    this.heap.add(deploymentId, parts, summary.partSizes);
    this.#uncompiled.set(deploymentId, stored);
    this.#storedTerms.set(deploymentId, termsOf(stored));
    this.keep(lazyModel(withEnvironment(head, this.#options.readVariable).model, summary, compiled));
  }

  /** Fills this replica's environment variables into the model's channels. */
  withEnvironment(model: PackageModel): ReturnType<typeof withEnvironment<PackageModel>> {
    return withEnvironment(model, this.#options.readVariable);
  }

  /** Caches a model that this replica has compiled, so that it need not be read and compiled again. */
  keep(model: PackageModel): void {
    const { deploymentId, channels } = model;
    if (this.#models.has(deploymentId)) return;
    this.#models.set(deploymentId, model);
    for (const { name: channel, unresolved: reason } of channels.values())
      if (reason !== undefined)
        this.#options.log.error('channel-unresolved', { deploymentId, channel, reason });
  }

  /** Reads the live deployments, and publishes them if they changed. Calls during a sync cause one further sync. */
  async sync(): Promise<void> {
    if (this.#syncing !== null) {
      this.#isSyncWanted = true;
      return this.#syncing;
    }
    this.#syncing = this.#syncUntilCurrent().finally(() => {
      this.#syncing = null;
    });
    return this.#syncing;
  }

  /** Syncs if the caller has read live deployments that this replica has not heard of yet. */
  async catchUp(liveIds: readonly string[]): Promise<void> {
    const routed = new Set(this.#live.map(({ id }) => id));
    if (liveIds.some((id) => !routed.has(id) && !this.#broken.has(id))) await this.sync();
  }

  /** Handles the notification that another replica has changed the live deployments. */
  notify(): void {
    if (!this.#isStopped) this.sync().catch((error: unknown) => this.#logFailure(error));
  }

  async #syncUntilCurrent(): Promise<void> {
    this.#isSyncWanted = true;
    while (this.#takeSyncWish()) await this.#syncOnce();
  }

  #takeSyncWish(): boolean {
    const isWanted = this.#isSyncWanted;
    this.#isSyncWanted = false;
    return isWanted;
  }

  async #syncOnce(): Promise<void> {
    const askedAt = performance.now();
    const listed = await listServedDeployments(this.#options.database);
    const rows = listed.filter((row): row is ServedRow => row.state === 'active' || row.state === 'draining');
    await this.removed.polled(listed.filter((row) => row.state === 'removed').map(({ id }) => id));
    // Services are read before a new deployment is published, so that its tasks cannot pass a gate that came with it.
    await (rows[0] === undefined ? null : this.services.polled(rows[0].servicesHash, askedAt));
    for (const { id, revision } of listed)
      if ((this.#storedTerms.get(id)?.revision ?? revision) !== revision) await this.#reload(id);
    this.revisionCount = listed.reduce((sum, { revision }) => sum + revision, 0);
    const signature = JSON.stringify([
      this.#broken.size,
      rows.map((row) => [row.id, row.state, row.deployedAt, row.revision]),
    ]);
    if (signature === this.#signature) return;
    this.#noticeRetired(new Set(rows.map((row) => row.id)));
    this.#formerSecretIds ??= new Set(await listFormerSecrets(this.#options.database));
    const loaded: LiveDeployment[] = [];
    const published = new Map(this.#live.map(({ id, deployedAt }) => [id, deployedAt.getTime()]));
    for (const row of rows) {
      const model = await this.#modelToServe(row, published.get(row.id) === row.deployedAt.getTime());
      if (model !== null) loaded.push({ model, ...row });
    }
    const unreadable = await Promise.all(
      rows
        .filter(({ id }) => this.#broken.has(id))
        .map(({ id }) => readDeployment(this.#options.database, id)),
    );
    const live = await this.#bound.follow(loaded.sort(byPreference));
    // A caller is published together with the versions that it is bound to.
    if ((await this.#bound.keep()).hasRevived) return this.#syncOnce();
    await this.heap.activate(live.flatMap(({ id, state }) => (state === 'active' ? id : [])));
    await this.#options.prepare?.(live);
    for (const deployment of live)
      if (!isDraining(deployment)) await this.#options.prepareChecks?.(deployment.model);
    this.#signature = signature;
    this.#live = live;
    this.holds.unreadable = unreadable.filter((row) => row !== null);
    this.#runnable = rows.flatMap((row) => this.#runnableOf(row));
    this.#table = buildRoutingTable(live);
    this.#forgetRetired();
    this.#options.log.info('deployments-live', {
      active: live.filter((deployment) => deployment.state === 'active').length,
      draining: live.filter(isDraining).length,
      compiledFiles: this.heap.compiledFileCount,
    });
    this.#options.changed(live, this.services);
    this.holds.onChange();
  }

  #runnableOf({ id, checkedFiles, generatedFor }: ServedRow): RunnableFiles | [] {
    const terms = this.#storedTerms.get(id);
    if (terms === undefined || generatedFor !== null) return [];
    return { id, revision: terms.revision, checkedFiles, hash: this.#broken.has(id) ? null : terms.hash };
  }

  /** Also stores the summary of a deployment that this replica has compiled, when it first serves it. */
  async #modelToServe(
    { id, state, generatedFor }: ServedRow,
    isPublished: boolean,
  ): Promise<PackageModel | null> {
    if (generatedFor !== null) return this.model(id);
    if (!isPublished && this.#storedTerms.has(id)) await this.#reload(id);
    const model = await (state === 'active' ? this.model(id) : this.lazyModel(id));
    const terms = this.#storedTerms.get(id);
    const isKnown = isPublished && this.#runnable.some((each) => each.id === id && each.hash === terms?.hash);
    if (model === null || terms === undefined || isKnown || this.#uncompiled.has(id)) return model;
    const summary = summaryText(model, this.heap.sizesOf(id));
    // Without its summary a version only takes longer to load, so a failure must not keep it from being served.
    await writeDeploymentSummary(this.#options.database, id, this.#summaryKey(id, terms), summary).catch(
      (error: unknown) => this.#logFailure(error),
    );
    return model;
  }

  #noticeRetired(liveIds: ReadonlySet<string>): void {
    const isOneGone = [...this.#liveIds].some((id) => !liveIds.has(id));
    // The period includes one poll interval, so that at least one poll checks for late starts.
    if (isOneGone) this.#lateStartsUntil = performance.now() + this.#options.pollIntervalMs + lateStartsMs;
    this.#liveIds = liveIds;
  }

  #forgetRetired(): void {
    for (const [id, { identity }] of this.#models) if (this.removed.has(identity.tenant)) this.#forget(id);
    const retired = [...this.#models.keys()].filter((id) => !this.#liveIds.has(id));
    for (const [index, id] of retired.entries()) {
      const isHeapShort = this.heap.neededBytes > heapLimits.deploymentBytes / 2;
      if (retired.length - index <= maxRetiredModels && !isHeapShort) return;
      this.#forget(id);
    }
  }

  #forget(deploymentId: string): void {
    this.#models.delete(deploymentId);
    this.#uncompiled.delete(deploymentId);
    this.#storedTerms.delete(deploymentId);
    this.#broken.delete(deploymentId);
    this.heap.remove(deploymentId);
  }

  async #poll(): Promise<void> {
    // Readers of old instances load retired models, also while the live deployments stay the same.
    this.#forgetRetired();
    try {
      await this.#retire();
      await this.sync();
      await this.#reopen();
    } catch (error) {
      this.#logFailure(error);
    }
  }

  async #retire(): Promise<void> {
    const isOneDraining =
      this.#live.some(isDraining) || this.holds.unreadable.some(({ state }) => state === 'draining');
    if (this.#options.isHeld === true || !isOneDraining) return;
    const { database } = this.#options;
    const { keptIds } = await this.#bound.keep();
    for (const deploymentId of await retireDeployments(database, this.graceMs, keptIds)) {
      this.#options.log.info('deployment-retired', { deploymentId });
    }
  }

  /** This runs after the sync, when this replica no longer starts instances on the deployments that it found retired. */
  async #reopen(): Promise<void> {
    if (performance.now() > this.#lateStartsUntil) return;
    const reopened = await reopenDeployments(this.#options.database);
    for (const deploymentId of reopened) this.#options.log.warn('deployment.reopened', { deploymentId });
    if (reopened.length > 0) await this.sync();
  }

  #logFailure(error: unknown): void {
    this.#options.log.warn('deployments-sync-failed', {
      code: error instanceof EngineError ? error.code : undefined,
      error: asError(error).message,
    });
  }
}

/** Leaves out the files, whose compiled parts may be released. */
function termsOf({ revision, hash, tables }: StoredTerms): StoredTerms {
  return { revision, hash, tables };
}

function isDraining({ state, generatedFor = null }: LiveDeployment): boolean {
  return state === 'draining' && generatedFor === null;
}

/** Sorts active deployments before draining ones, and newer before older. */
function byPreference(left: LiveDeployment, right: LiveDeployment): number {
  if (left.state !== right.state) return left.state === 'active' ? -1 : 1;
  return right.deployedAt.getTime() - left.deployedAt.getTime();
}
