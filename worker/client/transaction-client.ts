/** Sends messages and jobs through the application's own database transaction, by the engine's SQL functions. */
import { logToConsole, warnOnce } from '../warn-once.ts';
import { checkOptions, jobFields, placeOf } from './call-options.ts';
import type { ClientCaller } from './client-caller.ts';
import type { EnqueueOptions, JobItem, MessageItem, Place, SendOptions } from './client-types.ts';
import { chunksOf, prepareEach } from './lists.ts';
import { firstValue, sqlRunnerOf, type AnyTransaction, type RunSql } from './sql-libraries.ts';

export interface TransactionOptions {
  /** The schema of the engine's tables. Default: the connection's `search_path` finds it. */
  readonly schema?: string;
}

/** JSON is bound as text, because postgres.js would encode a string for a `jsonb` parameter a second time. */
const SEND = 'sutra_send($1::text, $2::text::jsonb, $3::text, $4::text::jsonb, $5::text, $6::text)';
const ENQUEUE = 'sutra_enqueue($1::text::jsonb, $2::text, $3::text)';
const SELECT_TRANSACTION_ID = 'SELECT pg_current_xact_id()::text AS xid';
/** A statement takes this many items of a list, and this many characters of JSON. Both limits are guesses. */
const MAX_CHUNK_COUNT = 5_000;
const MAX_CHUNK_LENGTH = 4_000_000;

/** `moveWaitingJob` and `cancelWaitingJob` find a `ChangeInTransaction` here. */
export const CHANGE_JOB = Symbol.for('sutra.transaction.change-job');

export type ChangeInTransaction = (
  action: 'move' | 'cancel',
  request: { readonly channel: string; readonly [field: string]: unknown },
  place: Place,
) => Promise<void>;

type Arguments = readonly (string | undefined)[];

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
    const changeJob: ChangeInTransaction = (action, request, place) => {
      const { tenant, module } = placeOf(place, client.place);
      const call = `${this.#prefix}sutra_${action}_job($1::text::jsonb, $2::text, $3::text)`;
      return this.#call(call, request.channel, [client.stringify(request), tenant, module]);
    };
    Object.defineProperty(this, CHANGE_JOB, { value: changeJob });
  }

  /** Sends a message when the transaction commits. @param channel the channel's name, such as `orders` */
  async send(
    channel: string,
    body: unknown,
    options: Omit<SendOptions, 'signal'> & Place = {},
  ): Promise<void> {
    requireName('send', channel);
    checkOptions('in a transaction, send', options);
    await this.#call(`${this.#prefix}${SEND}`, channel, this.#messageArguments(channel, body, options));
  }

  /** Sends a list of messages, in its order, when the transaction commits. */
  async sendMany(channel: string, messages: readonly (MessageItem & Place)[]): Promise<void> {
    requireName('sendMany', channel);
    const rows = prepareEach(messages, 'body', (message) => {
      checkOptions('in a transaction, a message of a list', message);
      return this.#messageArguments(channel, message.body, message);
    });
    await this.#callForEach(SEND, channel, rows);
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
    await this.#call(`${this.#prefix}${ENQUEUE}`, channel, this.#jobArguments(channel, input, options));
  }

  /** Adds a list of jobs, in its order, when the transaction commits. */
  async enqueueMany(channel: string, jobs: readonly JobItem[]): Promise<void> {
    const rows = prepareEach(jobs, 'input', (job) => {
      checkOptions('a job of a list', job);
      return this.#jobArguments(channel, job.input, job);
    });
    await this.#callForEach(ENQUEUE, channel, rows);
  }

  #messageArguments(channel: string, body: unknown, options: SendOptions & Place): Arguments {
    const { idempotencyKey, headers = {} } = options;
    const { tenant, module } = placeOf(options, this.#client.place);
    return [channel, this.#client.stringify(body), idempotencyKey, JSON.stringify(headers), tenant, module];
  }

  #jobArguments(channel: string, input: unknown, options: EnqueueOptions): Arguments {
    const { tenant, module } = placeOf(options, this.#client.place);
    return [this.#client.stringify({ channel, input, ...jobFields(options) }), tenant, module];
  }

  /** A chunk is one JSON parameter, because the libraries disagree on how to bind an array. */
  async #callForEach(call: string, channel: string, rows: readonly Arguments[]): Promise<void> {
    const ofRow = call.replaceAll(/\$(\d)/g, (_, position: string) => `(item ->> ${Number(position) - 1})`);
    const calls = `count(${this.#prefix}${ofRow})::text FROM jsonb_array_elements($1::text::jsonb) AS item`;
    const items = rows.map((row) => ({ text: JSON.stringify(row) }));
    for (const chunk of chunksOf(items, MAX_CHUNK_COUNT, MAX_CHUNK_LENGTH))
      await this.#call(calls, channel, [`[${chunk.map(({ text }) => text).join()}]`]);
  }

  /** An object's shape does not tell whether it is in a transaction. It is if two statements get the same transaction id. */
  async #call(call: string, channel: string, given: Arguments): Promise<void> {
    const values = given.map((value) => value ?? null);
    const during = firstValue(await this.#run(`${SELECT_TRANSACTION_ID}, ${call}`, values), 'xid');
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

function requireName(method: string, channel: string): void {
  if (channel.startsWith('/'))
    throw new TypeError(
      `in a transaction, ${method} takes the name of a channel, such as "orders", and not its path`,
    );
}

/** Unicode escapes keep Knex and Sequelize from reading a `?` or `$` in the name as a parameter. */
function quoted(name: string): string {
  const escaped = name.replaceAll(/["\\?$]/g, (character) => `\\00${character.charCodeAt(0).toString(16)}`);
  return escaped === name ? `"${name}"` : `U&"${escaped}"`;
}
