/**
 * Signs and verifies webhooks with an HMAC-SHA256 of the body, in each provider's format. All but `github` and `hmac` also sign
 * the time, which stops replays. While a secret is being replaced, either side may have several secrets.
 */
import { createHmac, timingSafeEqual } from 'node:crypto';
import type { IncomingHttpHeaders } from 'node:http';
import { EngineError } from '../../base/engine-error.ts';
import { TIMESTAMP_TOLERANCE_SECONDS, type ChannelAuth } from '../../base/http/channel-auth.ts';

interface Scheme {
  readonly digest: 'hex' | 'base64';
  /** This label comes before each signature in the header. */
  readonly label: string;
  /** Separates several signatures in the header. A scheme without a separator has only one signature. */
  readonly separator?: string;
  readonly idHeader?: string;
  /** Names the header that holds the signed time, or is `t` for an entry among the signatures. It is absent if no time is signed. */
  readonly time?: string;
  /** Gives the text that is signed before the body. */
  readonly prefix: (id: string, time: string) => string;
}

const standard = (name: string): Scheme => ({
  digest: 'base64',
  label: 'v1,',
  separator: ' ',
  idHeader: `${name}-id`,
  time: `${name}-timestamp`,
  prefix: (id, time) => `${id}.${time}.`,
});

const SCHEMES = {
  github: { digest: 'hex', label: 'sha256=', idHeader: 'x-github-delivery', prefix: () => '' },
  // The channel's keys replace the digest and the label.
  hmac: { digest: 'hex', label: '', prefix: () => '' },
  'standard-webhooks': standard('webhook'),
  svix: standard('svix'),
  stripe: { digest: 'hex', label: 'v1=', separator: ',', time: 't', prefix: (_, time) => `${time}.` },
  slack: {
    digest: 'hex',
    label: 'v0=',
    time: 'x-slack-request-timestamp',
    prefix: (_, time) => `v0:${time}:`,
  },
} satisfies Record<string, Scheme>;

export interface SigningKey {
  readonly kind: keyof typeof SCHEMES;
  /** Names the header with the signature, in lower case. */
  readonly headerName: string;
  readonly scheme: Scheme;
  readonly keys: readonly Uint8Array[];
  readonly toleranceSeconds: number;
}

/** Holds the id and the time that a request states. Each is empty if the request has none. */
export interface Signed {
  readonly id: string;
  readonly time: string;
}

/** Matches the 32 bytes of an HMAC-SHA256 in each encoding. */
const DIGESTS = { hex: /^[\da-f]{64}$/i, base64: /^[A-Za-z\d+/]{43}=$/ };

/** Returns null if the secret has no key, or if a key that must be base64 is not. */
export function signingKey(
  kind: SigningKey['kind'],
  headerName: string,
  secret: string,
  { toleranceMs = TIMESTAMP_TOLERANCE_SECONDS * 1000, signature }: ChannelAuth,
): SigningKey | null {
  // People choose these secrets, which may have spaces.
  const isChosen = kind === 'github' || kind === 'hmac';
  const secrets = secret.split(isChosen ? /\r?\n/ : /[\s,]+/).filter((each) => each !== '');
  const isBase64 = SCHEMES[kind].digest === 'base64';
  const texts = isBase64 ? secrets.map((each) => each.replace(/^whsec_/, '')) : secrets;
  if (texts.length === 0 || (isBase64 && texts.some((each) => !/^[A-Za-z0-9+/]{2,}={0,2}$/.test(each))))
    return null;
  const keys = texts.map((each) => Buffer.from(each, isBase64 ? 'base64' : 'utf8'));
  const scheme = {
    ...SCHEMES[kind],
    ...(signature && { label: signature.prefix, digest: signature.encoding }),
  };
  return { kind, headerName, scheme, keys, toleranceSeconds: toleranceMs / 1000 };
}

function signaturesOf({ scheme, keys }: SigningKey, { id, time }: Signed, body: Uint8Array): string[] {
  const { label, digest, prefix } = scheme;
  // Node reads header values as Latin-1, so this gives the bytes that were sent.
  return keys.map(
    (key) => label + createHmac('sha256', key).update(prefix(id, time), 'latin1').update(body).digest(digest),
  );
}

