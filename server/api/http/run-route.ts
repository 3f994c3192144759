/** The pipeline that every route of every API runs: authenticate, authorise, parse, handle, format the error. */
import { EngineError } from '../../../base/engine-error.ts';
import type { Scope } from '../../../engine/ports/scope.ts';
import type { Authenticate, Caller } from './access.ts';
import type { Exchange } from './exchange.ts';
import { parseWith, type FieldError } from './parse-request.ts';
import type { Call, Route } from './route.ts';

export interface Pipeline {
  readonly authenticate: Authenticate;
  readonly maxPayloadBytes: number;
}

/** Never rejects: whatever is thrown becomes the answer. */
export async function runRoute(
  { authenticate, maxPayloadBytes }: Pipeline,
  route: Route,
  params: Readonly<Record<string, unknown>>,
  exchange: Exchange,
): Promise<void> {
  exchange.route = route.path;
  try {
    const caller = authenticate(exchange.request);
    caller.authorize(route.grant);
    const call = new ExchangeCall(exchange, caller, caller.scope(route.grant));
    if (route.query !== null) call.query = parseQuery(route.query, exchange.query);
    call.params = route.params.parse(params);
    if (route.body !== null) call.body = route.body.parse(await route.body.read(exchange, maxPayloadBytes));
    await exchange.answer(await route.handle(call));
  } catch (error) {
    await exchange.fail(error);
  } finally {
    exchange.releaseBody();
  }
}

export function urlInvalid(): EngineError {
  return new EngineError('SUTRA.HTTP.URL_INVALID', 'the path has a percent escape that is not UTF-8');
}

/** @throws EngineError SUTRA.HTTP.URL_INVALID, SUTRA.HTTP.QUERY_INVALID */
export function parseQuery(schema: NonNullable<Route['query']>, query: string): unknown {
  return parseWith(schema, query === '' ? {} : queryValues(query), queryInvalid);
}

function queryValues(query: string): Readonly<Record<string, string | string[]>> {
  try {
    // URLSearchParams would replace what it cannot decode.
    decodeURIComponent(query);
  } catch {
    throw urlInvalid();
  }
  const values = new Map<string, string | string[]>();
  for (const [name, value] of new URLSearchParams(query)) {
    const before = values.get(name);
    if (Array.isArray(before)) before.push(value);
    else values.set(name, before === undefined ? value : [before, value]);
  }
  return Object.fromEntries(values);
}

function queryInvalid({ field, reason }: FieldError): EngineError {
  return new EngineError('SUTRA.HTTP.QUERY_INVALID', `query parameter ${JSON.stringify(field)} ${reason}`, {
    attributes: { parameter: field },
  });
}

class ExchangeCall implements Call {
  readonly caller: Caller;
  readonly scope: Scope;
  params: unknown;
  query: unknown;
  body: unknown;
  readonly #exchange: Exchange;

  constructor(exchange: Exchange, caller: Caller, scope: Scope) {
    this.#exchange = exchange;
    this.caller = caller;
    this.scope = scope;
  }

  get headers(): Call['headers'] {
    return this.#exchange.request.headers;
  }

  get signal(): AbortSignal {
    return this.#exchange.disconnected;
  }

  readBody(maxBytes: number): Promise<Buffer> {
    return this.#exchange.readBody(maxBytes);
  }
}
