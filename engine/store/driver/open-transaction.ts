/**
 * One transaction on one connection. Its states are not begun, open and settled. The statements of one tick share a round trip:
 * `BEGIN` is sent with the first statements, and `COMMIT` may be sent with the last (`commitBehind`).
 *
 * It keeps K1 to K3 of `knex-database.ts`, and D4 of `database.ts`.
 */
import { EngineError } from '../../../base/engine-error.ts';
import type { PayloadCipher } from '../../ports/payload-cipher.ts';
import type { WorkEvent } from '../../ports/work-event.ts';
import {
  asStoreError,
  IDLE_TOO_LONG,
  isConnectionLost,
  outageError,
  type UnavailableOutcome,
} from './connection-errors.ts';
import type { Statement, Transaction } from './database.ts';
import { CHECK_FOR_OUTAGE } from './outage-check.ts';
import { Pipeline, type StatementAnswer } from './pipeline.ts';
import { abandon, isIdle, type PooledClient } from './pooled-client.ts';
import { IDLE_SETTING, SET_SETTINGS } from './session-settings.ts';

const BEGIN: Statement = { name: 'BEGIN', text: 'BEGIN ISOLATION LEVEL READ COMMITTED' };
const BEGIN_REPEATABLE: Statement = {
  name: 'BEGIN_REPEATABLE',
  text: 'BEGIN ISOLATION LEVEL REPEATABLE READ',
};
const COMMIT: Statement = { name: 'COMMIT', text: 'COMMIT' };
const ROLLBACK: Statement = { name: 'ROLLBACK', text: 'ROLLBACK' };

/**
 * A commit whose wait for the synchronous standby was cut short, by a cancel or a restart, is visible on the primary all the
 * same. A repeated request would find it, write nothing, and be acknowledged as a duplicate although a failover loses it.
 * This statement writes a few bytes to the log and to no table, so that the commit waits for the standby in any case.
 */
const AWAIT_STANDBY: Statement = {
  name: '',
  text: `
SELECT pg_catalog.pg_logical_emit_message(true, 'sutra', ''::text)
WHERE current_setting('synchronous_standby_names') <> '' AND NOT pg_is_in_recovery()`,
};

/** The interval at which a server without a synchronous standby is checked again, because it can get one at any time. */
const STANDBY_CHECK_MS = 1_000;

/** Extends the idle timeout, by default to a minute. That is a guess: six times the longest pause that one request may cause. */
const LONG_PAUSE_FACTOR = 6;

export interface TransactionHost {
  readonly hasLongPauses: boolean;
  readonly isRepeatableRead: boolean;
  readonly checksForOutage: boolean;
  readonly client: PooledClient;
  readonly cipher: PayloadCipher;
  readonly encoding: string | undefined;
  /** Called for each statement that is sent. */
  readonly count: () => void;
  /** Marks the connection so that the pool does not reuse it. */
  readonly dispose: (why: unknown) => void;
}

export class OpenTransaction implements Transaction {
  isCommitted = false;
  readonly events: WorkEvent[] = [];
  readonly cipher: PayloadCipher;
  readonly encoding: string | undefined;
  readonly #host: TransactionHost;
  /** Collects the statements for the next round trip. */
  #trip: Pipeline | null = null;
  #hasBegun = false;
  #hasSent = false;
  readonly #idleLimitMs: number;
  #isSettled = false;
  #failure: { readonly error: unknown } | null = null;
  /** This is set once `COMMIT` is sent. It resolves to the command tag, or to null if the commit failed or was skipped. */
  #commit: Promise<string | null> | null = null;

  constructor(host: TransactionHost) {
    this.#host = host;
    this.cipher = host.cipher;
    this.encoding = host.encoding;
    this.#idleLimitMs = (host.client.idleLimitMs ?? Infinity) * (host.hasLongPauses ? LONG_PAUSE_FACTOR : 1);
  }

