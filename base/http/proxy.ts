/** Chooses a request's proxy by `HTTPS_PROXY`, `HTTP_PROXY` and `NO_PROXY`. This machine is always reached directly. */
import { BlockList, isIP } from 'node:net';

/** Returns the value of an environment variable, or undefined if it is not set. */
export type ReadVariable = (name: string) => string | undefined;

/** Returns null if no proxy applies. @throws Error with a `code` when the variable is no http or https URL */
export function proxyFor(target: URL, read: ReadVariable): URL | null {
  // The lower-case name wins, as in curl.
  const variable = (name: string): string => (read(name.toLowerCase()) ?? read(name) ?? '').trim();
  const name = target.protocol === 'https:' ? 'HTTPS_PROXY' : 'HTTP_PROXY';
  const given = variable(name);
  if (given === '') return null;
  const direct = `localhost,127.0.0.0/8,::1,${variable('NO_PROXY')}`.toLowerCase().split(/[\s,]+/);
  if (direct.some((entry) => isCoveredBy(entry, target))) return null;
  const written = given.includes('://') ? given : `http://${given}`;
  if (/^https?:/i.test(written) && URL.canParse(written)) return new URL(written);
  // The message leaves out the value, which may hold a password.
  throw Object.assign(new Error(`${name} is no http or https URL`), { code: `${name}_INVALID` });
}

/** An entry is `*`, a range of addresses, or an address or domain (with its subdomains) and an optional port. */
function isCoveredBy(entry: string, target: URL): boolean {
  if (entry === '*') return true;
  const host = hostOf(target);
  const [, network = '', bits] = /^([^/]+)\/(\d{1,3})$/.exec(entry) ?? [];
  if (bits !== undefined) return isInRange(host, network, Number(bits));
  if (isIP(entry) !== 0) return isInRange(host, entry, isIP(entry) === 4 ? 32 : 128);
  const [, bracketed, plain, port] = /^(?:\[(.+)\]|\*?\.?([^:]+))(?::(\d+))?$/.exec(entry) ?? [];
  const name = bracketed ?? plain;
  if (name === undefined || (port !== undefined && port !== portOf(target))) return false;
  return host === name || (isIP(host) === 0 && host.endsWith(`.${name}`));
}

export function isInRange(host: string, network: string, bits: number): boolean {
  const version = isIP(network);
  if (version === 0 || isIP(host) !== version || bits > (version === 4 ? 32 : 128)) return false;
  const family = version === 4 ? 'ipv4' : 'ipv6';
  const range = new BlockList();
  range.addSubnet(network, bits, family);
  return range.check(host, family);
}

/** Returns the URL's host name, without the brackets of an IPv6 address. */
export function hostOf({ hostname }: URL): string {
  return hostname.replace(/^\[|\]$/g, '');
}

export function portOf({ port, protocol }: URL): string {
  return port || (protocol === 'https:' ? '443' : '80');
}

/** The header for the user and password in a proxy's URL, if it has them. */
export function proxyCredentials({ username, password }: URL): Record<string, string> {
  if (username === '') return {};
  const pair = `${decodeURIComponent(username)}:${decodeURIComponent(password)}`;
  return { 'proxy-authorization': `Basic ${Buffer.from(pair).toString('base64')}` };
}
