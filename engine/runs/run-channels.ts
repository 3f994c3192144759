/**
 * Finds the channel that a job names, and publishes contracts.
 *
 * C1 Of several with one name in a module, the first counts: that of the active package, a published contract, that of a
 *    draining package, and one that was made for a job.
 * C2 A name that nothing declares gets a channel with the default terms, unless it was a published or frozen contract once.
 */
import { EngineError } from '../../base/engine-error.ts';
import { getOrAdd } from '../../base/get-or-add.ts';
import { quoteText } from '../../base/quote-text.ts';
import { runInSlices } from '../../base/steps.ts';
import type { ChannelDefinition, PackageModel } from '../../definitions/model/package-model.ts';
import { ANY_JOB_TYPE } from '../../definitions/model/vendor-model.ts';
import { pull } from '../../definitions/notations/channels/transports.ts';
import { packageExcesses } from '../../definitions/package/over-ceilings.ts';
import { packageSteps, type TaskCeilings } from '../../definitions/package/package.ts';
import { recordContracts } from '../deployments/contract-versions.ts';
import type { DeploymentRegistry } from '../deployments/registry.ts';
import type { LiveDeployment } from '../deployments/routing.ts';
import type { CeilingGuard } from '../ports/ceiling-guard.ts';
import { isInScope, type Scope } from '../ports/scope.ts';
import { findContracts } from '../store/contracts.ts';
import type { Database } from '../store/driver/database.ts';
import { requireCurrent } from '../store/format/format.ts';
import { filesOf, insertRunChannel, lockRunChannels } from '../store/runs/channels.ts';
import type { Log } from '../telemetry/observe.ts';
import { channelPackage, type ChannelAddress, type ContractDraft } from './channel-package.ts';
import type { JobWarning } from './refusals.ts';

/** Each generated channel is a compiled package in every replica, so a module's number is limited. The limit is a guess. */
export const MAX_RUN_CHANNELS = 1_000;
/** No channel is ever removed, so the log warns long before the limit, each time that jobs have created this many more. */
const CHANNELS_PER_WARNING = 100;

/** A thousand tenants may have deployed the same package, and a warning names only the first few. */
const MAX_NAMED_MODULES = 3;

export interface ServedChannel {
  readonly model: PackageModel;
  readonly channel: ChannelDefinition;
  readonly source: 'package' | 'contract' | 'step';
}

export interface RunChannelsOptions {
  readonly database: Database;
  readonly registry: Pick<DeploymentRegistry, 'live' | 'sync' | 'keep' | 'holds'>;
  readonly ceilings: TaskCeilings;
  readonly ceilingGuard: CeilingGuard;
  readonly refusesMisplacedJobs: boolean;
  readonly log: Log;
  /** Makes this replica, and soon the others, serve a channel that was just stored. */
  readonly published: () => Promise<void>;
}

export class RunChannels {
  readonly #options: RunChannelsOptions;
  readonly #indexes = new WeakMap<readonly LiveDeployment[], ReadonlyMap<string, ServedChannel>>();
  readonly #declarations = new WeakMap<object, ReadonlyMap<string, readonly ChannelAddress[]>>();
  /** The log tells of misplaced jobs once for each channel, so that a busy producer does not flood it. */
  readonly #logged = new WeakSet<ChannelDefinition>();
  /** Each change of the live deployments makes new keys, so no advice outlasts its cause. */
  readonly #advice = new WeakMap<ServedChannel, readonly JobWarning[]>();
  /** These channels are being created. Jobs that arrive meanwhile wait for the same one. */
  readonly #making = new Map<string, Promise<ServedChannel>>();

  constructor(options: RunChannelsOptions) {
    this.#options = options;
  }

