/**
 * Translates libpq's `sslmode` into the connection attempts for one host. Source: PostgreSQL manual, libpq, "SSL Support".
 *
 * It is stricter than libpq in one way: a URL that asks for TLS without naming one of libpq's modes (`ssl=true`, a certificate
 * file alone, a misspelt mode) gets `verify-full`.
 */
import { readFileSync } from 'node:fs';
import type { ConnectionOptions, SecureVersion } from 'node:tls';
import pg from 'pg';
import type { DatabaseHost } from '../../../../base/database-url.ts';

const MODES = ['disable', 'allow', 'prefer', 'require', 'no-verify', 'verify-ca', 'verify-full'] as const;
type SslMode = (typeof MODES)[number];
type Parameters = ReadonlyMap<string, string>;

const VERSIONS: readonly SecureVersion[] = ['TLSv1.2', 'TLSv1.3'];

/** The driver's `ssl` option for each attempt, in order. Files are read at each call, because certificates rotate. */
export function tlsAttempts(parameters: Parameters, host: DatabaseHost): (ConnectionOptions | false)[] {
  const mode = host.host.startsWith('/') ? 'disable' : (sslModeOf(parameters) ?? defaultMode(host));
  if (mode === 'disable') return [false];
  const options = tlsOptions(parameters, mode, host);
  if (mode === 'allow') return [false, options];
  return mode === 'prefer' ? [options, false] : [options];
}

/** Returns a notice for the operator about the URL's `sslmode`, or null if none is needed. */
export function tlsNotice(parameters: Parameters): string | null {
  const written = parameters.get('sslmode');
  const mode = sslModeOf(parameters);
  if (written === undefined) return null;
  if (!MODES.some((known) => known === written)) {
    return `sslmode is none of ${MODES.join(', ')}, and is read as verify-full`;
  }
  if (mode !== 'allow' && mode !== 'prefer' && mode !== 'require') return null;
  const unchecked = parameters.has('sslrootcert')
    ? "the host name in the server's certificate"
    : "the server's certificate";
  const fallback = mode === 'require' ? '' : ', and may connect without TLS';
  return `sslmode=${mode} does not verify ${unchecked}${fallback}; sslmode=verify-full does verify it`;
}

function sslModeOf(parameters: Parameters): SslMode | null {
  const [written, ssl] = [parameters.get('sslmode'), parameters.get('ssl')];
  if (written === 'disable' || written === 'no-verify') return written;
  // Anybody can get a certificate from a public authority, so there only the host name proves anything.
  const root = parameters.get('sslrootcert');
  if (root === 'system' || (written === 'verify-ca' && root === undefined)) return 'verify-full';
  if (written !== undefined) return MODES.find((mode) => mode === written) ?? 'verify-full';
  if (['sslrootcert', 'sslcert', 'sslkey'].some((name) => parameters.has(name))) return 'verify-full';
  if (ssl === '0' || ssl === 'false') return 'disable';
  if (ssl === 'no-verify') return ssl;
  return ssl !== undefined || parameters.get('sslnegotiation') === 'direct' ? 'verify-full' : null;
}

/** libpq's default is `prefer`. For a local server TLS protects nothing and costs time, so it is tried second. */
function defaultMode({ host, address }: DatabaseHost): SslMode {
  // The driver reads PGSSLMODE and PGHOST.
  const defaults = new pg.Client({ host: address ?? host });
  const ssl: unknown = defaults.ssl;
  if (ssl !== false) return ssl === true ? 'verify-full' : 'no-verify';
  return /^(?:localhost$|127\.[\d.]+$|::1$|\/)/i.test(defaults.host) ? 'allow' : 'prefer';
}

function tlsOptions(
  parameters: Parameters,
  mode: SslMode,
  { host, address }: DatabaseHost,
): ConnectionOptions {
  const file = (name: string): Buffer | undefined => {
    const path = parameters.get(name);
    return path === undefined || path === 'system' ? undefined : readFileSync(path);
  };
  const ca = file('sslrootcert');
  return {
    ca,
    cert: file('sslcert'),
    key: file('sslkey'),
    crl: file('sslcrl'),
    passphrase: parameters.get('sslpassword'),
    minVersion: VERSIONS.find((version) => version === parameters.get('ssl_min_protocol_version')),
    rejectUnauthorized: mode === 'verify-full' || (mode !== 'no-verify' && ca !== undefined),
    ...(mode === 'verify-full' ? {} : { checkServerIdentity: () => undefined }),
    ...(address === null ? {} : { host }),
  };
}