/** Returns the headers that sign a request. */
export function signatureHeaders(signing: SigningKey, body: Uint8Array, id: string): Record<string, string> {
  const { separator, idHeader, time: timeHeader } = signing.scheme;
  const time = String(Math.floor(Date.now() / 1000));
  const signatures = signaturesOf(signing, { id, time }, body).slice(
    0,
    separator === undefined ? 1 : undefined,
  );
  return {
    [signing.headerName]: (timeHeader === 't' ? [`t=${time}`, ...signatures] : signatures).join(separator),
    ...(idHeader !== undefined && { [idHeader]: id }),
    ...(timeHeader !== undefined && timeHeader !== 't' && { [timeHeader]: time }),
  };
}

/** @throws EngineError SUTRA.HTTP_CHANNEL.CREDENTIALS_REQUIRED */
function readSigned(
  signing: SigningKey,
  headers: IncomingHttpHeaders,
): Signed & { readonly given: readonly string[] } {
  // Svix sends the standard's headers for customers who hide its name.
  const isUnbranded =
    signing.kind === 'svix' && !(signing.headerName in headers) && 'webhook-signature' in headers;
  const {
    separator,
    idHeader,
    time: timeHeader,
  }: Scheme = isUnbranded ? SCHEMES['standard-webhooks'] : signing.scheme;
  const read = (name: string | undefined, isNeeded = true): string => {
    const value = name === undefined ? '' : (headers[name]?.toString() ?? '');
    if (value !== '' || name === undefined || !isNeeded) return value;
    throw new EngineError(
      'SUTRA.HTTP_CHANNEL.CREDENTIALS_REQUIRED',
      `the channel needs a signature, and the header ${name} is missing`,
    );
  };
  if (signing.kind === 'hmac')
    return { id: '', time: '', given: [declaredSignature(signing, read(signing.headerName))] };
  const given = read(isUnbranded ? 'webhook-signature' : signing.headerName)
    .split(separator ?? ' ')
    .map((each) => each.trim());
  const id = read(idHeader, timeHeader !== undefined);
  const time =
    timeHeader === 't' ? (given.find((each) => each.startsWith('t='))?.slice(2) ?? '') : read(timeHeader);
  return { id, time, given };
}

/** Returns the signature as the engine would write it. A wrong `prefix` or `encoding` must not look like a wrong secret. */
function declaredSignature({ headerName, scheme: { label, digest } }: SigningKey, value: string): string {
  const signature = value.slice(label.length);
  if (value.startsWith(label) && DIGESTS[digest].test(signature))
    return label + (digest === 'hex' ? signature.toLowerCase() : signature);
  const prefix = label === '' ? 'no prefix' : `the prefix ${JSON.stringify(label)}`;
  throw invalid(`the header ${headerName} must be an HMAC-SHA256 in ${digest}, with ${prefix}`);
}

/** Checks the signature's headers before the body is read. @throws EngineError SUTRA.HTTP_CHANNEL.CREDENTIALS_* */
export function requireSignature(signing: SigningKey, headers: IncomingHttpHeaders): void {
  const { scheme, toleranceSeconds } = signing;
  const ageSeconds = Date.now() / 1000 - Number(readSigned(signing, headers).time || NaN);
  if (scheme.time === undefined || Math.abs(ageSeconds) <= toleranceSeconds) return;
  throw invalid(
    `the signature's timestamp must be Unix time in seconds, within ${toleranceSeconds} s of the engine's clock`,
  );
}

/** @param bodies one of them must have been signed @throws EngineError SUTRA.HTTP_CHANNEL.CREDENTIALS_INVALID */
export function verifySignature(
  signing: SigningKey,
  headers: IncomingHttpHeaders,
  bodies: readonly Uint8Array[],
): Signed {
  const signed = readSigned(signing, headers);
  const expected = bodies
    .flatMap((body) => signaturesOf(signing, signed, body))
    .map((each) => Buffer.from(each));
  const isExpected = (each: Buffer): boolean =>
    expected.some((own) => own.length === each.length && timingSafeEqual(own, each));
  if (signed.given.some((each) => isExpected(Buffer.from(each)))) return signed;
  throw invalid(
    `the signature in the header ${signing.headerName} is not that of this body with the channel's secret`,
  );
}

function invalid(message: string): EngineError {
  return new EngineError('SUTRA.HTTP_CHANNEL.CREDENTIALS_INVALID', message);
}
