/**
 * Tells a database that cannot be used just now from a statement that it refused.
 *
 * The first becomes `SUTRA.PERSISTENCE_UNAVAILABLE`, whatever the driver, the pool or the server called it;
 * the second passes through as the driver's error, with its SQLSTATE in `code`.
 */
import pg from 'pg';
import { EngineError } from '../../../base/engine-error.ts';
import type { StoreCode } from './codes.ts';

/** The outcome is `unknown` if a commit, or a statement that commits by itself, was sent and not answered. */
export type UnavailableOutcome = 'not-done' | 'unknown';

const unavailable: StoreCode = 'SUTRA.PERSISTENCE_UNAVAILABLE';

/** The SQLSTATE read_only_sql_transaction. It occurs when the server is a standby after a failover. */
const READ_ONLY = '25006';

/** invalid_sql_statement_name: a pooler gave the connection another server session. */
export const STATEMENT_LOST = '26000';

/** deadlock_detected: possible against a migration, which locks tables in an order of its own. */
const DEADLOCK = '40P01';

/** query_canceled: the statement took longer than `statement_timeout`, or an administrator cancelled it. */
export const STATEMENT_TIMEOUT = '57014';

/** The function `raise_tenant_removed` raises this SQLSTATE of our own, with the tenant as its detail. */
const TENANT_REMOVED = 'SU410';

export const DISK_FULL = '53100';

/** idle_in_transaction_session_timeout. The server has rolled back, and reads nothing that is sent afterwards. */
export const IDLE_TOO_LONG = '25P03';

/** The causes of an outage that error messages name. Each key is a SQLSTATE, or a condition that the driver detects. */
const outages = {
  [DISK_FULL]: 'its disk is full',
  [IDLE_TOO_LONG]:
    'this replica paused within a transaction for longer than sutra.datasource.idle-in-transaction-timeout',
  SERVER_SILENT: 'the server does not answer',
  SESSION_GONE: 'the server no longer has the session',
  STANDBY_MISSING: 'its commits wait for a synchronous standby',
} as const;
export type OutageCode = keyof typeof outages;

/** Creates an error in the form of the driver's errors, for a connection that the engine abandons. */
export function outageError(code: OutageCode): Error {
  return Object.assign(new Error(outages[code]), { code });
}

/** Codes after which the session is gone or of no use to us. */
const sessionLost = new Set([
  'SERVER_SILENT',
  'SESSION_GONE',
  'STANDBY_MISSING',
  '57P01', // admin_shutdown
  '57P02', // crash_shutdown
  '57P03', // cannot_connect_now
  '57P05', // idle_session_timeout
  IDLE_TOO_LONG,
  '25P04', // transaction_timeout
  STATEMENT_LOST,
  '53300', // too_many_connections
  '3D000', // invalid_catalog_name
  '28000', // invalid_authorization_specification
  '28P01', // invalid_password
]);

/** SQLSTATEs that say the server is too slow, too full or failing; the session itself is sound. */
const overloadCodes = new Set([
  '55P03', // lock_not_available: lock_timeout
  '53000', // insufficient_resources
  DISK_FULL,
  '53200', // out_of_memory
  '58030', // io_error
]);

const systemCodes =
  /^(ECONN\w+|ENOTFOUND|EAI_\w+|ETIMEDOUT|EHOSTUNREACH|EHOSTDOWN|ENETUNREACH|ENETDOWN|ENETRESET|EADDRNOTAVAIL|EPROTO|EPIPE|EACCES|ENOENT|ERR_STREAM_\w+|ERR_TLS_\w+|ERR_SSL_\w+)$/;

/** Matches the messages of connection errors to which the driver and the pool give no code. */
const driverMessages =
  /^(Connection terminated|Client has encountered a connection error|Client was closed|timeout expired|timeout exceeded|Query read timeout|The server does not support SSL|There was an error establishing an SSL|Unable to acquire a connection|aborted$|Knex: Timeout acquiring|Received unexpected )/;

/** The SQLSTATE or the system's code of an error; empty if it has none. */
export function codeOf(error: unknown): string {
  if (typeof error !== 'object' || error === null || !('code' in error)) return '';
  return typeof error.code === 'string' ? error.code : '';
}

/** Returns whether the connection that raised this error must be discarded. */
export function isConnectionLost(error: unknown): boolean {
  if (error instanceof EngineError) return error.code === unavailable;
  const code = codeOf(error);
  if (sessionLost.has(code) || code.startsWith('08') || systemCodes.test(code) || isReadOnly(error))
    return true;
  if (error instanceof pg.DatabaseError) return error.severity === 'FATAL' || error.severity === 'PANIC';
  return error instanceof Error && driverMessages.test(error.message);
}

/** "cached plan must not change result type": a migration changed a column that a prepared statement returns. */
export function isStalePlan(error: unknown): boolean {
  return (
    error instanceof pg.DatabaseError && error.code === '0A000' && error.routine === 'RevalidateCachedQuery'
  );
}

/** A standby refuses writes, and also reads of unlogged tables. */
export function isReadOnly(error: unknown): boolean {
  if (codeOf(error) === READ_ONLY) return true;
  return error instanceof pg.DatabaseError && error.code === '0A000' && error.routine === 'get_relation_info';
}

/** The transaction was rolled back because this process left it waiting for too long. */
export function hasIdledTooLong(error: unknown): boolean {
  return codeOf(causeOf(error)) === IDLE_TOO_LONG;
}

/** Returns whether a trigger refused a write because of the session's encryption keys. Its message reveals only key ids. */
export function isKeyRefusal(error: unknown): error is pg.DatabaseError {
  return error instanceof pg.DatabaseError && error.constraint === 'encryption_keys';
}

