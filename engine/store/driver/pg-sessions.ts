/**
 * Makes a new connection fit for the engine's statements, whatever the server's defaults are and whatever stands between.
 *
 * S1 A connection that keeps its server session (direct, or a pooler in session mode) gets its settings once.
 * S2 A connection that shares server sessions (a pooler in transaction mode) gets them with each transaction, and leaves
 *    neither a setting nor a prepared statement behind for the pooler's other clients.
 * S3 Behind a pooler, S2 holds unless S1 was proved: a wrong guess costs speed and never data.
 */
import { randomUUID } from 'node:crypto';
import pg from 'pg';
import type { DatabaseHost } from '../../../base/database-url.ts';
import { within } from '../../../base/within.ts';
import type { Log } from '../../telemetry/observe.ts';
import { codeOf } from './connection-errors.ts';
import { PgConnector, type Connected, type ServerFacts } from './pg-connector.ts';
import { findInstallation, findSchema } from './pg-schema.ts';
import type { PgTarget } from './pg-target.ts';
import { PgWatch } from './pg-watch.ts';
import type { PooledClient } from './pooled-client.ts';
import { ReplacedUserWatch } from './replaced-user.ts';
import {
  durableCommit,
  IDLE_SETTING,
  keepAliveSettings,
  plannerSettings,
  requiredSettings,
  SET_SETTINGS,
} from './session-settings.ts';

export interface PgTimeouts {
  /** The time allowed to connect and log in. It is shorter than `acquireMs`, so that callers see the connection's error. */
  readonly connectMs: number;
  readonly acquireMs: number;
  /** The server cancels a statement after this time. It is generous, since the engine's statements take milliseconds. */
  readonly statementMs: number;
  /** The server ends a session that holds a transaction open and sends nothing: its row locks block others. */
  readonly idleInTransactionMs: number;
  /** The client's own limit for a response. It exceeds `statementMs`, and covers outages that `pg-watch.ts` cannot detect. */
  readonly silenceMs: number;
}

/** A notification may take this long through a pooler in session mode. The time is a guess at hundreds of round trips. */
const NOTIFICATION_MS = 1_000;

const LISTENER = 'sutra-listener';

const UNIT_MS: Readonly<Record<string, number>> = { '': 1, ms: 1, s: 1e3, min: 6e4, h: 3.6e6, d: 8.64e7 };

export class PgSessions {
  readonly #target: PgTarget;
  readonly #connector: PgConnector;
  readonly #watch: PgWatch;
  readonly #userWatch: ReplacedUserWatch | undefined;
  readonly #timeouts: PgTimeouts;
  readonly #log: Log;
  readonly #configuredSchema: string | null;
  readonly #keepsSession = new Map<DatabaseHost, Promise<boolean>>();
  #hasLostSession = false;
  #database: string | null | undefined;
  #schema: string | undefined;

  constructor(target: PgTarget, schema: string | null, timeouts: PgTimeouts, log: Log) {
    this.#target = target;
    this.#connector = new PgConnector(target, timeouts);
    this.#watch = new PgWatch(this.#connector, log);
    const { currentUser } = target;
    const logIn = async (): Promise<PooledClient> =>
      (await this.#connector.connect('sutra-probe', this.#database ?? null)).client;
    this.#userWatch = currentUser && new ReplacedUserWatch({ currentUser, logIn, log });
    this.#configuredSchema = schema;
    this.#timeouts = timeouts;
    this.#log = log;
  }

  /** Opens and configures a connection for the pool. */
  async open(): Promise<PooledClient> {
    const connected = await this.#connect('sutra');
    const { client, facts } = connected;
    try {
      const isShared = this.#target.isPooled === true || !(await this.#isKept(connected));
      const isProxied = isShared || connected.hasPooler;
      const search = { configured: this.#configuredSchema, target: this.#target, isProxied };
      this.#schema ??= await findSchema(client, search, this.#log);
      const settings = this.#settings(this.#schema, facts, isProxied);
      const values = [[...settings.keys()], [...settings.values()], isShared];
      if (isShared) client.transactionSettings = values;
      else await client.query(SET_SETTINGS.text, values);
      client.idleLimitMs = limitMsOf(settings.get(IDLE_SETTING) ?? '');
      if (facts.mayEmit) client.standbyCheckAt = 0;
      return client;
    } catch (error) {
      void client.end();
      throw error;
    }
  }

  /** A connection for LISTEN, or null where notifications cannot arrive. */
  async openListener(): Promise<pg.Client | null> {
    const connected = await this.#connect(LISTENER);
    const { client, facts } = connected;
    let isKept = false;
    try {
      const isListening = await this.#isKept(connected);
      if (isListening && facts.version >= 140_000) await client.query('SET idle_session_timeout = 0');
      if (isListening && !connected.hasPooler)
        await client.query(SET_SETTINGS.text, [
          Object.keys(keepAliveSettings),
          Object.values(keepAliveSettings),
          false,
        ]);
      isKept = isListening;
      return isKept ? client : null;
    } finally {
      if (!isKept) void client.end();
    }
  }

  /** A prepared statement has vanished: the pooler's mode was changed while the engine ran. */
  noteLostSession(): void {
    if (!this.#hasLostSession) this.#logShared();
    this.#hasLostSession = true;
  }

  /** Call this after the pool and the listener have closed their connections. */
  async close(): Promise<void> {
    this.#watch.close();
    await this.#userWatch?.close();
  }

  async #connect(name: string): Promise<Connected> {
    if (this.#database === undefined) this.#database = await this.#findDatabase();
    const connected = await this.#connector.connect(name, this.#database);
    this.#watch.add(connected, name === LISTENER);
    this.#userWatch?.add(connected.client, name === LISTENER);
    return connected;
  }

  /**
   * `dbname` overrides the URL's path, as in libpq. Release 0.1.0 ignored it, so the path's database may have our tables. Nobody
   * can then tell which database is meant.
   */
  async #findDatabase(): Promise<string | null> {
    const { database, parameters } = this.#target;
    const named = parameters.get('dbname') ?? database;
    if (named === database) return named;
    const other = await this.#connector.connect('sutra', database).catch((error: unknown) => {
      // These codes mean that the database is missing or closed to this role. After other errors its contents are unknown.
      if (/^(?:3D000|28000|42501|08P01)$/.test(codeOf(error))) return null;
      throw error;
    });
    if (other === null) return named;
    try {
      if ((await findInstallation(other.client, ['public'])) === null) return named;
      throw new Error(
        `the URL has dbname, but the database ${String(other.client.database)} of its path has the engine's tables; ` +
          'write the database that you mean as the path, and remove dbname',
      );
    } finally {
      void other.client.end();
    }
  }

