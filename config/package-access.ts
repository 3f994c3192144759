/**
 * The secrets that a package may use, and the destinations that it may reach. A deployment is checked against this, and
 * so is each use, because a package outlives the settings under which it was deployed.
 *
 * P1 No setting gives a package one of the engine's own secrets. They are recognised by reference and by value, so a
 *    second variable, a link or another spelling of the name does not help. A deployed channel may still compare a sender's
 *    credential with one while authentication is off: that shows the secret to nobody.
 * P2 Without a list, everything else is allowed when authentication is off, and nothing when it is required.
 * P3 No message has a secret, or the path or query of a URL.
 */
import { readFileSync } from 'node:fs';
import { isSecretReference, parseDatabaseUrl } from '../base/database-url.ts';
import { referencesOf, type ChannelAuth } from '../base/http/channel-auth.ts';
import { parseDestinationPattern } from '../base/http/destination-pattern.ts';
import { allowList, parseReferencePattern, type Owner } from './allow-list.ts';
import { referenceOf } from './credential-handles.ts';
import type { SecretResult, SecretSource } from './secrets.ts';
import type { Settings } from './settings.ts';

export type PackageSecret =
  | { readonly ok: true; readonly secret: string }
  /** `isForbidden` is false for a secret that the package may use, but that is not set. */
  | { readonly ok: false; readonly isForbidden: boolean; readonly message: string };

export interface PackageAccess {
  /**
   * Reads the secret at each call.
   * @param isOnlyCompared it is never sent, and nothing is signed with it (P1)
   */
  secret(owner: Owner, reference: string, isOnlyCompared?: boolean): PackageSecret;
  /** Returns why the package's workers cannot lease the secret of a handle, or null. It does not name the operator's reference. */
  handleProblem(owner: Owner, handle: string): string | null;
  /**
   * Returns the reason why the package must not connect or write to the URL, or null if it may.
   * @param isFromData an instance's data has chosen the host, so the operator must have listed it, whatever the mode
   */
  destinationRefusal(owner: Owner, url: URL, isFromData?: boolean): string | null;
}

/** The database driver, the HTTP client and the trace exporter read these by themselves. */
const OWN_VARIABLES = [
  'PGPASSWORD',
  'HTTPS_PROXY',
  'HTTP_PROXY',
  'https_proxy',
  'http_proxy',
  'OTEL_EXPORTER_OTLP_HEADERS',
  'OTEL_EXPORTER_OTLP_TRACES_HEADERS',
];

/** Shorter secrets, such as the password `postgres`, occur in too many unrelated values to match as substrings. A guess. */
const MIN_PART_LENGTH = 12;

export function packageAccess(settings: Settings, source: SecretSource): PackageAccess {
  const unlisted = settings.auth.mode === 'required' ? [] : ['*'];
  const isListed = allowList(settings.packages.secrets ?? unlisted, parseReferencePattern);
  const isReachable = allowList(settings.packages.outbound ?? unlisted, parseDestinationPattern);
  const ofDatabase = [settings.datasource.url ?? '', settings.datasource.password ?? ''].filter(
    isSecretReference,
  );
  const ownReferences = [
    ...settings.packages.ownReferences,
    ...ofDatabase,
    ...OWN_VARIABLES.map((name) => `env:${name}`),
  ];
  const atStart = ownSecrets(settings, source, ownReferences);
  const forbid = (message: string): PackageSecret => ({ ok: false, isForbidden: true, message });
  return {
    secret: (owner, reference, isOnlyCompared = false) => {
      const mayBeOwn = isOnlyCompared && settings.auth.mode !== 'required';
      const own = `${reference} is or holds one of the engine's own secrets; give the package a secret of its own`;
      if (!mayBeOwn && ownReferences.includes(reference)) return forbid(own);
      if (!isListed(owner, reference)) return forbid(`${reference} is not listed in sutra.secrets.allow`);
      const found = resolve(source, reference);
      if (!found.ok) return { isForbidden: false, ...found };
      if (mayBeOwn) return found;
      // The secrets are read again, because a replaced file holds the key that the next start will use.
      const secrets = [...atStart, ...ownSecrets(settings, source, ownReferences)];
      const parts = [found.secret.trim(), ...databasePasswords(found.secret)];
      return secrets.some((secret) => parts.some((part) => overlap(secret, part))) ? forbid(own) : found;
    },
    handleProblem: ({ tenant, module }, handle) => {
      const reference = referenceOf(settings.credentials.handles, { tenant, module, handle });
      if (reference === undefined)
        return `sutra.credentials.handles has no entry for ${tenant}/${module}/${handle}`;
      return resolve(source, reference).ok ? null : `the secret of the handle ${handle} cannot be read`;
    },
    destinationRefusal: (owner, url, isFromData = false) =>
      isReachable(owner, url) && (!isFromData || Array.isArray(settings.packages.outbound))
        ? null
        : `this URL of ${url.protocol}//${url.host} is not listed in sutra.outbound.allow`,
  };
}

/** Resolves the secret of a channel's `auth`. `others` has the secrets of its further references, which senders may also use. */
export function authSecret(
  access: PackageAccess,
  owner: Owner,
  auth: ChannelAuth,
  isOnlyCompared = false,
): PackageSecret & { readonly others?: readonly string[] } {
  const results = referencesOf(auth).map((reference) => access.secret(owner, reference, isOnlyCompared));
  const forbidden = results.find((each) => !each.ok && each.isForbidden);
  const [secret = auth.fallback, ...others] = results.flatMap((each) => (each.ok ? each.secret : []));
  if (forbidden === undefined && secret !== undefined) return { ok: true, secret, others };
  return forbidden ?? results[0] ?? { ok: false, isForbidden: false, message: 'auth names no secret' };
}

function ownSecrets(settings: Settings, source: SecretSource, references: readonly string[]): string[] {
  const secretOf = (reference: string): string => {
    const found = resolve(source, reference);
    return found.ok ? found.secret : '';
  };
  const written = settings.datasource.url ?? '';
  const url = isSecretReference(written) ? secretOf(written) : written;
  const database = parseDatabaseUrl(url);
  const keyFiles = [
    settings.http.tls?.keyFile,
    database.ok ? database.url.parameters.get('sslkey') : undefined,
  ];
  return [
    settings.admin.apiKey ?? '',
    url,
    ...databasePasswords(url),
    ...references.map(secretOf),
    ...keyFiles.map(contentOf),
  ]
    .map((secret) => secret.trim())
    .filter((secret) => secret !== '');
}

/** Resolves a reference without throwing, even if the secret source of an embedding program throws. */
function resolve(source: SecretSource, reference: string): SecretResult {
  try {
    return source.resolve(reference);
  } catch {
    return { ok: false, message: `${reference} cannot be read` };
  }
}

function databasePasswords(text: string): string[] {
  const parsed = parseDatabaseUrl(text);
  if (!parsed.ok) return [];
  const { password, parameters } = parsed.url;
  return [password, parameters.get('password'), parameters.get('sslpassword')].flatMap((each) => each ?? []);
}

function contentOf(file: string | undefined): string {
  try {
    return file === undefined ? '' : readFileSync(file, 'utf8');
  } catch {
    // A package could not read this file either, so it needs no protection.
    return '';
  }
}

function overlap(own: string, other: string): boolean {
  // A broker may run on the database's host.
  if (/^postgres(?:ql)?:\/\/(?:.*@)?([^?]*)/s.exec(own)?.[1]?.includes(other) === true) return false;
  const [short, long] = own.length < other.length ? [own, other] : [other, own];
  return short.length < MIN_PART_LENGTH ? short === long : long.includes(short);
}
