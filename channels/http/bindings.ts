/** Maps paths and deliveries to their channels. The maps are computed once for each set of live deployments. */
import { getOrAdd } from '../../base/get-or-add.ts';
import { isBelow } from '../../base/http/destination-pattern.ts';
import type { PackageAccess } from '../../config/package-access.ts';
import type { ChannelEndpoint } from '../../engine/ports/transport.ts';
import { resolveCredentials, type Credentials } from './credentials.ts';
import { resolveHandshake, type BoundHandshake } from './handshake.ts';

export type PathBinding =
  | {
      readonly kind: 'channel';
      readonly path: string;
      readonly endpoint: ChannelEndpoint;
      /** The preferred version of the channel. It reads each message, also on a path that only an older version has. */
      readonly reader: ChannelEndpoint;
      readonly credentials: Credentials;
      readonly handshake: BoundHandshake | null;
    }
  /** Modules that were deployed at the same time on two replicas can still meet on one path. */
  | { readonly kind: 'ambiguous'; readonly path: string; readonly channels: readonly string[] };

const PATH_BIND = /^POST +(\/\S*)$/;

/** Returns the path of an inbound bind (`POST /channels/orders`), or null for any other bind. */
export function inboundPathOf(bind: string): string | null {
  return PATH_BIND.exec(bind.trim())?.[1] ?? null;
}

/**
 * Maps each path to its inbound endpoint. `endpoints` come in order of preference (active before draining, newer before older),
 * so a module's first endpoint on a path decides the size limit and the acknowledgement mode.
 */
export function bindPaths(
  endpoints: readonly ChannelEndpoint[],
  guards: ReadonlyMap<string, Credentials>,
  access: PackageAccess,
): ReadonlyMap<string, PathBinding> {
  const byPath = new Map<string, ChannelEndpoint[]>();
  const readers = new Map<string, ChannelEndpoint>();
  for (const endpoint of endpoints) {
    getOrAdd(readers, qualifiedName(endpoint), () => endpoint);
    const path = inboundPathOf(endpoint.bind);
    if (path === null || endpoint.direction === 'outbound') continue;
    const others = byPath.get(path) ?? [];
    const isOlder = others.some(
      (other) => other.tenant === endpoint.tenant && other.module === endpoint.module,
    );
    if (!isOlder) byPath.set(path, [...others, endpoint]);
  }
  const bindings = new Map<string, PathBinding>();
  for (const [path, [endpoint, ...others]] of byPath) {
    if (endpoint === undefined) continue;
    // A draining version's path leads to the same channel, so it must not be a way around the channel's auth.
    const guard = guards.get(qualifiedName(endpoint));
    const credentials =
      guard === undefined || guard.kind === 'none' ? resolveCredentials(endpoint, access) : guard;
    const reader = readers.get(qualifiedName(endpoint)) ?? endpoint;
    const handshake = resolveHandshake(endpoint, access);
    bindings.set(
      path,
      others.length === 0
        ? { kind: 'channel', path, endpoint, reader, credentials, handshake }
        : { kind: 'ambiguous', path, channels: [endpoint, ...others].map(qualifiedName) },
    );
  }
  return bindings;
}

/** Maps each channel's qualified name to the credentials that its preferred version requires. */
export function bindGuards(
  endpoints: readonly ChannelEndpoint[],
  access: PackageAccess,
): ReadonlyMap<string, Credentials> {
  const guards = new Map<string, Credentials>();
  for (const endpoint of endpoints)
    getOrAdd(guards, qualifiedName(endpoint), () => resolveCredentials(endpoint, access));
  return guards;
}

export function qualifiedName(endpoint: Pick<ChannelEndpoint, 'tenant' | 'module' | 'name'>): string {
  return `${endpoint.tenant}/${endpoint.module}/${endpoint.name}`;
}

/** Describes the remote service to which an outbound channel sends its deliveries. */
export interface RemoteService {
  readonly url: URL;
  readonly endpoint: ChannelEndpoint;
}

/** Remote services are keyed by deployment and channel, because two versions of a module may send to different services. */
export function bindServices(endpoints: readonly ChannelEndpoint[]): ReadonlyMap<string, RemoteService> {
  const services = new Map<string, RemoteService>();
  for (const endpoint of endpoints) {
    if (endpoint.direction === 'inbound' || !URL.canParse(endpoint.bind)) continue;
    const url = new URL(endpoint.bind);
    if (url.protocol !== 'http:' && url.protocol !== 'https:') continue;
    services.set(destinationKey(endpoint.deploymentId, endpoint.name), { url, endpoint });
  }
  return services;
}

/**
 * Returns the URL of one request. A connector's delivery has its own URL, which was built from `base`. If the environment has
 * changed the bind since then, the request goes to the new bind.
 */
export function targetOf(
  { url: bind }: RemoteService,
  target: string | undefined,
  base: string | undefined,
): URL {
  const url = new URL(target ?? bind);
  const old = new URL(base ?? bind);
  if (old.href === bind.href || url.origin !== old.origin || !isBelow(url.pathname, old.pathname)) return url;
  const moved = new URL(bind);
  const below = url.pathname.slice(old.pathname.replace(/\/$/, '').length);
  if (url.pathname !== old.pathname) moved.pathname = bind.pathname.replace(/\/$/, '') + below;
  const hasOldQuery = old.search === '' || `${url.search}&`.startsWith(`${old.search}&`);
  const own = url.search.slice(old.search.length + 1);
  moved.search = hasOldQuery ? [bind.search.slice(1), own].filter(Boolean).join('&') : url.search;
  return moved;
}

export function destinationKey(deploymentId: string, channel: string): string {
  return `${deploymentId}/${channel}`;
}
