/**
 * Reads a PostgreSQL connection URL. Source: PostgreSQL manual, libpq, "Connection URIs".
 *
 * The runtime's URL class cannot do it: it takes no list of hosts, and reads a password with `#` or `?` as a port and a
 * fragment. Where libpq would refuse a URL that node-postgres takes (`+` for a space, a bare `%` or `@` in the password,
 * an unknown parameter), it is taken here too. But a parameter is never ignored if it asks for security or chooses a database.
 *
 * - No message quotes the URL, and `shown` holds no part of a password, encoded or not.
 */

export interface DatabaseHost {
  /** The host is a name, an address or the folder of a Unix socket. If it is empty, the driver's default applies. */
  readonly host: string;
  readonly port: number | null;
  /** The URL's `hostaddr`. If it is set, the driver connects there, and uses `host` only to check the certificate. */
  readonly address: string | null;
}

export interface DatabaseUrl {
  /** There is at least one host. They are tried in this order. */
  readonly hosts: readonly DatabaseHost[];
  readonly user: string | null;
  readonly password: string | null;
  /** The database's name, which is the URL's path without its slash. */
  readonly database: string | null;
  /** The known parameters that have a value. Of two with one name, the last counts. */
  readonly parameters: ReadonlyMap<string, string>;
  /** The names of the URL's unknown parameters. They are safe to print. */
  readonly ignored: readonly string[];
  /** An `@` follows the host, so what was read as host, port and database may be parts of a password. */
  readonly isAmbiguous: boolean;
  /** The URL without its password, for messages and logs. */
  readonly shown: string;
}

export type DatabaseUrlResult =
  | { readonly ok: true; readonly url: DatabaseUrl }
  | { readonly ok: false; readonly message: string };

const KNOWN = new Set([
  'host',
  'hostaddr',
  'port',
  'dbname',
  'user',
  'password',
  'options',
  'target_session_attrs',
  'application_name',
  'connect_timeout',
  'channel_binding',
  'sslmode',
  'sslnegotiation',
  'sslrootcert',
  'sslcert',
  'sslkey',
  'sslpassword',
  'sslcrl',
  'ssl_min_protocol_version',
  // libpq does not know these, but they are common in URLs for other drivers.
  'ssl',
  'uselibpqcompat',
  'pgbouncer',
  'search_path',
  'statement_timeout',
  'lock_timeout',
  'idle_in_transaction_session_timeout',
  'query_timeout',
]);

/** Matches the names, in any driver's spelling, of parameters that ask for security or choose a server, database, schema or role. */
const DECISIVE_NAME =
  /ssl|tls|gssenc|channelbinding|^require(?:auth|peer)$|schema|searchpath|^service|^(?:db|dbname|database|host|port|socket|user|username|role)$/;
/** These ask for what the engine does anyway, or for nothing that protects the connection. */
const HARMLESS_PAIR =
  /^(?:(?:sslcompression|sslsni|ssl_max_protocol_version)=.*|gssencmode=(?:disable|prefer)|sslcertmode=allow|(?:schema|currentSchema)=public|[^=]*=)$/s;

const SECRET_NAME = /pass|pwd|secret|token/i;
const HIDDEN = '***';

/** Says whether a setting names a secret, such as one that holds the URL. */
export function isSecretReference(text: string): boolean {
  return /^(?:env|secret):/.test(text);
}

