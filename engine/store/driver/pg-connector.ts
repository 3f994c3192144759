/**
 * Opens one connection as libpq would: it tries the hosts in turn, each with and without TLS as `sslmode` says, until a
 * server has the wanted `target_session_attrs`.
 *
 * - The host that worked last is tried first, so that a dead host delays one connection and not every one.
 * - A failure gives the reason of each host, and no part of a password.
 * - The only start-up parameters are those that every pooler takes, and the URL's own `options`.
 * - A server whose commits wait for a missing standby is passed over. Each further commit would hold one of its
 *   connection slots until the standby is back, even after its client has left.
 * - A commit whose wait for the standby was cancelled fails, although PostgreSQL reports it as done.
 */
import type { ConnectionOptions } from 'node:tls';
import pg from 'pg';
import { asError } from '../../../base/as-error.ts';
import type { DatabaseHost } from '../../../base/database-url.ts';
import { codeOf, outageError } from './connection-errors.ts';
import { resultTypes } from './database-values.ts';
import { requireChannelBinding } from './login/channel-binding.ts';
import type { Login } from './login/pg-login.ts';
import { tlsAttempts } from './login/pg-tls.ts';
import type { PgTarget, SessionAttributes } from './pg-target.ts';
import { abandon, dispose, type PooledClient } from './pooled-client.ts';

const KEEP_ALIVE_MS = 10_000;

export interface ServerFacts {
  readonly pid: number;
  readonly version: number;
  readonly isStandby: boolean;
  readonly isReadOnly: boolean;
  /** The server has LZ4, and nobody has chosen how it compresses large values. */
  readonly mayUseLz4: boolean;
  /** `synchronous_standby_names` is set. */
  readonly hasStandby: boolean;
  readonly synchronousCommit: string;
  /** `session_replication_role` is `replica`, as a loader of data may leave it for a role or a database. */
  readonly skipsTriggers: boolean;
  /** The role may run `AWAIT_STANDBY`, as every role may by default. */
  readonly mayEmit: boolean;
}

const READ_FACTS = `
SELECT pg_backend_pid() AS "pid",
  current_setting('server_version_num')::integer AS "version",
  pg_is_in_recovery() AS "isStandby",
  current_setting('transaction_read_only') = 'on' AS "isReadOnly",
  EXISTS (
    SELECT FROM pg_catalog.pg_settings
    WHERE name = 'default_toast_compression' AND source = 'default' AND 'lz4' = ANY (enumvals)
  ) AS "mayUseLz4",
  current_setting('synchronous_standby_names') <> '' AS "hasStandby",
  current_setting('synchronous_commit') AS "synchronousCommit",
  current_setting('session_replication_role') = 'replica' AS "skipsTriggers",
  EXISTS (
    SELECT FROM pg_catalog.pg_proc
    WHERE proname = 'pg_logical_emit_message' AND proargtypes[2] = 'text'::regtype
      AND has_function_privilege(oid, 'EXECUTE')
  ) AS "mayEmit"`;

/**
 * Lists the database's sessions, and whether each of the role's own has waited for the standby for more than $1 milliseconds.
 * The other roles are listed too, because the engine's older connections may belong to a user that has since been replaced.
 */
const READ_SESSIONS = `
SELECT pid,
  usename = session_user AND wait_event = 'SyncRep'
    AND state_change < now() - $1::integer * interval '1 millisecond' AS "isStuck"
FROM pg_catalog.pg_stat_activity
WHERE datname = current_database()`;

/** A probe finds the server in one of these states. With `unknown`, the server is there but says no more. */
export type ServerState =
  | { readonly kind: 'silent' | 'unknown' | 'waits-for-standby' }
  | { readonly kind: 'answers'; readonly pids: ReadonlySet<number> };

export interface Connected {
  readonly client: PooledClient;
  readonly host: DatabaseHost;
  readonly facts: ServerFacts;
  readonly hasPooler: boolean;
}

/** Returns the reason why a server does not match `target_session_attrs`, or null if it matches. */
type Objection = (facts: ServerFacts) => string | null;

const objections = {
  // The engine must write, so among several hosts it looks for one that can.
  any: ({ isReadOnly }) => (isReadOnly ? 'the session is read-only' : null),
  'read-write': ({ isReadOnly }) => (isReadOnly ? 'the session is read-only' : null),
  'read-only': ({ isReadOnly }) => (isReadOnly ? null : 'the session is not read-only'),
  primary: ({ isStandby }) => (isStandby ? 'the server is a standby' : null),
  standby: ({ isStandby }) => (isStandby ? null : 'the server is not a standby'),
  'prefer-standby': ({ isStandby }) => (isStandby ? null : 'the server is not a standby'),
} satisfies Record<SessionAttributes, Objection>;

