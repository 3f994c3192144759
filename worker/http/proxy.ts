/**
 * Chooses a request's proxy, by the SDK's option or by `HTTPS_PROXY`, `HTTP_PROXY` and `NO_PROXY`. This machine is always
 * reached directly. No message quotes a proxy's URL, which may hold a password.
 */
import { environmentVariable, isNode, nodeModule } from './node-modules.ts';

/** Returns the value of an environment variable, or undefined if it is not set. */
export type ReadVariable = (name: string) => string | undefined;

/** Returns null if the target is reached directly. */
export type ChooseProxy = (target: URL) => URL | null;

interface Net {
  isIP(text: string): number;
  readonly BlockList: new () => {
    addSubnet(network: string, bits: number, family: string): void;
    check(address: string, family: string): boolean;
  };
}

const LOOPBACK = 'localhost,127.0.0.0/8,::1';

/** Reads the option `proxy`. It returns null where the runtime's own requests follow the variables. @throws Error */
export function proxyChoice(option: unknown): ChooseProxy | null {
  if (option === 'env') return isNode() ? (target) => proxyFor(target, environmentVariable) : null;
  const proxy = typeof option === 'string' ? parseProxy(option) : null;
  if (proxy === null) throw new Error("it must be 'env', or a URL such as http://proxy.example:3128");
  if (!isNode()) throw new Error('a URL needs Node; in this runtime, set HTTPS_PROXY');
  return (target) => (isListed(target, LOOPBACK) ? null : proxy);
}

/** Returns the end of a failed connection's message. It is empty unless the environment has a proxy for the URL. */
export function unusedProxyAdvice(url: string): string {
  const name = isNode() && URL.canParse(url) ? variableFor(new URL(url), environmentVariable) : null;
  return name === null ? '' : `; ${name} is set, and the option proxy: 'env' would use it`;
}

/** Returns null if no proxy applies. @throws Error with a `code` when the variable is no http or https URL */
export function proxyFor(target: URL, read: ReadVariable): URL | null {
  const name = variableFor(target, read);
  if (name === null) return null;
  const given = valueOf(name, read);
  const proxy = parseProxy(given.includes('://') ? given : `http://${given}`);
  if (proxy !== null) return proxy;
  throw Object.assign(new Error(`${name} is no http or https URL`), { code: `${name}_INVALID` });
}

function parseProxy(text: string): URL | null {
  return /^https?:/i.test(text) && URL.canParse(text) ? new URL(text) : null;
}

function variableFor(target: URL, read: ReadVariable): string | null {
  const name = target.protocol === 'https:' ? 'HTTPS_PROXY' : 'HTTP_PROXY';
  return valueOf(name, read) === '' || isListed(target, `${LOOPBACK},${valueOf('NO_PROXY', read)}`)
    ? null
    : name;
}

/** The lower-case name wins, as in curl. */
function valueOf(name: string, read: ReadVariable): string {
  return (read(name.toLowerCase()) ?? read(name) ?? '').trim();
}

function isListed(target: URL, entries: string): boolean {
  return entries.split(/[\s,]+/).some((entry) => isCoveredBy(entry.toLowerCase(), target));
}

/** An entry is `*`, a range of addresses, or an address or domain (with its subdomains) and an optional port. */
function isCoveredBy(entry: string, target: URL): boolean {
  if (entry === '*') return true;
  const host = hostOf(target);
  const [, network = '', bits] = /^([^/]+)\/(\d{1,3})$/.exec(entry) ?? [];
  if (bits !== undefined) return isInRange(host, network, Number(bits));
  if (ipVersion(entry) !== 0) return isInRange(host, entry, ipVersion(entry) === 4 ? 32 : 128);
  const [, bracketed, plain, port] = /^(?:\[(.+)\]|\*?\.?([^:]+))(?::(\d+))?$/.exec(entry) ?? [];
  const name = bracketed ?? plain;
  if (name === undefined || (port !== undefined && port !== portOf(target))) return false;
  return host === name || (ipVersion(host) === 0 && host.endsWith(`.${name}`));
}

export function isInRange(host: string, network: string, bits: number): boolean {
  const version = ipVersion(network);
  if (version === 0 || ipVersion(host) !== version || bits > (version === 4 ? 32 : 128)) return false;
  const family = version === 4 ? 'ipv4' : 'ipv6';
  const range = new (nodeModule<Net>('net').BlockList)();
  range.addSubnet(network, bits, family);
  return range.check(host, family);
}

/** Returns 4 or 6, or 0 for a name. */
export function ipVersion(host: string): number {
  return nodeModule<Net>('net').isIP(host);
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
  // Each escape becomes one byte. A percent sign that begins no escape stands for itself.
  const pair = `${username}:${password}`.replace(/%([\da-f]{2})/gi, (_, hex: string) =>
    String.fromCharCode(Number.parseInt(hex, 16)),
  );
  return { 'proxy-authorization': `Basic ${btoa(pair)}` };
}
