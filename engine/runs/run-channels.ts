/**
 * Finds the channel that a job names, and publishes contracts.
 *
 * C1 Of several with one name in a module, the first counts: that of the active package, a published contract, that of a
 *    draining package, and one that was made for a job.
 * C2 A name that nothing declares gets a channel with the default terms, unless it was a published or frozen contract once.
 * C3 A job that leaves out its tenant or module goes to the only module within its caller's reach that declares the channel.
 * C4 A job is refused if it would run without the rules that a module within that reach gives a channel of this name, apart from C5.
 * C5 Under authentication, a channel that jobs have created is not moved to another tenant, whose deployer could then read them.
 *    Only the tenant `default`, which a job may have left out, is compared with other tenants.
 */
import { EngineError } from '../../base/engine-error.ts';
import { getOrAdd } from '../../base/get-or-add.ts';
import { excessRefusal } from '../../base/operate/ceiling-excess.ts';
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

/** A thousand tenants may have deployed the same package, and a refusal names only the first few. */
const MAX_NAMED_MODULES = 3;

export interface ServedChannel {
  readonly model: PackageModel;
  readonly channel: ChannelDefinition;
  readonly source: 'package' | 'contract' | 'step';
}

/** The address as a request gives it. Null stands for a tenant or module that the request leaves out. */
export interface NamedChannel {
  readonly tenant: string | null;
  readonly module: string | null;
  readonly channel: string;
}

export interface NewJobChannel {
  readonly served: ServedChannel;
  readonly warnings: readonly JobWarning[];
  /** This is the answer unless the request repeats a job that the channel has accepted before (C4). */
  readonly refusal: EngineError | null;
}

export interface RunChannelsOptions {
  readonly database: Database;
  readonly registry: Pick<DeploymentRegistry, 'live' | 'sync' | 'keep' | 'holds'>;
  readonly ceilings: TaskCeilings;
  readonly isAuthRequired: boolean;
  readonly log: Log;
  /** Makes this replica, and soon the others, serve a channel that was just stored. */
  readonly published: () => Promise<void>;
}

export class RunChannels {
  readonly #options: RunChannelsOptions;
  readonly #indexes = new WeakMap<readonly LiveDeployment[], ReadonlyMap<string, ServedChannel>>();
  readonly #declarations = new WeakMap<object, ReadonlyMap<string, readonly ChannelAddress[]>>();
  /** Each change of the live deployments makes new keys, so no entry outlasts its cause. */
  readonly #missedDefaults = new WeakMap<ServedChannel, readonly string[]>();
  /** Jobs on a channel of one name wait for the same read of the deployments, and so keep their order. */
  readonly #syncing = new Map<string, Promise<void>>();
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
   * Returns the address that a job goes to instead of the usual one, or null if there is none (C3).
   * @param usual the address of a job whose channel nothing declares, or null if the caller's grants leave that open
   * @throws EngineError SUTRA.DEPLOYMENT.UNREADABLE
   */
  async place(
    named: NamedChannel,
    usual: ChannelAddress | null,
    reach: Scope,
  ): Promise<ChannelAddress | null> {
    if (named.tenant !== null && named.module !== null) return null;
    const fitting = (): readonly ChannelAddress[] =>
      this.#declaring(named.channel, reach).filter(
        ({ tenant, module }) => (named.tenant ?? tenant) === tenant && (named.module ?? module) === module,
      );
    const isAtHome = (): boolean => usual !== null && isInScope(reach, usual) && this.#isDeclaredAt(usual);
    if (isAtHome()) return null;
    const count = fitting().length;
    // Another replica may have deployed a package a moment ago. A job that will not create a channel does not wait for that.
    if (count > 1 || (count === 0 && (usual === null || !this.isMade(usual))))
      await this.#sync(named.channel);
    if (isAtHome()) return null;
    const [only = null, ...more] = fitting();
    const isInUse = usual !== null && this.isMade(usual);
    // A package that does not compile may declare the channel.
    if (only === null && !isInUse) this.#options.registry.holds.refuseUnaddressed(named.tenant, reach);
    if (isInUse && this.#options.isAuthRequired && only?.tenant !== usual.tenant) return null;
    return more.length === 0 ? only : null;
  }

  /** Whether jobs have created the channel at this address, and nothing declares it there. */
  isMade(address: ChannelAddress): boolean {
    return this.#index().get(keyOf(address))?.source === 'step';
  }

