/** Sends messages and jobs through the application's own database transaction, by the engine's SQL functions. */
import { optionNames } from './call-options.ts';
import type { EnqueueOptions, Place, SendOptions } from './client-types.ts';

/** A client of `pg`, or a transaction of Knex. */
export type SqlTransaction =
  | { query(text: string, values: (string | null)[]): PromiseLike<unknown> }
  | { raw(text: string, values: (string | null)[]): PromiseLike<unknown> };

export interface TransactionOptions {
  /** The schema of the engine's tables. Default: the connection's `search_path` finds it. */
  readonly schema?: string;
}

const NOT_IN_SQL = ['signal', 'runId', 'after'] as const;

/** Its methods reject with the driver's own error, after which PostgreSQL only lets the transaction roll back. */
export class TransactionClient {
  readonly #transaction: SqlTransaction;
  readonly #prefix: string;
  readonly #stringify: (value: unknown) => string;

  constructor(
    transaction: SqlTransaction,
    options: TransactionOptions,
    stringify: (value: unknown) => string,
  ) {
    checkTransaction(transaction);
    requireKnown('inTransaction', options, ['schema']);
    this.#transaction = transaction;
    this.#prefix = options.schema === undefined ? '' : `"${options.schema.replaceAll('"', '""')}".`;
    this.#stringify = stringify;
  }

  /** Sends a message when the transaction commits. @param channel its name, such as `orders` */
  async send(
    channel: string,
    body: unknown,
    options: Omit<SendOptions, 'signal'> & Place = {},
  ): Promise<void> {
    if (channel.startsWith('/'))
      throw new TypeError(
        'in a transaction, send takes the name of a channel, such as "orders", and not its path',
      );
    requireKnown('send', options, ['idempotencyKey', 'headers', 'tenant', 'module']);
    const { idempotencyKey, headers = {}, tenant, module } = options;
    const values = [channel, this.#stringify(body), idempotencyKey, JSON.stringify(headers), tenant, module];
    await this.#call('sutra_send', values);
  }

  /** Adds a job, with a run of its own, when the transaction commits. */
  async enqueue(
    channel: string,
    input: unknown,
    options: Omit<EnqueueOptions, (typeof NOT_IN_SQL)[number]> = {},
  ): Promise<void> {
    const known = optionNames('enqueue').filter((name) => !NOT_IN_SQL.some((other) => other === name));
    requireKnown('enqueue', options, known);
    const { tenant, module, ...fields } = options;
    await this.#call('sutra_enqueue', [this.#stringify({ channel, input, ...fields }), tenant, module]);
  }

  async #call(name: string, given: readonly (string | undefined)[]): Promise<void> {
    const transaction = this.#transaction;
    const values = given.map((value) => value ?? null);
    const callee = `SELECT ${this.#prefix}${name}`;
    if ('raw' in transaction)
      await transaction.raw(`${callee.replaceAll('?', '\\?')}(${values.map(() => '?').join(', ')})`, values);
    else
      await transaction.query(`${callee}(${values.map((_, index) => `$${index + 1}`).join(', ')})`, values);
  }
}

/** A pool would run the call on another connection, and commit it whatever becomes of the transaction. */
function checkTransaction(given: unknown): void {
  const { query, raw, isTransaction, idleCount } = Object(given) as Readonly<Record<string, unknown>>;
  if (
    typeof raw === 'function'
      ? isTransaction === true
      : typeof query === 'function' && idleCount === undefined
  )
    return;
  throw new TypeError(
    'inTransaction takes the pg client that runs the transaction, or a Knex transaction; not a pool',
  );
}

function requireKnown(method: string, options: object, known: readonly string[]): void {
  for (const [name, value] of Object.entries(options)) {
    if (value === undefined || known.includes(name)) continue;
    throw new TypeError(
      `in a transaction, ${method} has no option ${JSON.stringify(name)}; it has ${known.join(', ')}`,
    );
  }
}