  /** Lists the current pull channels of all modules, except those that were generated for a job. */
  async declared(): Promise<readonly ServedChannel[]> {
    await this.#options.registry.sync();
    return [...this.#index().values()].filter(isDeclared);
  }

  /**
   * Finds the channel for a job or a schedule that a caller adds, and says if the caller probably meant another module.
   * @throws EngineError SUTRA.RUN.CHANNEL_ELSEWHERE, and the errors of `forJob`
   */
  async forNewJob(
    address: ChannelAddress,
    reach: Scope,
  ): Promise<{ readonly served: ServedChannel; readonly warnings: readonly JobWarning[] }> {
    if (this.#options.refusesMisplacedJobs) await this.#refuseMisplaced(address, reach);
    const served = await this.forJob(address);
    const warnings = this.warningsFor(address, reach);
    if (warnings[0] !== undefined && !this.#logged.has(served.channel)) {
      this.#logged.add(served.channel);
      this.#options.log.warn('job.misplaced', { notice: warnings[0].message, ...address });
    }
    const advice = getOrAdd(this.#advice, served, () =>
      served.source === 'step' ? missedDefaults(address, this.#options.registry.live()) : [],
    );
    return { served, warnings: [...warnings, ...advice] };
  }

  /** Warns if the channel is not declared at this address, but is in another module within `reach`. */
  warningsFor(address: ChannelAddress, reach: Scope): readonly JobWarning[] {
    const index = this.#index();
    if ((index.get(keyOf(address))?.source ?? 'step') !== 'step') return [];
    const declarations = getOrAdd(this.#declarations, index, () => declarationsOf(index));
    const others = declarations.get(address.channel)?.filter((other) => isInScope(reach, other)) ?? [];
    return others.length === 0 ? [] : [declaredElsewhere(address, others)];
  }

  /** @throws EngineError SUTRA.RUN.CHANNEL_INVALID, SUTRA.RUN.TOO_MANY_CHANNELS */
  async forJob(address: ChannelAddress): Promise<ServedChannel> {
    refuseReserved(address);
    // The package may declare the channel, and a generated one would lack its contract.
    this.#options.registry.holds.refuseActive(address.tenant, address.module);
    const key = keyOf(address);
    const make = (): Promise<ServedChannel> => this.#make(address).finally(() => this.#making.delete(key));
    const served = this.#index().get(key) ?? (await getOrAdd(this.#making, key, make));
    const { transport } = served.channel;
    if (transport !== pull.name)
      throw channelInvalid(address, `has the transport ${transport}, and a step needs pull`);
    return served;
  }

  /** @throws EngineError SUTRA.CONTRACT.INVALID, SUTRA.CONTRACT.CONFLICT, SUTRA.DEPLOYMENT.CONTRACT_CHANGED */
  async publish(
    address: ChannelAddress,
    draft: ContractDraft,
  ): Promise<ServedChannel & { readonly isNew: boolean }> {
    refuseReserved(address);
    await this.#options.registry.sync();
    const known = this.#index().get(keyOf(address));
    const isActive = ({ model, state }: LiveDeployment): boolean =>
      model === known?.model && state === 'active';
    if (this.#options.registry.live().some(isActive))
      throw conflict(address, 'is declared by the active package of the module');
    return this.#store(address, draft);
  }

  async #refuseMisplaced(address: ChannelAddress, reach: Scope): Promise<void> {
    if (this.#index().has(keyOf(address)) && this.warningsFor(address, reach).length === 0) return;
    // Another replica may have deployed a package a moment ago, in this module or in another.
    await this.#options.registry.sync();
    const [warning] = this.warningsFor(address, reach);
    if (warning === undefined) return;
    throw new EngineError(warning.code, warning.message, { attributes: { channel: address.channel } });
  }

  async #make(address: ChannelAddress): Promise<ServedChannel> {
    const { database, registry } = this.#options;
    // Another replica may have deployed or published the channel a moment ago.
    await registry.sync();
    const known = this.#index().get(keyOf(address));
    if (known !== undefined) return known;
    if ((await findContracts(database, address, [address.channel])).length > 0)
      throw channelInvalid(
        address,
        'is a contract of a package that has retired; deploy or publish it again',
      );
    return this.#store(address, null);
  }

  async #store(
    address: ChannelAddress,
    draft: ContractDraft | null,
  ): Promise<ServedChannel & { readonly isNew: boolean }> {
    const { database, registry, ceilings, ceilingGuard, published } = this.#options;
    const files = channelPackage(address, draft);
    const { model, findings } = await runInSlices(
      packageSteps(filesOf(files), { ceilings, isGenerated: true }),
    );
    const channel = model?.channels.get(address.channel);
    if (model === null || channel === undefined) {
      const errors = findings
        .filter(({ severity }) => severity === 'error')
        .map(({ code, message }) => ({ code, message }));
      const why = errors[0]?.message ?? 'its name cannot be stored';
      if (draft === null) throw channelInvalid(address, `cannot be made: ${why}`);
      throw new EngineError('SUTRA.CONTRACT.INVALID', why, { attributes: { findings: errors } });
    }
    const row = { id: model.deploymentId, isContract: draft !== null, files, ...address };
    const isNew = await database.transaction(async (transaction) => {
      const stored = await lockRunChannels(transaction, address);
      const same = stored.find(
        (other) => other.channel === row.channel && other.isContract === row.isContract,
      );
      if (same?.id === row.id) return false;
      if (same !== undefined) throw conflict(address, 'is published with other content');
      if (stored.length >= MAX_RUN_CHANNELS) throw tooMany(address);
      for (const excess of packageExcesses(model, ceilings))
        ceilingGuard.admit(address, excess, 'retryPolicy');
      if (row.isContract) await requireCurrent(transaction, 'a new contract');
      await insertRunChannel(transaction, row);
      if (row.isContract) await recordContracts(transaction, model);
      else this.#warnOfMany(address, stored.filter(({ isContract }) => !isContract).length + 1);
      return true;
    });
    registry.keep(model);
    await published();
    return { model, channel, source: draft === null ? 'step' : 'contract', isNew };
  }

  #warnOfMany(address: ChannelAddress, count: number): void {
    if (count % CHANNELS_PER_WARNING !== 0) return;
    const notice =
      `jobs have created ${count} channels in this module, which may have ${MAX_RUN_CHANNELS}, and none is ever ` +
      "removed; put ids into a job's input, not into its channel's name";
    this.#options.log.warn('job.many-channels', { notice, ...address });
  }

  #index(): ReadonlyMap<string, ServedChannel> {
    const live = this.#options.registry.live();
    return getOrAdd(this.#indexes, live, () => indexOf(live));
  }
}

function indexOf(live: readonly LiveDeployment[]): ReadonlyMap<string, ServedChannel> {
  const index = new Map<string, ServedChannel>();
  for (const { model, generatedFor } of live.toSorted((one, other) => rankOf(one) - rankOf(other))) {
    for (const channel of model.channels.values()) {
      const key = keyOf({ channel: channel.name, ...model.identity });
      if (!index.has(key)) index.set(key, { model, channel, source: generatedFor ?? 'package' });
    }
  }
  return index;
}

function isDeclared({ channel, source }: ServedChannel): boolean {
  return source !== 'step' && channel.transport === pull.name && channel.name !== ANY_JOB_TYPE;
}

/** Lists, for the name of each pull channel, the modules that declare it. */
function declarationsOf(index: ReadonlyMap<string, ServedChannel>): Map<string, ChannelAddress[]> {
  const declarations = new Map<string, ChannelAddress[]>();
  for (const { model, channel } of [...index.values()].filter(isDeclared)) {
    getOrAdd(declarations, channel.name, () => []).push({ channel: channel.name, ...model.identity });
  }
  return declarations;
}

function missedDefaults(
  { tenant, module, channel }: ChannelAddress,
  live: readonly LiveDeployment[],
): readonly JobWarning[] {
  const active = live.find(
    ({ state, model: { identity } }) =>
      state === 'active' && identity.tenant === tenant && identity.module === module,
  );
  const keys = active?.model.defaultsThatJobsLack ?? [];
  if (keys.length === 0) return [];
  const message =
    `the package ${tenant}/${module} has no channel ${quoteText(channel)}, so the job does not get its defaults ` +
    `(${keys.join(', ')}); declare the channel in channels.yaml`;
  return [{ code: 'SUTRA.RUN.DEFAULTS_NOT_APPLIED', message }];
}

function declaredElsewhere(
  { tenant, module, channel }: ChannelAddress,
  others: readonly ChannelAddress[],
): JobWarning {
  const named = others.slice(0, MAX_NAMED_MODULES).map((other) => `${other.tenant}/${other.module}`);
  const more = others.length > named.length ? ` and ${others.length - named.length} more` : '';
  const message =
    `the channel ${quoteText(channel)} is declared in ${named.join(', ')}${more}, and a job in ${tenant}/${module} ` +
    "gets none of its rules; give the job that package's tenant and module";
  return { code: 'SUTRA.RUN.CHANNEL_ELSEWHERE', message };
}

function rankOf({ state, generatedFor }: LiveDeployment): number {
  return state === 'active' ? 0 : { contract: 1, package: 2, step: 3 }[generatedFor ?? 'package'];
}

/** The key is unambiguous, because no label has a slash. */
function keyOf({ tenant, module, channel }: ChannelAddress): string {
  return `${tenant}/${module}/${channel}`;
}

function channelInvalid({ channel }: ChannelAddress, why: string): EngineError {
  return new EngineError('SUTRA.RUN.CHANNEL_INVALID', `the channel ${quoteText(channel)} ${why}`, {
    attributes: { channel },
  });
}

function refuseReserved(address: ChannelAddress): void {
  if (address.channel === ANY_JOB_TYPE || address.channel.startsWith('registered:'))
    throw channelInvalid(address, 'has a name that the engine keeps for itself');
}

function conflict({ channel }: ChannelAddress, why: string): EngineError {
  return new EngineError('SUTRA.CONTRACT.CONFLICT', `the channel ${quoteText(channel)} ${why}`, {
    attributes: { channel },
  });
}

function tooMany({ tenant, module }: ChannelAddress): EngineError {
  const message = `the module ${tenant}/${module} has ${MAX_RUN_CHANNELS} channels without a package, which is the limit`;
  return new EngineError('SUTRA.RUN.TOO_MANY_CHANNELS', message, { attributes: { limit: MAX_RUN_CHANNELS } });
}
