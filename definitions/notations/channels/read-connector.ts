/** Reads `request` and `response` of an outbound HTTP channel. */
import { isMap, isScalar } from 'yaml';
import { quoteText } from '../../../base/quote-text.ts';
import { compileExpression, FeelSyntaxError } from '../../feel.ts';
import { checkExpression } from '../../feel/check/check-expression.ts';
import { anyType } from '../../feel/check/static-type.ts';
import {
  EMPTY_SUCCESS,
  HTTP_METHODS,
  type Computed,
  type Connector,
  type StatusRule,
} from '../../model/connector.ts';
import { filledForm, form, optional, required } from '../yaml/forms.ts';
import { checked, either, mapOf, mapped, shortOrLong, type Kind, type KindValue } from '../yaml/kinds.ts';
import { choice, expression, flag, matching, placeInExpression, text } from '../yaml/scalars.ts';
import { computed, formula, HEADER_NAME, isExpression, NOT_APPLICABLE, withVariables } from './kinds.ts';

/** The engine sets these headers itself, and would drop a channel's values for them. */
const OWN_HEADERS =
  /^(?:content-(?:type|length|encoding)|host|idempotency-key|user-agent|connection|transfer-encoding|sutra-park-.*)$/i;
const MAX_CODE_LENGTH = 255;

/** Splits a request's path into literal parts and expressions. `/orders/{order.id}/items` has three parts. */
const path = mapped(text, (written, value): readonly Computed[] | null => {
  const plain = written.replaceAll(/\{[^{}]*\}/g, 'x');
  if (
    !/^\/(?:[\w\-.~!$&'()*+,;=:@/]|%[0-9A-Fa-f]{2})*$/.test(plain) ||
    /\/(?:\.|%2e){1,2}(?:\/|$)/i.test(plain)
  )
    return value.invalid(
      'path of request must be segments such as /orders/{orderId}; parameters go into query',
    );
  try {
    return written
      .split(/\{([^{}]*)\}/)
      .map((part, index) => (index % 2 === 0 ? part : compileExpression(part)));
  } catch (error) {
    if (!(error instanceof FeelSyntaxError)) throw error;
    return value.error(error.code, `path of request: ${error.message}`);
  }
});

const header = mapped(withVariables(computed), (read, value) => {
  const { key: name } = value;
  if (!HEADER_NAME.test(name)) return value.invalid(`${quoteText(name)} is not a header name`);
  if (OWN_HEADERS.test(name)) return value.error(NOT_APPLICABLE, `the engine sets the header ${name} itself`);
  if (!/^(?:authorization|x-api-key)$/i.test(name) || typeof read !== 'string') return read;
  return value.error(
    'SUTRA.CHANNELS.SECRET_LITERAL',
    `the header ${name} holds a secret; use auth with a reference`,
  );
});

const mediaType = matching(
  /^[\w.+-]+\/[\w.+-]+(?: *;[ -~]*)?$/,
  'content-type of request must be a media type such as application/json',
);

export const request = filledForm({
  method: optional(either(isExpression, formula, choice(HTTP_METHODS)), 'The method. Default: `POST`.'),
  path: optional(path, 'The path below `bind`, with expressions in braces.'),
  url: optional(expression, 'The whole URL, in place of `path`.'),
  'any-host': optional(flag, 'Whether `url` may lead away from `bind`.'),
  query: optional(mapOf(withVariables(computed)), 'The parameters of the query.'),
  headers: optional(mapOf(header), 'Further headers.'),
  body: optional(expression, "The body. Default: the step's input."),
  'content-type': optional(mediaType, 'The content type of the body.'),
});

const RESPONSE_NAMES = new Map(['status', 'header', 'body'].map((name) => [name, anyType]));

const overResponse = mapped(expression, (read, value) => {
  const { findings } = checkExpression(read.tree, { names: RESPONSE_NAMES, unknownNames: 'error' });
  for (const { from, to } of findings.filter(({ code }) => code === 'SUTRA.FEEL.NAME_UNKNOWN')) {
    const message = `${value.what} names ${quoteText(read.text.slice(from, to))}; it sees only status, header and body`;
    value.invalid(message, placeInExpression(value, read, from));
  }
  return read;
});

const errorCode = checked(text, (code, { what }) =>
  code.trim() === '' || code.length > MAX_CODE_LENGTH
    ? `${what} must be a code of 1 to ${MAX_CODE_LENGTH} characters`
    : null,
);

const errorForm = form(
  {
    error: required(errorCode, 'The status throws the BPMN error with this code.'),
    variables: optional(overResponse, 'The variables that come with the error.'),
  },
  { describe: ({ key }) => `status ${key}` },
);

const anyRule = shortOrLong(
  mapped(choice(['accept', 'wait', 'retry', 'fail']), (kind): StatusRule => ({ kind })),
  mapped(errorForm, ({ error, variables }): StatusRule => ({ kind: 'error', code: error, variables })),
);

const statusRule = mapped(anyRule, (rule, value) => {
  if (value.key === EMPTY_SUCCESS)
    return rule.kind === 'wait' ? rule : value.invalid(`${EMPTY_SUCCESS} takes only the rule wait`);
  if (/^[2-5](?:\d\d|xx)$/.test(value.key)) return rule;
  const message = `${quoteText(value.key)} is no status from 200 to 599, and no class such as 4xx`;
  return value.invalid(message, value.file.place(value.keyOffset));
});

const rules = mapOf(statusRule);

const statuses: Kind<ReadonlyMap<string, StatusRule>> = {
  ...rules,
  read: (value) => {
    // Numeric keys are converted to strings, because a mapping takes only strings and authors do not quote a status.
    for (const { key } of isMap(value.node) ? value.node.items : [])
      if (isScalar(key) && typeof key.value === 'number') key.value = key.source;
    return rules.read(value, null);
  },
};

export const response = form({
  result: optional(
    overResponse,
    'The result, computed from `status`, `header` and `body`. Default: the body.',
  ),
  statuses: optional(
    statuses,
    'What a status, such as `404`, or a class, such as `4xx`, leads to. With `empty: wait`, a 2xx without a body completes no call.',
  ),
});

export function connectorOf(
  base: string,
  sent: KindValue<typeof request> | null,
  received: KindValue<typeof response> | null,
  hasAuth: boolean,
): Connector {
  const values = sent?.values;
  if (sent !== null) checkRequest(sent, hasAuth);
  return {
    base,
    method: values?.method ?? 'POST',
    path: values?.path ?? [],
    url: values?.url ?? null,
    isAnyHost: values?.['any-host'] ?? false,
    query: values?.query ?? new Map(),
    headers: values?.headers ?? new Map(),
    body: values?.body ?? null,
    contentType: values?.['content-type'] ?? null,
    result: received?.result ?? null,
    statuses: received?.statuses ?? new Map(),
  };
}

function checkRequest(entry: KindValue<typeof request>, hasAuth: boolean): void {
  const { method, 'any-host': isAnyHost } = entry.values;
  if (entry.has('path')) entry.refuse('url', 'of request replaces path; write one of them');
  if (method === 'GET' || method === 'HEAD')
    entry.refuse('body', 'of request cannot be sent with this method');
  if (!entry.has('url')) entry.refuse('any-host', 'of request needs a computed url');
  if (isAnyHost === true && hasAuth)
    entry.refuse(
      'any-host',
      "of request would send the channel's credentials to whatever host the data names; remove auth",
    );
}
