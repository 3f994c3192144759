/** The pipeline that every route of every API runs: authenticate, authorise, parse, handle, format the error. */
import { EngineError } from '../../../base/engine-error.ts';
import type { Unpack } from '../../../channels/http/content-encoding.ts';
import type { Scope } from '../../../engine/ports/scope.ts';
import type { Authenticate, Principal, Session } from './access.ts';
import type { Answer } from './answer.ts';
import { nothing, type Concerns } from './concerns.ts';
import type { Exchange } from './exchange.ts';
import { isOverload, isOverTenantLimit, type HeldRefusals } from './held-refusals.ts';
import { misplacedParameter } from './misplaced-parameter.ts';
import { isJsonObject, parseWith, type FieldError } from './parse-request.ts';
import { hasBody } from './read-body.ts';
import type { BodyReader, Call, Route } from './route.ts';
import { WORKER_HEADERS } from './security-headers.ts';

/** A request that has ended in an error. */
export interface Denial {
  /** The method and the route. */
  readonly action: string;
  readonly path: string;
  readonly params: unknown;
  readonly concerns: Concerns;
  /** The remote address of the connection. */
  readonly address: string | null;
  readonly principal: Principal | null;
  /** There is no call if the request lacked the credential or the role. */
  readonly call?: Call | undefined;
}

export interface Pipeline {
  readonly authenticate: Authenticate;
  /** Runs the route's handler, and writes the audit log around it. */
  readonly handle: (route: Route, call: Call, exchange: Exchange) => Promise<Answer>;
  /** Called for each error of an authorised request, with the worker id from its body. */
  readonly refused: (call: Call, workerId: unknown, error: unknown) => void;
  /** Gets each error before it is answered, and writes a refusal of access into the audit log. Never rejects. */
  readonly denied: (denial: Denial, error: unknown) => Promise<void>;
  readonly heldRefusals: HeldRefusals;
  /** Refusals at a tenant's limit are held even if the thread has time to spare, because that time belongs to other tenants. */
  readonly tenantRefusals: HeldRefusals;
  readonly maxPayloadBytes: number;
}

/** Runs a request through the pipeline. It never rejects, because any error becomes the response. */
export async function runRoute(
  pipeline: Pipeline,
  route: Route,
  params: Readonly<Record<string, unknown>>,
  exchange: Exchange,
): Promise<void> {
  const { authenticate, handle, refused, denied, heldRefusals, tenantRefusals, maxPayloadBytes } = pipeline;
  exchange.route = route.path;
  const isWorkerCall =
    route.isHot === true && route.method === 'POST' && exchange.request.headers.origin === undefined;
  if (isWorkerCall) exchange.commonHeaders = WORKER_HEADERS;
  let call: ExchangeCall | undefined;
  let session: Session | undefined;
  try {
    const found = authenticate(exchange.request, route);
    session = found instanceof Promise ? await found : found;
    call = new ExchangeCall(exchange, route, authenticate, session);
    if (route.query !== null) call.query = parseQuery(route.query, exchange.query);
    call.params = route.params.parse(params);
    if (route.body !== null) call.takeBody(route.body, await route.body.read(exchange, maxPayloadBytes));
    else if (route.refusedInBody !== undefined)
      await refuseInBody(route.refusedInBody, exchange, maxPayloadBytes);
    // The credential may be revoked while a body arrives or a fetch waits, so it is checked again after each.
    if (call.caller.hasEnded) await call.authenticateAgain();
    const answer = await handle(route, call, exchange);
    if (call.caller.hasEnded && answer.undelivered !== undefined)
      await call.authenticateAgain(answer.undelivered);
    await exchange.answer(answer);
  } catch (error) {
    if (call !== undefined) refused(call, call.workerId, error);
    const principal = session?.principal ?? null;
    await denied(
      { ...denialOf(exchange, route.path), params, concerns: route.concerns, principal, call },
      error,
    );
    const isTenants = isOverTenantLimit(error);
    if (isTenants || (isOverload(error) && isForSenders(route))) {
      call?.releaseBody();
      await (isTenants ? tenantRefusals : heldRefusals).hold(
        Number(exchange.request.headers['content-length']),
      );
    }
    await exchange.fail(error);
  } finally {
    exchange.releaseBody();
  }
}

