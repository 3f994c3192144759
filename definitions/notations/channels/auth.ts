/** Reads a channel's `auth:` settings. Secrets are given as references, and no error message quotes a value under `auth`. */
import type { ChannelAuth } from '../../model/package-model.ts';
import { unsupportedIn } from '../original-words.ts';
import type { YamlEntry } from '../yaml/reader.ts';
import { urlProblem } from './bind.ts';
import { readDuration } from './read-duration.ts';
import { VARIABLE } from './variables.ts';

export const authKeys = ['kind', 'reference', 'name'] as const;
/** The kinds of authentication whose signatures include a timestamp. */
const TIMED_KINDS = ['standard-webhooks', 'stripe', 'slack', 'svix'] as const;
const timedKinds: readonly string[] = TIMED_KINDS;
const authKinds = [
  'bearer',
  'basic',
  'api-key',
  'github',
  ...TIMED_KINDS,
  'oauth2',
] as const satisfies readonly ChannelAuth['kind'][];
export const REFERENCE = /^(?:env|secret):[A-Za-z_][A-Za-z0-9_.-]{0,199}$/;
/** A header field name (RFC 9110). */
export const HEADER_NAME = /^[A-Za-z0-9!#$%&'*+.^_`|~-]{1,100}$/;

/** Reads a channel's `auth`. Returns null if it is absent, or after reporting an error. */
export function readAuth(channel: YamlEntry): ChannelAuth | null {
  const entry = channel.entry('auth', 'auth');
  if (entry === undefined) return null;
  if (entry.has('scheme')) return readScheme(entry);
  if (entry.node('kind')?.toJSON() === 'oauth2') return readOauth(entry);
  entry.refuseUnknownKeys([...authKeys, 'tolerance']);
  for (const key of ['kind', 'reference']) if (!entry.has(key)) entry.missing(key);
  const kind = entry.choice('kind', authKinds, false);
  const reference = readReference(entry, 'reference', 'auth');
  if (reference === undefined && entry.has('reference')) return null;
  const name = readName(entry, kind);
  const toleranceMs = readDuration(entry, 'tolerance', ' of auth', 1, undefined);
  if (kind === undefined || reference === undefined) return null;
  if (toleranceMs !== null && !timedKinds.includes(kind))
    entry.error(
      'SUTRA.CHANNELS.KEY_NOT_APPLICABLE',
      `tolerance of auth is for ${timedKinds.join(', ')}`,
      'tolerance',
    );
  return { kind, reference, name, ...(toleranceMs !== null && { toleranceMs }) };
}

/** Reads a reference to a secret. Returns undefined if it is absent, or after reporting an error. */
export function readReference(entry: YamlEntry, key: string, owner: string): string | undefined {
  const reference = entry.text(key);
  if (reference === undefined || REFERENCE.test(reference)) return reference;
  refuseLiteral(entry, key, owner);
  return undefined;
}

function readOauth(entry: YamlEntry): ChannelAuth | null {
  const required = ['token-url', 'client-id', 'reference'];
  entry.refuseUnknownKeys(['kind', ...required, 'scope', 'audience', 'client-auth']);
  for (const key of required) if (!entry.has(key)) entry.missing(key);
  const [tokenUrl, clientId, scope = null, audience = null] = [
    'token-url',
    'client-id',
    'scope',
    'audience',
  ].map((key) => entry.text(key)?.toWellFormed());
  const reference = readReference(entry, 'reference', 'auth');
  const isSecretInBody = entry.choice('client-auth', ['basic', 'body'] as const, false) === 'body';
  if (tokenUrl !== undefined && (!/^https?:/i.test(tokenUrl) || urlProblem(tokenUrl) !== null))
    entry.error(
      'SUTRA.CHANNELS.VALUE_INVALID',
      'token-url must be an http(s) URL without credentials or a fragment',
      'token-url',
    );
  if (tokenUrl === undefined || clientId === undefined || reference === undefined) return null;
  return {
    kind: 'oauth2',
    reference,
    name: null,
    client: { tokenUrl, clientId, scope, audience, isSecretInBody },
  };
}

/** The spelling of the original package format: `{scheme: apikey, apikey: {value, header}}` or `{scheme: bearer, bearer: {token}}`. */
function readScheme(auth: YamlEntry): ChannelAuth | null {
  if (auth.refusesUnsupported('scheme', unsupportedIn('auth'))) return null;
  const scheme = auth.choice('scheme', ['apikey', 'bearer'] as const, false);
  if (scheme === undefined) return null;
  auth.refuseUnknownKeys(['scheme', scheme], {}, unsupportedIn('auth'));
  if (!auth.has(scheme)) auth.missing(scheme);
  const entry = auth.entry(scheme, scheme);
  if (entry === undefined) return null;
  const key = scheme === 'apikey' ? 'value' : 'token';
  entry.refuseUnknownKeys(scheme === 'apikey' ? [key, 'header'] : [key]);
  if (!entry.has(key)) entry.missing(key);
  if (scheme === 'bearer') {
    const references =
      entry
        .text(key)
        ?.split(',')
        .map((each) => asReference(each.trim())) ?? [];
    if (!references.every((each) => REFERENCE.test(each))) refuseLiteral(entry, key, scheme);
    return { kind: 'bearer', reference: references.join(','), name: null };
  }
  const name = entry.text('header') ?? 'X-API-Key';
  if (!HEADER_NAME.test(name))
    entry.error('SUTRA.CHANNELS.VALUE_INVALID', 'header of apikey must be a header name', 'header');
  const secret = readWrittenSecret(entry, key);
  return secret === undefined ? null : { kind: 'api-key', name, ...secret };
}

/** A secret as the original format writes it: a reference, `${NAME}`, `${NAME:default}`, or the secret itself. */
export function readWrittenSecret(
  entry: YamlEntry,
  key: string,
): Pick<ChannelAuth, 'reference' | 'fallback'> | undefined {
  const text = entry.text(key);
  if (text === undefined) return undefined;
  if (REFERENCE.test(asReference(text))) return { reference: asReference(text) };
  const [whole, name, fallback = ''] = [...text.matchAll(VARIABLE)][0] ?? [];
  const secret =
    whole === text ? { reference: `env:${name ?? ''}`, fallback } : { reference: '', fallback: text };
  // A value that looks like a reference is refused. Used as the literal secret, it would be easy to guess.
  if (/^$|^[a-z][a-z\d-]*:|\$\{/i.test(secret.fallback)) refuseLiteral(entry, key, entry.what);
  else {
    const message = `${key} of ${entry.what} is a secret that every reader of the package sees; write env:NAME or secret:NAME`;
    entry.file.note('warning', 'SUTRA.CHANNELS.SECRET_LITERAL', message, entry.at(key));
  }
  return secret;
}

function asReference(text: string): string {
  return text.replace(/^\$\{(\w+)\}$/, 'env:$1');
}

function refuseLiteral(entry: YamlEntry, key: string, owner: string): void {
  const message = `${key} of ${owner} must be env:NAME or secret:NAME; a secret itself is never written here, and other secret stores are not supported`;
  entry.error('SUTRA.CHANNELS.SECRET_LITERAL', message, key);
}

function readName(entry: YamlEntry, kind: ChannelAuth['kind'] | undefined): string | null {
  const name = entry.text('name');
  if (kind === undefined) return null;
  if (kind === 'bearer' || timedKinds.includes(kind)) {
    if (entry.has('name')) {
      entry.error(
        'SUTRA.CHANNELS.KEY_NOT_APPLICABLE',
        'name of auth is for basic and api-key, and may name the header of github',
        'name',
      );
    }
    return null;
  }
  if (!entry.has('name') && kind !== 'github') entry.missing('name');
  if (name === undefined) return null;
  const isRight = kind !== 'basic' ? HEADER_NAME.test(name) : /^[^\p{Cc}:]{1,200}$/u.test(name);
  if (isRight) return name;
  const message =
    kind !== 'basic' ? 'name of auth must be a header name' : 'name of auth must be a user name without ":"';
  entry.error('SUTRA.CHANNELS.VALUE_INVALID', message, 'name');
  return null;
}
