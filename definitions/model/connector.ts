/** `request` and `response` of an outbound HTTP channel: how a step's input becomes a REST call, and its response a result. */
import type { CompiledExpression } from '../feel.ts';

export const HTTP_METHODS = ['GET', 'POST', 'PUT', 'PATCH', 'DELETE', 'HEAD'] as const;

/** Written out, or computed from the step's input. */
export type Computed = string | CompiledExpression;

export type StatusRule =
  | { readonly kind: 'accept' | 'wait' | 'retry' | 'fail' }
  | { readonly kind: 'error'; readonly code: string; readonly variables: CompiledExpression | null };

export interface Connector {
  /** The channel's bind. */
  readonly base: string;
  readonly method: Computed;
  /** Follows the path of `base`. An expression's value is encoded; a string is not. */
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
  /** It stands for a connector in a model: `url` is absolute, and every response is text. With `isAnyHost`, `base` is never called. */
  readonly isOfModel?: true;
}

/** A delivery carries its method and URL among its headers, under names that no model can give a header. */
export const METHOD_HEADER = ':method';
export const URL_HEADER = ':url';
/** The bind from which the URL was made, if the channel has variables. */
export const BASE_HEADER = ':base';

/** These say "not now", so a rule for `4xx` does not cover them. */
const PASSING: ReadonlySet<number> = new Set([408, 425, 429]);

export function statusRuleOf({ statuses }: Connector, status: number): StatusRule {
  const own = statuses.get(String(status));
  if (own !== undefined) return own;
  if (PASSING.has(status)) return { kind: 'retry' };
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
