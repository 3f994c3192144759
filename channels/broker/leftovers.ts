/**
 * Removes the broker objects that the engine created for channels that a later version no longer declares.
 *
 * - The sources that channels consume are recorded in the database, so a removal outlasts a restart and a broker's outage.
 * - Only a replica that runs the module's active deployment removes a source. A replica that lags removes nothing, and a module
 *   that is only undeployed keeps everything.
 * - A replica records a source again when it stops using it, because it may have recreated it after another replica's removal.
 */
import { sha256 } from '../../base/sha256.ts';
import { WakeLoop } from '../../base/wake-loop.ts';
import { errorLabel } from '../../engine/scheduler/refusal.ts';
import {
  forgetBrokerSource,
  readBrokerSources,
  recordBrokerSources,
} from '../../engine/store/broker-sources.ts';
import { silentLog } from '../../engine/telemetry/observe.ts';
import type { BrokerAdapter } from './adapter.ts';
import type { ConsumerOptions } from './consumer.ts';
import { Link, type BrokerEndpoint } from './link.ts';

const RETRY_MS = 10_000;
/** A removal is given up after this time, because the broker may be gone permanently. */
const GIVE_UP_MS = 3_600_000;

export interface LeftoverOptions extends Pick<ConsumerOptions, 'database' | 'access' | 'log'> {
  /** Returns whether this replica runs the deployment as its module's active version, and no instance of the module is held. */
  readonly isActive: (deploymentId: string) => boolean;
}

export class Leftovers {
  readonly loop: WakeLoop;
  readonly #adapter: BrokerAdapter;
  readonly #options: LeftoverOptions;
  /** This map and the next are keyed by `#keyOf`. */
  #wanted = new Map<string, BrokerEndpoint>();
  #unrecorded = new Map<string, BrokerEndpoint>();
  /** These endpoints need an environment variable that this replica lacks, so it removes nothing of their modules. */
  #unresolved: readonly BrokerEndpoint[] = [];
  #closed: Promise<void> = Promise.resolve();
  #hasRows = true;
  readonly #failingSince = new Map<string, number>();
  /** Each channel's note says what could not be removed from the broker. */
  readonly #notes = new Map<string, string>();
  #link: Link<void> | null = null;

  constructor(adapter: BrokerAdapter, options: LeftoverOptions) {
    this.#adapter = adapter;
    this.#options = options;
    this.loop = new WakeLoop({
      pass: () => this.#pass(),
      onFailure: (error, failures) => {
        if (failures === 1) options.log.warn('broker.removal-failed', { cause: errorLabel(error) });
      },
    });
  }

  /** @param endpoints the consuming endpoints, in order of preference @param closed resolves when dropped consumers have stopped */
  declare(endpoints: readonly BrokerEndpoint[], closed: Promise<void>): void {
    const known = endpoints.filter(({ unresolved }) => unresolved === undefined);
    const wanted = new Map(known.toReversed().map((each) => [this.#keyOf(each), each]));
    this.#unresolved = endpoints.filter((each) => !known.includes(each));
    this.#unrecorded = new Map([...this.#unrecorded, ...this.#wanted, ...wanted]);
    this.#wanted = wanted;
    this.#closed = closed;
    this.loop.wake();
  }

  noteOf(tenant: string, module: string, channel: string): string | undefined {
    return this.#notes.get(`${tenant}/${module}/${channel}`);
  }

  async stop(): Promise<void> {
    await Promise.all([this.loop.stop(), this.#link?.stop()]);
  }

  async #pass(): Promise<number | null> {
    const { database, isActive } = this.#options;
    const { name: transport } = this.#adapter;
    const recorded = this.#unrecorded;
    if (this.#adapter.remove === undefined || (recorded.size === 0 && !this.#hasRows)) return null;
    const sources = [...recorded].map(([key, each]) => ({
      key,
      deploymentId: each.deploymentId,
      endpoint: JSON.stringify(each),
    }));
    if (sources.length > 0) await recordBrokerSources(database, transport, sources);
    if (this.#unrecorded === recorded) this.#unrecorded = new Map();
    await this.#closed;
    const rows = await readBrokerSources(database, transport);
    this.#hasRows = rows.length > 0;
    let isDone = true;
    for (const { key, deploymentId, activeId, endpoint: text } of rows) {
      if (this.#wanted.has(key) || activeId === null || activeId === deploymentId || !isActive(activeId))
        continue;
      const endpoint = JSON.parse(text) as BrokerEndpoint;
      if (
        this.#unresolved.some(
          ({ tenant, module }) => tenant === endpoint.tenant && module === endpoint.module,
        )
      )
        continue;
      // A row with a different key may describe another replica's session.
      if (this.loop.isStopping || this.#keyOf(endpoint) !== key) continue;
      if (await this.#remove(key, endpoint)) await forgetBrokerSource(database, transport, key);
      else isDone = false;
    }
    return isDone ? null : RETRY_MS;
  }

  /** Removes a source from its broker. Returns false if the removal must be retried. */
  async #remove(key: string, endpoint: BrokerEndpoint): Promise<boolean> {
    const adapter = this.#adapter;
    const { tenant, module, name: channel, broker } = endpoint;
    const link = new Link<void>({
      ...this.#options,
      adapter,
      endpoint,
      direction: 'inbound',
      log: silentLog,
      open: async (connection) => {
        const kept = [...this.#wanted.values()].map((each) => each.broker);
        await adapter.remove?.(connection, broker.source ?? '', kept);
      },
    });
    this.#link = link;
    link.start();
    await link.attempted();
    const { state, detail } = link.status();
    await link.stop();
    if (state === 'connecting') return false;
    const name = `${tenant}/${module}/${channel}`;
    const reason =
      state === 'up' ? detail : `what version ${endpoint.version} made on its broker stays: ${detail ?? ''}`;
    if (reason !== null && reason !== this.#notes.get(name))
      this.#options.log.warn('broker.differs', { transport: adapter.name, tenant, module, channel, reason });
    if (reason === null) this.#notes.delete(name);
    else this.#notes.set(name, reason);
    const since = this.#failingSince.get(key) ?? performance.now();
    const isOver = state === 'up' || performance.now() - since > GIVE_UP_MS;
    if (isOver) this.#failingSince.delete(key);
    else this.#failingSince.set(key, since);
    return isOver;
  }

  /** The key leaves out the bind, because two binds may lead to the same broker. */
  #keyOf({ broker }: BrokerEndpoint): string {
    const { source, exchange, routingKey, stream, consumer } = broker;
    const names = [source, exchange, routingKey, stream, consumer, this.#adapter.sessionOf?.(broker)];
    return sha256(JSON.stringify(names)).toString('hex');
  }
}
