/** Every session of either database gets these settings, so that the engine depends on no default of a server, database or role. */
import type { Statement } from './database.ts';

/** The newest format of the database that this build reads and writes (`../format/format.ts`). */
export const NEWEST_FORMAT = 4;

/** The key of a shared advisory lock. It tells the connection that listens from that of an old release (`../format/old-releases.ts`). */
export const LISTENER_LOCK = '1937077345, 2';

/** The meaning of statements and the form of results depend on these, so nothing overrides them. Names are in lower case. */
export const requiredSettings: Readonly<Record<string, string>> = {
  // Claims and locks are written for it: a statement that waited for a row must see what was committed meanwhile.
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
  // The database's triggers check the writes of replicas by these, and leave other sessions alone.
  'sutra.format': String(NEWEST_FORMAT),
  'sutra.release': 'later',
};

/** These settings steer the planner. The URL may override them. */
export const plannerSettings: Readonly<Record<string, string>> = {
  // A queue table is empty one moment and full the next. The plan of a prepared statement that is made while
  // the table is empty reads it whole, which is cheap then, and is kept until the next ANALYZE, whatever the
  // table holds meanwhile. Every hot statement has an index made for it; what has none (a few small tables)
  // is still read whole, because there is no other way. For such a planner, to read another index from end to
  // end is as good: what the setting cannot prevent, the statements do (test/store/empty-table-plans.test.ts).
  enable_seqscan: 'off',
  // A statement for one row or two looks cheaper to the planner when it knows the values, so it would plan each of them
  // anew, which takes longer than to run it. All hot statements are written for any values.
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

export const IDLE_SETTING = 'idle_in_transaction_session_timeout';

/** The session's encryption keys, which the guard of the payload tables checks. */
export const KEYS_SETTING = 'sutra.encryption_keys';

/** Takes names, values, and whether they end with the transaction. */
export const SET_SETTINGS: Statement = {
  name: 'set_settings',
  text: `
SELECT count(pg_catalog.set_config(name, value, $3::boolean)) AS "count"
FROM unnest($1::text[], $2::text[]) AS s (name, value)`,
};
