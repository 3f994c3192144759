/**
 * Makes the HTTP request of a connector from a step's input. It is made once, in the turn, so every attempt to deliver it
 * sends the same bytes, and a value that cannot be sent fails the element, where an operator can correct it.
 *
 * - A value stays a value. It cannot add a path segment, a parameter or a header, or change the host.
 * - A failure names the part of the request, never its value.
 */
import { isContext, ownProperty, type Value } from '../../../definitions/data/values/value.ts';
import type { CompiledExpression, VariableLookup } from '../../../definitions/feel.ts';
import { builtinsOf } from '../../../definitions/feel/dialect.ts';
import {
  BASE_HEADER,
  HTTP_METHODS,
  METHOD_HEADER,
  URL_HEADER,
  type Computed,
  type Connector,
} from '../../../definitions/model/connector.ts';
import type { ChannelDefinition } from '../../../definitions/model/package-model.ts';
import { isUnder } from '../../../definitions/notations/channels/bind.ts';
import { sentValue } from '../messages/sent-value.ts';
import type { SendEffect } from '../state/effect.ts';
import { ElementFailure } from '../state/element-failure.ts';
import type { LiveScope } from '../state/live-state.ts';
import type { Step } from '../state/step.ts';
import { evaluateOver, headerText, headerValue, kindOf, siteOf } from './evaluate.ts';

/** Many servers refuse a longer request line. */
export const MAX_URL_LENGTH = 8_000;

export type OutgoingMessage = Pick<SendEffect, 'headers' | 'contentType' | 'body'>;
type Compute = (part: Computed) => Value;

/** The step that makes a message, or the engine for the notice of an incident. */
export interface Author {
  readonly isOfOtherEngine: boolean;
  /** @throws ElementFailure */
  evaluate(expression: CompiledExpression, find: VariableLookup): Value;
  /** Prepares a value that leaves the engine. */
  sent(value: Value): Value;
}

export function authorAt(step: Step, scope: LiveScope): Author {
  const site = siteOf(scope, (step.running ?? scope).elementId);
  return {
    isOfOtherEngine: scope.graph.rules.isOfOtherEngine,
    evaluate: (expression, find) => evaluateOver(step, site, expression, find),
    sent: (value) => sentValue(step, site, value),
  };
}

/** A channel's expressions see the fields of the step's input, and `payload` for all of it. An absent field is a plain null. */
export function computeOver(author: Author, input: Value): Compute {
  const find = (name: string): Value | undefined => {
    const own = isContext(input) ? ownProperty(input, name) : undefined;
    if (own !== undefined) return own;
    if (name === 'payload') return input;
    return builtinsOf.standard.has(name) || author.isOfOtherEngine ? undefined : null;
  };
  return (part) => (typeof part === 'string' ? part : author.evaluate(part, find));
}

/** @param given the message that the step would send to a channel without a connector @throws ElementFailure */
export function connectorRequest(
  author: Author,
  connector: Connector,
  given: OutgoingMessage,
  { variables, unresolved }: Pick<ChannelDefinition, 'variables' | 'unresolved'>,
): OutgoingMessage {
  // A channel with unresolved settings has placeholder values, which must not be stored with the request.
  if (unresolved !== undefined) throw invalid(unresolved);
  const input = given.body;
  const computeValue = computeOver(author, input);
  const compute: Compute = (part) => author.sent(computeValue(part));
  const named = compute(connector.method);
  const method = HTTP_METHODS.find((each) => typeof named === 'string' && each === named.toUpperCase());
  if (method === undefined) throw invalid(`the method is none of ${HTTP_METHODS.join(', ')}`);
  const own = [...connector.headers].flatMap(([name, part]) => {
    const value = compute(part);
    return value === null ? [] : [[name, headerValue(name, value)] as const];
  });
  // The step's own headers override the connector's.
  const all = [...own, ...Object.entries(given.headers)].map(
    ([name, value]) => [name.toLowerCase(), value] as const,
  );
  const headers = {
    [METHOD_HEADER]: method,
    [URL_HEADER]: urlOf(connector, compute),
    ...(variables && { [BASE_HEADER]: connector.base }),
    ...Object.fromEntries(all),
  };
  const hasBody = method !== 'GET' && method !== 'HEAD' && (method !== 'DELETE' || connector.body !== null);
  if (!hasBody) return { headers, contentType: 'text/plain', body: '' };
  const contentType = connector.contentType ?? given.contentType ?? 'application/json';
  const body = connector.body === null ? input : compute(connector.body);
  return { headers, contentType, body };
}

function urlOf(connector: Connector, compute: Compute): string {
  const base = new URL(connector.base);
  const url = connector.url === null ? base : computedUrl(connector, compute(connector.url), base);
  if (connector.path.length > 0) {
    const path = connector.path
      .map((part) => (typeof part === 'string' ? part : segmentOf(part, compute(part))))
      .join('');
    // Encoding does not help here: `%2e%2e` means `..` too.
    if (/\/\.{1,2}(?:\/|$)/.test(path)) throw invalid('a segment of the path is "." or ".."');
    url.pathname = url.pathname.replace(/\/$/, '') + path;
  }
  const query = encodeQuery([...connector.query].map(([name, part]) => [name, compute(part)]));
  if (query !== '') url.search = url.search === '' ? query : `${url.search}&${query}`;
  if (url.href.length <= MAX_URL_LENGTH) return url.href;
  throw invalid(`the URL has ${url.href.length} characters; the limit is ${MAX_URL_LENGTH}`);
}

function computedUrl({ isAnyHost, isOfModel }: Connector, value: Value, base: URL): URL {
  const url =
    typeof value === 'string' && value !== '' && URL.canParse(value, isOfModel ? undefined : base.href)
      ? new URL(value, base)
      : null;
  if (url === null || !/^https?:$/.test(url.protocol) || url.username !== '' || url.password !== '')
    throw invalid('the url is not an http or https URL without credentials');
  if (!isAnyHost && !isUnder(url, base)) throw invalid("the url is not under the channel's bind");
  url.hash = '';
  return url;
}

function segmentOf({ text: expression }: CompiledExpression, value: Value): string {
  const text = headerText(value);
  if (text !== null && text !== '') return encode(text);
  throw invalid(
    `{${expression}} of the path is ${text === '' ? 'empty' : value === null ? 'null' : `a ${kindOf(value)}`}`,
  );
}

/** Encodes a query string. A null value is left out, and a list gives one parameter for each item. */
function encodeQuery(fields: readonly (readonly [string, Value])[]): string {
  const pairs = fields.flatMap(([name, value]) =>
    (Array.isArray(value) ? (value as readonly Value[]) : [value]).flatMap((item) => {
      const text = headerText(item);
      if (text === null && item !== null)
        throw invalid(`the query parameter ${name} holds a ${kindOf(item)}`);
      return text === null ? [] : [`${encode(name)}=${encode(text)}`];
    }),
  );
  return pairs.join('&');
}

function encode(text: string): string {
  return encodeURIComponent(text.toWellFormed());
}

function invalid(reason: string): ElementFailure {
  return new ElementFailure('SUTRA.CORE.HTTP_REQUEST_INVALID', `the HTTP request cannot be made: ${reason}`);
}
