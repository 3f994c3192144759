/**
 * Sends several statements in one round trip, with a single `Sync` after the last. Source: PostgreSQL manual, "Frontend/Backend
 * Protocol", Extended Query and Pipelining.
 *
 * The driver ends each query with a `Sync`, at which the server flushes its output and wakes this process. It also requests the
 * column descriptions each time. For a batch of one turn, that costs more than the rows do.
 *
 * R1 Statements are executed in the order in which they were added. Each is settled exactly once.
 * R2 After a statement fails, the rest are skipped, even `COMMIT` and `ROLLBACK`. They all get its error.
 * R3 The last statement resolves only when the server is ready again. Outside a transaction, it has committed by then.
 * R4 A statement counts as prepared on a connection once it has completed there. Until then it is prepared each time.
 * R5 A failure is also reported only when the server is ready again. The server sends the error before it releases its locks, so
 *    a caller that went on at once on another connection would find the rows still locked.
 * R6 When a prepared statement no longer fits the tables, all statements are prepared again, on every connection.
 */
import pg from 'pg';
import { makeRoom } from '../../../base/heap-limits.ts';
import { bindMessage } from './bind-message.ts';
import { codeOf, IDLE_TOO_LONG, isConnectionLost, isStalePlan } from './connection-errors.ts';
import { resultTypes } from './database-values.ts';
import type { Statement } from './database.ts';
import type { PooledClient } from './pooled-client.ts';

export interface StatementAnswer<Row> {
  readonly rows: Row[];
  /** The tag is the server's account of what it did, such as `COMMIT` or `INSERT 0 3`. */
  readonly tag: string;
}

type AnyRow = Record<string, unknown>;
type ReadRow = (texts: readonly (string | null)[]) => AnyRow;

/** Each connection keeps this state for a statement. */
interface Prepared extends Statement {
  isPrepared: boolean;
  readRow: ReadRow;
}

interface Call extends StatementAnswer<AnyRow> {
  readonly prepared: Prepared;
  readonly bind: Buffer;
  readonly resolve: (answer: StatementAnswer<AnyRow>) => void;
  readonly reject: (error: unknown) => void;
  tag: string;
  /** The error from parsing a value of the result, or null if all values could be parsed. */
  unreadable: unknown;
}

/** These constant protocol messages address the unnamed portal. They are joined with the Bind messages into one socket write. */
const DESCRIBE_PORTAL = Buffer.from([0x44, 0, 0, 0, 6, 0x50, 0]);
const EXECUTE = Buffer.from([0x45, 0, 0, 0, 9, 0, 0, 0, 0, 0]);
const SYNC = Buffer.from([0x53, 0, 0, 0, 4]);

/** This bounds the wait for a server that falls silent just after an error. It is a guess, far above the time to abort. */
const READY_AFTER_ERROR_MS = 1_000;

/** The longest time that a timer of the runtime holds: 24 days. */
const LONGEST_WAIT_MS = 2 ** 31 - 1;

/** The prepared statements of each connection, by name. The maps are bounded, because statements are constants. */
let preparedOn = new WeakMap<pg.Client, Map<string, Prepared>>();

/** The methods named `handle…` are called by the driver, with the server's messages. */
export class Pipeline extends pg.Query {
  /** The driver reads this timeout. Zero selects the connection's own limit. */
  query_timeout = 0;
  readonly #client: PooledClient;
  readonly #hasNames: boolean;
  readonly #calls: Call[] = [];
  #doneCount = 0;

