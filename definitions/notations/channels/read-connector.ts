/** Reads `request` and `response` of an outbound HTTP channel. */
import { isMap, isScalar } from 'yaml';
import { quoteText } from '../../../base/quote-text.ts';
import { compileExpression, FeelSyntaxError, type CompiledExpression } from '../../feel.ts';
import { checkExpression } from '../../feel/check/check-expression.ts';
import { anyType } from '../../feel/check/static-type.ts';
import { HTTP_METHODS, type Computed, type Connector, type StatusRule } from '../../model/connector.ts';
import type { YamlEntry } from '../yaml/reader.ts';
import { HEADER_NAME } from './auth.ts';

export const responseKeys = ['result', 'statuses'];
export const requestKeys = ['method', 'path', 'url', 'any-host', 'query', 'headers', 'body', 'content-type'];
const INVALID = 'SUTRA.CHANNELS.VALUE_INVALID';
const MISPLACED = 'SUTRA.CHANNELS.KEY_NOT_APPLICABLE';
/** The engine sets these headers itself, and would drop a channel's values for them. */
const OWN_HEADERS =
  /^(?:content-(?:type|length|encoding)|host|idempotency-key|user-agent|connection|transfer-encoding|sutra-park-.*)$/i;
const MAX_CODE_LENGTH = 255;

/** Returns null if the channel has neither `request` nor `response`. */
export function readConnector(channel: YamlEntry, base: string): Connector | null {
  if (!channel.has('request') && !channel.has('response')) return null;
  const request = channel.entry('request', 'request');
  const response = channel.entry('response', 'response');
  response?.refuseUnknownKeys(responseKeys);
  if (/[{}]/.test(base))
    channel.error(
      'SUTRA.CHANNELS.BIND_INVALID',
      'the bind is not computed; put {…} into path of request',
      'bind',
    );
  const connector: Connector = {
    base,
    method: request === undefined ? 'POST' : readMethod(request),
    path: request === undefined ? [] : readPath(request),
    url: request?.expression('url') ?? null,
    isAnyHost: request?.boolean('any-host') ?? false,
    query: readValues(request?.entry('query', 'query')),
    headers: readHeaders(request?.entry('headers', 'headers')),
    body: request?.expression('body') ?? null,
    contentType: request?.text('content-type') ?? null,
    result: response === undefined ? null : readOverResponse(response, 'result'),
    statuses: response === undefined ? new Map() : readStatuses(response),
  };
  if (request !== undefined) checkRequest(request, connector, channel.has('auth'));
  return connector;
}

function checkRequest(
  request: YamlEntry,
  { method, isAnyHost, contentType }: Connector,
  hasAuth: boolean,
): void {
  request.refuseUnknownKeys(requestKeys);
  const refuse = (isWrong: boolean, key: string, reason: string): void => {
    if (isWrong && request.has(key)) request.error(MISPLACED, `${key} of request ${reason}`, key);
  };
  refuse(request.has('path'), 'url', 'replaces path; write one of them');
  refuse(method === 'GET' || method === 'HEAD', 'body', 'cannot be sent with this method');
  refuse(!request.has('url'), 'any-host', 'needs a computed url');
  refuse(
    isAnyHost && hasAuth,
    'any-host',
    "would send the channel's credentials to whatever host the data names; remove auth",
  );
  if (contentType !== null && !/^[\w.+-]+\/[\w.+-]+(?: *;[ -~]*)?$/.test(contentType))
    request.error(
      INVALID,
      'content-type of request must be a media type such as application/json',
      'content-type',
    );
}

function readMethod(request: YamlEntry): Computed {
  return (
    (isExpression(request, 'method')
      ? request.expression('method')
      : request.choice('method', HTTP_METHODS)) ?? 'POST'
  );
}

function isExpression(entry: YamlEntry, key: string): boolean {
  const node = entry.node(key);
  return isScalar(node) && typeof node.value === 'string' && node.value.startsWith('=');
}

