/**
 * With `stable-keys`, the engine's own key carries a second one, which alone leaves the engine. For example, a task is stored under
 * `<instance id>:12.call-40~c0k3…`, and its worker sees `<instance id>:c0k3…`. Both end with `.<attempt>` from a call's second attempt on.
 *
 * The engine's part names the stored loop run and the called instance, whose numbers depend on the order of answers.
 */

/** With a UUID, a colon, a letter and an attempt of nine digits, a key then has 64 characters. */
export const PLACE_LENGTH = 16;

/** The letter is `c` for a call, and `s` for a message that expects no answer. */
export const STABLE_PART = `[cs][0-9a-z]{${PLACE_LENGTH}}`;

const ENDING = String.raw`${STABLE_PART}(?:\.\d+)?`;
const STORED_KEY = new RegExp(
  String.raw`^([\w-]+:)(?:\d+\.)?(?:in\d+-)?(?:call-|canceling-)?\d+~(${ENDING})$`,
);
const STABLE_KEY = new RegExp(String.raw`^[\w-]+:(${ENDING})$`);

/** Returns the idempotency key that workers, services and operators see. Without `stable-keys` that is the stored one. */
export function publicKeyOf(key: string): string {
  return key.includes('~') ? key.replace(STORED_KEY, '$1$2') : key;
}

export function withPublicKey<Row extends { readonly idempotencyKey: string }>(row: Row): Row {
  const idempotencyKey = publicKeyOf(row.idempotencyKey);
  return idempotencyKey === row.idempotencyKey ? row : { ...row, idempotencyKey };
}

/** Tells what a stable key in its public form belongs to. Returns null for any other string. */
export function kindOfStableKey(key: string): 'call' | 'send' | null {
  const ending = STABLE_KEY.exec(key)?.[1];
  if (ending === undefined) return null;
  return ending.startsWith('c') ? 'call' : 'send';
}

/** Whether a key of an instance, in either form, is that of a call. */
export function isKeyOfCall(key: string): boolean {
  return key.includes('call-') || kindOfStableKey(key) === 'call';
}

const ATTEMPT_OF_KEY = /\.([1-9]\d*)$/;

/** Returns the idempotency key of the given attempt, from the key of any attempt of the same call. */
export function keyOfAttempt(key: string, attempt: number): string {
  const first = key.replace(ATTEMPT_OF_KEY, '');
  return attempt === 1 ? first : `${first}.${attempt}`;
}

export function attemptOfKey(key: string): number {
  return Number(ATTEMPT_OF_KEY.exec(key)?.[1] ?? 1);
}
