/**
 * Checks a whole package, stores it, and makes it the deployment that starts instances.
 *
 * Y1 A package with any error deploys nothing.
 * Y2 The same bytes have the same id, so deploying them again changes only which deployment is active. They find the files that
 * their deployment runs, and no check that is newer than they are refuses them.
 * Y3 At most one deployment of a module is active, and the others drain.
 * Y4 A package that may harm the running system becomes active only if that is accepted. This holds for a rollback too.
 */
import { asError } from '../../base/as-error.ts';
import { databaseNowMs } from '../../base/database-time.ts';
import { EngineError, type Finding } from '../../base/engine-error.ts';
import { runInSlices } from '../../base/steps.ts';
import type { PackageAccess } from '../../config/package-access.ts';
import { asAdvice } from '../../definitions/advice.ts';
import type { ProcessDefinition } from '../../definitions/model/model.ts';
import type { PackageFile, PackageModel } from '../../definitions/model/package-model.ts';
import { listensAt } from '../../definitions/notations/channels/bind.ts';
import { transportKindOf } from '../../definitions/notations/channels/transports.ts';
import { VARIABLE_UNSET } from '../../definitions/notations/channels/variables.ts';
import { ceilingFindings } from '../../definitions/package/over-ceilings.ts';
import type { PackageParts } from '../../definitions/package/package-parts.ts';
import {
  packageSteps,
  type CompiledPackage,
  type CompileOptions,
  type TaskCeilings,
} from '../../definitions/package/package.ts';
import { markAdvice } from '../../definitions/package/report/mark-advice.ts';
import { withElementNames } from '../../definitions/package/report/name-elements.ts';
import { newPackageSteps } from '../../definitions/package/report/proofs.ts';
import { possibleIdsOf } from '../../definitions/package/standard-names.ts';
import { isInScope, type Scope } from '../ports/scope.ts';
import type { Transport } from '../ports/transport.ts';
import {
  activateDeployment,
  drainDeployment,
  insertDeployment,
  isDeploymentKnown,
  readDeploymentFiles,
  reviveDeployments,
  type Alongside,
  type Succession,
} from '../store/deployments.ts';
import { afterCommit } from '../store/driver/connection-errors.ts';
import { requireCurrent } from '../store/format/format.ts';
import { recordRetentions, type RetentionSettings } from '../store/maintenance/retentions.ts';
import type { Log } from '../telemetry/observe.ts';
import { changedMeanings, requireAccepted } from './acceptance.ts';
import { checkAccess, missingSecrets } from './check-access.ts';
import { activeBeside, checkContracts, recordContracts } from './contract-versions.ts';
import { prepareStores, storeSetups } from './declared-stores.ts';
import { runningConflicts, type RunningSystem } from './running-conflicts.ts';
import { requirePlace } from './scope-checks.ts';
import { applyServices, foreseeServices, planServices } from './service-policies.ts';
import { shortenedRetentions } from './shortened-retentions.ts';
import { startTriggersOf } from './start-points.ts';
import { noteEarlierTimers } from './timers/kept-timers.ts';

/** Replicas are notified on this PostgreSQL channel when the set of live deployments changes. */
export const DEPLOYMENTS_CHANGED = 'sutra_deployments';

export interface DeployerOptions extends RunningSystem {
  readonly ceilings: TaskCeilings;
  readonly retention: RetentionSettings;
  readonly access: PackageAccess;
  readonly transports: readonly Pick<Transport, 'name' | 'missingClient' | 'downAtFirst'>[];
  /** Names of the embedding program's `registered:` functions. */
  readonly registeredNames: ReadonlySet<string>;
  /** Warns of HTTP channels and links that nobody can reach. Only the server knows its routes. */
  readonly addressWarnings: (model: PackageModel) => readonly Finding[];
  /** Called after a commit that made a deployment active: timers may start instances of it from now on. */
  readonly activated: () => void;
  readonly log: Log;
}

export interface Deployed {
  readonly deploymentId: string;
  readonly tenant: string;
  readonly module: string;
  readonly version: string;
  /** This is false if the identical package was stored before. */
  readonly isNew: boolean;
  readonly warnings: readonly Finding[];
}

export interface DeployOptions {
  /** The package is checked and reported on, and nothing is changed. */
  readonly isDryRun?: boolean;
  /** Findings with these codes do not refuse the package. */
  readonly accepted?: readonly string[];
  /** The start timers of these processes begin anew, even if they are unchanged. */
  readonly restartedIds?: readonly string[];
}

export class Deployer {
  readonly #options: DeployerOptions;

  constructor(options: DeployerOptions) {
    this.#options = options;
  }

