/** A peer whose load comes from driver processes. */
import { setTimeout as sleep } from 'node:timers/promises';
import { onCleanup } from '../harness/cleanup.ts';
import type { Database } from '../harness/database.ts';
import type { Role } from './adapter.ts';
import { drain, DriverProcess } from './driver-process.ts';
import type { PickUpTimes } from './driver-protocol.ts';
import type { Load, Peer } from './peer.ts';
import { numberOf, settingsOf, type Settings } from './settings.ts';
import { measureUsage, perSecond, type Usage } from './usage.ts';

/** The database or the server in which a peer keeps its units. */
export interface Backend {
  readonly database: Database | null;
  /** True if the workers run in another process than the senders. */
  readonly hasOwnWorkers?: boolean;
  start(): Promise<Endpoint>;
  /** Counts the units that the peer's own tables show as unfinished. */
  unfinished?(): Promise<number>;
}

export interface Endpoint {
  readonly url: string;
  readonly adminUrl?: string;
  /** The process of the peer's server, if it has one. */
  readonly pid?: number;
}

export class DrivenPeer implements Peer {
  readonly name: string;
  readonly #backend: Backend;
  readonly #overrides: Settings;
  #endpoint: Endpoint = { url: '' };
  #singleDriver: DriverProcess | null = null;

  constructor(name: string, backend: Backend, overrides: Settings) {
    this.name = name;
    this.#backend = backend;
    this.#overrides = overrides;
  }

  async start(): Promise<void> {
    // Otherwise autovacuum would clean up after this peer while the next one is measured.
    onCleanup(async () => this.#backend.database?.settle());
    this.#endpoint = await this.#backend.start();
    this.#singleDriver = null;
  }

  async throughput({ workers, seconds, warmUpSeconds }: Load): Promise<Usage> {
    const { database, hasOwnWorkers = false } = this.#backend;
    const settings = settingsOf(this.name, workers, this.#overrides);
    const ownWorkers = hasOwnWorkers ? [await this.#startDriver('work', workers)] : [];
    const senders: DriverProcess[] = [];
    for (let index = 0; index < numberOf(settings, 'processes'); index += 1) {
      senders.push(await this.#startDriver(hasOwnWorkers ? 'send' : 'all', workers));
    }
    const drivers = [...senders, ...ownWorkers];
    for (const driver of senders) await driver.ask({ kind: 'load' });
    await sleep(warmUpSeconds * 1000);
    const system = { drivers, serverPid: this.#endpoint.pid ?? null, database };
    const usage = await measureUsage(system, () => sleep(seconds * 1000, undefined));
    await drain(senders, this.#backend.unfinished?.bind(this.#backend));
    for (const driver of drivers) await driver.stop();
    return usage;
  }

  async oneAtATime(seconds: number): Promise<number> {
    this.#singleDriver ??= await this.#startDriver('all', 1, true);
    return perSecond(await this.#singleDriver.ask({ kind: 'oneAtATime', seconds }));
  }

  async pickUp(units: number): Promise<PickUpTimes> {
    const driver = await this.#startDriver('all', 1, true);
    // The first units compile the peer's code and open its connections.
    await driver.ask({ kind: 'pickUp', units: Math.ceil(units / 10) });
    return driver.ask({ kind: 'pickUp', units });
  }

  #startDriver(role: Role, workers: number, isLatency = false): Promise<DriverProcess> {
    const settings = settingsOf(this.name, workers, this.#overrides);
    return DriverProcess.start(this.name, { ...this.#endpoint, role, workers, isLatency, settings });
  }
}
