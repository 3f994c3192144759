/**
 * Decides whether a stored message is addressed to the instances that are being erased. It is, if a process of such an
 * instance waits on the message's channel with a key that the instance has had, and no other instance has one of its keys.
 */
import { getOrAdd } from '../../../base/get-or-add.ts';
import type { TurnBudget } from '../../../definitions/feel.ts';
import { callsOf } from '../../../definitions/package/calls.ts';
import { decodeMessage } from '../../codec/decode.ts';
import type { DeploymentRegistry } from '../../deployments/registry.ts';
import {
  buildRoutingTable,
  routeOf,
  type ChannelRoute,
  type RoutingTable,
} from '../../deployments/routing.ts';
import type { InboundDelivery } from '../../ports/transport.ts';
import type { Database } from '../../store/driver/database.ts';
import { isDamage } from '../../store/encryption/open-rows.ts';
import {
  keyData,
  keyIds,
  printOf,
  readInstanceKeys,
  type DescribedInstance,
  type Fingerprint,
  type KeyHolder,
  type KeyPrint,
} from '../../store/erasure/instance-keys.ts';
import type { SearchedRow } from '../../store/erasure/searched-rows.ts';
import { findSubjectInstances } from '../../store/erasure/subjects.ts';
import { findInstancesByAlias, type AliasKey } from '../../store/instances/aliases.ts';
import { instancesExist } from '../../store/instances/instances.ts';
import { instanceOfKey } from '../../turns/implicit-key.ts';
import { aliasTarget, isEngineAlias } from '../../turns/message-targets.ts';
import { printsOf, type Print } from './mentions.ts';
import { columnText, unlessRefused } from './stored-message.ts';

export interface AddresseeOptions {
  readonly database: Database;
  readonly deployments: Pick<DeploymentRegistry, 'route' | 'live' | 'model' | 'modelsOfTenant'>;
  /** Creates the cost budget for evaluating the alias expressions of one message. */
  readonly budget: () => TurnBudget;
}

/** The erased instances of one process. */
interface Group {
  readonly routes: RoutingTable;
  /** The aliases of the erased instances, encoded by `keyData`. */
  readonly keys: Set<string>;
}

export class Addressees {
  /** The values of the instances' keys, as far as they are still stored. */
  readonly #values = new Set<string>();
  readonly #prints = new Map<string, Fingerprint>();
  /** The names of each instance's aliases. */
  readonly #names = new Map<string, Set<string>>();
  readonly #groups = new Map<string, Group>();
  readonly #options: AddresseeOptions;
  readonly #ids: ReadonlySet<string>;

  private constructor(options: AddresseeOptions, ids: readonly string[]) {
    this.#options = options;
    this.#ids = new Set(ids);
  }