  /**
   * Stores the package and makes it active.
   * @throws EngineError SUTRA.DEPLOYMENT.INVALID with `attributes.findings`, and the other refusals.
   */
  async deploy(
    files: readonly PackageFile[],
    folderName: string | null,
    succession: Succession | null = null,
    scope: Scope = null,
    { isDryRun = false, accepted = [], restartedIds = [] }: DeployOptions = {},
  ): Promise<Deployed> {
    const { database, registry } = this.#options;
    const parts = registry.heap.newParts(false);
    const { model, warnings } = await this.#check(files, folderName, parts, scope);
    const isKnown = await isDeploymentKnown(database, model.deploymentId);
    if (!isKnown) warnings.push(...(await changedMeanings(database, model)));
    warnings.push(...(await shortenedRetentions(database, model, this.#options.retention)));
    // A refusal that nobody can accept comes first.
    if (isDryRun || !this.#isActive(model)) await this.#checkStorable(model);
    if (!this.#isActive(model)) requireAccepted(model, warnings, accepted);
    const services = await planServices(database, registry, model);
    const identity = { deploymentId: model.deploymentId, ...model.identity };
    if (isDryRun)
      return { ...identity, isNew: !isKnown, warnings: [...warnings, ...foreseeServices(services)] };
    const storeTables = await prepareStores(database, this.#options.access, model);
    await noteEarlierTimers(database, (id) => registry.model(id), model, succession?.supersededIds ?? []);
    const triggersAt = startTriggersOf(model, restartedIds);
    const stored = {
      ...model.identity,
      id: model.deploymentId,
      files: model.files,
      searchable: model.searchable,
      plainPaths: model.plainPaths,
      storeTables,
      retention: model.retention,
      versions: model.versions,
      sendsNotices: model.noticeChannel !== undefined,
    };
    const active = await activeBeside(registry, model);
    const alongside: Alongside = async (connection) => {
      await recordContracts(connection, model, active);
      await recordRetentions(connection, model);
      warnings.push(...(await applyServices(connection, model, services)));
    };
    const isNew = await insertDeployment(database, stored, triggersAt, succession, async (connection) => {
      // A replica of the previous release might read the package by other rules, or not at all.
      await requireCurrent(connection, 'a new package');
      await alongside(connection);
    });
    if (!isNew) await activateDeployment(database, model.deploymentId, triggersAt, succession, alongside);
    // The registry builds its own model from these parts, by the stored row, which another replica may have written just now.
    if (registry.loadedModel(model.deploymentId) === undefined) registry.heap.add(model.deploymentId, parts);
    this.#options.activated();
    await this.published();
    warnings.push(...(await this.#downWarnings(model)));
    this.#options.log.info('deployed', { ...identity, isNew });
    return { ...identity, isNew, warnings };
  }

  /** Reports what a deployed package lacks on this replica and, if it is active, its conflicts with the versions that still run. */
  async report(model: PackageModel, scope: Scope): Promise<readonly Finding[]> {
    const { registry, access } = this.#options;
    await registry.sync();
    const conflicts = this.#isActive(model) ? await runningConflicts(this.#options, model, scope) : [];
    return [...registry.withEnvironment(model).faults, ...missingSecrets(model, access), ...conflicts];
  }

  /** Refuses the files of a repair if this engine cannot or may not run them. @param isLive a retired deployment binds nothing */
  async checkRunnable(compiled: PackageModel, scope: Scope, isLive: boolean): Promise<void> {
    const { model, faults } = this.#options.registry.withEnvironment(compiled);
    await this.#checkTransports(model);
    await this.#checkFunctions(model);
    checkAccess(model, this.#options.access);
    if (faults.some(({ code }) => model.isOriginalFormat !== true || code !== VARIABLE_UNSET))
      throw invalid(faults);
    if (isLive) this.#checkBinds(model, scope);
  }

  /** Runs the checks that change nothing. */
  async #check(
    files: readonly PackageFile[],
    folderName: string | null,
    parts: PackageParts,
    scope: Scope,
  ): Promise<{ readonly model: PackageModel; readonly warnings: Finding[] }> {
    const { registry, access, addressWarnings } = this.#options;
    const { model: compiled, findings } = await this.#compile(files, folderName, parts);
    if (compiled === null) throw invalid(findings);
    requirePlace(scope, compiled.identity);
    // Another replica may have deployed a version, or removed or admitted the tenant, a moment ago.
    await registry.sync();
    registry.removed.refuse(compiled.identity.tenant);
    const overCeilings = await this.#checkCeilings(compiled);
    const { model, faults } = registry.withEnvironment(compiled);
    await this.#checkTransports(model);
    await this.#checkFunctions(model);
    checkAccess(model, access);
    const report = [
      ...missingSecrets(model, access),
      ...(await runningConflicts(this.#options, model, scope)),
    ].map(asAdvice);
    // In the original format, a channel that cannot connect stops only itself.
    if (faults.some(({ code }) => model.isOriginalFormat !== true || code !== VARIABLE_UNSET))
      throw invalid(faults, report);
    const unset = faults.map((fault): Finding => ({ ...fault, severity: 'warning' }));
    this.#checkBinds(model, scope);
    if (!this.#isActive(model)) await registry.heap.requireRoom(parts, () => registry.loadAll());
    const warnings = markAdvice([...overCeilings, ...unset, ...addressWarnings(model), ...report]);
    return { model, warnings: [...findings, ...(await named(warnings, model))] };
  }

  /** Refuses what storing the package would refuse, as far as that can be known without a write. */
  async #checkStorable(model: PackageModel): Promise<void> {
    const { database, registry, access } = this.#options;
    storeSetups(access, model);
    if (!this.#isActive(model)) startTriggersOf(model)(databaseNowMs(), []);
    await checkContracts(database, model, await activeBeside(registry, model));
  }

  #isActive({ deploymentId }: PackageModel): boolean {
    return this.#options.registry.live().some(({ id, state }) => id === deploymentId && state === 'active');
  }

  /** Runs the migrations of the active deployments' stores again. A failure is logged, so that other packages still run. */
  async migrateStores(): Promise<void> {
    const { database, registry, access, log } = this.#options;
    for (const { id, state, model } of registry.live()) {
      if (state !== 'active') continue;
      await prepareStores(database, access, model).catch((error: unknown) => {
        log.warn('store-not-migrated', { deploymentId: id, error: asError(error).message });
      });
    }
  }

  /** A draining deployment starts no more instances, and retires when its work has ended. @throws SUTRA.DEPLOYMENT.NOT_FOUND */
  async drain(deploymentId: string): Promise<void> {
    if (!(await drainDeployment(this.#options.database, deploymentId))) {
      throw new EngineError('SUTRA.DEPLOYMENT.NOT_FOUND', `There is no live deployment ${deploymentId}.`, {
        attributes: { deploymentId },
      });
    }
    await this.published();
  }

  /** Makes an earlier deployment live, so that an instance can start on it. A retired one drains again. */
  async revive(deploymentId: string): Promise<void> {
    const { database, registry } = this.#options;
    const revived = await reviveDeployments(database, [deploymentId]);
    await (revived.length > 0 ? this.published() : registry.catchUp([deploymentId]));
  }

  async #compile(
    files: readonly PackageFile[],
    folderName: string | null,
    parts: PackageParts,
  ): Promise<CompiledPackage> {
    const { database, ceilings } = this.#options;
    const options = { ceilings, parts, ...(folderName !== null && { folderName }) };
    for (const storedId of possibleIdsOf(files, folderName))
      if (await isDeploymentKnown(database, storedId)) return this.#compileStored({ storedId, ...options });
    // The stored files have this order, and the registry can reuse only what was compiled in it.
    const sorted = files.toSorted((one, other) => (one.path < other.path ? -1 : 1));
    return runInSlices(newPackageSteps(sorted, options));
  }

  /** If the files fail a check, its errors become warnings (Y2). */
  async #compileStored(options: CompileOptions & { readonly storedId: string }): Promise<CompiledPackage> {
    const { database, registry } = this.#options;
    const files = await readDeploymentFiles(database, options.storedId);
    const checked = await runInSlices(packageSteps(files, options));
    if (checked.model !== null) return checked;
    const { model } = await runInSlices(
      packageSteps(files, { ...options, parts: registry.heap.newParts(true) }),
    );
    if (model === null) return checked;
    return { model, findings: checked.findings.map((finding) => ({ ...finding, severity: 'warning' })) };
  }

  /** Loads the new deployment on this replica, and notifies the other replicas. */
  async published(): Promise<void> {
    await afterCommit(this.#options.registry.sync());
    try {
      await this.#options.database.notify(DEPLOYMENTS_CHANGED, '');
    } catch (error) {
      // The notification is only a hint, because the other replicas also poll.
      this.#options.log.warn('doorbell-failed', { error: asError(error).message });
    }
  }

  /** A stored package is not refused, so that a program which deploys at its start still starts, and a rollback still works. */
  async #checkCeilings(model: PackageModel): Promise<readonly Finding[]> {
    const { database, ceilings } = this.#options;
    const findings = ceilingFindings(model, ceilings);
    if (findings.length > 0 && !(await isDeploymentKnown(database, model.deploymentId)))
      throw invalid(await named(findings, model));
    return findings.map((finding) => asAdvice({ ...finding, severity: 'warning' }));
  }

  async #checkTransports(model: PackageModel): Promise<void> {
    const { transports } = this.#options;
    for (const channel of model.channels.values()) {
      const where = { attributes: { channel: channel.name }, place: channel.place };
      const transport = transports.find(({ name }) => name === channel.transport);
      if (transport === undefined) {
        throw new EngineError(
          'SUTRA.DEPLOYMENT.TRANSPORT_UNKNOWN',
          `Channel ${channel.name} uses transport ${channel.transport}; this server has ${transports.map(({ name }) => name).join(', ')}.`,
          where,
        );
      }
      const missing = (await transport.missingClient?.()) ?? null;
      if (missing !== null)
        throw new EngineError(
          'SUTRA.DEPLOYMENT.CLIENT_MISSING',
          `Channel ${channel.name}: ${missing}.`,
          where,
        );
    }
  }

  async #downWarnings({ identity, channels }: PackageModel): Promise<Finding[]> {
    const warnings = new Map<string, Finding>();
    for (const transport of this.#options.transports)
      for (const { channel, detail } of (await transport.downAtFirst?.(identity)) ?? []) {
        const place = channels.get(channel)?.place;
        const message = `the channel ${channel} is down: ${detail ?? ''}`;
        if (place)
          warnings.set(channel, {
            code: 'SUTRA.DEPLOYMENT.CHANNEL_DOWN',
            severity: 'warning',
            message,
            place,
          });
      }
    return [...warnings.values()];
  }

  async #checkFunctions(model: PackageModel): Promise<void> {
    const unknown = [...model.processes.values()].flatMap((process) => this.#unknownFunctions(process));
    const [first] = unknown;
    if (first === undefined) return;
    throw new EngineError(first.code, first.message, {
      attributes: { findings: await named(unknown, model) },
      place: first.place,
    });
  }

  #unknownFunctions(process: ProcessDefinition): Finding[] {
    return [...process.nodes.values()].flatMap((node): Finding[] => {
      if (node.kind !== 'serviceTask' && node.kind !== 'businessRuleTask') return [];
      if (node.implementation.kind !== 'registered') return [];
      const { name } = node.implementation;
      if (this.#options.registeredNames.has(name)) return [];
      return [
        {
          code: 'SUTRA.DEPLOYMENT.REGISTERED_UNKNOWN',
          severity: 'error',
          message: `Task ${node.id} names the registered function ${name}, which the embedding program does not have.`,
          place: node.place,
        },
      ];
    });
  }

  #checkBinds(model: PackageModel, scope: Scope): void {
    for (const channel of model.channels.values()) {
      const kind = transportKindOf(channel);
      if (!kind?.isRemote || kind.broker?.isFanOut || channel.direction === 'outbound') continue;
      if (channel.unresolved !== undefined) continue;
      for (const live of this.#options.registry.live()) {
        const { tenant, module } = live.model.identity;
        if (tenant === model.identity.tenant && module === model.identity.module) continue;
        const taken = [...live.model.channels.values()].find(
          (other) => other.direction !== 'outbound' && listensAt(other) === listensAt(channel),
        );
        if (taken === undefined) continue;
        const owner = isInScope(scope, { tenant, module }) ? { tenant, module } : null;
        throw new EngineError(
          'SUTRA.DEPLOYMENT.BIND_CONFLICT',
          `Channel ${channel.name} binds ${listensAt(channel)}, where ${owner === null ? 'another module' : `${tenant}/${module}`} already listens.`,
          { attributes: { bind: channel.bind, ...owner }, place: channel.place },
        );
      }
    }
  }
}

function named(findings: readonly Finding[], { files }: PackageModel): Promise<readonly Finding[]> {
  return runInSlices(withElementNames(findings, files));
}

/** @param warnings the report that the package would have had, so that one request names everything that a replica lacks */
export function invalid(findings: readonly Finding[], warnings: readonly Finding[] = []): EngineError {
  const errors = findings.filter((finding) => finding.severity === 'error');
  const first = errors[0];
  // A file that was not read is often the cause: a model in the wrong folder, a misspelt channels.yaml.
  const unread = findings.filter(({ code }) => code === 'SUTRA.PACKAGE.FILE_UNUSED').slice(0, 5);
  const hints = unread.map(({ message }) => ` ${message}`).join('');
  return new EngineError(
    'SUTRA.DEPLOYMENT.INVALID',
    `The package has ${String(errors.length)} fault${errors.length === 1 ? '' : 's'}; the first: ${first?.message ?? 'unknown'}${hints}`,
    {
      attributes: { findings: errors, ...(warnings.length > 0 && { warnings }) },
      ...(first === undefined ? {} : { place: first.place }),
    },
  );
}
