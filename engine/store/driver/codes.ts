/** The error codes for problems with the database itself. */
import type { CodeTable } from '../../../base/engine-error.ts';

export const storeCodes = {
  'SUTRA.PERSISTENCE_REQUIRED': {
    httpStatus: 503,
    retry: 'after-change',
    meaning: 'This call needs a database, and the engine has none that it can use.',
    remedy:
      'Nothing was changed. See the start-up log for why the database could not be opened or migrated, fix that, and repeat the call.',
  },
  'SUTRA.PERSISTENCE_UNAVAILABLE': {
    httpStatus: 503,
    retry: 'safe',
    meaning:
      'The database could not be reached, or takes no writes: it is read-only, its disk is full, or its synchronous standby is missing. With attributes.causeCode "57014" the database is up, and only this statement ran out of time.',
    remedy:
      'Work resumes by itself when the database answers; at a start, correct what the message names. A call that failed while its commit was under way (attributes.outcome is "unknown") may have taken effect: repeat it under the same idempotency key. For a list that ran out of time, narrow the filter; the native API also takes partial=true.',
  },
  'SUTRA.TENANT.REMOVED': {
    httpStatus: 410,
    retry: 'after-change',
    meaning: 'An administrator has removed the tenant from this database, which takes no more of its work.',
    remedy:
      'Nothing was changed. If the tenant has moved, send the request to its new installation. `sutra tenant admit` lets the name be used here again.',
  },
  'SUTRA.TENANT.MOVED': {
    httpStatus: 503,
    retry: 'after-change',
    meaning: 'The installation has been split, and the other side serves the tenant.',
    remedy:
      "Nothing was changed. Point the tenant's host name to its side, or give the sender or worker that side's address. A repeated request or report then succeeds.",
  },
  'SUTRA.TENANT.BUSY': {
    httpStatus: 503,
    retry: 'safe',
    meaning:
      'The tenant was not removed, because a transaction that has written work stays open, such as that of an application which has called `sutra_send`.',
    remedy: 'Nothing was removed. Let the transaction end, and repeat the request.',
  },
  'SUTRA.TENANT.NOT_EMPTY': {
    httpStatus: 409,
    retry: 'after-change',
    meaning: 'The name cannot be admitted yet, because the removal is still deleting its rows.',
    remedy: 'Wait for the operation that the error names, and repeat the request.',
  },
  'SUTRA.TENANT.NOT_REMOVED': {
    httpStatus: 404,
    retry: 'after-change',
    meaning: 'No tenant of this name is removed, so there is nothing to admit.',
    remedy: 'Compare the name with `sutra tenant list`. A new tenant needs no admission.',
  },
  'SUTRA.TENANT.REMOVAL_FINAL': {
    httpStatus: 409,
    retry: 'never',
    meaning: 'The operation removes a tenant, and can be neither paused nor cancelled.',
    remedy: 'Wait for its end. Only a backup brings the data back.',
  },
  'SUTRA.ENCRYPTION.KEYS_INVALID': {
    httpStatus: 500,
    retry: 'after-change',
    meaning:
      'The keys of sutra.encryption.keys are malformed, or are not those that the `sutra db` command needs.',
    remedy:
      'Nothing was changed. List every key that `sutra db status` shows, as id:base64 with 32 bytes each, and the one to write with first.',
  },
  'SUTRA.ENCRYPTION.REKEY_INTERRUPTED': {
    httpStatus: 503,
    retry: 'safe',
    meaning:
      '`sutra db rekey` could not finish: a row stayed locked, or a replica began to write with another key.',
    remedy: 'All data is readable. Keep the old keys, and run it again: it skips what is done.',
  },
  'SUTRA.ENCRYPTION.DATA_DAMAGED': {
    httpStatus: 500,
    retry: 'never',
    meaning: 'An encrypted value in the database was changed, or copied from another row.',
    remedy:
      'Nothing was changed. The message names the instance, task or tenant that the value belongs to. Restore its rows from a backup.',
  },
  'SUTRA.STORE.DATA_DAMAGED': {
    httpStatus: 500,
    retry: 'never',
    meaning: 'A packed snapshot or history row was changed in the database, and cannot be read.',
    remedy: 'Nothing was changed. The message names the instance. Restore its rows from a backup.',
  },
  'SUTRA.STORE.URL_INVALID': {
    httpStatus: 500,
    retry: 'never',
    meaning: 'The datasource URL cannot be read, or is missing although a schema is set.',
    remedy: 'Set sutra.datasource.url to postgres://user:password@host:port/database.',
  },
  'SUTRA.STORE.DATABASE_UNSUITABLE': {
    httpStatus: 503,
    retry: 'after-change',
    meaning:
      'The engine cannot run on this database: the server is too old, a sequence is behind its table, or a statement was refused.',
    remedy: 'Nothing was changed. The message has the reason. Use PostgreSQL 13 or later.',
  },
  'SUTRA.STORE.PERMISSION_DENIED': {
    httpStatus: 503,
    retry: 'after-change',
    meaning: 'The database role lacks a privilege that the engine needs.',
    remedy:
      'Nothing was changed. If migrations are pending, run `sutra db migrate` as the owner of the tables. Otherwise grant what the message names; docs/reference/hosting.md#separate-roles has the statements.',
  },
  'SUTRA.STORE.MIGRATION_FAILED': {
    httpStatus: 503,
    retry: 'after-change',
    meaning: 'The server refused a statement of a migration.',
    remedy:
      "Nothing was changed. The message has the server's reason. If a table of that name belongs to another application, set sutra.datasource.schema.",
  },
  'SUTRA.STORE.TRANSACTION_ABORTED': {
    httpStatus: 500,
    retry: 'safe',
    meaning:
      'A transaction was to be committed although one of its statements had failed; it was rolled back.',
    remedy: 'Nothing was changed. This is a bug in the engine: report it with the log around it.',
  },
  'SUTRA.STORE.MIGRATION_CHANGED': {
    httpStatus: 503,
    retry: 'after-change',
    meaning: 'The database was migrated with another text of a migration than this engine has.',
    remedy:
      'Nothing was changed. Run the engine version that created the database, or a newer release; for a throw-away database, drop it and start again.',
  },
  'SUTRA.STORE.MIGRATION_UNKNOWN': {
    httpStatus: 503,
    retry: 'after-change',
    meaning:
      'A newer release has migrated the database, so this one cannot know all columns that `sutra db rekey` or `set-aside` must cover.',
    remedy: 'Nothing was changed. Run the command with the newer release.',
  },
  'SUTRA.STORE.HOLD_CONFLICT': {
    httpStatus: 409,
    retry: 'after-change',
    meaning: 'Replicas with and without `--hold` cannot share a database, so this one has not started.',
    remedy: 'Stop the replicas that the message names, then start this one again.',
  },
  'SUTRA.STORE.OLD_REPLICA_RUNNING': {
    httpStatus: 409,
    retry: 'after-change',
    meaning:
      'A replica of an older release uses the database, and would misread what the upgrade or the request stores.',
    remedy: 'Nothing was changed. Stop the replicas that the message names, then try again.',
  },
  'SUTRA.STORE.FORMAT_UNKNOWN': {
    httpStatus: 503,
    retry: 'after-change',
    meaning:
      'A newer release has raised the format of the database, so this engine does not start, or stops.',
    remedy: 'Nothing was changed. Run an engine at least as new as the newest that ever used this database.',
  },
  'SUTRA.STORE.MIGRATION_BUSY': {
    httpStatus: 503,
    retry: 'safe',
    meaning:
      '`sutra db migrate --max-wait` gave up: another migration, or a session that uses a table, held a lock for longer.',
    remedy:
      'Run it again later; it goes on where it stopped. pg_stat_activity shows the session that holds the lock.',
  },
  'SUTRA.STORE.DEPLOYMENTS_CHANGED': {
    httpStatus: 503,
    retry: 'safe',
    meaning: 'Other deployments of the tenant kept overtaking an upload to a Camunda API.',
    remedy: 'Nothing was deployed. Upload it again.',
  },
  'SUTRA.STORE.DEPLOYMENT_UNKNOWN': {
    httpStatus: 404,
    retry: 'after-change',
    meaning: 'The deployment to activate is not stored.',
    remedy: 'Nothing was changed. Deploy the package again.',
  },
  'SUTRA.STORE.DIRECTORY_LOCKED': {
    httpStatus: 503,
    retry: 'after-change',
    meaning: 'The embedded database directory is in use by another process.',
    remedy:
      'Stop that process (its id is in the message), give this one another sutra.data-dir, or set sutra.datasource.url: several engines can share a PostgreSQL server, never an embedded directory.',
  },
  'SUTRA.STORE.VALUE_REFUSED': {
    httpStatus: 422,
    retry: 'never',
    meaning: 'PostgreSQL cannot hold or compare a value of the request. Nothing was changed.',
    remedy: 'Correct the kind of value that the detail names: a date, a long key, a NUL character.',
  },
  'SUTRA.STORE.DIRECTORY_UNUSABLE': {
    httpStatus: 503,
    retry: 'after-change',
    meaning: 'The embedded database directory cannot be created, read or opened.',
    remedy:
      'Check that the directory of sutra.data-dir is writable and that its disk is not full; restore it from a backup if it was damaged.',
  },
} as const satisfies CodeTable;

export type StoreCode = keyof typeof storeCodes;
