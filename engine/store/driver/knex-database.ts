/**
 * Statements and transactions over a knex pool of `pg` connections: the part that both databases share.
 *
 * knex lends the connection; hot statements then go to it directly, as named prepared statements (`pipeline.ts`).
 *
 * K1 A connection goes back to the pool only outside a transaction; if that is not certain, it is marked and
 *    the pool throws it away.
 * K2 A transaction that had a failed statement is never reported as committed.
 * K3 After `transaction` has settled, its connection refuses further statements.
 * K4 A wait for a connection is bounded in time by the pool, and in number here. A pause of this process does not fail it.
 * K5 A write outside a transaction commits by itself, so its outcome is unknown when its answer is lost.
 * K6 A session names the keys of the cipher that sealed the values which it is sent, even if the cipher has changed since.
 */
import type { Knex } from 'knex';
import { asError } from '../../../base/as-error.ts';
import { EngineError } from '../../../base/engine-error.ts';
import type { PayloadCipher } from '../../ports/payload-cipher.ts';
import type { WorkEvent } from '../../ports/work-event.ts';
import type { Log } from '../../telemetry/observe.ts';
import { noCipher } from '../encryption/no-cipher.ts';
import {
  asStoreError,
  causeOf,
  codeOf,
  DISK_FULL,
  isConnectionLost,
  isKeyRefusal,
  isRepeatable,
  persistenceUnavailable,
  isReadOnly,
  STATEMENT_LOST,
} from './connection-errors.ts';
import type { Database, Statement, Transaction, TransactionOptions } from './database.ts';
import { OpenTransaction } from './open-transaction.ts';
import { CHECK_FOR_OUTAGE, mayJudgeLocks } from './outage-check.ts';
import { PauseClock } from './pause-clock.ts';
import { Pipeline } from './pipeline.ts';
import { declareKeys, dispose, type PooledClient } from './pooled-client.ts';
import { SET_SETTINGS } from './session-settings.ts';

/** PostgreSQL refuses payloads of 8,000 bytes and more. */
const MAX_NOTIFY_BYTES = 7_900;

/** The most callers that may wait for a connection. It only guards against a leak, since the intake admits 10,000. */
const MAX_WAITING_COUNT = 20_000;

/** A failed wait for a connection begins again if this process has paused for this long in it. Both numbers are guesses. */
const LONG_PAUSE_MS = 1_000;
const MAX_WAITS = 10;

/** A read-only database or a full disk fails every write, so each is logged only once in this interval. */
const REPEAT_LOG_MS = 60_000;

/** Tests for disk space without any privilege: with a small `work_mem`, the server writes a temporary file of about 1 MB. */
const WRITE_TEMPORARY_FILE: Statement = { name: '', text: 'SELECT count(*) FROM generate_series(1, 100000)' };

export const NOTIFY: Statement = {
  name: 'notify',
  text: 'SELECT pg_notify($1::text, $2::text)',
};

export type Listen = (
  channel: string,
  onNotification: (payload: string) => void,
) => Promise<() => Promise<void>>;

/** Knex's typings leave its client untyped, so this declares the methods that we use. */
interface KnexClient {
  acquireConnection(): Promise<PooledClient>;
  releaseConnection(client: PooledClient): Promise<void>;
}

export interface KnexDatabaseParts {
  readonly kind: Database['kind'];
  readonly poolSize: number;
  readonly knex: Knex;
  readonly log: Log;
  /** Called when a connection turns out not to keep its server session. */
  readonly onLostSession?: () => void;
  readonly listen: Listen;
  /** Closes the resources other than the pool. It is called once, after the pool has drained. */
  readonly closeRest: () => Promise<void>;
}

export class KnexDatabase implements Database {
  readonly kind: Database['kind'];
  readonly poolSize: number;
  readonly knex: Knex;
  readonly listen: Listen;
  cipher = noCipher;
  encoding: string | undefined;
  outageGraceMs = 0;
  readonly #parts: KnexDatabaseParts;
  readonly #pool: KnexClient;
  readonly #pauses = new PauseClock();
  #statementCount = 0;
  #commitCount = 0;
  #waitingCount = 0;
  #isReachable = true;
  #onKeysRefused: (() => void) | undefined;
  #onWriteRefused: ((reason: string) => void) | undefined;
  readonly #workListeners: ((event: WorkEvent) => void)[] = [];
  #isDiskFull = false;
  readonly #loggedAt = new Map<string, number>();
  #closing: Promise<void> | null = null;