  /**
   * Finds the channel for a job or a schedule that a caller adds.
   * @throws EngineError the refusal of C4 if no job was ever added at the address, and the errors of `forJob`
   */
  async forNewJob(address: ChannelAddress, reach: Scope): Promise<NewJobChannel> {
    const judge = (): EngineError | null =>
      this.misplacement(address, reach) ??
      (this.#missedAt(address).includes('effect: once') ? lacksEffect(address) : null);
    // Another replica may have deployed a package a moment ago, in this module or in another.
    if (!this.#index().has(keyOf(address)) || judge() !== null) await this.#sync(address.channel);
    const refusal = judge();
    if (refusal !== null && !this.isMade(address)) throw refusal;
    const served = await this.forJob(address);
    const missed = this.#missedAt(address);
    return { served, refusal, warnings: missed.length === 0 ? [] : [lacksDefaults(address, missed)] };
  }

  /** Returns a refusal if the channel is not declared at this address, but is in another module within `reach` (C4). */
  misplacement(address: ChannelAddress, reach: Scope): EngineError | null {
    if ((this.#index().get(keyOf(address))?.source ?? 'step') !== 'step') return null;
    const isApart = this.#options.isAuthRequired && address.tenant !== 'default';
    const others = this.#declaring(address.channel, reach).filter(
      ({ tenant }) => !isApart || tenant === address.tenant,
    );
    return others.length === 0 ? null : declaredElsewhere(address, others);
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

  #isDeclaredAt(address: ChannelAddress): boolean {
    const served = this.#index().get(keyOf(address));
    return served !== undefined && isDeclared(served);
  }

  #declaring(channel: string, reach: Scope): readonly ChannelAddress[] {
    const index = this.#index();
    const declarations = getOrAdd(this.#declarations, index, () => declarationsOf(index));
    return declarations.get(channel)?.filter((other) => isInScope(reach, other)) ?? [];
  }

  /** Lists the keys of the package's `defaults` that a job at this address does not get. */
  #missedAt(address: ChannelAddress): readonly string[] {
    const served = this.#index().get(keyOf(address));
    const find = (): readonly string[] => missedDefaults(address, this.#options.registry.live());
    if (served === undefined) return find();
    return served.source === 'step' ? getOrAdd(this.#missedDefaults, served, find) : [];
  }

  #sync(channel: string): Promise<void> {
    return getOrAdd(this.#syncing, channel, () =>
      this.#options.registry.sync().finally(() => this.#syncing.delete(channel)),
    );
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
    const { database, registry, ceilings, published } = this.#options;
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
      const [excess] = packageExcesses(model, ceilings);
      if (excess !== undefined) throw excessRefusal(excess, 'retryPolicy');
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
  { tenant, module }: ChannelAddress,
  live: readonly LiveDeployment[],
): readonly string[] {
  const active = live.find(
    ({ state, model: { identity } }) =>
      state === 'active' && identity.tenant === tenant && identity.module === module,
  );
  return active?.model.defaultsThatJobsLack ?? [];
}

function lacksEffect(address: ChannelAddress): EngineError {
  const why = `is not in the package ${address.tenant}/${address.module}, so the job would not get the effect: once of its defaults`;
  return channelInvalid(address, `${why}; declare the channel in channels.yaml`);
}

function lacksDefaults({ tenant, module, channel }: ChannelAddress, keys: readonly string[]): JobWarning {
  const message =
    `the package ${tenant}/${module} has no channel ${quoteText(channel)}, so the job does not get its defaults ` +
    `(${keys.join(', ')}); declare the channel in channels.yaml`;
  return { code: 'SUTRA.RUN.DEFAULTS_NOT_APPLIED', message };
}

function declaredElsewhere(
  { tenant, module, channel }: ChannelAddress,
  others: readonly ChannelAddress[],
): EngineError {
  const named = others.slice(0, MAX_NAMED_MODULES).map((other) => `${other.tenant}/${other.module}`);
  const more = others.length > named.length ? ` and ${others.length - named.length} more` : '';
  const message =
    `the channel ${quoteText(channel)} is declared in ${named.join(', ')}${more}, and a job in ${tenant}/${module} ` +
    "would get none of its rules; give the job, or its run, that package's tenant and module, or declare the channel in its own module";
  return new EngineError('SUTRA.RUN.CHANNEL_ELSEWHERE', message, { attributes: { channel } });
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
