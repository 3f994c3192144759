/**
 * The engine's interface to PostgreSQL, for a server (`pg-database.ts`) or the embedded database (`embedded/database.ts`). Both
 * return the same types: `bigint` and `count` as numbers (refused beyond 2^53), `timestamptz` as `Date`, `bytea` as `Buffer`,
 * `jsonb` as parsed JSON, and `uuid` as a string. JSON is bound as a string. `database-values.ts` has all rules.
 *
 * D1 `transaction` commits when `work` resolves and rolls back when it rejects. The connection is never returned to the pool
 *    inside a transaction.
 * D2 A connection that failed is discarded, not reused.
 * D3 When the database cannot be reached, calls reject with `SUTRA.PERSISTENCE_UNAVAILABLE` within a bounded time. Nothing is
 *    queued without bound.
 * D4 With a synchronous standby, `transaction` resolves only when the standby has all that it wrote or read.
 * D5 A write resolves only when it is flushed, whatever the server's `synchronous_commit` is.
 */
import type { Knex } from 'knex';
import type { PayloadCipher } from '../../ports/payload-cipher.ts';
import type { StatementRunner } from '../../ports/statement-runner.ts';
import type { WorkEvent } from '../../ports/work-event.ts';

/** A statement is one named constant: keywords upper case, columns listed, values always bound. */
export interface Statement {
  readonly name: string;
  readonly text: string;
  /** The statement cannot run in a transaction, like VACUUM, and depends on no session setting. */
  readonly isOutsideTransaction?: true;
  /** The engine waits for the statement without a time limit, as it does for a migration. */
  readonly isLong?: true;
}

export type Connection = StatementRunner;

export interface Transaction extends StatementRunner {
  /**
   * Sends COMMIT right after the pending statements, without waiting for their results, which saves a round trip. If one of them
   * fails, the server rolls back. Afterwards `work` may run no statement, and may reject only because a statement failed: it can
   * no longer prevent the commit. No COMMIT is sent if a statement could not be sent.
   */
  commitBehind(): void;
}

export interface TransactionOptions {
  /** The transaction may keep this process busy for several times `sutra.datasource.idle-in-transaction-timeout`. */
  readonly hasLongPauses?: boolean;
  /** All statements see the database as the first one did. Use it only for reads, which cannot conflict. */
  readonly isRepeatableRead?: boolean;
  /** Nothing is decided by a lock's expiry, so the check for an outage is left out. That check fails on a read-only server. */
  readonly judgesNoLocks?: boolean;
}

export interface Database extends StatementRunner {
  readonly kind: 'postgresql' | 'embedded';
  /** The server and the database as the URL names them, without a login. The embedded database has none. */
  readonly address?: string;
  /** The database's character encoding, which is known once `migrate` has run. */
  encoding?: string | undefined;
  /** The grace that locks get after an outage. Above zero, work begins with a check for one (`outage-check.ts`). */
  outageGraceMs?: number;
  /** This many transactions can be under way at once. The embedded database allows one. */
  readonly poolSize: number;
  /** Knex is only for operators' filtered lists and migrations. Hot statements are plain text. */
  readonly knex: Knex;
  /** Runs one statement on any free connection, outside a transaction. */
  run<Row>(statement: Statement, values: readonly unknown[]): Promise<Row[]>;
  transaction<Result>(
    work: (transaction: Transaction) => Promise<Result>,
    options?: TransactionOptions,
  ): Promise<Result>;
  /** Runs a long statement outside the pool and outside a transaction (`own-session.ts`). Only a server has this method. */
  runAlone?(text: string, signal: AbortSignal): Promise<void>;
  /** Rejects as unavailable if a statement has failed for a full disk, and the disk is still full. */
  checkSpace(): Promise<void>;
  /**
   * Sets the cipher for the statements and transactions that begin from now on.
   * @param onRefused is called when the database refuses a write because of the cipher's keys
   */
  useCipher(cipher: PayloadCipher, onRefused?: () => void): void;
  /** Sets the listener for the facts that are given to `report`. It must not throw. */
  observeWork?(listener: (event: WorkEvent) => void): void;
  /** Sets the listener for writes that the database refuses because it is read-only, or because its disk is full. */
  observeRefusedWrites?(listener: (reason: string) => void): void;
  /** Sends a notification. A hint only: polling alone must be correct. Payload at most 7,900 bytes. */
  notify(channel: string, payload: string): Promise<void>;
  /** Calls `onNotification` for each notification until the returned function is called. Reconnects by itself. */
  listen(channel: string, onNotification: (payload: string) => void): Promise<() => Promise<void>>;
  /** Counts the statements sent so far, including transaction control, for measurements. */
  statementCount(): number;
  /** Counts the transactions committed so far, for measurements. */
  commitCount(): number;
  close(): Promise<void>;
}