  /** This method is not `async`, because its frame would keep the values alive until the answer comes. */
  run<Row>(statement: Statement, values: readonly unknown[]): Promise<Row[]> {
    if (this.#isSettled)
      return Promise.reject(new TypeError(`${statement.name} was run after its transaction had settled`));
    try {
      if (!this.#hasBegun) this.#begin();
      return this.#add<Row>(statement, values).then(rowsOf, this.#failed);
    } catch (error) {
      // A statement that could not be sent fails the transaction too, or a later commit would make the rest durable.
      this.#failure ??= { error };
      return Promise.resolve(error).then(this.#failed);
    }
  }

  report(event: WorkEvent): void {
    this.events.push(event);
  }

  /** These statements are not awaited, because the next statement fails if they do. */
  #begin(): void {
    this.#hasBegun = true;
    void this.#control(this.#host.isRepeatableRead ? BEGIN_REPEATABLE : BEGIN);
    const settings = this.#host.client.transactionSettings;
    if (settings !== undefined) void this.#control(SET_SETTINGS, settings);
    if (this.#host.hasLongPauses && this.#idleLimitMs < 2 ** 31)
      void this.#control(SET_SETTINGS, [[IDLE_SETTING], [String(this.#idleLimitMs)], true]);
    if (this.#host.checksForOutage) void this.#control(CHECK_FOR_OUTAGE);
  }

  readonly #failed = (error: unknown): never => {
    this.#failure ??= { error };
    throw asStoreError(error, this.#outcome());
  };

  commitBehind(): void {
    if (this.#isSettled || !this.#hasBegun || this.#failure !== null) return;
    this.#isSettled = true;
    this.#awaitStandby();
    this.#commit = this.#control(COMMIT);
    this.#send();
  }

  /** This check is not counted as a statement. Without a standby it is sent only now and then. */
  #awaitStandby(): void {
    const { client } = this.#host;
    if (client.standbyCheckAt === undefined || performance.now() < client.standbyCheckAt) return;
    (this.#trip ??= new Pipeline(client)).add(AWAIT_STANDBY, []).then(
      ({ rows }) => (client.standbyCheckAt = rows.length > 0 ? 0 : performance.now() + STANDBY_CHECK_MS),
      // The error can be ignored, because the following COMMIT fails with it too.
      () => {},
    );
  }

  async commit(): Promise<void> {
    const hadFailed = this.#failure !== null;
    this.commitBehind();
    await this.end();
    if (!this.#hasBegun || (this.isCommitted && !hadFailed)) return;
    const cause = this.#failure?.error;
    // A deferred constraint fails in the commit itself.
    if (isConnectionLost(cause) || (!hadFailed && cause !== undefined)) {
      throw asStoreError(cause, this.#outcome());
    }
    throw new EngineError(
      'SUTRA.STORE.TRANSACTION_ABORTED',
      'a statement of the transaction failed, so nothing of it was committed',
      {
        cause,
      },
    );
  }

  /** Rolls back, unless a `COMMIT` that was sent has ended the transaction. Never rejects. */
  async end(): Promise<void> {
    this.#isSettled = true;
    if (!this.#hasBegun) return;
    const tag = await this.#commit;
    // PostgreSQL answers ROLLBACK, without an error, to the COMMIT of an aborted transaction.
    this.isCommitted = tag === 'COMMIT';
    if (tag !== null) return;
    // The rollback gets its own round trip, because the server would skip it after a statement that fails.
    this.#send();
    if (isConnectionLost(this.#failure?.error) || (await this.#control(ROLLBACK)) === null) {
      // The session's state is unknown; the server rolls back when the connection goes.
      this.#host.dispose(this.#failure?.error);
    }
  }

  #outcome(): UnavailableOutcome {
    return this.#commit === null ? 'not-done' : 'unknown';
  }

  /** Returns the server's command tag. If the statement fails, it notes the failure and returns null. */
  async #control(statement: Statement, values: readonly unknown[] = []): Promise<string | null> {
    try {
      return (await this.#add(statement, values)).tag;
    } catch (error) {
      this.#failure ??= { error };
      return null;
    }
  }

  #add<Row>(statement: Statement, values: readonly unknown[]): Promise<StatementAnswer<Row>> {
    const { client, count } = this.#host;
    if (this.#trip === null) {
      this.#trip = new Pipeline(client);
      process.nextTick(() => this.#send());
    }
    count();
    return this.#trip.add(statement, values);
  }

  #send(): void {
    if (this.#trip === null) return;
    const { client } = this.#host;
    // Past the idle timeout the server has ended the session. Sending more could cause a reset, and so an unknown outcome.
    if (
      this.#hasSent &&
      isIdle(client) &&
      performance.now() - (client.answeredAt ?? Infinity) > this.#idleLimitMs
    )
      abandon(client, outageError(IDLE_TOO_LONG));
    this.#hasSent = true;
    this.#trip.send();
    this.#trip = null;
  }
}

function rowsOf<Row>({ rows }: StatementAnswer<Row>): Row[] {
  return rows;
}
