/**
 * A PostgreSQL server as the engine's database.
 *
 * - Opening connects to nothing: the first statement does, and so does every one after an outage.
 * - A call waits at most `acquireMs` for a connection and `statementMs` for an answer; a server that fell
 *   silent is given up about a second and `connectMs` after a statement was sent (`pg-watch.ts`), else after `silenceMs`.
 * - No error of an idle connection reaches the process: the connection is marked, and the pool drops it.
 */
import knexFactory from 'knex';
import type { Knex } from 'knex';
import { silentLog } from '../../telemetry/observe.ts';
import type { Log } from '../../telemetry/observe.ts';
import type { Database } from './database.ts';
import { KnexDatabase } from './knex-database.ts';
import { currentUrl, loginReader, userReader, type LoginSources } from './login/pg-login.ts';
import { tlsNotice } from './login/pg-tls.ts';
import { runInOwnSession } from './own-session.ts';
import { PgListener } from './pg-listener.ts';
import { PgSessions, type PgTimeouts } from './pg-sessions.ts';
import { readTarget, type PgTarget } from './pg-target.ts';

export interface PgDatabaseOptions extends LoginSources {
  readonly poolMax: number;
  /** `sutra.datasource.schema`. Default: as `pg-schema.ts` finds it. */
  readonly schema?: string | null;
  /** `sutra.datasource.idle-in-transaction-timeout`. Default: as `defaultTimeouts`. */
  readonly idleInTransactionMs?: number | undefined;
  readonly log?: Log;
  /** Tests of outages set these. Default: `defaultTimeouts`, or the values in the URL. */
  readonly timeouts?: PgTimeouts;
}

/** The values are guesses, but their order of size matters. */
export const defaultTimeouts: PgTimeouts = {
  connectMs: 4_000,
  acquireMs: 5_000,
  statementMs: 30_000,
  idleInTransactionMs: 10_000,
  silenceMs: 40_000,
};

/** A pooled connection is closed after it has been unused for this long. */
const IDLE_CONNECTION_MS = 60_000;

/** Opens the pool. Rejects only for a URL that cannot be read. @throws SUTRA.STORE.URL_INVALID */
export function openPgDatabase(options: PgDatabaseOptions): Promise<Database> {
  return Promise.resolve().then(() => openNow(options));
}

function openNow(options: PgDatabaseOptions): Database {
  const log = options.log ?? silentLog;
  const target = readTarget(currentUrl(options), log);
  const notice = tlsNotice(target.parameters);
  if (notice !== null) log.warn('database.tls', { notice });
  const { idleInTransactionMs = defaultTimeouts.idleInTransactionMs } = options;
  const timeouts = options.timeouts ?? { ...timeoutsOf(target), idleInTransactionMs };
  const readLogin = loginReader(options, target, timeouts.connectMs, log);
  const sessions = new PgSessions(
    { readLogin, currentUser: userReader(options), ...target },
    options.schema ?? null,
    timeouts,
    log,
  );
  const listener = new PgListener(() => sessions.openListener(), log);
  const database = new KnexDatabase({
    kind: 'postgresql',
    poolSize: options.poolMax,
    knex: createKnex(sessions, options.poolMax, timeouts),
    log,
    onLostSession: () => sessions.noteLostSession(),
    listen: (channel, onNotification) => listener.listen(channel, onNotification),
    closeRest: () => listener.close().finally(() => sessions.close()),
  });
  return Object.assign(database, {
    // The parameters may say where to connect, so only the user is left out.
    address: target.shown.replace(/\/\/[^/?]*@/, '//'),
    runAlone: async (text: string, signal: AbortSignal) =>
      runInOwnSession(await sessions.open(), text, signal),
  });
}

/** `connect_timeout` is in seconds and for each host, as in libpq. `query_timeout` is in milliseconds. */
function timeoutsOf({ parameters, hosts }: PgTarget): PgTimeouts {
  const positive = (name: string): number | null =>
    /^[1-9]\d{0,5}$/.test(parameters.get(name) ?? '') ? Number(parameters.get(name)) : null;
  const { connectMs: defaultConnectMs, acquireMs, silenceMs } = defaultTimeouts;
  const connectMs = (positive('connect_timeout') ?? defaultConnectMs / 1_000) * 1_000;
  return {
    ...defaultTimeouts,
    connectMs,
    acquireMs: Math.max(acquireMs, hosts.length * connectMs + acquireMs - defaultConnectMs),
    silenceMs: positive('query_timeout') ?? silenceMs,
  };
}

function createKnex(sessions: PgSessions, poolMax: number, timeouts: PgTimeouts): Knex {
  const knex = knexFactory.knex({
    client: 'pg',
    // Knex makes no pool unless it has a `connection`.
    connection: {},
    // A fixed version keeps knex from querying the server for it. It affects no feature that we use.
    version: '15.0',
    // Knex's log is off, because it would print the errors that the caller also receives.
    log: { warn: () => {}, error: () => {}, debug: () => {}, deprecate: () => {} },
    pool: {
      min: 0,
      max: poolMax,
      acquireTimeoutMillis: timeouts.acquireMs,
      createTimeoutMillis: timeouts.acquireMs,
      idleTimeoutMillis: IDLE_CONNECTION_MS,
      // Each failed attempt to connect rejects one waiting caller at once, so callers do not wait out their timeout.
      propagateCreateError: true,
    },
  });
  Object.assign(knex.client, { acquireRawConnection: () => sessions.open() });
  return knex;
}
