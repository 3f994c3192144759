/**
 * Compares a request with the first one that had its sender's idempotency key. See "Idempotency keys" in docs/reference/packages.md.
 *
 * K1 The digest is of the decoded value, so key order, white space and the spelling of numbers do not count.
 * K2 Whoever reads a digest can test guesses against it. So an unencrypted one leaves out the secrets that the model or the
 *    retention drops early. It names the others, and is cleared if its instance loses one of them (store/instances/inbox.ts).
 * K3 A stored digest names what it has left out, and a repeat is digested in the same way, whatever has been deployed since.
 * K4 A request that may differ in such a value is refused, unless it is another try of the same submission.
 * K5 A key that a release before 0.9.0 has stored without a digest takes any request for a repeat, as that release did.
 * K6 A worker's result is recorded under its task's key, without a digest. A message with that key is a repeat of the result.
 */
import { createHash } from 'node:crypto';
import { EngineError } from '../../base/engine-error.ts';
import type { Context, Value } from '../../definitions/data/values/value.ts';
import type { HiddenFields } from '../deployments/hidden-inputs.ts';
import { CLEARED_DIGEST, UNHASHED } from '../store/instances/inbox.ts';
import { instanceOfKey } from './implicit-key.ts';
import { hashValue } from './value-hash.ts';

export interface KeyedValue {
  /** It salts the digest, so that equal bodies under different keys do not look alike. */
  readonly key: string;
  readonly value: Value;
  /** The message's type, or the elements at which an instance starts. It is never hidden. */
  readonly label: string | null;
  /** The query parameters that the channel lists. Another deployment may list others. */
  readonly query?: Context | undefined;
  readonly submissionId?: string | undefined;
  /** Another deployment might read the same bytes differently. This is absent for JSON. */
  readonly reading?: Reading | undefined;
}

interface Reading {
  readonly deploymentId: string;
  readonly bytesHash: string;
}

export interface KeyContent extends KeyedValue {
  /** This text is stored with the key. */
  readonly digest: string;
  /** The content is compared with an earlier one, but its digest is not stored. */
  readonly isOnlyCompared?: true;
  /** The key is the id of a webhook or of a broker's message, for which no digest is stored. */
  readonly isEventId?: true;
}

export interface DigestSecrets {
  readonly omitted: HiddenFields;
  /** These are hashed, although they are secret. */
  readonly covered: HiddenFields;
  /** These variables hold covered values under other names. */
  readonly holders: readonly string[];
}

export const NO_SECRETS: DigestSecrets = { omitted: [], covered: [], holders: [] };

interface DigestTerms extends Pick<KeyedValue, 'submissionId'> {
  readonly deploymentId?: string | undefined;
  readonly bytesHash?: string;
  readonly omitted?: HiddenFields | undefined;
  /** The digest is cleared if its instance loses a value under one of these names. */
  readonly covered?: readonly string[];
  /** The hash covers these query parameters. */
  readonly parameters?: readonly string[] | undefined;
}

/** A digest begins with 128 bits in base64url. Its terms follow as JSON, if it has any. */
const HASH_BYTES = 16;
const HASH_LENGTH = 22;

/** The reason to refuse a request. Its message never quotes either request. */
export interface ContentMismatch {
  readonly code: string;
  readonly message: string;
}

const DIFFERS: ContentMismatch = {
  code: 'SUTRA.INBOUND.KEY_REUSED',
  message: 'An earlier request has this idempotency key and other content, so this one has had no effect.',
};

const NOT_COMPARED: ContentMismatch = {
  code: 'SUTRA.INBOUND.CONTENT_NOT_COMPARED',
  message:
    'An earlier request with this idempotency key has arrived, so this one has had no effect. The two may differ in values that the engine cannot compare.',
};

/** The digest was erased or cleared, or never stored, as for a corrected dead letter or for a new query parameter. */
const NOT_RECORDED: ContentMismatch = {
  code: NOT_COMPARED.code,
  message:
    'An earlier request has this idempotency key, so this one has had no effect. The engine has no full record of its content.',
};

