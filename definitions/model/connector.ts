/** `request` and `response` of an outbound HTTP channel: how a step's input becomes a REST call, and its response a result. */
import type { CompiledExpression } from '../feel.ts';

export const HTTP_METHODS = ['GET', 'POST', 'PUT', 'PATCH', 'DELETE', 'HEAD'] as const;

/** A request with one of these methods has no effect. Source: RFC 9110, 9.2.1. */
export const READING_METHODS: readonly string[] = ['GET', 'HEAD'];

/** A method that an expression computes may have an effect, so it does not count as reading. */
export function onlyReads(connector: Connector | undefined): boolean {
  return READING_METHODS.some((each) => each === connector?.method);
}

/** Stripe promises to keep an idempotency key for this long, and many services follow it. */
export const DEFAULT_KEY_LIFETIME_MS = 24 * 3_600_000;

/** Returns the lifetime of a request's key on a channel without `key-lifetime`, or undefined if it has no limit. */
export function defaultKeyLifetimeMs(isCall: boolean): number | undefined {
  return isCall ? DEFAULT_KEY_LIFETIME_MS : undefined;
}

/** A value is either a literal or an expression over the step's input. */
export type Computed = string | CompiledExpression;

export type StatusRule =
  | { readonly kind: 'accept' | 'wait' | 'retry' | 'fail' }
  | { readonly kind: 'error'; readonly code: string; readonly variables: CompiledExpression | null };

/** Among the statuses, this key stands for an accepted 2xx without a body. */
export const EMPTY_SUCCESS = 'empty';

export interface Connector {
  /** The base URL is the channel's `bind`. */
  readonly base: string;
  readonly method: Computed;
  /** These parts are appended to the path of `base`. An expression's value is URL-encoded; a string is not. */
  readonly path: readonly Computed[];
  /** A whole URL, in place of `path`. */
  readonly url: CompiledExpression | null;
  /** `url` may leave `base`. Such a channel has no `auth`. */
  readonly isAnyHost: boolean;
  readonly query: ReadonlyMap<string, Computed>;
  readonly headers: ReadonlyMap<string, Computed>;
  /** With null, the body is the input itself, if the method takes one. */
  readonly body: CompiledExpression | null;
  readonly contentType: string | null;
  /** With null, the result is the response's body. */
  readonly result: CompiledExpression | null;
  /** A key is a status, such as `404`, or a class, such as `4xx`. */
  readonly statuses: ReadonlyMap<string, StatusRule>;
  /** The channel replaces a model's connector: `url` is absolute, and responses are text. With `isAnyHost`, `base` is unused. */
  readonly isOfModel?: true;
}

/** A delivery carries its method and URL among its headers, under names that no model can give a header. */
export const METHOD_HEADER = ':method';
export const URL_HEADER = ':url';
/** If the channel uses environment variables, this header has the `bind` from which the URL was built. */
export const BASE_HEADER = ':base';

/** These statuses are temporary refusals, so a rule for `4xx` does not cover them. */
const TEMPORARY_STATUSES: ReadonlySet<number> = new Set([408, 425, 429]);

export function statusRuleOf({ statuses }: Connector, status: number): StatusRule {
  const own = statuses.get(String(status));
  if (own !== undefined) return own;
  if (TEMPORARY_STATUSES.has(status)) return { kind: 'retry' };
  const usual = status < 300 ? 'accept' : status < 500 ? 'fail' : 'retry';
  return statuses.get(`${Math.floor(status / 100)}xx`) ?? { kind: usual };
}

export function requestExpressionsOf({
  method,
  path,
  url,
  query,
  headers,
  body,
}: Connector): readonly CompiledExpression[] {
  return [method, ...path, url, ...query.values(), ...headers.values(), body].filter(
    (part) => part !== null && typeof part !== 'string',
  );
}