/** Splits a request's path into literal parts and expressions. `/orders/{order.id}/items` has three parts. */
function readPath(request: YamlEntry): readonly Computed[] {
  const text = request.text('path');
  if (text === undefined) return [];
  const plain = text.replaceAll(/\{[^{}]*\}/g, 'x');
  if (
    !/^\/(?:[\w\-.~!$&'()*+,;=:@/]|%[0-9A-Fa-f]{2})*$/.test(plain) ||
    /\/(?:\.|%2e){1,2}(?:\/|$)/i.test(plain)
  ) {
    request.error(
      INVALID,
      'path of request must be segments such as /orders/{orderId}; parameters go into query',
      'path',
    );
    return [];
  }
  try {
    return text
      .split(/\{([^{}]*)\}/)
      .map((part, index) => (index % 2 === 0 ? part : compileExpression(part)));
  } catch (error) {
    if (!(error instanceof FeelSyntaxError)) throw error;
    request.error(error.code, `path of request: ${error.message}`, 'path');
    return [];
  }
}

/** A value is an expression after `=`, and otherwise the text as written, so that `007` and `1.0` stay as they are. */
export function readValues(entry: YamlEntry | undefined): ReadonlyMap<string, Computed> {
  const values = new Map<string, Computed>();
  if (entry === undefined) return values;
  for (const name of entry.keys()) {
    const node = entry.node(name);
    const written = isScalar(node) && node.value !== null ? node.source : undefined;
    const value = isExpression(entry, name) ? entry.expression(name) : (written ?? entry.text(name));
    if (value !== undefined) values.set(name, value);
  }
  return values;
}

function readHeaders(entry: YamlEntry | undefined): ReadonlyMap<string, Computed> {
  const headers = readValues(entry);
  for (const [name, value] of headers) {
    if (!HEADER_NAME.test(name)) entry?.error(INVALID, `${quoteText(name)} is not a header name`, name);
    else if (OWN_HEADERS.test(name))
      entry?.error(MISPLACED, `the engine sets the header ${name} itself`, name);
    else if (/^(?:authorization|x-api-key)$/i.test(name) && typeof value === 'string')
      entry?.error(
        'SUTRA.CHANNELS.SECRET_LITERAL',
        `the header ${name} holds a secret; use auth with a reference`,
        name,
      );
  }
  return headers;
}

function readStatuses(response: YamlEntry): ReadonlyMap<string, StatusRule> {
  const node = response.node('statuses');
  // Numeric keys are converted to strings, because `YamlEntry` takes only strings and authors do not quote a status.
  for (const { key } of isMap(node) ? node.items : [])
    if (isScalar(key) && typeof key.value === 'number') key.value = key.source;
  const entry = response.entry('statuses', 'statuses');
  const rules = new Map<string, StatusRule>();
  if (entry === undefined) return rules;
  for (const status of entry.keys()) {
    if (!/^[2-5](?:\d\d|xx)$/.test(status))
      entry.file.error(
        INVALID,
        `${quoteText(status)} is no status from 200 to 599, and no class such as 4xx`,
        entry.keyAt(status),
      );
    const rule = readRule(entry, status);
    if (rule !== null) rules.set(status, rule);
  }
  return rules;
}

function readRule(statuses: YamlEntry, status: string): StatusRule | null {
  const entry = isMap(statuses.node(status)) ? statuses.entry(status, `status ${status}`) : undefined;
  if (entry === undefined) {
    const kind = statuses.choice(status, ['accept', 'wait', 'retry', 'fail'] as const);
    return kind === undefined ? null : { kind };
  }
  entry.refuseUnknownKeys(['error', 'variables']);
  if (!entry.has('error')) entry.missing('error');
  const code = entry.text('error');
  if (code?.trim() === '' || (code?.length ?? 0) > MAX_CODE_LENGTH)
    entry.error(
      INVALID,
      `error of status ${status} must be a code of 1 to ${MAX_CODE_LENGTH} characters`,
      'error',
    );
  return code === undefined ? null : { kind: 'error', code, variables: readOverResponse(entry, 'variables') };
}

const RESPONSE_NAMES = new Map(['status', 'header', 'body'].map((name) => [name, anyType]));

function readOverResponse(entry: YamlEntry, key: string): CompiledExpression | null {
  const expression = entry.expression(key);
  if (expression === undefined) return null;
  const { findings } = checkExpression(expression.tree, { names: RESPONSE_NAMES, unknownNames: 'error' });
  for (const { code, from, to } of findings) {
    if (code !== 'SUTRA.FEEL.NAME_UNKNOWN') continue;
    const message = `${key} of ${entry.what} names ${quoteText(expression.text.slice(from, to))}; it sees only status, header and body`;
    entry.file.error(INVALID, message, entry.placeInExpression(key, expression, from));
  }
  return expression;
}
