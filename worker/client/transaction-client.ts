/** Sends messages and jobs through the application's own database transaction, by the engine's SQL functions. */
import { logToConsole } from '../options.ts';
import { warnOnce } from '../warn-once.ts';
import { checkOptions, jobFields, placeOf } from './call-options.ts';
import type { ClientCaller } from './client-caller.ts';
import type { EnqueueOptions, Place, SendOptions } from './client-types.ts';
import { firstValue, sqlRunnerOf, type AnyTransaction, type RunSql } from './sql-libraries.ts';

export interface TransactionOptions {
  /** The schema of the engine's tables. Default: the connection's `search_path` finds it. */
  readonly schema?: string;
}

/** JSON is bound as text, because postgres.js would encode a string for a `jsonb` parameter a second time. */
const SEND = 'sutra_send($1::text, $2::text::jsonb, $3::text, $4::text::jsonb, $5::text, $6::text)';
const ENQUEUE = 'sutra_enqueue($1::text::jsonb, $2::text, $3::text)';
const SELECT_TRANSACTION_ID = 'SELECT pg_current_xact_id()::text AS xid';

/** The methods of this client reject with the driver's own error, after which PostgreSQL only lets the transaction roll back. */
export class TransactionClient {
  readonly #run: RunSql;
  readonly #prefix: string;
  readonly #client: Pick<ClientCaller, 'stringify' | 'place'>;

  constructor(
    transaction: AnyTransaction,
    options: TransactionOptions,
    client: Pick<ClientCaller, 'stringify' | 'place'>,
  ) {
    this.#run = sqlRunnerOf(transaction);
    checkOptions('inTransaction', options);
    this.#prefix = options.schema === undefined ? '' : `${quoted(options.schema)}.`;
    this.#client = client;
  }

  /** Sends a message when the transaction commits. @param channel the channel's name, such as `orders` */
  async send(
    channel: string,
    body: unknown,
    options: Omit<SendOptions, 'signal'> & Place = {},
  ): Promise<void> {
    if (channel.startsWith('/'))
      throw new TypeError(
        'in a transaction, send takes the name of a channel, such as "orders", and not its path',
      );
    checkOptions('in a transaction, send', options);
    const { idempotencyKey, headers = {} } = options;
    const { tenant, module } = placeOf(options, this.#client.place);
    const text = this.#client.stringify(body);
    await this.#call(SEND, channel, [channel, text, idempotencyKey, JSON.stringify(headers), tenant, module]);
  }

  /** Adds a job, with a run of its own, when the transaction commits. */
  async enqueue(
    channel: string,
    input: unknown,
    options: Omit<EnqueueOptions, 'signal' | 'runId' | 'after'> = {},
  ): Promise<void> {
    const ofRun = (['runId', 'after'] as const).find(
      (name) => (options as EnqueueOptions)[name] !== undefined,
    );
    if (ofRun !== undefined)
      throw new TypeError(
        `in a transaction, enqueue has no option "${ofRun}": the job gets a run of its own`,
      );
    checkOptions('in a transaction, enqueue', options);
    const { tenant, module } = placeOf(options, this.#client.place);
    const job = this.#client.stringify({ channel, input, ...jobFields(options) });
    await this.#call(ENQUEUE, channel, [job, tenant, module]);
  }

  /** An object's shape does not tell whether it is in a transaction. It is if two statements get the same transaction id. */
  async #call(call: string, channel: string, given: readonly (string | undefined)[]): Promise<void> {
    const values = given.map((value) => value ?? null);
    const during = firstValue(
      await this.#run(`${SELECT_TRANSACTION_ID}, ${this.#prefix}${call}`, values),
      'xid',
    );
    if (during === undefined) {
      warnOnce(
        logToConsole,
        'inTransaction cannot check that it is in a transaction, because query returns no rows',
      );
    } else if (during !== firstValue(await this.#run(SELECT_TRANSACTION_ID, []), 'xid')) {
      logToConsole(
        'inTransaction was given something that is not in a transaction: ' +
          `the work on ${JSON.stringify(channel)} is committed already, and no rollback takes it back`,
      );
    }
  }
}

/** Unicode escapes keep Knex and Sequelize from reading a `?` or `$` in the name as a parameter. */
function quoted(name: string): string {
  const escaped = name.replaceAll(/["\\?$]/g, (character) => `\\00${character.charCodeAt(0).toString(16)}`);
  return escaped === name ? `"${name}"` : `U&"${escaped}"`;
}
