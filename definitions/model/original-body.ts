/** In the original package format, an element has no expression for its body. It sends the values of certain variables. */
import { parseExactJsonText } from '../data/values/exact-json.ts';
import { isContext, ownProperty, type Value } from '../data/values/value.ts';
import { compileExpression, type CompiledExpression, type VariableLookup } from '../feel.ts';

const REPLY_NAMES = ['responseBody', 'responseObject'];
export const REQUEST_NAMES = ['requestBody', ...REPLY_NAMES];

/** A call's output mapping reads the answer under this name, which no variable can have. */
export const ANSWER = 'message:payload';

function firstOf(names: readonly string[], lookup: VariableLookup): Value {
  return names.map((name) => lookup(name) ?? null).find((value) => value !== null) ?? null;
}

export function originalBody(names: readonly string[], lookup: VariableLookup): Value {
  const payload = lookup('payload');
  return firstOf(names, lookup) ?? (isContext(payload) ? ownProperty(payload, 'body') : null) ?? '';
}

/** Builds the expression for a send's body. Its text only tells lint and the marks of secrets which names it reads. */
export function sendBody(): CompiledExpression {
  return {
    ...compileExpression(`[${REPLY_NAMES.join()}, payload.body]`),
    evaluate: (lookup) => originalBody(REPLY_NAMES, lookup),
  };
}

export function replyBody(): CompiledExpression {
  return {
    ...compileExpression(`[${REPLY_NAMES.join()}]`),
    evaluate: (lookup) => firstOf(REPLY_NAMES, lookup),
  };
}

interface Content {
  readonly contentType: string | null;
  readonly body: Value;
}

/** Keeps a string body from being quoted as JSON. If it has no content type, the type is guessed from the string. */
export function verbatim({ contentType, body }: Content): Content {
  if (typeof body !== 'string' || !/^[^;]*[/+]json\s*(?:;|$)/i.test(contentType ?? '/json'))
    return { contentType, body };
  const parsed = contentType !== null || /^\s*[[{]/.test(body) ? parseExactJsonText(body) : null;
  if (parsed?.ok === true) return { contentType, body: parsed.value as Value };
  return { contentType: /^\s*</.test(body) ? 'application/xml' : 'text/plain; charset=utf-8', body };
}
