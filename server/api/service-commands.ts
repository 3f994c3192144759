/** Lets operators read and change services. A service exists while a live deployment has a channel of it. */
import { setTimeout as delay } from 'node:timers/promises';
import { EngineError } from '../../base/engine-error.ts';
import { getOrAdd } from '../../base/get-or-add.ts';
import { quoteText } from '../../base/quote-text.ts';
import { NO_POLICY, serviceOf, type ServicePolicy } from '../../definitions/model/service-policy.ts';
import { hasService } from '../../definitions/notations/channels/transports.ts';
import { DEPLOYMENTS_CHANGED } from '../../engine/deployments/deployer.ts';
import type { DeploymentRegistry } from '../../engine/deployments/registry.ts';
import { serviceKey } from '../../engine/deployments/service-catalog.ts';
import { isInScope, type Scope } from '../../engine/ports/scope.ts';
import { afterCommit } from '../../engine/store/driver/connection-errors.ts';
import type { Database } from '../../engine/store/driver/database.ts';
import type { DeliveryState } from '../../engine/store/queries/deliveries.ts';
import { readGates, readListedGates } from '../../engine/store/services/gates.ts';
import {
  changeService,
  type ServiceChange,
  type ServiceName,
  type ServiceRow,
  type ServiceSettings,
} from '../../engine/store/services/policies.ts';
import type { LivePair } from '../../engine/store/tasks/fetch.ts';
import type { Log } from '../../engine/telemetry/observe.ts';
import { holdOf, type ServiceHold, type ServiceReading } from './views/service-view.ts';

export interface ServiceCommandOptions {
  readonly database: Database;
  readonly registry: Pick<DeploymentRegistry, 'live' | 'sync' | 'services'>;
  readonly log: Log;
}

/** A field that is null matches every service. */
export interface ServiceFilter {
  readonly scope: Scope;
  readonly tenant: string | null;
  readonly module: string | null;
}

export interface PolicyChange {
  readonly policy: ServicePolicy;
  readonly expectedVersion: number;
}

interface LiveService extends ServiceName {
  readonly pairs: LivePair[];
  readonly httpChannels: Set<string>;
}

const UNSET: ServiceSettings = { policyVersion: 0, policy: NO_POLICY, pausedAt: null, pauseReason: null };

/** A change resolves when every replica obeys it. See docs/reference/task-options.md. @throws SUTRA.SERVICE.* */
export class ServiceCommands {
  readonly #options: ServiceCommandOptions;

  constructor(options: ServiceCommandOptions) {
    this.#options = options;
  }

