/**
 * Compares a request with the first one that had its sender's idempotency key. See "Idempotency keys" in docs/reference/packages.md.
 *
 * K1 The digest is of the decoded value, so key order, white space and the spelling of numbers do not count.
 * K2 Whoever reads a digest can test guesses against it. So hidden values are left out before it is computed.
 * K3 A stored digest names what it has left out, and a repeat is digested in the same way, whatever has been deployed since.
 */
import { createHash } from 'node:crypto';
import { EngineError } from '../../base/engine-error.ts';
import { toPlainJson } from '../../definitions/data/values/plain-json.ts';
import { isContext, type Value } from '../../definitions/data/values/value.ts';
import type { HiddenFields } from '../deployments/hidden-inputs.ts';
import type { KeyWarning } from '../ports/transport.ts';

export interface KeyedValue {
  /** It salts the digest, so that equal bodies under different keys do not look alike. */
  readonly key: string;
  readonly value: Value;
  /** The message's type, or the elements at which an instance starts. It is never hidden. */
  readonly label: string | null;
  /** This deployment has decoded the value, and another might read the same bytes differently. It is absent for JSON. */
  readonly readBy?: string | undefined;
}

export interface KeyContent extends KeyedValue {
  /** This text is stored with the key. */
  readonly digest: string;
  /** Other content is refused. Otherwise it only gets a warning. */
  readonly isStrict: boolean;
}

interface DigestTerms extends Pick<KeyedValue, 'readBy'> {
  readonly omitted?: HiddenFields | undefined;
}

/** A digest begins with 128 bits in base64url. Its terms follow as JSON, if it has any. */
const HASH_BYTES = 16;
const HASH_LENGTH = 22;
/** A large value is hashed in pieces of this many characters, so that its text is never in the heap. */
const PIECE_LENGTH = 65_536;

const DIFFERS: KeyWarning = {
  code: 'SUTRA.INBOUND.KEY_REUSED',
  message: 'An earlier request has this idempotency key and other content, so this one has had no effect.',
};

const NOT_COMPARED: KeyWarning = {
  code: 'SUTRA.INBOUND.CONTENT_NOT_COMPARED',
  message:
    'An earlier request has this idempotency key, so this one has had no effect. The two may differ in values that the engine cannot compare.',
};

export const KEY_IGNORED: KeyWarning = {
  code: 'SUTRA.INBOUND.KEY_IGNORED',
  message:
    'The message was delivered without regard to its idempotency key, so a repeat would be delivered again.',
};

export function keyContentOf(keyed: KeyedValue, hidden: HiddenFields, isStrict: boolean): KeyContent {
  const { hash, omitted } = hashOf(keyed, hidden);
  const { key, value, label, readBy } = keyed;
  const terms: DigestTerms = { readBy, omitted: omitted.length === 0 ? undefined : omitted };
  const digest = (terms.readBy ?? terms.omitted) === undefined ? hash : hash + JSON.stringify(terms);
  return { key, value, label, readBy, digest, isStrict };
}

/** Returns null for a true repeat, and if the first request has left no digest. */
export function compareContent(content: KeyContent, first: string | null | undefined): KeyWarning | null {
  if (first === null || first === undefined) return null;
  const { readBy, omitted = [] } = JSON.parse(first.slice(HASH_LENGTH) || '{}') as DigestTerms;
  if (first === content.digest || first.startsWith(hashOf(content, omitted).hash))
    return omitted.length === 0 ? null : NOT_COMPARED;
  return readBy === content.readBy ? DIFFERS : NOT_COMPARED;
}

export function isOtherContent(warning: KeyWarning | null | undefined): boolean {
  return warning?.code === DIFFERS.code;
}

/** @param first names what the first request has led to */
export function keyReused(first: Readonly<Record<string, string>>): EngineError {
  return new EngineError('SUTRA.INBOUND.KEY_REUSED', DIFFERS.message, {
    attributes: { ...first, retryable: false },
  });
}

/** The result names only those hidden fields that the value has. */
function hashOf(
  { key, label, value }: KeyedValue,
  hidden: HiddenFields,
): { readonly hash: string; readonly omitted: HiddenFields } {
  const hash = createHash('sha256');
  const omitted = new Set<string>();
  let pending = JSON.stringify([key, label]);
  const write = (node: Value): void => {
    if (Array.isArray(node)) {
      pending += '[';
      for (const item of node as readonly Value[]) write(item);
      pending += ']';
    } else if (isContext(node)) {
      pending += '{';
      for (const name of Object.keys(node).sort()) {
        pending += JSON.stringify(name);
        if (hidden.includes(name)) omitted.add(name);
        else write(node[name] as Value);
      }
      pending += '}';
    } else pending += `${toPlainJson(node)},`;
    if (pending.length < PIECE_LENGTH) return;
    hash.update(pending);
    pending = '';
  };
  if (hidden !== 'all') write(value);
  const text = hash.update(pending).digest().toString('base64url', 0, HASH_BYTES);
  return { hash: text, omitted: hidden === 'all' ? hidden : [...omitted] };
}
