/**
 * Finds the channel that a step names, and publishes contracts.
 *
 * C1 Of several with one name in a module, the first counts: that of the active package, a published contract, that of a
 *    draining package, and one that was made for a step.
 * C2 A name that nothing declares gets a channel without a contract, unless it was a contract once.
 * C3 While a step exists, a contract or a generated package is live. Replicas look for lost locks only then.
 */
import { EngineError } from '../../base/engine-error.ts';
import { getOrAdd } from '../../base/get-or-add.ts';
import { quoteText } from '../../base/quote-text.ts';
import { runInSlices } from '../../base/steps.ts';
import { GENERATED_EDITION } from '../../definitions/edition.ts';
import type { ChannelDefinition, PackageModel } from '../../definitions/model/package-model.ts';
import { ANY_JOB_TYPE } from '../../definitions/model/vendor-model.ts';
import { pull } from '../../definitions/notations/channels/transports.ts';
import { packageSteps, type TaskCeilings } from '../../definitions/package/package.ts';
import { recordContracts } from '../deployments/contract-versions.ts';
import type { DeploymentRegistry } from '../deployments/registry.ts';
import type { LiveDeployment } from '../deployments/routing.ts';
import { findContracts } from '../store/contracts.ts';
import type { Database } from '../store/driver/database.ts';
import { requireFormat } from '../store/format/format.ts';
import { filesOf, insertRunChannel, lockRunChannels } from '../store/runs/channels.ts';
import { channelPackage, type ChannelAddress, type ContractDraft } from './channel-package.ts';

/** Each is a compiled package in every replica. A guess. */
export const MAX_RUN_CHANNELS = 1_000;

export interface ServedChannel {
  readonly model: PackageModel;
  readonly channel: ChannelDefinition;
  readonly source: 'package' | 'contract' | 'step';
}

export interface RunChannelsOptions {
  readonly database: Database;
  readonly registry: Pick<DeploymentRegistry, 'live' | 'sync' | 'keep'>;
  readonly ceilings: TaskCeilings;
  /** Has this replica, and soon the others, serve what was stored. */
  readonly published: () => Promise<void>;
}

export class RunChannels {
  readonly #options: RunChannelsOptions;
  readonly #indexes = new WeakMap<readonly LiveDeployment[], ReadonlyMap<string, ServedChannel>>();
  /** Channels that are being made, so that a burst of first steps makes one once. */
  readonly #making = new Map<string, Promise<ServedChannel>>();

  constructor(options: RunChannelsOptions) {
    this.#options = options;
  }

  /** The pull channels of all modules, as they are now, but for those that were made for a step. */
  async declared(): Promise<readonly ServedChannel[]> {
    await this.#options.registry.sync();
    return [...this.#index().values()].filter(
      ({ channel, source }) =>
        source !== 'step' && channel.transport === pull.name && channel.name !== ANY_JOB_TYPE,
    );
  }

  /** @throws EngineError SUTRA.RUN.CHANNEL_INVALID, SUTRA.RUN.TOO_MANY_CHANNELS */
  async forStep(address: ChannelAddress): Promise<ServedChannel> {
    refuseReserved(address);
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

  async #make(address: ChannelAddress): Promise<ServedChannel> {
    const { database, registry } = this.#options;
    // Another replica may have deployed or published it a moment ago.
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
      packageSteps(filesOf(files), { ceilings, edition: GENERATED_EDITION, isGenerated: true }),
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
      await requireFormat(transaction, 2, 'a published contract');
      const stored = await lockRunChannels(transaction, address);
      const same = stored.find(
        (other) => other.channel === row.channel && other.isContract === row.isContract,
      );
      if (same?.id === row.id) return false;
      if (same !== undefined) throw conflict(address, 'is published with other content');
      if (stored.length >= MAX_RUN_CHANNELS) throw tooMany(address);
      await insertRunChannel(transaction, row);
      if (row.isContract) await recordContracts(transaction, model);
      return true;
    });
    registry.keep(model);
    await published();
    return { model, channel, source: draft === null ? 'step' : 'contract', isNew };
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

function rankOf({ state, generatedFor }: LiveDeployment): number {
  return state === 'active' ? 0 : { contract: 1, package: 2, step: 3 }[generatedFor ?? 'package'];
}

/** No label has a slash. */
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
