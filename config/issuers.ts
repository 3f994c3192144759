/** The text form of a further token issuer: `cluster issuer=https://… audience=sutra`. See docs/reference/security.md. */
import { isLoopback } from '../base/http/loopback.ts';

/** The engine needs these facts to verify and read the tokens of one issuer. */
export interface Issuer {
  /** The subjects and groups of its tokens get the prefix `name:`. The name is null for the issuer of `sutra.auth.oidc.issuer`. */
  readonly name: string | null;
  readonly issuer: string;
  /** A token must name at least one of these audiences. */
  readonly audiences: readonly string[];
  readonly audienceClaim: string;
  readonly jwksUrl: string | null;
  readonly groupsClaim: string | null;
  readonly nameClaim: string;
}

export const ISSUER_FORM =
  'a name in lower case, then issuer=<https URL> and one or more audience=…, and optionally audience-claim=…, jwks-url=…, ' +
  'groups-claim=… and name-claim=…, separated by spaces';

const SINGLE_KEYS = ['issuer', 'audience-claim', 'jwks-url', 'groups-claim', 'name-claim'];

/** Checks a provider's URL. It needs HTTPS or loopback, because signing keys could otherwise be replaced in transit. */
export function providerUrlProblem(text: string): string | null {
  const url = URL.canParse(text) ? new URL(text) : null;
  const isSafe = url?.protocol === 'https:' || (url?.protocol === 'http:' && isLoopback(url.hostname));
  return isSafe && url.username === '' && url.password === ''
    ? null
    : 'must be an https URL, or an http URL on a loopback address, without a user or password';
}

/** Returns null if the string does not have `ISSUER_FORM`. */
export function parseIssuer(text: string): Issuer | null {
  const [name = '', ...words] = text.split(/ +/);
  // The name `oidc` is reserved, because users of the first issuer are named `oidc:…`.
  if (!/^[a-z][a-z0-9-]{0,30}$/.test(name) || name === 'oidc') return null;
  const given = new Map<string, string>();
  const audiences: string[] = [];
  for (const word of words) {
    const [, key = '', value = ''] = /^([^=]+)=(.+)$/.exec(word) ?? [];
    if (key === 'audience') audiences.push(value);
    else if (SINGLE_KEYS.includes(key) && !given.has(key)) given.set(key, value);
    else return null;
  }
  const issuer = given.get('issuer') ?? '';
  const jwksUrl = given.get('jwks-url') ?? null;
  if (
    audiences.length === 0 ||
    (providerUrlProblem(issuer) ?? providerUrlProblem(jwksUrl ?? issuer)) !== null
  )
    return null;
  return {
    name,
    issuer,
    audiences,
    audienceClaim: given.get('audience-claim') ?? 'aud',
    jwksUrl,
    groupsClaim: given.get('groups-claim') ?? null,
    nameClaim: given.get('name-claim') ?? 'sub',
  };
}
