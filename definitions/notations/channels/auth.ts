/** Reads a channel's `auth` and `tls`. Secrets are given as references, and no error message quotes a value under these keys. */
import type { ChannelAuth } from '../../model/package-model.ts';
import { unsupportedIn } from '../original-words.ts';
import { filledForm, form, optional, required, withoutNulls, type Filled } from '../yaml/forms.ts';
import { checked, either, mapped, supported, withSchema, type Kind } from '../yaml/kinds.ts';
import { choice, matching, text } from '../yaml/scalars.ts';
import type { YamlValue } from '../yaml/value.ts';
import { urlProblem } from './bind.ts';
import {
  address,
  duration,
  HEADER_NAME,
  INVALID,
  TAKES_SECRET,
  VARIABLE,
  type ChannelContext,
} from './kinds.ts';

export const REFERENCE = /^(?:env|secret):[A-Za-z_][A-Za-z0-9_.-]{0,199}$/;
/** The kinds of authentication whose signatures include a timestamp. */
const TIMED_KINDS = ['standard-webhooks', 'stripe', 'slack', 'svix'] as const;
const timedKinds: readonly string[] = TIMED_KINDS;
const SECRET_KINDS = ['bearer', 'basic', 'api-key', 'github', ...TIMED_KINDS] as const;

function refuseLiteral(value: YamlValue): null {
  const message = `${value.what} must be env:NAME or secret:NAME; a secret itself is never written here, and other secret stores are not supported`;
  return value.error('SUTRA.CHANNELS.SECRET_LITERAL', message);
}

export const reference = mapped(withSchema(text, { title: 'reference' }), (read, value) =>
  REFERENCE.test(read) ? read : refuseLiteral(value),
);

/** The error also lists the kinds that have other forms. */
const secretKind = withSchema(
  choice([...SECRET_KINDS, 'oauth2', 'hmac', 'body-secret'], { isSecret: true }),
  {
    enum: SECRET_KINDS,
  },
);

const secretFields = {
  kind: required(secretKind, 'How a request proves who sent it.'),
  reference: required(reference, 'The secret, as `env:NAME` or `secret:NAME`.'),
  name: optional(address, 'The user of `basic`, or the header of `api-key`, `github` or `hmac`.'),
  tolerance: optional(duration(), "How far a signed time may be from the engine's clock. Default: `PT5M`."),
};

const withSecret = mapped(filledForm(secretFields), (entry): ChannelAuth => {
  const { kind, tolerance: toleranceMs } = entry.values;
  if (toleranceMs !== null && !timedKinds.includes(kind))
    entry.refuse('tolerance', `of auth is for ${timedKinds.join(', ')}`);
  return { kind, reference: entry.values.reference, name: nameOf(entry), ...withoutNulls({ toleranceMs }) };
});

function nameOf(entry: Filled<typeof secretFields>): string | null {
  const { kind, name } = entry.values;
  if (kind === 'bearer' || timedKinds.includes(kind)) {
    entry.refuse('name', 'of auth is for basic and api-key, and may name the header of github');
    return null;
  }
  if (kind !== 'github') entry.need('name');
  const [pattern, rule] =
    kind === 'basic' ? [/^[^\p{Cc}:]{1,200}$/u, 'a user name without ":"'] : [HEADER_NAME, 'a header name'];
  if (name !== null && !pattern.test(name)) entry.refuse('name', `of auth must be ${rule}`, INVALID);
  return name;
}

const wellFormed = mapped(address, (read) => read.toWellFormed());
const tokenUrl = checked(wellFormed, (url) =>
  /^https?:/i.test(url) && urlProblem(url) === null
    ? null
    : 'token-url must be an http(s) URL without credentials or a fragment',
);
const clientAuth = choice(['basic', 'body'], { isSecret: true });

const oauth = mapped(
  form({
    kind: required(choice(['oauth2']), secretFields.kind.about),
    'token-url': required(tokenUrl, 'With `oauth2`, where the engine asks for a token.'),
    'client-id': required(wellFormed, 'With `oauth2`, the id of the client.'),
    reference: secretFields.reference,
    scope: optional(wellFormed, 'With `oauth2`, the scopes to ask for.'),
    audience: optional(wellFormed, 'With `oauth2`, the audience to ask for.'),
    'client-auth': optional(
      clientAuth,
      "With `oauth2`, where the client's secret is sent. Default: `basic`.",
    ),
  }),
  (values): ChannelAuth => ({
    kind: 'oauth2',
    reference: values.reference,
    name: null,
    client: {
      tokenUrl: values['token-url'],
      clientId: values['client-id'],
      scope: values.scope,
      audience: values.audience,
      isSecretInBody: values['client-auth'] === 'body',
    },
  }),
);

const signatureHeader = checked(address, (name) =>
  HEADER_NAME.test(name) ? null : 'name of auth must be a header name',
);
const prefix = matching(
  /^(?:[!-~][ -~]{0,99})?$/,
  'prefix of auth must be at most 100 ASCII characters, and not begin with a space',
);
const encoding = choice(['hex', 'base64'], { isSecret: true });