export function parseDatabaseUrl(text: string): DatabaseUrlResult {
  const [, scheme, rest] = /^(postgres(?:ql)?:\/\/)(.*)$/is.exec(text.trim()) ?? [];
  if (scheme === undefined || rest === undefined)
    return refuse('it does not begin with postgres:// or postgresql://');
  const at = endOfCredentials(rest);
  const [, user = '', password] = /^([^:]*)(?::(.*))?$/s.exec(rest.slice(0, Math.max(at, 0))) ?? [];
  const [, authority = '', path = '', query = '', fragment = ''] =
    /^([^/?#]*)([^?#]*)(?:\?([^#]*))?(.*)$/s.exec(rest.slice(at + 1)) ?? [];
  const read = readQuery(query);
  const hosts = readHosts(authority, read.parameters);
  if (typeof hosts === 'string') return refuse(hosts);
  const isAmbiguous = read.hasStrayAt || `${path}${fragment}`.includes('@');
  const [unsupported] = read.unsupported;
  if (unsupported !== undefined) {
    return refuse(
      `the engine does not support the parameter ${isAmbiguous ? HIDDEN : unsupported}, and without it may connect elsewhere ` +
        'or less securely; remove it, and use sslmode, channel_binding or sutra.datasource.schema',
    );
  }
  const credentials = at < 0 ? '' : `${user}${password === undefined ? '' : `:${HIDDEN}`}@`;
  const shown = isAmbiguous
    ? HIDDEN
    : `${credentials}${authority}${path}${query === '' ? '' : `?${read.shown}`}`;
  const url: DatabaseUrl = {
    hosts,
    user: read.parameters.get('user') ?? (decode(user) || null),
    password: read.parameters.get('password') ?? (decode(password ?? '') || null),
    database: decode(path.slice(1)) || null,
    parameters: read.parameters,
    ignored: isAmbiguous ? [] : read.ignored,
    isAmbiguous,
    shown: `${scheme}${shown}`,
  };
  return { ok: true, url };
}

/** Returns the index of the `@` before the hosts, or -1. It ignores an `@` in the value of a parameter. */
function endOfCredentials(rest: string): number {
  const [beforePath = ''] = rest.split('/', 1);
  const parameter = [...beforePath.matchAll(/[?&]([\w%]+)=/g)].find(
    ([, name = '']) => KNOWN.has(decode(name)) || SECRET_NAME.test(decode(name)),
  );
  return beforePath.lastIndexOf('@', parameter?.index);
}

function readQuery(query: string): Pick<DatabaseUrl, 'parameters' | 'ignored' | 'shown'> & {
  readonly hasStrayAt: boolean;
  /** The names of the unknown parameters that must not be ignored. One that may be part of a password is hidden. */
  readonly unsupported: readonly string[];
} {
  const parameters = new Map<string, string>();
  const ignored: string[] = [];
  const unsupported: string[] = [];
  const shown: string[] = [];
  let hasStrayAt = false;
  let isAfterSecret = false;
  for (const pair of query.split('&').filter((text) => text !== '')) {
    const [written = ''] = pair.split('=', 1);
    const name = decode(written);
    const value = decode(pair.slice(written.length + 1).replaceAll('+', ' '));
    if (isUnsupported(name, value)) unsupported.push(isAfterSecret ? HIDDEN : name);
    if (KNOWN.has(name)) {
      if (value !== '') parameters.set(name, value);
    } else if (isAfterSecret) {
      // This pair may be the rest of a password with a bare `&`.
      continue;
    } else {
      hasStrayAt ||= pair.includes('@');
      ignored.push(name);
    }
    isAfterSecret ||= SECRET_NAME.test(name);
    const isSecret = SECRET_NAME.test(name) || (name === 'options' && SECRET_NAME.test(value));
    shown.push(isSecret ? `${written}=${HIDDEN}` : pair);
  }
  return { parameters, ignored, shown: shown.join('&'), hasStrayAt, unsupported };
}

function isUnsupported(name: string, value: string): boolean {
  const letters = name.toLowerCase().replaceAll(/[^a-z]/g, '');
  return !KNOWN.has(name) && DECISIVE_NAME.test(letters) && !HARMLESS_PAIR.test(`${name}=${value}`);
}

/** Returns the URL's hosts, or an error message. Query parameters override the hosts and ports before the path. */
function readHosts(authority: string, parameters: ReadonlyMap<string, string>): DatabaseHost[] | string {
  const written = authority.split(',').map((part) => /^(?:\[([^\]]+)\]|([^:[\]\s]*))(?::(.*))?$/s.exec(part));
  if (written.includes(null)) return 'a host cannot be read';
  const addresses = parameters.get('hostaddr')?.split(',') ?? [];
  const named =
    parameters.get('host')?.split(',') ?? written.map((part) => decode(part?.[1] ?? part?.[2] ?? ''));
  const names = named.join() === '' && addresses.length > 0 ? addresses : named;
  const ports = parameters.get('port')?.split(',') ?? written.map((part) => part?.[3] ?? '');
  if (ports.some((port) => !/^\d{0,5}$/.test(port) || Number(port) > 65_535)) {
    return 'a port is not a number up to 65535; if the password has a /, write it as %2F';
  }
  if (ports.length !== 1 && ports.length !== names.length) return 'the numbers of hosts and ports differ';
  if (addresses.length > 0 && addresses.length !== names.length) {
    return 'the numbers of hosts and of hostaddr values differ';
  }
  return names.map((host, index) => ({
    host,
    port: Number(ports[index] ?? ports[0]) || null,
    address: addresses[index] || null,
  }));
}

function decode(text: string): string {
  try {
    return decodeURIComponent(text);
  } catch {
    // In a string with a bare `%`, node-postgres decodes only escapes of two decimal digits, so we do the same.
    return text.replaceAll(/%[0-7]\d/g, decodeURIComponent);
  }
}

function refuse(message: string): DatabaseUrlResult {
  return { ok: false, message };
}
