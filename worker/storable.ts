/** Makes text from outside, such as a tool's output, fit for a result or a message. */

/** With the flag `u`, a surrogate matches only if it is not part of a pair. */
const UNSTORABLE = /[\0\p{Surrogate}]/gu;

/**
 * Replaces each NUL and each half of a surrogate pair with U+FFFD, in all strings and keys of a JSON value. The engine refuses
 * those characters, because PostgreSQL cannot store them. Instances of classes are left as they are.
 */
export function replaceUnstorable<Value>(value: Value): Value {
  return replaced(value) as Value;
}

function replaced(value: unknown): unknown {
  if (typeof value === 'string') return value.replace(UNSTORABLE, '\ufffd');
  if (Array.isArray(value)) return value.map(replaced);
  if (typeof value !== 'object' || value === null || !isPlain(value)) return value;
  return Object.fromEntries(Object.entries(value).map(([key, inner]) => [replaced(key), replaced(inner)]));
}

/** It does not compare with `Object.prototype`, which differs in a sandbox such as Jest's. */
function isPlain(value: object): boolean {
  const prototype: unknown = Object.getPrototypeOf(value);
  return prototype === null || Object.getPrototypeOf(prototype) === null;
}