  static async read(options: AddresseeOptions, ids: readonly string[]): Promise<Addressees> {
    const addressees = new Addressees(options, ids);
    for (const row of await readInstanceKeys(options.database, ids)) {
      const { tenant, module, name, value, data } = row;
      if (isEngineAlias(name)) continue;
      if (value !== null && value !== '') addressees.#values.add(value);
      const isAlias = module !== null && name !== null && value !== null;
      await addressees.#add(
        row,
        isAlias ? { module, name, print: printOf(value) } : openKey(options.database, tenant, data),
      );
    }
    return addressees;
  }

  /** Lists the fingerprints of the instances' keys. A key whose value is no longer stored is found only where it is not escaped. */
  prints(): readonly Print[] {
    return [...[...this.#values].flatMap(printsOf), ...this.#prints.values()].filter(
      ({ length }) => length > 0,
    );
  }

  /** Whether the instance has lost aliases by ending, of which no fingerprint was kept. */
  async hasLostKeys({ id, tenant, deploymentId, processId, ...row }: DescribedInstance): Promise<boolean> {
    if (row.endedAt === null || tenant === null || processId === null) return false;
    if (row.hasKeyPrints !== null) return !row.hasKeyPrints;
    // The row is too old to say. It may have lost each key that its process waits for and that has no fingerprint.
    const { routes } = await this.#groupOf({ id, tenant, deploymentId, processId });
    const channels = [...(routes.get(tenant)?.values() ?? [])].flatMap((ofModule) => [...ofModule.values()]);
    const names = channels.flatMap(({ aliases }) => aliases.map(({ alias }) => alias.name));
    return names.some((name) => this.#names.get(id)?.has(name) !== true);
  }

  /** Whether the message would reach an instance that is not being erased. */
  async reachesOther(row: SearchedRow, delivery: InboundDelivery): Promise<boolean> {
    const { database, deployments } = this.#options;
    const { tenant, channel } = delivery;
    const live = deployments.live().map(({ model }) => model.identity.module);
    const keys = (delivery.module === '' ? [...new Set(live)] : [delivery.module]).flatMap((module) =>
      this.#keysOf(row, delivery, deployments.route(tenant, module, channel)),
    );
    const holders = (await findInstancesByAlias(database, keys)).map(({ instanceId }) => instanceId);
    const echoed = await instancesExist(database, echoedIdsOf(delivery));
    return [...holders, ...echoed].some((id) => !this.#ids.has(id));
  }

  /**
   * Returns `theirs` if the message is addressed only to the erased instances, and `shared` if another instance has or had one of
   * its keys.
   */
  async claimOn(row: SearchedRow, delivery: InboundDelivery): Promise<'theirs' | 'shared' | null> {
    const { tenant, channel } = delivery;
    if (echoedIdsOf(delivery).some((id) => this.#ids.has(id))) return 'theirs';
    for (const { routes, keys } of this.#groups.values()) {
      // A Camunda 8 publication has no module, and can reach each one.
      const modules = delivery.module === '' ? [...(routes.get(tenant)?.keys() ?? [])] : [delivery.module];
      const keysBy = (find: (module: string) => ChannelRoute | undefined): readonly AliasKey[] =>
        modules.flatMap((module) => this.#keysOf(row, delivery, find(module)));
      const own = keysBy((module) => routeOf(routes, tenant, module, channel));
      if (!own.some((key) => keys.has(keyData(tenant, printedKey(key))))) continue;
      const all = [...own, ...keysBy((module) => this.#options.deployments.route(tenant, module, channel))];
      return (await this.#hasOtherHolder(all)) ? 'shared' : 'theirs';
    }
    return null;
  }

  #keysOf(row: SearchedRow, delivery: InboundDelivery, route: ChannelRoute | undefined): readonly AliasKey[] {
    if (route === undefined || route.aliases.length === 0) return [];
    const [publishedKey = null] =
      delivery.module === '' ? (JSON.parse(columnText(row, 'correlation_keys') ?? '[]') as string[]) : [];
    const target = unlessRefused(() =>
      aliasTarget(route, decodeMessage(route.channel, delivery), this.#options.budget(), publishedKey),
    );
    return target?.keys ?? [];
  }

  async #hasOtherHolder(keys: readonly AliasKey[]): Promise<boolean> {
    const { database } = this.#options;
    const running = await findInstancesByAlias(database, keys);
    const printIds = keys.flatMap((key) => keyIds(database.cipher, key.tenant, printedKey(key)));
    const ever = await findSubjectInstances(database, printIds, null);
    return [...running.map(({ instanceId }) => instanceId), ...ever].some((id) => !this.#ids.has(id));
  }

  async #add(holder: KeyHolder, key: KeyPrint | null): Promise<void> {
    if (key === null) return;
    this.#prints.set(key.print.hash, key.print);
    getOrAdd(this.#names, holder.id, () => new Set<string>()).add(key.name);
    (await this.#groupOf(holder)).keys.add(keyData(holder.tenant, key));
  }

  async #groupOf(holder: KeyHolder): Promise<Group> {
    const name = `${holder.deploymentId} ${holder.processId}`;
    const routes = this.#groups.get(name)?.routes ?? (await this.#routesOf(holder));
    return getOrAdd(this.#groups, name, () => ({ routes, keys: new Set<string>() }));
  }

  /** Builds the routes as if only the instance's process, and those that it calls by name, were deployed. */
  async #routesOf({ tenant, deploymentId, processId }: KeyHolder): Promise<RoutingTable> {
    const { deployments } = this.#options;
    const own = await deployments.model(deploymentId);
    const live = await deployments.modelsOfTenant(tenant);
    const models = [...new Set(own === null ? live : [own, ...live])];
    const reached = new Set([processId]);
    for (const id of reached) {
      const calls = models.flatMap(({ processes }) => processes.get(id) ?? []).flatMap(callsOf);
      for (const call of calls) if (call.kind === 'process' && call.id !== null) reached.add(call.id);
    }
    return buildRoutingTable(
      models.map((model) => {
        const processes = new Map([...model.processes].filter(([id]) => reached.has(id)));
        return {
          id: model.deploymentId,
          state: 'draining',
          model: { ...model, processes },
          deployedAt: new Date(0),
        };
      }),
    );
  }
}

/** An answer names the instance whose call it answers. */
function echoedIdsOf({ headers }: InboundDelivery): readonly string[] {
  return ['correlation-id', 'idempotency-key'].flatMap((name) => instanceOfKey(headers[name] ?? '') ?? []);
}

function printedKey({ module, name, value }: AliasKey): KeyPrint {
  return { module, name, print: printOf(value) };
}

/** Returns null for a damaged key, because a damaged instance must still be erasable. */
function openKey({ cipher }: Database, tenant: string, data: string | null): KeyPrint | null {
  try {
    return data === null ? null : (JSON.parse(cipher.open(data, tenant)) as KeyPrint);
  } catch (error) {
    if (isDamage(error)) return null;
    throw error;
  }
}