  /** Later settings override earlier ones. The URL's settings reach a server by themselves, but not through a pooler. */
  #settings(schema: string, facts: ServerFacts, isProxied: boolean): Map<string, string> {
    const { version, mayUseLz4, synchronousCommit, skipsTriggers } = facts;
    const { statementMs, idleInTransactionMs } = this.#timeouts;
    const defaults = new Map(
      Object.entries({
        statement_timeout: String(statementMs),
        [IDLE_SETTING]: String(idleInTransactionMs),
        lock_timeout: '0',
        ...(version >= 140_000 ? { idle_session_timeout: '0' } : {}),
        ...(version >= 170_000 ? { transaction_timeout: '0' } : {}),
        // With the default method, compressing large bodies is over half of the server's work.
        ...(mayUseLz4 ? { default_toast_compression: 'lz4' } : {}),
        ...(isProxied ? {} : keepAliveSettings),
        ...plannerSettings,
      }),
    );
    const own = [...this.#target.settings].filter(([name]) => isProxied || defaults.has(name));
    return new Map([
      ...defaults,
      ...own,
      ...Object.entries(requiredSettings),
      [
        'synchronous_commit',
        durableCommit(this.#target.settings.get('synchronous_commit'), synchronousCommit),
      ],
      // Guards and cascading deletes are triggers. A role that may not change this setting gets the server's refusal.
      ...Object.entries(skipsTriggers ? { session_replication_role: 'origin' } : {}),
      ['search_path', pg.escapeIdentifier(schema)],
    ]);
  }

  /** Says whether the host keeps a server session for each connection. Each host is asked once. */
  #isKept(connected: Connected): Promise<boolean> {
    if (this.#hasLostSession) return Promise.resolve(false);
    if (this.#target.isPooled === false) return Promise.resolve(true);
    let answer = this.#keepsSession.get(connected.host);
    if (answer === undefined) {
      answer = this.#probe(connected);
      this.#keepsSession.set(connected.host, answer);
      answer.catch(() => this.#keepsSession.delete(connected.host));
    }
    return answer;
  }

  async #probe(connected: Connected): Promise<boolean> {
    const { client } = connected;
    const isKept = connected.hasPooler ? await this.#hearsNotification(client) : await keepsStatement(client);
    if (isKept) return true;
    // A pooler in statement mode refuses transactions, so trying one here makes the start fail with that reason.
    await client.query('BEGIN');
    await client.query('ROLLBACK');
    this.#logShared();
    return false;
  }

  /** An idle connection hears another's notification only if a server session stays attached to it. */
  async #hearsNotification(client: pg.Client): Promise<boolean> {
    const name = `sutra_probe_${randomUUID()}`;
    const channel = pg.escapeIdentifier(name);
    const other = (await this.#connect('sutra')).client;
    try {
      const heard = new Promise<boolean>((resolve) => {
        // A shared session may still listen on the channels of another client.
        client.on('notification', (notification) => notification.channel === name && resolve(true));
      });
      await client.query(`LISTEN ${channel}`);
      await other.query(`NOTIFY ${channel}`);
      const isHeard = await within(NOTIFICATION_MS, heard, false);
      await client.query(`UNLISTEN ${channel}`);
      return isHeard;
    } finally {
      void other.end();
    }
  }

  #logShared(): void {
    this.#log.info('database.transaction-pooler', {
      notice:
        'the connection goes through a pooler in transaction mode, such as PgBouncer: statements are not kept ' +
        'prepared, and replicas poll instead of notifying each other. Session mode is faster.',
    });
  }
}

/** Parses a PostgreSQL timeout such as `500` or `10s`. Returns Infinity for 0, and for a form that it does not know. */
function limitMsOf(text: string): number {
  const [, count = '', unit = ''] = /^([1-9]\d*) *([a-z]*)$/.exec(text) ?? [];
  return Number(count) * (UNIT_MS[unit] ?? 0) || Infinity;
}

/** This test detects a pooler even if it passes the server's greeting on. */
async function keepsStatement(client: pg.Client): Promise<boolean> {
  const name = `"sutra_probe_${randomUUID()}"`;
  await client.query(`PREPARE ${name} AS SELECT 1`);
  try {
    await client.query(`DEALLOCATE ${name}`);
    return true;
  } catch (error) {
    if (codeOf(error) === '26000') return false;
    throw error;
  }
}
