/** Every session of either database gets these settings, so that the engine depends on no default of a server, database or role. */
import type { Statement } from './database.ts';

/** The newest format of the database that this build reads and writes (`../format/format.ts`). */
export const NEWEST_FORMAT = 9;

/** The meaning of statements and the form of results depend on these, so nothing overrides them. Names are in lower case. */
export const requiredSettings: Readonly<Record<string, string>> = {
  // Claims and locks rely on this level: a statement that waited for a row must see what was committed meanwhile.
  default_transaction_isolation: 'read committed',
  timezone: 'UTC',
  datestyle: 'ISO, MDY',
  intervalstyle: 'iso_8601',
  bytea_output: 'hex',
  extra_float_digits: '1',
  standard_conforming_strings: 'on',
  array_nulls: 'on',
  transform_null_equals: 'off',
  // Only a warning tells that a commit has not reached the synchronous standby.
  client_min_messages: 'warning',
  // Triggers read these settings to check a replica's writes. They ignore sessions that are not replicas.
  'sutra.format': String(NEWEST_FORMAT),
  'sutra.release': 'later',
};

/** These settings steer the planner. The URL may override them. */
export const plannerSettings: Readonly<Record<string, string>> = {
  // A queue table is empty one moment and full the next. A plan that is prepared while the table is empty scans it, and is kept
  // until the next ANALYZE, however the table grows. So sequential scans are off, and every hot statement has its own index. A
  // few small tables without a suitable index are still scanned. The planner may also read an unsuitable index from end to end,
  // which the statements themselves must prevent (test/engine/store/aged).
  enable_seqscan: 'off',
  // That makes each remaining scan look very costly. The planner would then start worker processes, even for a UNION of small
  // tables. Starting them takes tens of milliseconds, and their cores are needed for turns.
  max_parallel_workers_per_gather: '0',
  // A custom plan looks cheaper for one or two rows, so PostgreSQL would plan each execution again, which takes longer than
  // running it. All hot statements are written to work well with a generic plan.
  plan_cache_mode: 'force_generic_plan',
  // Our statements take milliseconds, and compiling one takes tens of them.
  jit: 'off',
};

/** The server frees the connection slots of a lost replica within a minute, instead of the system's two hours. */
export const keepAliveSettings: Readonly<Record<string, string>> = {
  tcp_keepalives_idle: '30',
  tcp_keepalives_interval: '10',
  tcp_keepalives_count: '3',
};

/**
 * Returns the `synchronous_commit` of the engine's sessions. A value that waits for the disk and for a synchronous standby is kept,
 * the URL's before the server's. It is always set, so that a reload of the server's configuration cannot turn it off.
 */
export function durableCommit(ofUrl: string | undefined, ofServer: string): string {
  const isDurable = (value = ''): boolean => /^(?:on|remote_write|remote_apply)$/i.test(value);
  return [ofUrl, ofServer].find((value) => isDurable(value)) ?? 'on';
}

export const IDLE_SETTING = 'idle_in_transaction_session_timeout';

/** The session's encryption keys, which the guard of the payload tables checks. */
export const KEYS_SETTING = 'sutra.encryption_keys';

/** A transaction in which this is `on` passes the fence of a split. */
export const SPLITTING_SETTING = 'sutra.splitting';

/** Changes session settings. The parameters are their names, their values, and whether they end with the transaction. */
export const SET_SETTINGS: Statement = {
  name: 'set_settings',
  text: `
SELECT count(pg_catalog.set_config(name, value, $3::boolean)) AS "count"
FROM unnest($1::text[], $2::text[]) AS s (name, value)`,
};
