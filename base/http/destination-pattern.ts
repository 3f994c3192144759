/**
 * Patterns for the places that the engine may connect or write to: URLs of any scheme, and `file:` folders.
 *
 * A pattern is compared with the parsed URL, the same object that the connection is opened with. No name is looked up,
 * so an address pattern matches only a URL that has an address.
 */
import { isIP } from 'node:net';
import { hostOf, isInRange } from './proxy.ts';

export type DestinationPattern = (url: URL) => boolean;

const DEFAULT_PORTS: Readonly<Record<string, string>> = {
  'http:': '80',
  'https:': '443',
  'amqp:': '5672',
  'amqps:': '5671',
  'kafka:': '9092',
  'kafkas:': '9092',
  'mqtt:': '1883',
  'mqtts:': '8883',
  'nats:': '4222',
  'tls:': '4222',
};

const PATTERN =
  /^(?:([a-z][a-z0-9+]*:)\/\/)?(\*|(?:\*\.)?[^\s/:@*?#[\]\\]+|\[[0-9a-f:.]+\])(?::(\d{1,5}|\*))?(\/[^\s*?#]*)?$/i;

/**
 * Parses `*`, a range such as `10.0.0.0/8`, `file:///folder`, or `[scheme://]host[:port][/path]`, or else returns null. Without a
 * port, a pattern with a scheme means that scheme's default port, and a pattern without a scheme means any port.
 */
export function parseDestinationPattern(text: string): DestinationPattern | null {
  if (text === '*') return (url) => url.protocol !== 'file:';
  if (/^file:\/\/\/[^*?#]*$/.test(text)) {
    const folder = new URL(text).pathname;
    return (url) => url.protocol === 'file:' && url.host === '' && isBelow(url.pathname, folder);
  }
  const [, network = '', bits = ''] = /^(.+)\/(\d{1,3})$/.exec(text) ?? [];
  if (isIP(network) !== 0) {
    const isValid = isInRange(network, network, Number(bits));
    return isValid ? (url) => isInRange(hostOf(url), network, Number(bits)) : null;
  }
  return parseAddress(text);
}

function parseAddress(text: string): DestinationPattern | null {
  const [, written, host, port, path = '/'] = PATTERN.exec(text) ?? [];
  const scheme = written?.toLowerCase();
  const hasHost = host === undefined ? null : parseHost(host);
  if (hasHost === null || scheme === 'file:' || Number(port) > 65_535) return null;
  const wantedPort = port ?? (scheme === undefined ? '*' : (DEFAULT_PORTS[scheme] ?? ''));
  const prefix = new URL(`http://host${path}`).pathname;
  return (url) =>
    url.protocol !== 'file:' &&
    (scheme === undefined || url.protocol === scheme) &&
    hasHost(url.hostname.toLowerCase()) &&
    (wantedPort === '*' || wantedPort === (url.port || (DEFAULT_PORTS[url.protocol] ?? ''))) &&
    isBelow(url.pathname, prefix);
}

function parseHost(host: string): ((name: string) => boolean) | null {
  if (host === '*') return () => true;
  const url = `http://${host.replace(/^\*\./, '')}`;
  if (!URL.canParse(url)) return null;
  const wanted = new URL(url).hostname;
  if (!host.startsWith('*.')) return (name) => name === wanted;
  return isIP(wanted) === 0 ? (name) => name.endsWith(`.${wanted}`) : null;
}

/** Matches dots that become `..` only when the receiver decodes the path, or drops the part after a semicolon. */
const HIDDEN_STEP_UP = /(?:\/|\\|%2f|%5c)(?:\.|%2e){2}(?:$|[/\\;]|%2f|%5c|%3b)/i;

/** Whether the path is the prefix itself or lies below it, by whole segments. */
export function isBelow(path: string, prefix: string): boolean {
  const folder = prefix.replace(/\/$/, '');
  return folder === '' || (`${path}/`.startsWith(`${folder}/`) && !HIDDEN_STEP_UP.test(path));
}
