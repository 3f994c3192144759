/** Describes where each sender of webhooks puts its message's id and type, and which answer it expects. */
import type { IncomingHttpHeaders } from 'node:http';
import { sha256 } from '../../base/sha256.ts';
import type { Signed, SigningKey } from './signatures.ts';

type Fields = Readonly<Record<string, unknown>>;

interface Sender {
  /** A request is answered at most this long after its arrival, provided that its message is committed by then. */
  readonly holdMs: number;
  /** The provider waits for a shorter time for messages of these types. */
  readonly holdMsByType?: ReadonlyMap<string, number>;
  /** The provider shows the response to a person, and takes only 200 for success. */
  readonly showsAnswer?: true;
  /** The provider may take only 200 for success, so it gets that in place of 202. */
  readonly needs200?: true;
  /** Lists the candidates for the message's id and for its type. The first short string of each list is used. */
  readonly factsOf?: (body: Fields) => readonly [ids: readonly unknown[], types: readonly unknown[]];
}

/** A sender that keys describe gets the strictest terms that we know: Microsoft Graph waits 3 seconds, and Meta asks for 200. */
const ANY_SENDER: Sender = { holdMs: 2_500, needs200: true };

/**
 * Slack documents a timeout of 3 seconds, GitHub one of 10, and Svix and Standard Webhooks one of at least 15. Stripe
 * documents only the 2 seconds of a card authorisation. Each hold leaves some of that time for the network.
 */
const SENDERS: Readonly<Record<string, Sender>> = {
  hmac: ANY_SENDER,
  'body-secret': ANY_SENDER,
  github: { holdMs: 8_000 },
  'standard-webhooks': { holdMs: 13_000 },
  stripe: {
    holdMs: 8_000,
    holdMsByType: new Map([['issuing_authorization.request', 1_800]]),
    factsOf: ({ id, type }) => [[id], [type]],
  },
  svix: { holdMs: 8_000, factsOf: (body) => [[], [body['type'], body['event_type'], body['eventType']]] },
  slack: {
    holdMs: 2_500,
    showsAnswer: true,
    factsOf: (body) => [
      [body['event_id'], body['trigger_id']],
      [fieldsIn(body['event'])['type'], body['command'], body['type']],
    ],
  },
};

export function senderOf(kind: string): Sender | undefined {
  return SENDERS[kind];
}

/** Reads a request whose signature is verified. Returns the headers that the engine reads, or the text with which Slack checks a URL. */
export function readWebhook(
  kind: SigningKey['kind'],
  signed: Signed,
  headers: IncomingHttpHeaders,
  body: Uint8Array,
): { readonly headers: Readonly<Record<string, string>> } | { readonly challenge: string } {
  const factsOf = SENDERS[kind]?.factsOf;
  const fields = factsOf === undefined ? {} : fieldsOf(Buffer.from(body).toString());
  const { challenge } = fields;
  if (kind === 'slack' && fields['type'] === 'url_verification' && typeof challenge === 'string')
    return { challenge };
  if (kind === 'slack' && fields['ssl_check'] === '1') return { challenge: '' };
  const [ids, types] = factsOf?.(fields) ?? [[], kind === 'github' ? [headers['x-github-event']] : []];
  // A request without an id is identified by its time and hash, so that a replay counts as a duplicate.
  const hash = (): string => `${signed.time} ${sha256(body).toString('hex')}`;
  const id = signed.id || (ids.find(isShortText) ?? (factsOf && hash()));
  const type = types.find(isShortText);
  return { headers: { ...(id && { 'idempotency-key': id }), ...(type && { 'message-type': type }) } };
}

/** Equal bodies have equal signatures, so that header can be the idempotency key. A hash stands in for it, because it is a credential. */
export function signatureAsKey(
  { kind, headerName }: SigningKey,
  keyHeader: string | undefined,
  body: Uint8Array,
): Readonly<Record<string, string>> {
  const signsOnlyBody = kind === 'hmac' || kind === 'github';
  return signsOnlyBody && keyHeader === headerName ? { [keyHeader]: sha256(body).toString('hex') } : {};
}

function isShortText(value: unknown): value is string {
  return typeof value === 'string' && /^[^\p{Cc}\p{Surrogate}]{1,255}$/u.test(value);
}

/** Reads the fields of a JSON or form body. An invalid body has none, and the channel's codec reports the error later. */
function fieldsOf(text: string): Fields {
  const form = /^\s*\{/.test(text) ? null : new URLSearchParams(text);
  if (form !== null && !form.has('payload')) return Object.fromEntries(form);
  try {
    return fieldsIn(JSON.parse(form?.get('payload') ?? text));
  } catch {
    return {};
  }
}

function fieldsIn(value: unknown): Fields {
  return typeof value === 'object' && value !== null ? (value as Fields) : {};
}
