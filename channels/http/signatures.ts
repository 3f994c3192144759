/**
 * Webhook signatures: an HMAC-SHA256 over the body's bytes, in GitHub's form or that of Standard Webhooks.
 * The latter also signs the message's id and time, which stops replays.
 */
import { createHmac, timingSafeEqual } from 'node:crypto';
import type { IncomingHttpHeaders } from 'node:http';
import { EngineError } from '../../base/engine-error.ts';

export interface SigningKey {
  readonly kind: 'github' | 'standard-webhooks';
  /** The header with the signature, in lower case. */
  readonly headerName: string;
  readonly key: Uint8Array;
}

/** How far the signed time may be from ours, either way. */
export const TIMESTAMP_TOLERANCE_SECONDS = 300;

/** Null: a Standard Webhooks secret is not base64. */
export function signingKey(kind: SigningKey['kind'], headerName: string, secret: string): SigningKey | null {
  if (kind === 'github') return { kind, headerName, key: Buffer.from(secret) };
  const base64 = secret.replace(/^whsec_/, '');
  return /^[A-Za-z0-9+/]{2,}={0,2}$/.test(base64)
    ? { kind, headerName, key: Buffer.from(base64, 'base64') }
    : null;
}

/** The headers that sign a request. */
export function signatureHeaders(
  { kind, headerName, key }: SigningKey,
  body: Uint8Array,
  id: string,
  timestamp = String(Math.floor(Date.now() / 1000)),
): Record<string, string> {
  const hmac = createHmac('sha256', key);
  if (kind === 'github')
    return { [headerName]: `sha256=${hmac.update(body).digest('hex')}`, 'x-github-delivery': id };
  // Node reads header values as Latin-1, so this gives the bytes that were sent.
  const signature = hmac.update(`${id}.${timestamp}.`, 'latin1').update(body).digest('base64');
  return { [headerName]: `v1,${signature}`, 'webhook-id': id, 'webhook-timestamp': timestamp };
}

/** Before the body is read. @throws EngineError SUTRA.HTTP_CHANNEL.CREDENTIALS_REQUIRED, CREDENTIALS_INVALID */
export function requireSignature({ kind, headerName }: SigningKey, headers: IncomingHttpHeaders): void {
  const needed = kind === 'github' ? [headerName] : [headerName, 'webhook-id', 'webhook-timestamp'];
  const missing = needed.find((name) => textOf(headers, name) === '');
  if (missing !== undefined)
    throw new EngineError(
      'SUTRA.HTTP_CHANNEL.CREDENTIALS_REQUIRED',
      `the channel needs a signature, and the header ${missing} is missing`,
    );
  const ageSeconds = Date.now() / 1000 - Number(textOf(headers, 'webhook-timestamp'));
  if (kind === 'github' || Math.abs(ageSeconds) <= TIMESTAMP_TOLERANCE_SECONDS) return;
  throw invalid(
    `webhook-timestamp must be Unix time in seconds, within ${TIMESTAMP_TOLERANCE_SECONDS} s of the engine's clock`,
  );
}

/**
 * Returns what the webhook's headers say about the message, under the names that the engine reads.
 * @throws EngineError SUTRA.HTTP_CHANNEL.CREDENTIALS_INVALID
 */
export function verifySignature(
  signing: SigningKey,
  headers: IncomingHttpHeaders,
  body: Uint8Array,
): Record<string, string> {
  const { kind, headerName } = signing;
  const id = textOf(headers, kind === 'github' ? 'x-github-delivery' : 'webhook-id');
  const expected = Buffer.from(
    signatureHeaders(signing, body, id, textOf(headers, 'webhook-timestamp'))[headerName] ?? '',
  );
  // While a secret is being replaced, a sender signs with both.
  const given = textOf(headers, headerName)
    .split(' ')
    .map((each) => Buffer.from(each));
  if (!given.some((each) => each.length === expected.length && timingSafeEqual(each, expected)))
    throw invalid(
      `the signature in the header ${headerName} is not that of this body with the channel's secret`,
    );
  const type = kind === 'github' ? textOf(headers, 'x-github-event') : '';
  return {
    ...(id === '' ? {} : { 'idempotency-key': id }),
    ...(type === '' ? {} : { 'message-type': type }),
  };
}

function textOf(headers: IncomingHttpHeaders, name: string): string {
  const value = headers[name];
  return typeof value === 'string' ? value : '';
}

function invalid(message: string): EngineError {
  return new EngineError('SUTRA.HTTP_CHANNEL.CREDENTIALS_INVALID', message);
}