export class PgConnector {
  /** These hosts are not tried. `pg-watch.ts` adds and removes them. */
  readonly silentHosts = new Set<DatabaseHost>();
  readonly #target: PgTarget;
  readonly #connectMs: number;
  readonly #silenceMs: number;
  #hosts: readonly DatabaseHost[];
  #options: string | undefined;

  constructor(target: PgTarget, timeouts: { readonly connectMs: number; readonly silenceMs: number }) {
    this.#target = target;
    this.#connectMs = timeouts.connectMs;
    this.#silenceMs = timeouts.silenceMs;
    this.#hosts = target.hosts;
    this.#options = target.parameters.get('options');
  }

  /** Without a `database`, the driver takes PGDATABASE or the user's name. */
  async connect(name: string, database: string | null): Promise<Connected> {
    const { sessionAttributes } = this.#target;
    const takesAny = sessionAttributes === 'any' || sessionAttributes === 'prefer-standby';
    const failures: Failure[] = [];
    const login = await this.#readLogin();
    let chosen: Connected | null = null;
    for (const host of this.#hosts) {
      const connected = await this.#connectToUsable(host, { name, database, login }, failures);
      if (connected === null) continue;
      const objection = objections[sessionAttributes](connected.facts);
      if (objection === null) {
        void chosen?.client.end();
        chosen = connected;
        break;
      }
      failures.push({ host, error: new Error(`${objection} (target_session_attrs=${sessionAttributes})`) });
      if (takesAny && chosen === null) chosen = connected;
      else void connected.client.end();
    }
    if (chosen === null) throw connectionFailure(failures, this.#target.isAmbiguous);
    const { host } = chosen;
    this.#hosts = [host, ...this.#target.hosts.filter((other) => other !== host)];
    return chosen;
  }

  /** Finds out a host's state over a new connection, and never rejects. */
  async probe(host: DatabaseHost, database: string | null, signal: AbortSignal): Promise<ServerState> {
    const failures: Failure[] = [];
    // Without a current login, the attempt still shows whether the host is silent.
    const login = await this.#readLogin().catch(() => this.#target);
    const connected = await this.#connectTo(host, { name: 'sutra-probe', database, login, signal }, failures);
    if (connected === null) {
      const error = failures.at(-1)?.error;
      // After a login, a pooler makes its client wait for a free server connection.
      const hasLoggedIn = error instanceof Error && error.message === 'Query read timeout';
      return { kind: isUnreachable(error) && !hasLoggedIn ? 'silent' : 'unknown' };
    }
    const state = await this.#readState(connected.client);
    void connected.client.end();
    return state;
  }

  async #readLogin(): Promise<Login> {
    return (await this.#target.readLogin?.()) ?? this.#target;
  }

  async #readState(client: PooledClient): Promise<ServerState> {
    try {
      const query = { text: READ_SESSIONS, values: [this.#connectMs], query_timeout: this.#connectMs };
      const { rows } = await client.query<{ pid: number; isStuck: boolean | null }>(query);
      if (rows.some(({ isStuck }) => isStuck)) return { kind: 'waits-for-standby' };
      return { kind: 'answers', pids: new Set(rows.map(({ pid }) => pid)) };
    } catch {
      return { kind: 'unknown' };
    }
  }

  async #connectToUsable(
    host: DatabaseHost,
    purpose: Purpose,
    failures: Failure[],
  ): Promise<Connected | null> {
    if (this.silentHosts.has(host)) {
      failures.push({ host, error: outageError('SERVER_SILENT') });
      return null;
    }
    const connected = await this.#connectTo(host, purpose, failures);
    if (connected?.facts.hasStandby !== true) return connected;
    if ((await this.#readState(connected.client)).kind !== 'waits-for-standby') return connected;
    void connected.client.end();
    failures.push({ host, error: outageError('STANDBY_MISSING') });
    return null;
  }

  async #connectTo(host: DatabaseHost, purpose: Purpose, failures: Failure[]): Promise<Connected | null> {
    try {
      const attempts = tlsAttempts(this.#target.parameters, host);
      for (const ssl of attempts) {
        try {
          return await this.#attempt(host, ssl, purpose);
        } catch (error) {
          if (isUnreachable(error)) throw error;
          if (attempts.length === 1 || !hasNoTls(error)) failures.push({ host, error });
        }
      }
    } catch (error) {
      failures.push({ host, error });
    }
    return null;
  }

  async #attempt(host: DatabaseHost, ssl: ConnectionOptions | false, purpose: Purpose): Promise<Connected> {
    const options = this.#options;
    const client: PooledClient = new pg.Client(this.#configOf(host, ssl, purpose));
    client.on('error', (error) => dispose(client, error));
    client.on('end', () => dispose(client, 'the connection ended'));
    client.on('notice', ({ routine }) => {
      if (routine === 'SyncRepWaitForLSN') abandon(client, outageError('STANDBY_MISSING'));
    });
    if (this.#target.parameters.get('channel_binding') === 'require')
      requireChannelBinding(client, ssl !== false);
    const giveUp = (): void => void client.connection.stream.destroy();
    try {
      purpose.signal?.throwIfAborted();
      purpose.signal?.addEventListener('abort', giveUp);
      client.once('end', () => purpose.signal?.removeEventListener('abort', giveUp));
      await client.connect();
      const query = { text: READ_FACTS, query_timeout: this.#connectMs };
      const [facts] = (await client.query<ServerFacts>(query)).rows;
      if (facts === undefined) throw new TypeError('the server did not describe itself');
      // A pooler makes up the process id in its greeting, because it answers cancel requests itself.
      return { client, host, facts, hasPooler: Reflect.get(client, 'processID') !== facts.pid };
    } catch (error) {
      giveUp();
      if (options === undefined || !/unsupported startup parameter/.test(String(error))) throw error;
      // PgBouncer refuses `options`. The settings in it are applied by statements as well (pg-sessions.ts).
      this.#options = undefined;
      return this.#attempt(host, ssl, purpose);
    }
  }

  #configOf(
    host: DatabaseHost,
    ssl: ConnectionOptions | false,
    { name, database, login: { user, password } }: Purpose,
  ): pg.ClientConfig {
    const { parameters } = this.#target;
    const config = {
      host: host.address ?? host.host,
      port: host.port ?? undefined,
      user: user ?? undefined,
      password: password ?? undefined,
      database: database ?? undefined,
      options: this.#options,
      ssl,
      sslnegotiation: ssl === false ? 'postgres' : parameters.get('sslnegotiation'),
      enableChannelBinding:
        ssl !== false && /^(?:prefer|require)$/.test(parameters.get('channel_binding') ?? ''),
      application_name: parameters.get('application_name') ?? name,
      connectionTimeoutMillis: this.#connectMs,
      query_timeout: this.#silenceMs,
      keepAlive: true,
      keepAliveInitialDelayMillis: KEEP_ALIVE_MS,
      pipeline: true,
      types: resultTypes,
    };
    return config as pg.ClientConfig;
  }
}

interface Purpose {
  /** The default `application_name`. */
  readonly name: string;
  readonly database: string | null;
  readonly login: Login;
  /** Aborting this signal closes the connection. */
  readonly signal?: AbortSignal;
}

interface Failure {
  readonly host: DatabaseHost;
  readonly error: unknown;
}

/** Returns whether the host did not answer at all, so that another attempt with or without TLS is pointless. */
function isUnreachable(error: unknown): boolean {
  const isSilent = error instanceof Error && /^(?:timeout expired|Query read timeout)/.test(error.message);
  return isSilent || /^(?:ECONNREFUSED|ENOTFOUND|EAI_|ETIMEDOUT|EHOST|ENET|ENOENT)/.test(codeOf(error));
}

function hasNoTls(error: unknown): boolean {
  return error instanceof Error && error.message.startsWith('The server does not support SSL');
}

function connectionFailure(failures: readonly Failure[], isAmbiguous: boolean): Error {
  const code = codeOf(failures[0]?.error);
  const reasons = failures.map(({ host, error }) => {
    const place = `${host.address ?? (host.host || 'the default host')}${host.port === null ? '' : `:${host.port}`}`;
    return `${place}: ${reasonOf(error)}`;
  });
  const message = isAmbiguous
    ? `the connection failed (${code || 'no code'}). The URL has an @ after its host, so the reason is not shown: it may ` +
      'quote the password. In a password, write / as %2F and @ as %40'
    : [...new Set(reasons)].join('; ');
  // The error has no `cause`, because printing that could reveal the password, which the message leaves out.
  return Object.assign(new Error(message), { code });
}

function reasonOf(error: unknown): string {
  const code = codeOf(error);
  // A name with several addresses fails with an AggregateError, which has no message.
  if (code === 'ECONNREFUSED') return 'connection refused (ECONNREFUSED)';
  if (error instanceof AggregateError) return error.errors.map(reasonOf).join(', ');
  const message = asError(error).message;
  if (message.includes('password must be a')) return 'the server asks for a password, and none was given';
  return code === '' || message.includes(code) ? message : `${message} (${code})`;
}
