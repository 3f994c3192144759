/** Runs the handlers of queries. Whatever a handler does, its query is answered once and the worker goes on. */
import { messageOf } from './errors.ts';
import type { Stringify } from './http/body.ts';
import { wholeJson } from './http/whole-json.ts';
import type { StreamConnection } from './stream/stream-connection.ts';

export interface Query<Input = unknown> {
  readonly instanceId: string;
  /** The input is the body of the request, or null if it had none. */
  readonly input: Input;
  /** These are the variables of the process itself, without the sensitive ones. */
  readonly variables: Readonly<Record<string, unknown>>;
}

/** A query handler should change nothing. Its result is sent as JSON. */
// The type is that of a method, so that a handler may annotate its input.
export type QueryHandler = { handle(query: Query): unknown }['handle'];

interface QuerySettings {
  readonly queries: ReadonlyMap<string, QueryHandler>;
  readonly parseJson: (text: string) => unknown;
  readonly stringify: Stringify | null;
  readonly log: (line: string) => void;
}

const MAX_MESSAGE_LENGTH = 1_000;

/** Answers a query with its handler's result or failure, and never rejects. */
export async function runQuery(
  { queries, parseJson, stringify, log }: QuerySettings,
  query: { readonly name: string; readonly request: string; readonly queryId: string },
  connection: StreamConnection,
): Promise<void> {
  try {
    const handler = queries.get(query.name);
    if (handler === undefined) throw new Error('the worker has no such query');
    const result: unknown = await handler(parseJson(query.request) as Query);
    const json: unknown = stringify === null ? wholeJson(result ?? null, log) : stringify(result ?? null);
    if (typeof json !== 'string') throw new Error('the result cannot be written as JSON');
    if (!connection.fits(json)) throw new Error(`the result has more than ${connection.maxBodyBytes} bytes`);
    connection.answerQuery(query.queryId, 'query-result', json);
  } catch (error) {
    const message = messageOf(error).slice(0, MAX_MESSAGE_LENGTH);
    connection.answerQuery(query.queryId, 'query-failure', JSON.stringify({ message }));
  }
}