export function denialOf({ request, path }: Exchange, route: string): Denial {
  const address = request.socket.remoteAddress ?? null;
  return {
    action: `${request.method ?? ''} ${route}`,
    path,
    params: null,
    concerns: nothing,
    address,
    principal: null,
  };
}

/** Whether the route takes incoming messages. `public` is the grant of a channel that authenticates its senders itself. */
function isForSenders({ grant }: Route): boolean {
  return grant === 'messages:send' || grant === 'public';
}

export function urlInvalid(): EngineError {
  return new EngineError('SUTRA.HTTP.URL_INVALID', 'the path has a percent escape that is not UTF-8');
}

/** @throws EngineError SUTRA.HTTP.URL_INVALID, SUTRA.HTTP.QUERY_INVALID */
export function parseQuery(schema: NonNullable<Route['query']>, query: string): unknown {
  return parseWith(schema, query === '' ? {} : queryValues(query), queryInvalid);
}

async function refuseInBody(names: readonly string[], exchange: Exchange, maxBytes: number): Promise<void> {
  if (!hasBody(exchange.request)) return;
  const refusal = await misplacedParameter(names, await exchange.readBody(maxBytes));
  if (refusal !== null) throw refusal;
}

function queryValues(query: string): Readonly<Record<string, string | string[]>> {
  try {
    // This throws for invalid percent-encoding, which URLSearchParams would silently replace.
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
  caller: Session;
  scope: Scope;
  params: unknown;
  query: unknown;
  body: unknown;
  sentBody: unknown;
  /** The worker's name as the body has it, whether or not it is valid. */
  workerId: unknown;
  readonly #exchange: Exchange;
  readonly #route: Route;
  readonly #authenticate: Authenticate;

  /** @throws EngineError unless the caller has the route's grant */
  constructor(exchange: Exchange, route: Route, authenticate: Authenticate, caller: Session) {
    caller.authorize(route.grant);
    this.#exchange = exchange;
    this.#route = route;
    this.#authenticate = authenticate;
    this.caller = caller;
    this.scope = caller.scope(route.grant);
  }

  get headers(): Call['headers'] {
    return this.#exchange.request.headers;
  }

  get rawQuery(): string {
    return this.#exchange.query;
  }

  get baseUrl(): string {
    return this.#exchange.baseUrl;
  }

  get signal(): AbortSignal {
    return this.caller.signalWith(this.#exchange.disconnected);
  }

  takeBody(reader: BodyReader<unknown>, decoded: unknown): void {
    const { workerField } = this.#route.concerns;
    if (workerField !== undefined && isJsonObject(decoded)) this.workerId = decoded[workerField];
    this.sentBody = decoded;
    this.body = reader.parse(decoded);
  }

  readBody(maxBytes: number, unpack?: Unpack): Promise<Buffer> {
    const body = this.#exchange.readBody(maxBytes, unpack);
    if (this.caller.principal === null) return body;
    return body.then(async (bytes) => {
      if (this.caller.hasEnded) await this.authenticateAgain();
      return bytes;
    });
  }

  releaseBody(): void {
    this.body = undefined;
    this.sentBody = undefined;
    this.#exchange.releaseBody();
  }

  /** Checks the credential again. @param giveBack undoes the handler's work if the caller is now refused */
  async authenticateAgain(giveBack?: () => Promise<void>): Promise<void> {
    try {
      this.caller = await this.#authenticate(this.#exchange.request, this.#route);
      this.caller.authorize(this.#route.grant);
      this.scope = this.caller.scope(this.#route.grant);
    } catch (error) {
      await giveBack?.();
      throw error;
    }
  }
}