const hmac = mapped(
  form(
    {
      kind: required(choice(['hmac']), secretFields.kind.about),
      reference: secretFields.reference,
      name: required(signatureHeader, secretFields.name.about),
      prefix: optional(prefix, 'With `hmac`, the text before the signature, such as `sha256=`.'),
      encoding: required(encoding, 'With `hmac`, how the signature is written.'),
    },
    { hints: { header: 'write name', tolerance: 'hmac signs no time' } },
  ),
  (values): ChannelAuth => ({
    kind: 'hmac',
    reference: values.reference,
    name: values.name,
    signature: { prefix: values.prefix ?? '', encoding: values.encoding },
  }),
);

const fieldPath = matching(
  /^[\p{L}\p{N}_@-]{1,100}(?:\.[\p{L}\p{N}_@-]{1,100}){0,9}$/u,
  'field of auth must be up to 10 names with dots between them, such as value.clientState; a list needs no index',
);

const bodySecret = mapped(
  form({
    kind: required(choice(['body-secret']), secretFields.kind.about),
    reference: secretFields.reference,
    field: required(
      fieldPath,
      'With `body-secret`, the field that has the secret, such as `value.clientState`.',
    ),
  }),
  ({ reference, field }): ChannelAuth => ({ kind: 'body-secret', reference, name: null, field }),
);

const secretText = withSchema(text, { $comment: TAKES_SECRET });

function asReference(written: string): string {
  return written.replace(/^\$\{(\w+)\}$/, 'env:$1');
}

/** A secret as the original format writes it: a reference, `${NAME}`, `${NAME:default}`, or the secret itself. */
export const writtenSecret = mapped(
  secretText,
  (written, value): Pick<ChannelAuth, 'reference' | 'fallback'> => {
    if (REFERENCE.test(asReference(written))) return { reference: asReference(written) };
    const [whole, name, fallback = ''] = [...written.matchAll(VARIABLE)][0] ?? [];
    const secret =
      whole === written ? { reference: `env:${name ?? ''}`, fallback } : { reference: '', fallback: written };
    // A value that looks like a reference is refused. Used as the literal secret, it would be easy to guess.
    if (/^$|^[a-z][a-z\d-]*:|\$\{/i.test(secret.fallback)) refuseLiteral(value);
    else {
      const message = `${value.what} is a secret that every reader of the package sees; write env:NAME or secret:NAME`;
      value.warn('SUTRA.CHANNELS.SECRET_LITERAL', message);
    }
    return secret;
  },
);

const tokens = mapped(secretText, (written, value) => {
  const references = written.split(',').map((each) => asReference(each.trim()));
  return references.every((each) => REFERENCE.test(each)) ? references.join(',') : refuseLiteral(value);
});

const SCHEME_RULES = { unsupported: unsupportedIn('auth'), decidedBy: 'scheme' };
const anyScheme = supported(choice(['apikey', 'bearer'], { isSecret: true }), SCHEME_RULES.unsupported);

function scheme(name: string) {
  return required(withSchema(anyScheme, { enum: [name] }), "The original format's key in place of `kind`.");
}

const keyHeader = matching(HEADER_NAME, 'header of apikey must be a header name');
const apiKey = form({
  value: required(writtenSecret, 'The key, as a reference or as `${NAME}`.'),
  header: optional(keyHeader, 'The header of the key. Default: `X-API-Key`.'),
});
const bearer = form({ token: required(tokens, 'References to the tokens, with commas between them.') });

const SETTINGS = 'The settings of that scheme.';
const bearerScheme = form({ scheme: scheme('bearer'), bearer: required(bearer, SETTINGS) }, SCHEME_RULES);
const apiKeyScheme = form({ scheme: scheme('apikey'), apikey: required(apiKey, SETTINGS) }, SCHEME_RULES);

/** The spelling of the original package format. */
const byScheme = mapped(
  either((value) => value.scalarAt('scheme') === 'bearer', bearerScheme, apiKeyScheme),
  (values): ChannelAuth =>
    'bearer' in values
      ? { kind: 'bearer', reference: values.bearer.token, name: null }
      : { kind: 'api-key', name: values.apikey.header ?? 'X-API-Key', ...values.apikey.value },
);

function isOfKind(name: string): (value: YamlValue) => boolean {
  return (value) => value.scalarAt('kind') === name;
}

const byKind = either(
  (value) => !['oauth2', 'hmac', 'body-secret'].some((name) => isOfKind(name)(value)),
  withSecret,
  either(isOfKind('oauth2'), oauth, either(isOfKind('hmac'), hmac, bodySecret)),
);

export const auth: Kind<ChannelAuth, ChannelContext> = either(
  (value) => !value.hasKey('scheme'),
  byKind,
  byScheme,
);

export const tls = mapped(
  filledForm({
    ca: optional(reference, 'The certificates of the authorities that the engine trusts.'),
    cert: optional(reference, "The engine's client certificate."),
    key: optional(reference, 'The private key of that certificate.'),
  }),
  (entry) => {
    if (entry.has('cert')) entry.need('key');
    if (entry.has('key')) entry.need('cert');
    return withoutNulls(entry.values);
  },
);
