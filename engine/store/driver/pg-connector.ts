/**
 * Opens one connection as libpq would: it tries the hosts in turn, each with and without TLS as `sslmode` says, until a
 * server has the wanted `target_session_attrs`.
 *
 * N1 The host that worked last is tried first, so that a dead host delays one connection and not every one.
 * N2 A failure gives the reason of each host, and no part of a password.
 * N3 The only start-up parameters are those that every pooler takes, and the URL's own `options`.
 */
import type { ConnectionOptions } from 'node:tls';
import pg from 'pg';
import type { DatabaseHost } from '../../../base/database-url.ts';
import { codeOf } from './connection-errors.ts';
import { resultTypes } from './database-values.ts';
import type { PgTarget, SessionAttributes } from './pg-target.ts';
import { tlsAttempts } from './pg-tls.ts';
import { dispose, type PooledClient } from './pooled-client.ts';

const KEEP_ALIVE_MS = 10_000;

export interface ServerFacts {
  readonly pid: number;
  readonly version: number;
  readonly isStandby: boolean;
  readonly isReadOnly: boolean;
  /** The server has LZ4, and nobody has chosen how it compresses large values. */
  readonly mayUseLz4: boolean;
}

const READ_FACTS = `
SELECT pg_backend_pid() AS "pid",
  current_setting('server_version_num')::integer AS "version",
  pg_is_in_recovery() AS "isStandby",
  current_setting('transaction_read_only') = 'on' AS "isReadOnly",
  EXISTS (
    SELECT FROM pg_catalog.pg_settings
    WHERE name = 'default_toast_compression' AND source = 'default' AND 'lz4' = ANY (enumvals)
  ) AS "mayUseLz4"`;

export interface Connected {
  readonly client: PooledClient;
  readonly host: DatabaseHost;
  readonly facts: ServerFacts;
}

/** Says why a server is not the wanted one, or null. */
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

  /** @param database null: the driver's default, which is PGDATABASE or the user's name */
  async connect(name: string, database: string | null): Promise<Connected> {
    const { sessionAttributes } = this.#target;
    const takesAny = sessionAttributes === 'any' || sessionAttributes === 'prefer-standby';
    const failures: Failure[] = [];
    let chosen: Connected | null = null;
    for (const host of this.#hosts) {
      const connected = await this.#connectTo(host, { name, database }, failures);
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
    try {
      await client.connect();
      const query = { text: READ_FACTS, query_timeout: this.#connectMs };
      const [facts] = (await client.query<ServerFacts>(query)).rows;
      if (facts === undefined) throw new TypeError('the server did not describe itself');
      return { client, host, facts };
    } catch (error) {
      client.connection.stream.destroy();
      if (options === undefined || !/unsupported startup parameter/.test(String(error))) throw error;
      // PgBouncer refuses `options`. The settings in it are applied by statements as well (pg-sessions.ts).
      this.#options = undefined;
      return this.#attempt(host, ssl, purpose);
    }
  }

  #configOf(
    host: DatabaseHost,
    ssl: ConnectionOptions | false,
    { name, database }: Purpose,
  ): pg.ClientConfig {
    const { user, password, parameters } = this.#target;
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
}

interface Failure {
  readonly host: DatabaseHost;
  readonly error: unknown;
}

/** Nothing answered, so the other kind of encryption would do no better. */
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
  // No `cause`: whoever prints the error would print what the message leaves out.
  return Object.assign(new Error(message), { code });
}

function reasonOf(error: unknown): string {
  const code = codeOf(error);
  // A name with several addresses fails with an AggregateError, which has no message.
  if (code === 'ECONNREFUSED') return 'connection refused (ECONNREFUSED)';
  if (error instanceof AggregateError) return error.errors.map(reasonOf).join(', ');
  const message = error instanceof Error ? error.message : String(error);
  if (message.includes('password must be a')) return 'the server asks for a password, and none was given';
  return code === '' || message.includes(code) ? message : `${message} (${code})`;
}