  async list(filter: ServiceFilter): Promise<readonly ServiceReading[]> {
    return read(this.#options, await findAll(this.#options, filter));
  }

  async get(name: string, filter: ServiceFilter): Promise<ServiceReading> {
    return readOne(this.#options, await findOne(this.#options, name, filter));
  }

  /** Adds `heldBy` to each delivery that is due and waits at a closed gate. It reads nothing unless a channel names a service. */
  async withHolds<Row extends DeliveryState>(
    rows: readonly Row[],
  ): Promise<readonly (Row & { readonly heldBy?: ServiceHold })[]> {
    const { database, registry } = this.#options;
    const services = rows.map((row) => (row.state === 'open' ? serviceOfDelivery(registry, row) : undefined));
    const ids = [...new Set(services.flatMap((service) => service?.id ?? []))];
    if (ids.length === 0) return rows;
    const gates = new Map((await readListedGates(database, ids)).map((gate) => [gate.id, gate]));
    return rows.map((row, index) => {
      const { id = '', name = '' } = services[index] ?? {};
      const gate = gates.get(id);
      const heldBy = gate !== undefined && row.visibleAt.getTime() <= gate.nowMs ? holdOf(name, gate) : null;
      return heldBy === null ? row : { ...row, heldBy };
    });
  }

  setPolicy(
    name: string,
    filter: ServiceFilter,
    { policy, expectedVersion }: PolicyChange,
  ): Promise<ServiceReading> {
    const decide = ({ policyVersion }: ServiceSettings): ServiceChange => {
      if (policyVersion === expectedVersion) return { policyVersion: policyVersion + 1, policy };
      throw new EngineError(
        'SUTRA.SERVICE.VERSION_CONFLICT',
        `the policy of service ${quoteText(name)} has version ${policyVersion}, not ${expectedVersion}`,
        { attributes: { policyVersion, expectedVersion } },
      );
    };
    return change(this.#options, name, filter, 'service.policy-set', decide);
  }

  pause(name: string, filter: ServiceFilter, reason: string | null): Promise<ServiceReading> {
    return change(this.#options, name, filter, 'service.paused', (row, now) => ({
      pausedAt: row.pausedAt ?? now,
      pauseReason: reason ?? row.pauseReason,
    }));
  }

  resume(name: string, filter: ServiceFilter): Promise<ServiceReading> {
    const resumed = { pausedAt: null, pauseReason: null, closesCircuit: true } as const;
    return change(this.#options, name, filter, 'service.resumed', () => resumed);
  }
}

/** The live deployments come in order of preference, so the channel's active version decides, as it does in the relay. */
function serviceOfDelivery(
  registry: ServiceCommandOptions['registry'],
  row: DeliveryState,
): ServiceRow | undefined {
  const { tenant, module } = row;
  for (const { model } of registry.live()) {
    if (model.identity.tenant !== tenant || model.identity.module !== module) continue;
    const channel = model.channels.get(row.channel);
    if (channel?.transport !== row.transport) continue;
    return channel.service === undefined
      ? undefined
      : registry.services.get({ tenant, module, name: channel.service });
  }
  return undefined;
}

/** Lists the matching services, sorted by tenant, module and name. */
async function findAll(
  { registry }: ServiceCommandOptions,
  filter: ServiceFilter,
): Promise<readonly LiveService[]> {
  // The caller may just have deployed on another replica.
  await registry.sync();
  const services = new Map<string, LiveService>();
  for (const { id: deploymentId, model } of registry.live()) {
    const { tenant, module } = model.identity;
    if ((filter.tenant ?? tenant) !== tenant || (filter.module ?? module) !== module) continue;
    if (!isInScope(filter.scope, { tenant, module })) continue;
    for (const channel of model.channels.values()) {
      if (!hasService(channel)) continue;
      const service: LiveService = {
        tenant,
        module,
        name: serviceOf(channel),
        pairs: [],
        httpChannels: new Set(),
      };
      const { pairs, httpChannels } = getOrAdd(services, serviceKey(service), () => service);
      if (channel.service === undefined) pairs.push({ channel: channel.name, deploymentId });
      else httpChannels.add(channel.name);
    }
  }
  return [...services].sort(([left], [right]) => (left < right ? -1 : 1)).map(([, service]) => service);
}

async function findOne(
  options: ServiceCommandOptions,
  name: string,
  filter: ServiceFilter,
): Promise<LiveService> {
  const found = (await findAll(options, filter)).filter((service) => service.name === name);
  const [first] = found;
  if (first === undefined) {
    const message = `no live deployment has a channel of the service ${quoteText(name)}`;
    throw new EngineError('SUTRA.SERVICE.NOT_FOUND', message, { attributes: { name } });
  }
  if (found.length === 1) return first;
  const modules = found.slice(0, 10).map(({ tenant, module }) => `${tenant}/${module}`);
  const message = `the service ${quoteText(name)} is in ${modules.join(', ')}; say which one with tenant and module`;
  throw new EngineError('SUTRA.SERVICE.AMBIGUOUS', message, { attributes: { name, modules } });
}

async function read(
  { database, registry: { services: catalog } }: ServiceCommandOptions,
  services: readonly LiveService[],
): Promise<ServiceReading[]> {
  await catalog.refresh();
  const rows = services.map((service) => catalog.get(service));
  const pairs = new Map(
    rows.flatMap((row, index) => (row === undefined ? [] : [[row.id, services[index]?.pairs ?? []]])),
  );
  const gates =
    pairs.size === 0 ? [] : await readGates(database, [...pairs.keys()], (id) => pairs.get(id) ?? []);
  const gateOf = new Map(gates.map((gate) => [gate.id, gate]));
  return services.map(({ pairs: own, httpChannels, ...name }, index) => ({
    ...name,
    channels: [...new Set(own.map(({ channel }) => channel))].sort(),
    httpChannels: [...httpChannels].sort(),
    settings: rows[index] ?? UNSET,
    gate: gateOf.get(rows[index]?.id ?? '') ?? null,
  }));
}

async function readOne(options: ServiceCommandOptions, service: LiveService): Promise<ServiceReading> {
  const [reading] = await read(options, [service]);
  if (reading === undefined) throw new Error('a service was read, and is not in the answer');
  return reading;
}

/** Changes a service, and resolves once every replica obeys the change when it hands out tasks. */
async function change(
  options: ServiceCommandOptions,
  name: string,
  filter: ServiceFilter,
  event: string,
  decide: Parameters<typeof changeService>[2],
): Promise<ServiceReading> {
  const { database, registry, log } = options;
  const service = await findOne(options, name, filter);
  const spreadMs = await database.transaction((transaction) => changeService(transaction, service, decide));
  log.info(event, { tenant: service.tenant, module: service.module, service: name });
  // The notification is only a hint, because the other replicas poll too.
  await database.notify(DEPLOYMENTS_CHANGED, '').catch(() => undefined);
  await afterCommit(registry.services.refresh());
  if (database.kind !== 'embedded') await delay(spreadMs);
  return afterCommit(readOne(options, service));
}