  constructor(parts: KnexDatabaseParts) {
    this.kind = parts.kind;
    this.poolSize = parts.poolSize;
    this.knex = parts.knex;
    this.listen = parts.listen;
    this.#parts = parts;
    this.#pool = parts.knex.client as KnexClient;
  }

  async run<Row>(
    statement: Statement,
    values: readonly unknown[],
    cipher = this.cipher,
    isRepeat = false,
  ): Promise<Row[]> {
    const client = await this.#acquire(cipher);
    const needsOutageCheck = this.outageGraceMs > 0 && mayJudgeLocks(statement);
    try {
      if (client.transactionSettings !== undefined && statement.isOutsideTransaction !== true) {
        return await this.#transactionOn(
          client,
          cipher,
          (transaction) => {
            const rows = transaction.run<Row>(statement, values);
            transaction.commitBehind();
            return rows;
          },
          { judgesNoLocks: !needsOutageCheck },
        );
      }
      const trip = new Pipeline(client);
      if (needsOutageCheck) {
        // The error can be ignored, because the statement fails with it too.
        trip.add(CHECK_FOR_OUTAGE, []).catch(() => {});
        this.#statementCount += 1;
      }
      const answer = trip.add<Row>(statement, values);
      trip.send();
      this.#statementCount += 1;
      return (await answer).rows;
    } catch (error) {
      if (!(error instanceof EngineError) && isConnectionLost(error)) dispose(client, error);
      this.#noteFailure(causeOf(error));
      if (isRepeat || !isRepeatable(error)) throw failureOf(statement, error);
    } finally {
      void this.#pool.releaseConnection(client);
    }
    return this.run(statement, values, cipher, true);
  }

  async transaction<Result>(
    work: (transaction: Transaction) => Promise<Result>,
    options?: TransactionOptions,
  ): Promise<Result> {
    const { cipher } = this;
    const client = await this.#acquire(cipher);
    try {
      return await this.#transactionOn(client, cipher, work, options);
    } catch (error) {
      this.#noteFailure(causeOf(error));
      throw error;
    } finally {
      void this.#pool.releaseConnection(client);
    }
  }

  async #transactionOn<Result>(
    client: PooledClient,
    cipher: PayloadCipher,
    work: (transaction: Transaction) => Promise<Result>,
    {
      hasLongPauses = false,
      isRepeatableRead = false,
      judgesNoLocks = isRepeatableRead,
    }: TransactionOptions = {},
  ): Promise<Result> {
    const open = new OpenTransaction({
      hasLongPauses,
      isRepeatableRead,
      checksForOutage: this.outageGraceMs > 0 && !judgesNoLocks,
      client,
      cipher,
      encoding: this.encoding,
      count: () => (this.#statementCount += 1),
      dispose: (why) => dispose(client, why),
    });
    try {
      let result: Result;
      try {
        result = await work(open);
      } catch (error) {
        await open.end();
        throw asStoreError(error);
      }
      await open.commit();
      return result;
    } finally {
      this.#commitCount += open.isCommitted ? 1 : 0;
      if (open.isCommitted) for (const event of open.events) this.report(event);
    }
  }

  report(event: WorkEvent): void {
    for (const listener of this.#workListeners) listener(event);
  }

  observeWork(listener: (event: WorkEvent) => void): void {
    this.#workListeners.push(listener);
  }

  observeRefusedWrites(listener: (reason: string) => void): void {
    this.#onWriteRefused = listener;
  }

  async checkSpace(): Promise<void> {
    if (!this.#isDiskFull) return;
    try {
      await this.transaction(async (transaction) => {
        await transaction.run(SET_SETTINGS, [['work_mem'], ['64kB'], true]);
        await transaction.run(WRITE_TEMPORARY_FILE, []);
      });
    } catch (error) {
      // Another refusal, such as that of `temp_file_limit`, says nothing about the disk.
      if (error instanceof EngineError) throw error;
    }
    this.#isDiskFull = false;
  }

  useCipher(cipher: PayloadCipher, onRefused?: () => void): void {
    this.cipher = cipher;
    this.#onKeysRefused = onRefused;
  }

  async notify(channel: string, payload: string): Promise<void> {
    if (Buffer.byteLength(payload) > MAX_NOTIFY_BYTES) {
      throw new RangeError(
        `a notification of ${Buffer.byteLength(payload)} bytes exceeds ${MAX_NOTIFY_BYTES}`,
      );
    }
    await this.run(NOTIFY, [channel, payload]);
  }

  /** Statements sent so far, `BEGIN`, `COMMIT` and `ROLLBACK` included; those of `knex` are not. */
  statementCount(): number {
    return this.#statementCount;
  }

  /** Transactions committed so far; statements outside a transaction are not counted. */
  commitCount(): number {
    return this.#commitCount;
  }

  close(): Promise<void> {
    this.#pauses.stop();
    this.#closing ??= this.knex.destroy().then(() => this.#parts.closeRest());
    return this.#closing;
  }

  async #acquire(cipher: PayloadCipher, waits = 1): Promise<PooledClient> {
    const { keyLabels } = cipher;
    if (this.#closing !== null) throw persistenceUnavailable('it was closed', undefined);
    if (this.#waitingCount >= MAX_WAITING_COUNT) {
      throw persistenceUnavailable(`${MAX_WAITING_COUNT} callers wait for a connection`, undefined);
    }
    const { pausedMs } = this.#pauses;
    this.#waitingCount += 1;
    try {
      const client = await this.#pool.acquireConnection();
      client.isLong = false;
      if ((client.keyLabels ?? null) !== keyLabels) await this.#declareKeys(client, keyLabels);
      this.#noteReachable(true, undefined);
      return client;
    } catch (error) {
      // After a pause, timeouts fire before the sockets are read. So they say nothing about the database.
      if (this.#pauses.pausedMs - pausedMs < LONG_PAUSE_MS) {
        this.#noteReachable(false, error);
        throw persistenceUnavailable('no connection could be had', error);
      }
      if (waits === MAX_WAITS)
        throw persistenceUnavailable('this replica is too busy to get a connection', error);
    } finally {
      this.#waitingCount -= 1;
    }
    return this.#acquire(cipher, waits + 1);
  }

  async #declareKeys(client: PooledClient, keyLabels: string | null): Promise<void> {
    try {
      await declareKeys(client, keyLabels);
    } catch (error) {
      dispose(client, error);
      void this.#pool.releaseConnection(client);
      throw error;
    }
  }

  #noteFailure(cause: unknown): void {
    if (isKeyRefusal(cause)) this.#onKeysRefused?.();
    if (codeOf(cause) === STATEMENT_LOST) this.#parts.onLostSession?.();
    if (isReadOnly(cause)) {
      this.#onWriteRefused?.('read-only');
      this.#warn(
        'database.read-only',
        'the database is read-only, as a standby is; work resumes when it takes writes again',
      );
    }
    if (codeOf(cause) !== DISK_FULL) return;
    this.#onWriteRefused?.('disk-full');
    this.#isDiskFull = true;
    this.#warn('database.disk-full', "the database's disk is full; work resumes when it has space again");
  }

  #warn(event: string, notice: string): void {
    if (performance.now() - (this.#loggedAt.get(event) ?? -Infinity) < REPEAT_LOG_MS) return;
    this.#loggedAt.set(event, performance.now());
    this.#parts.log.warn(event, { notice });
  }

  #noteReachable(isReachable: boolean, cause: unknown): void {
    if (isReachable === this.#isReachable) return;
    this.#isReachable = isReachable;
    const { log, kind } = this.#parts;
    if (isReachable) log.info('database.reachable', { kind });
    else
      log.warn('database.unreachable', {
        kind,
        cause: asError(cause).message,
      });
  }
}

/** Marks the outcome of a lost write as unknown (K5). A plain read stays `not-done`, because clients retry only then. */
function failureOf({ text }: Statement, error: unknown): unknown {
  const isRead = /^\s*(?:SELECT|WITH)\b/i.test(text) && !/\b(?:INSERT|UPDATE|DELETE|MERGE)\b/i.test(text);
  return asStoreError(error, isRead ? 'not-done' : 'unknown');
}
