/**
 * Finds connections whose answer will never come. A lost host and a network that drops packets close no socket, and a
 * timeout cannot tell them from a slow statement. So when a connection has waited for a second, a new connection asks
 * the server about it.
 *
 * - A slow statement on a server that answers is left alone, and so is a server that refuses the new connection.
 * - A host that answers on no connection loses all of them. It is then skipped until it answers again.
 * - A pause of this process is never taken for the server's silence.
 * - Once a host takes writes, connections to the other hosts are no longer used.
 */
import type { DatabaseHost } from '../../../base/database-url.ts';
import type { Log } from '../../telemetry/observe.ts';
import { outageError, type OutageCode } from './connection-errors.ts';
import type { Connected, PgConnector, ServerState } from './pg-connector.ts';
import { abandon, dispose, isIdle, type PooledClient } from './pooled-client.ts';

/** Waits are counted in ticks, so a pause of this process does not count. The times are guesses, far above a statement's. */
const TICK_MS = 250;
const STALLED_TICKS = 4;
const PAUSE_MS = 1_000;

interface Watched {
  readonly client: PooledClient;
  readonly host: DatabaseHost;
  /** This is the id of the connection's server process, or null behind a pooler. */
  readonly pid: number | null;
  readonly isListener: boolean;
  bytesRead: number;
  waitedTicks: number;
}

interface Probe {
  /** The host's connections when the probe began. */
  readonly connections: readonly Watched[];
  /** The probe cannot prove an outage, because a connection has received data or this process has paused since it began. */
  isDoubtful: boolean;
  state: ServerState | null;
}

export class PgWatch {
  readonly #connector: PgConnector;
  readonly #log: Log;
  readonly #connections = new Set<Watched>();
  readonly #probes = new Map<DatabaseHost, Probe>();
  readonly #closed = new AbortController();
  #database: string | null = null;
  #timer: NodeJS.Timeout | undefined;
  #tickedAt = 0;

  constructor(connector: PgConnector, log: Log) {
    this.#connector = connector;
    this.#log = log;
  }

  /** Watches the connection until it ends. */
  add({ client, host, facts, hasPooler }: Connected, isListener: boolean): void {
    if (!facts.isReadOnly) this.#dropOtherHosts(host);
    const pid = hasPooler ? null : facts.pid;
    const watched = { client, host, pid, isListener, bytesRead: 0, waitedTicks: 0 };
    this.#database = client.database ?? null;
    this.#connections.add(watched);
    client.once('end', () => this.#connections.delete(watched));
    if (!this.#closed.signal.aborted) this.#timer ??= setInterval(() => this.#tick(), TICK_MS).unref();
  }

  close(): void {
    clearInterval(this.#timer);
    this.#closed.abort();
  }

  #dropOtherHosts(host: DatabaseHost): void {
    this.#connector.silentHosts.clear();
    for (const other of this.#connections) {
      if (other.host === host) continue;
      if (other.isListener) abandon(other.client, outageError('SESSION_GONE'));
      else dispose(other.client, 'another host takes the writes');
    }
  }

  #tick(): void {
    const nowMs = performance.now();
    const hasPaused = nowMs - this.#tickedAt > PAUSE_MS;
    this.#tickedAt = nowMs;
    const suspects = new Set(this.#connector.silentHosts);
    for (const watched of this.#connections) {
      const { client, host } = watched;
      const bytesRead = Number(Reflect.get(client.connection.stream, 'bytesRead'));
      const hasReceived = bytesRead !== watched.bytesRead;
      watched.bytesRead = bytesRead;
      watched.waitedTicks = hasReceived || !isWaiting(client) ? 0 : watched.waitedTicks + 1;
      const probe = this.#probes.get(host);
      if (probe !== undefined && (hasReceived || hasPaused)) probe.isDoubtful = true;
      if (watched.waitedTicks > 0 && watched.waitedTicks % STALLED_TICKS === 0) suspects.add(host);
    }
    for (const host of suspects) if (!this.#probes.has(host)) this.#beginProbe(host);
    // A probe's result is handled on the next tick, because after a pause timers fire before the sockets are read.
    for (const [host, probe] of this.#probes) {
      if (probe.state === null) continue;
      this.#probes.delete(host);
      this.#applyProbe(host, probe, probe.state);
    }
  }

  #beginProbe(host: DatabaseHost): void {
    const connections = [...this.#connections].filter((watched) => watched.host === host);
    const probe: Probe = { connections, isDoubtful: false, state: null };
    this.#probes.set(host, probe);
    void this.#connector
      .probe(host, this.#database, this.#closed.signal)
      .then((state) => (probe.state = state));
  }

  #applyProbe(host: DatabaseHost, { connections, isDoubtful }: Probe, state: ServerState): void {
    const { silentHosts } = this.#connector;
    if (state.kind !== 'silent') silentHosts.delete(host);
    if (state.kind === 'silent' && !isDoubtful) {
      if (this.#abandon(connections, 'SERVER_SILENT')) silentHosts.add(host);
    } else if (state.kind === 'waits-for-standby') {
      const timeLimited = connections.filter(({ client }) => client.isLong !== true);
      this.#abandon(timeLimited, 'STANDBY_MISSING');
    } else if (state.kind === 'answers') {
      // A session is missing if the address now leads to another server, or the server closed it without our noticing.
      const gone = connections.filter(({ pid }) => pid !== null && !state.pids.has(pid));
      this.#abandon(gone, 'SESSION_GONE');
    }
  }

  /** Drops the connections, and returns false if all of them had already ended. */
  #abandon(connections: readonly Watched[], code: OutageCode): boolean {
    const open = connections.filter((watched) => this.#connections.has(watched));
    if (open.length === 0) return false;
    const error = outageError(code);
    this.#log.warn('database.connections-dropped', { count: open.length, cause: error.message });
    for (const { client } of open) abandon(client, error);
    return true;
  }
}

/** Says whether the client waits for an answer, or for the server to close its side. */
function isWaiting(client: PooledClient): boolean {
  return client.connection.stream.writableEnded || (!isIdle(client) && client.isLong !== true);
}
