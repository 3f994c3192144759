/**
 * Where a channel is bound: derived from the package's labels, or checked against them.
 *
 * | transport | bind                                  | derived                            |
 * |-----------|---------------------------------------|------------------------------------|
 * | http in   | `POST /path`                          | `POST /channels/<tenant>/<module>/<name>` |
 * | http out  | an `http(s)` URL                      | never                              |
 * | pull      | `pull://tenant/module/version/name`   | the same                           |
 * | local     | `local://tenant/module/version/name`  | the same                           |
 * | others    | the URL of a broker or a folder       | never                              |
 */
import { isBelow } from '../../../base/http/destination-pattern.ts';
import { quoteText } from '../../../base/quote-text.ts';
import type { ChannelDefinition, ChannelDirection, PackageIdentity } from '../../model/package-model.ts';
import type { TransportKind } from './transports.ts';

export type BindResult =
  | { readonly ok: true; readonly bind: string; readonly direction: ChannelDirection }
  | { readonly ok: false; readonly problem: 'bind' | 'direction' | 'missing'; readonly message: string };

/** Holds a channel's address as its author wrote it. */
export interface WrittenBind {
  readonly transport: TransportKind;
  readonly name: string;
  readonly bind: string | undefined;
  readonly direction: ChannelDirection | undefined;
  /** In the original package format, a channel's default path has no tenant or module. */
  readonly isOriginalFormat?: boolean | undefined;
}

/** Unreserved characters and percent escapes (RFC 3986), so that paths compare as written. */
const PATH = /^(?:\/(?:[A-Za-z0-9\-._~!$&'()*+,;=:@]|%[0-9A-Fa-f]{2})+)+$/;
const MAX_BIND_LENGTH = 2_048;
/** These path prefixes belong to the engine's own routes. */
const RESERVED_PREFIXES = ['/sutra', '/admin', '/metrics', '/openapi.json'];

const resolvers = { address: resolveHttp, broker: resolveBroker, derived: resolveInternal };

/** Validates or derives a channel's bind and direction. */
export function resolveBind(written: WrittenBind, identity: PackageIdentity): BindResult {
  if (written.bind !== undefined && written.bind.length > MAX_BIND_LENGTH) {
    return refuse('bind', `the bind is longer than ${MAX_BIND_LENGTH} characters`);
  }
  return resolvers[written.transport.bindForm](written, identity);
}

/** Whether a URL has the origin of an outbound bind, and its path or one below. */
export function isUnder(url: URL, bind: URL): boolean {
  return url.origin === bind.origin && isBelow(url.pathname, bind.pathname);
}

/** Returns the address at which a channel receives messages. Two channels with the same address would compete for them. */
export function listensAt({ bind, broker }: ChannelDefinition): string {
  if (broker === undefined || bind === '') return bind;
  return broker.source === '.'
    ? bind.replace(/\/$/, '')
    : `${bind.replace(/\/$/, '')}/${broker.source ?? ''}`;
}

function refuse(problem: 'bind' | 'direction' | 'missing', message: string): BindResult {
  return { ok: false, problem, message };
}

function resolveInternal(written: WrittenBind, identity: PackageIdentity): BindResult {
  const { transport, name, bind, direction = 'both' } = written;
  const labels = [identity.tenant, identity.module, identity.version];
  const derived = `${transport.name}://${[...labels, encodeURIComponent(name)].join('/')}`;
  const plain = `${transport.name}://${[...labels, name].join('/')}`;
  if (bind !== undefined && bind !== derived && bind !== plain) {
    return refuse(
      'bind',
      `the bind ${quoteText(bind)} does not match the package; it must be ${quoteText(derived)}`,
    );
  }
  if (transport.hasWorkers && direction === 'inbound') {
    const message = `a ${transport.name} channel cannot be inbound only: a worker answers what was sent; write both`;
    return refuse('direction', message);
  }
  return { ok: true, bind: derived, direction };
}

function resolveBroker({ transport, bind, direction = 'inbound' }: WrittenBind): BindResult {
  const { schemes = [], example = '', place } = transport.broker ?? {};
  if (bind === undefined)
    return refuse('missing', `a ${transport.name} channel needs a bind such as ${example}`);
  const problem = urlProblem(bind);
  if (problem !== null) return refuse('bind', problem);
  const { protocol, host, pathname } = new URL(bind);
  const hasPlace =
    place === 'folder'
      ? /^file:\/\/\/[^/]/i.test(bind) && !/%(?:2f|5c|00|(?![0-9a-f]{2}))/i.test(pathname)
      : host !== '' && (place === 'queue' ? /^(?:\/[^/]*)?$/ : /^\/?$/).test(pathname);
  const isRight =
    hasPlace && schemes.some((scheme) => protocol === `${scheme ?? ''}:`) && !bind.includes('?');
  return isRight ? { ok: true, bind, direction } : refuse('bind', `the bind must have the form ${example}`);
}

function resolveHttp(written: WrittenBind, identity: PackageIdentity): BindResult {
  const { name, bind, direction } = written;
  if (direction === 'both') {
    return refuse('direction', 'an http channel is inbound or outbound; declare two channels for both');
  }
  if (bind === undefined) {
    if (direction === 'outbound')
      return refuse('missing', 'an outbound http channel needs a URL as its bind');
    const labels = written.isOriginalFormat === true ? [] : [identity.tenant, identity.module];
    const path = ['channels', ...labels, encodeURIComponent(name)].join('/');
    return { ok: true, bind: `POST /${path}`, direction: 'inbound' };
  }
  const isAddress = /^https?:/i.test(bind);
  const problem = isAddress ? urlProblem(bind) : pathProblem(bind);
  if (problem !== null) return refuse('bind', problem);
  const natural = isAddress ? 'outbound' : 'inbound';
  if (direction !== undefined && direction !== natural) {
    return refuse(
      'direction',
      `a channel bound to ${isAddress ? 'a URL' : 'a path'} is ${natural}, not ${direction}`,
    );
  }
  return { ok: true, bind, direction: natural };
}

/** Returns why a URL is not a valid bind, or null. The reason never quotes the URL, which may contain a secret. */
export function urlProblem(bind: string): string | null {
  let url: URL;
  try {
    url = new URL(bind);
  } catch {
    return 'the bind is not a valid URL';
  }
  if (url.username !== '' || url.password !== '')
    return 'the bind holds credentials; use auth: with a reference';
  if (bind.includes('#')) return 'the bind holds a fragment (#…), which is never sent';
  return /\s/.test(bind) ? 'the bind holds white space' : null;
}

function pathProblem(bind: string): string | null {
  const match = /^([A-Za-z]+) (\S+)$/.exec(bind);
  const [, method, path = ''] = match ?? [];
  if (match === null) return `the bind ${quoteText(bind)} must be POST and a path, or an http(s) URL`;
  if (method !== 'POST') return `the bind ${quoteText(bind)} must use POST; no other method is served`;
  if (!PATH.test(path) || path.split('/').some((segment) => segment === '.' || segment === '..')) {
    return `the path of the bind ${quoteText(bind)} must be plain segments such as /channels/orders`;
  }
  const reserved = RESERVED_PREFIXES.find((prefix) => path === prefix || path.startsWith(`${prefix}/`));
  return reserved === undefined
    ? null
    : `the path of the bind ${quoteText(bind)} belongs to the engine (${reserved})`;
}