/** The work was rolled back because of a migration or a pooler, and will most likely succeed if it is run again at once. */
export function isRepeatable(error: unknown): boolean {
  const cause = causeOf(error);
  return isStalePlan(cause) || codeOf(cause) === DEADLOCK || codeOf(cause) === STATEMENT_LOST;
}

/** Unwraps the driver's error from an EngineError. */
export function causeOf(error: unknown): unknown {
  return error instanceof EngineError ? error.cause : error;
}

export function persistenceUnavailable(
  why: string,
  cause: unknown,
  outcome: UnavailableOutcome = 'not-done',
): EngineError {
  const sqlState = codeOf(cause);
  const named: Readonly<Record<string, string>> = outages;
  return new EngineError(unavailable, `the database cannot be used: ${named[sqlState] ?? why}`, {
    attributes: { outcome, ...(sqlState === '' ? {} : { causeCode: sqlState }) },
    cause,
  });
}

/** It has the code of an outage, because programs and loops retry by that code, and a loaded server causes it too. */
function statementTimedOut(cause: unknown): EngineError {
  return new EngineError(
    unavailable,
    'a statement ran out of time or was cancelled; the database is up. If it read a list, its filter or order may have no index: narrow it by an id, a tenant, a process or a time',
    { attributes: { outcome: 'not-done', causeCode: STATEMENT_TIMEOUT }, cause },
  );
}

/** A tenant that has moved gets an error which senders and workers repeat, until their host name leads to its side. */
export function tenantRemoved(tenant: string, hasMoved = false): EngineError {
  const subject = `the tenant ${JSON.stringify(tenant)}`;
  const options = { attributes: { tenant } };
  return hasMoved
    ? new EngineError('SUTRA.TENANT.MOVED', `${subject} is served by the other side of a split`, options)
    : new EngineError('SUTRA.TENANT.REMOVED', `${subject} has been removed from this database`, options);
}

export function isTenantRemoved(error: unknown): error is EngineError {
  return error instanceof EngineError && ['SUTRA.TENANT.REMOVED', 'SUTRA.TENANT.MOVED'].includes(error.code);
}

/** It has the code of an outage, so that every loop and every client waits for the split's end. */
export function fenced(cause?: pg.DatabaseError): EngineError {
  const attributes = { outcome: 'not-done', causeCode: 'SUTRA.SPLIT.FENCED' };
  return new EngineError(unavailable, 'the database is fenced for a split, and takes no work', {
    attributes,
    cause,
  });
}

export function isFenced(error: unknown): boolean {
  return error instanceof EngineError && error.attributes['causeCode'] === 'SUTRA.SPLIT.FENCED';
}

/** The error that callers see: coded when the database cannot be used, else the driver's own. */
export function asStoreError(error: unknown, outcome: UnavailableOutcome = 'not-done'): unknown {
  if (error instanceof EngineError) return error;
  if (error instanceof pg.DatabaseError && error.code === TENANT_REMOVED)
    return tenantRemoved(error.detail ?? '', error.constraint === 'has_moved');
  if (error instanceof pg.DatabaseError && error.constraint === 'split_fence') return fenced(error);
  // These errors mean that nothing was committed, because the server runs no commit after it refuses a statement.
  if (isReadOnly(error)) return persistenceUnavailable('it is read-only', error);
  if (codeOf(error) === IDLE_TOO_LONG) return persistenceUnavailable('it ended the transaction', error);
  if (codeOf(error) === STATEMENT_LOST) return persistenceUnavailable('a pooler changed the session', error);
  if (isKeyRefusal(error)) return persistenceUnavailable(error.message, error);
  if (codeOf(error) === DEADLOCK) return persistenceUnavailable('it ended a deadlock', error);
  if (isStalePlan(error)) return persistenceUnavailable('a migration has just changed a table', error);
  if (isConnectionLost(error)) return persistenceUnavailable('the connection failed', error, outcome);
  if (codeOf(error) === STATEMENT_TIMEOUT) return statementTimedOut(error);
  if (overloadCodes.has(codeOf(error))) return persistenceUnavailable('it did not answer in time', error);
  return error;
}

/**
 * Wraps a step that follows a request's commit, such as reading its result. If that step fails, the request has still taken effect, and its
 * caller must not be told `not-done`.
 */
export async function afterCommit<Result>(step: Promise<Result>, hasCommitted = true): Promise<Result> {
  try {
    return await step;
  } catch (error) {
    if (!hasCommitted || !(error instanceof EngineError) || error.code !== unavailable) throw error;
    throw persistenceUnavailable('it failed after the commit', error.cause, 'unknown');
  }
}

/**
 * The error for the operator who starts the engine or a command: it has the server's own reason. Clients over HTTP do not
 * get that reason, because it names hosts and roles.
 */
export function withServerReason(error: unknown): unknown {
  if (error instanceof pg.DatabaseError) {
    const code: StoreCode =
      error.code === '42501' ? 'SUTRA.STORE.PERMISSION_DENIED' : 'SUTRA.STORE.DATABASE_UNSUITABLE';
    return new EngineError(code, `the database cannot be used: ${error.message} (${codeOf(error)})`, {
      cause: error,
    });
  }
  if (!(error instanceof EngineError) || error.code !== unavailable || !(error.cause instanceof Error))
    return error;
  const { cause, attributes } = error;
  const reason = cause.message.startsWith('Knex:') ? 'no connection was made in time' : cause.message;
  return new EngineError(unavailable, `the database cannot be used: ${reason}`, { attributes, cause });
}
