/**
 * The services' settings as this replica knows them. The poll of the deployments says whether any has changed, so an
 * installation without services runs no statement for them.
 *
 * V1 A gate is read live by each claim. This list only says which services have one, and what new tasks are parked with.
 * V2 A replica whose list is older than `MAX_LIST_AGE_MS` reads it again before it hands out a task. So a new gate holds
 *    everywhere after that time, also on a replica that was frozen or missed the notification.
 */
import type { ChannelDefinition, PackageModel } from '../../definitions/model/package-model.ts';
import { serviceOf } from '../../definitions/model/service-policy.ts';
import { hasService } from '../../definitions/notations/channels/transports.ts';
import type { Database } from '../store/driver/database.ts';
import {
  listServices,
  MAX_LIST_AGE_MS,
  type ServiceName,
  type ServiceRow,
} from '../store/services/policies.ts';

export const serviceKey = ({ tenant, module, name }: ServiceName): string => `${tenant}\0${module}\0${name}`;

export class ServiceCatalog {
  readonly #database: Database;
  readonly #changed: () => void;
  #rows: ReadonlyMap<string, ServiceRow> = new Map();
  /** The `SERVICES_HASH` of those rows. */
  #hash = '';
  /** The list of services was last known to be current at this time of `performance.now()`. */
  #rightAt = -Infinity;
  #reading: Promise<unknown> = Promise.resolve();

  constructor(database: Database, changed: () => void) {
    this.#database = database;
    this.#changed = changed;
  }

  get(service: ServiceName): ServiceRow | undefined {
    return this.#rows.get(serviceKey(service));
  }

  ofChannel(
    { identity: { tenant, module } }: PackageModel,
    channel: ChannelDefinition,
  ): ServiceRow | undefined {
    if (this.#rows.size === 0 || !hasService(channel)) return undefined;
    return this.get({ tenant, module, name: serviceOf(channel) });
  }

  /** The embedded database has no other replica that could change a service. */
  isCurrent(): boolean {
    return this.#database.kind === 'embedded' || performance.now() - this.#rightAt < MAX_LIST_AGE_MS;
  }

  /** Reads the services again if the list is too old. */
  catchUp(): Promise<void> {
    return this.#inTurn(() => !this.isCurrent());
  }

  /** Resolves when the list has everything that was committed before this call. */
  refresh(): Promise<void> {
    return this.#inTurn(() => true);
  }

  /** Takes the hash from a poll that began at `askedAt`, and reads the services again if it has changed. */
  async polled(hash: string, askedAt: number): Promise<void> {
    if (hash === this.#hash) this.#rightAt = Math.max(this.#rightAt, askedAt);
    else await this.refresh();
  }

  /** Runs one read at a time, so that an older answer never replaces a newer one. */
  #inTurn(isNeeded: () => boolean): Promise<void> {
    const reading = this.#reading.then(() => (isNeeded() ? this.#read() : undefined));
    this.#reading = reading.catch(() => undefined);
    return reading;
  }

  async #read(): Promise<void> {
    const askedAt = performance.now();
    const rows = await listServices(this.#database);
    const hash = rows[0]?.servicesHash ?? '';
    this.#rightAt = Math.max(this.#rightAt, askedAt);
    if (hash === this.#hash) return;
    this.#hash = hash;
    this.#rows = new Map(rows.map((row) => [serviceKey(row), row]));
    this.#changed();
  }
}