export function keyContentOf(keyed: KeyedValue, secrets: DigestSecrets): KeyContent {
  const { key, value, label, query, reading, submissionId } = keyed;
  const parameters = query && Object.keys(query);
  const { hash, omitted, covered } = hashOf(keyed, secrets, parameters);
  // A hash of the bytes would cover the omitted values too.
  const ofBody =
    omitted.length === 0 ? reading : { omitted, submissionId, deploymentId: reading?.deploymentId };
  const terms: DigestTerms = { ...ofBody, parameters, ...(covered !== null && { covered, submissionId }) };
  const termsJson = JSON.stringify(terms);
  const digest = termsJson === '{}' ? hash : hash + termsJson;
  return { key, value, label, query, reading, submissionId, digest };
}

/** Returns null for a true repeat. */
export function compareContent(
  content: KeyContent,
  first: string | null | undefined,
): ContentMismatch | null {
  if (first === UNHASHED) return null;
  const { key, query = {}, reading, submissionId, digest } = content;
  if (first === null || first === undefined || first.startsWith(CLEARED_DIGEST)) {
    // A client that has made up a key for one call gives that key as its submission's id.
    const isSame =
      submissionId !== undefined && (submissionId === key || first === CLEARED_DIGEST + submissionId);
    return isSame || content.isEventId === true || instanceOfKey(key) !== null ? null : NOT_RECORDED;
  }
  const {
    omitted = [],
    parameters = [],
    ...terms
  } = JSON.parse(first.slice(HASH_LENGTH) || '{}') as DigestTerms;
  if (reading !== undefined && reading.bytesHash === terms.bytesHash) return null;
  const agrees =
    first === digest || first.startsWith(hashOf(content, { ...NO_SECRETS, omitted }, parameters).hash);
  const isReadAlike =
    terms.deploymentId === reading?.deploymentId && parameters.every((name) => Object.hasOwn(query, name));
  if (!agrees && isReadAlike) return DIFFERS;
  const isSameCall = submissionId !== undefined && [key, terms.submissionId].includes(submissionId);
  if (isSameCall) return null;
  if (!agrees || omitted.length > 0) return NOT_COMPARED;
  // A newly listed parameter that this request lacks brings no data that the first has not brought.
  const hasNewData = Object.entries(query).some(
    ([name, given]) => given !== null && !parameters.includes(name),
  );
  return hasNewData ? NOT_RECORDED : null;
}

export function storedDigestOf(content: KeyContent | undefined): string | undefined {
  return content?.isOnlyCompared === true ? undefined : content?.digest;
}

export function isOtherContent(refusal: { readonly code: string }): boolean {
  return refusal.code === DIFFERS.code;
}

export function mayBeRepeat(refusal: { readonly code: string }): boolean {
  return refusal.code === NOT_COMPARED.code;
}

/** @param first names what the first request has led to */
export function refusalOfContent(
  { code, message }: ContentMismatch,
  first: Readonly<Record<string, string>>,
): EngineError {
  return new EngineError(code, message, { attributes: { ...first, retryable: false } });
}

/** @param context the key, and whatever else decides how the bytes are read */
export function bytesHashOf(context: readonly unknown[], body: Uint8Array): string {
  const hash = createHash('sha256').update(JSON.stringify(context)).update(body);
  return hash.digest().toString('base64url', 0, HASH_BYTES);
}

/** The result names only those hidden fields that the value has. */
function hashOf(
  { key, label, value, query }: KeyedValue,
  { omitted: hidden, covered: hashed, holders }: DigestSecrets,
  parameters: readonly string[] = [],
): { readonly hash: string; readonly omitted: HiddenFields; readonly covered: readonly string[] | null } {
  const hash = createHash('sha256').update(JSON.stringify([key, label]));
  const [omitted, covered] = [new Set<string>(), new Set<string>()];
  const isHashed = (name: string): boolean => {
    if (hidden.includes(name)) omitted.add(name);
    else if (hashed !== 'all' && hashed.includes(name)) covered.add(name);
    return !omitted.has(name);
  };
  // A model reads the query as `event.query`. The same names here let a hidden `event` or parameter be left out.
  const event = { query: Object.fromEntries(parameters.map((name) => [name, query?.[name] ?? null])) };
  if (hidden !== 'all')
    hashValue(hash, parameters.length === 0 ? value : { payload: value, event }, isHashed);
  const text = hash.digest().toString('base64url', 0, HASH_BYTES);
  if (hidden === 'all') return { hash: text, omitted: hidden, covered: null };
  const hasSecret = hashed === 'all' || covered.size > 0;
  return { hash: text, omitted: [...omitted], covered: hasSecret ? [...covered, ...holders] : null };
}
