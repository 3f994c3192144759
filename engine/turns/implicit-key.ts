/**
 * Implicit correlation keys: the idempotency keys of calls and sends, which an answer echoes.
 * `<instance id>:[<part id>.]<sequence>` of a send, `<instance id>:[<part id>.]call-<sequence>[.<attempt>]` of a call.
 * In a called instance, `in<call id>-` follows the part. The public form of a stable key names only the instance (core/keys/public-key.ts).
 */
import { STABLE_PART } from '../core/keys/public-key.ts';
import { MAX_PART_ID } from '../store/instances/parts.ts';

const UUID = '[0-9a-f]{8}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{12}';
const SEQUENCE = String.raw`\d{1,16}(?:~${STABLE_PART})?`;
const ATTEMPT = String.raw`(?:\.[1-9]\d{0,8})?`;
const STORED = String.raw`(?:(\d{1,10})\.)?(?:in\d{1,10}-)?(?:${SEQUENCE}|call-${SEQUENCE}${ATTEMPT})`;
const implicitKey = new RegExp(`^(${UUID}):(?:${STORED}|${STABLE_PART}${ATTEMPT})$`);

/** The instance that the key names, or null. */
export function instanceOfKey(key: string): string | null {
  return implicitKey.exec(key)?.[1] ?? null;
}

/** Returns the part of the snapshot from which the key's call or send came, or null. */
export function partOfKey(key: string): number | null {
  if (!key.includes('.')) return null;
  const digits = implicitKey.exec(key)?.[2];
  const partId = digits === undefined ? null : Number(digits);
  return partId !== null && partId <= MAX_PART_ID ? partId : null;
}

/** Returns the called instance in which the key's call or send was made, or 0 for the root instance. */
export function callOfKey(key: string): number {
  return Number(/^[-0-9a-f]{36}:[0-9.]*in([0-9]{1,10})-/.exec(key)?.[1] ?? 0);
}