  constructor(client: PooledClient) {
    super('', (error) => this.#ended(error ?? null));
    this.#client = client;
    // Behind a pooler that shares server sessions, nothing stays prepared.
    this.#hasNames = client.transactionSettings === undefined;
  }

  /** Call this before `send`. @throws TypeError if another statement has the name, or a value cannot be bound */
  add<Row>(statement: Statement, values: readonly unknown[]): Promise<StatementAnswer<Row>> {
    if (statement.isLong === true) {
      this.query_timeout = LONGEST_WAIT_MS;
      this.#client.isLong = true;
    }
    const prepared = this.#preparedOf(statement);
    const bind = bindMessage(statement, prepared.name, values);
    return new Promise<StatementAnswer<unknown>>((resolve, reject) => {
      this.#calls.push({ prepared, bind, resolve, reject, rows: [], tag: '', unreadable: null });
    }) as Promise<StatementAnswer<Row>>;
  }

  send(): void {
    this.#client.query(this);
  }

  override readonly submit = (connection: pg.Connection): void => {
    const pieces: Buffer[] = [];
    const flush = (): void => {
      if (pieces.length > 0 && connection.stream.writable) connection.stream.write(Buffer.concat(pieces));
      pieces.length = 0;
    };
    connection.stream.cork();
    for (const { prepared, bind } of this.#calls) {
      const { name, text, isPrepared } = prepared;
      if (!isPrepared) {
        flush();
        // A failed run may have left the statement prepared. Closing a statement that does not exist is not an error.
        if (name !== '') connection.close({ type: 'S', name }, true);
        connection.parse({ name, text, types: [] }, true);
      }
      pieces.push(bind);
      if (!isPrepared) pieces.push(DESCRIBE_PORTAL);
      pieces.push(EXECUTE);
    }
    pieces.push(SYNC);
    flush();
    connection.stream.uncork();
  };

  handleRowDescription({ fields }: { readonly fields: readonly pg.FieldDef[] }): void {
    this.#current().prepared.readRow = rowReader(fields);
  }

  handleDataRow({
    fields,
    length,
  }: {
    readonly fields: readonly (string | null)[];
    readonly length: number;
  }): void {
    makeRoom(length);
    const call = this.#current();
    try {
      call.rows.push(call.prepared.readRow(fields));
    } catch (error) {
      call.unreadable ??= error;
    }
  }

  handleCommandComplete({ text }: { readonly text: string }): void {
    const call = this.#current();
    call.tag = text;
    call.prepared.isPrepared = true;
    this.#doneCount += 1;
  }

  handleEmptyQuery(): void {
    this.handleCommandComplete({ text: '' });
  }

  #current(): Call {
    const call = this.#calls[this.#doneCount];
    if (call === undefined) throw new RangeError('the server answers more statements than were sent');
    return call;
  }

  #ended(error: Error | null): void {
    this.#client.answeredAt = performance.now();
    const why = this.#client.__knex__disposed;
    if (error !== null && why instanceof Error && codeOf(why) === IDLE_TOO_LONG) {
      // The driver says only that the connection was closed already.
      this.#answer(why);
      return;
    }
    if (!(error instanceof pg.DatabaseError) || isConnectionLost(error)) {
      this.#answer(error);
      return;
    }
    // After an error of SQLSTATE class 42, the parameter types of a prepared statement may no longer fit the tables.
    const wasPrepared = this.#calls[this.#doneCount]?.prepared.isPrepared === true;
    if (isStalePlan(error) || (wasPrepared && error.code?.startsWith('42') === true))
      preparedOn = new WeakMap();
    const { connection } = this.#client;
    const answer = (): void => {
      clearTimeout(timer);
      connection.off('readyForQuery', answer).off('end', answer);
      this.#answer(error);
    };
    const timer = setTimeout(answer, READY_AFTER_ERROR_MS).unref();
    connection.on('readyForQuery', answer).on('end', answer);
  }

  #answer(error: Error | null): void {
    const failedAt = error === null ? Infinity : Math.min(this.#doneCount, this.#calls.length - 1);
    this.#calls.forEach((call, index) => {
      if (index >= failedAt) call.reject(error);
      else if (call.unreadable === null) call.resolve(call);
      else call.reject(call.unreadable);
    });
  }

  #preparedOf({ name, text }: Statement): Prepared {
    if (!this.#hasNames || name === '') return unprepared('', text);
    let byName = preparedOn.get(this.#client);
    if (byName === undefined) preparedOn.set(this.#client, (byName = new Map<string, Prepared>()));
    let prepared = byName.get(name);
    if (prepared === undefined) byName.set(name, (prepared = unprepared(name, text)));
    if (prepared.text !== text) throw new TypeError(`two statements are named ${name}`);
    return prepared;
  }
}

function unprepared(name: string, text: string): Prepared {
  return { name, text, isPrepared: false, readRow: () => ({}) };
}

function rowReader(fields: readonly pg.FieldDef[]): ReadRow {
  const columns = fields.map(({ name, dataTypeID }) => ({
    name,
    parse: resultTypes.getTypeParser(dataTypeID),
  }));
  // Each row starts as a copy of this object, so all rows have the same object shape, however many columns there are.
  const nulls: AnyRow = Object.fromEntries(columns.map(({ name }) => [name, null]));
  return (texts) => {
    const row = { ...nulls };
    columns.forEach(({ name, parse }, index) => {
      const text = texts[index];
      if (typeof text === 'string') row[name] = parse(text);
    });
    return row;
  };
}
