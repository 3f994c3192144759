/**
 * Finds the route of a request and runs it. Hot routes and the paths of HTTP channels are found in maps, because Express
 * costs 0.1 ms a request, a third of a whole task. Express's router gets every other request.
 * Node's own HTTP parser is a large part of the remaining cost, but a custom parser is not worth its risk.
 *
 * R1 Where several routes fit a path, the one with the most literal segments wins.
 * R2 A request without a route is refused in the protocol of its path, with the methods that the path has.
 * R3 A channel never takes a request from a route. It gets a POST to its path that no route takes, also below an API's prefix.
 *    The same holds for the GET of its handshake.
 */
import type * as Express from 'express';
import { getOrAdd } from '../../../base/get-or-add.ts';
import { InvariantError } from '../../../base/invariant-error.ts';
import { commonJs } from '../../../base/load-package.ts';
import type { PathBinding } from '../../../channels/http/bindings.ts';
import type { HttpIntake } from '../../../channels/http/intake.ts';
import {
  channelRoute,
  echoRouteFor,
  handshakeAnswer,
  hasOwnAuth,
  removedPathError,
} from './channel-route.ts';
import type { Exchange } from './exchange.ts';
import { nativeProtocol, type Protocol } from './protocol.ts';
import { PATH_PARAMETER, postRouteAt, type Route } from './route.ts';
import { denialOf, runRoute, urlInvalid, type Pipeline } from './run-route.ts';

/** These paths belong to the engine, and no channel is served below them. */
const RESERVED = /^\/(?:sutra|admin|metrics|openapi\.json)(?:\/|$)/;

export function isReservedPath(path: string): boolean {
  return RESERVED.test(path);
}

export interface RouterOptions extends Pipeline {
  readonly routes: readonly Route[];
  readonly channels: HttpIntake;
  readonly isEngineKey: (value: string) => boolean;
  /** Whether a removed tenant had a channel at this path. */
  readonly removedTenantOf?: (path: string) => { readonly hasMoved: boolean } | undefined;
  /** Returns a refusal while an unknown path may be that of a channel whose instances are held. */
  readonly heldRefusal?: () => Error | null;
}

/** The routes of one path that bypass Express, one for each method. */
interface HotPath {
  readonly routes: Route[];
  /** The name of the path's parameter, or the empty string if it has none. */
  readonly parameter: string;
}

interface Routing {
  readonly exchange: Exchange;
  /** Routes that fit the path but not the method. */
  readonly others: Route[];
}

export class Router {
  readonly #options: RouterOptions;
  readonly #protocols: readonly Protocol[];
  readonly #channelRoute: Route;
  readonly #guardedChannelRoute: Route;
  readonly #exact = new Map<string, HotPath>();
  /** The hot paths with a parameter, by the text before the parameter and then by the text after it. */
  readonly #parametric = new Map<string, Map<string, HotPath>>();
  /** A bare Express router is used, because an Express application would change the prototypes of Node's request and response. */
  readonly #express = (commonJs('express') as typeof Express).Router({ caseSensitive: true, strict: true });
  readonly #routings = new WeakMap<object, Routing>();

  constructor(options: RouterOptions) {
    this.#options = options;
    this.#protocols = [...new Set(options.routes.map((route) => route.protocol))].filter(
      ({ prefix }) => prefix !== '',
    );
    this.#channelRoute = channelRoute(options.channels, 'messages:send', options.isEngineKey);
    this.#guardedChannelRoute = channelRoute(options.channels, 'public', options.isEngineKey);
    for (const route of options.routes.toSorted((one, other) => literalCount(other) - literalCount(one))) {
      if (route.isHot === true) this.#addHot(route);
      // The route is registered for all methods, because Express would otherwise answer HEAD and OPTIONS itself.
      this.#express.all(route.path.replace(PATH_PARAMETER, ':$1'), (request, _response, next) => {
        const routing = this.#routings.get(request);
        if (routing !== undefined && takesMethod(route, request.method)) {
          return runRoute(options, route, request.params, routing.exchange);
        }
        routing?.others.push(route);
        return next();
      });
    }
  }

  /** The protocol in which a request of that path is refused. */
  protocolOf(path: string, method: string | undefined): Protocol {
    const protocol = this.#apiOf(path);
    if (protocol === nativeProtocol || method !== 'POST') return protocol;
    return this.#channelAt(path) === null ? protocol : nativeProtocol;
  }

  /** Returns the channel at the path, unless a route takes a POST there (R3). Our own POST routes all have reserved paths. */
  #channelAt(path: string): PathBinding | null {
    const channel = this.#options.channels.match(path);
    if (channel === null || isReservedPath(path)) return null;
    const isTaken =
      this.#apiOf(path) !== nativeProtocol && postRouteAt(this.#options.routes, path) !== undefined;
    return isTaken ? null : channel;
  }

  #apiOf(path: string): Protocol {
    for (const protocol of this.#protocols) {
      if (path.startsWith(protocol.prefix) && (path[protocol.prefix.length] ?? '/') === '/') return protocol;
    }
    return nativeProtocol;
  }

  /** Answers a request that is refused before its route is looked up. */
  async refuseUnrouted(exchange: Exchange, refusal: Error): Promise<void> {
    await this.#options.denied(denialOf(exchange, '*'), refusal);
    await exchange.fail(refusal);
  }

  /** Answers the exchange, by its route or with a refusal. */
  serve(exchange: Exchange): void {
    if (this.#serveHot(exchange)) return;
    const { path, request, response } = exchange;
    const channel = this.#channelAt(path);
    const echo = channel && echoRouteFor(channel, exchange);
    if (channel !== null && request.method === 'POST') {
      const route = echo ?? (hasOwnAuth(channel) ? this.#guardedChannelRoute : this.#channelRoute);
      void runRoute(this.#options, route, { path }, exchange);
      return;
    }
    const handshake = channel && handshakeAnswer(channel, request);
    if (handshake !== null) {
      exchange.route = this.#channelRoute.path;
      void exchange.answer(handshake);
      return;
    }
    const others: Route[] = [];
    this.#routings.set(request, { exchange, others });
    this.#express(request as Express.Request, response as Express.Response, (error?: unknown) => {
      const removed = request.method === 'POST' ? this.#options.removedTenantOf?.(path) : undefined;
      const mayBeChannel = request.method === 'POST' && others.length === 0 && !RESERVED.test(path);
      const hold = mayBeChannel ? (this.#options.heldRefusal?.() ?? null) : null;
      if (error !== undefined && error !== null)
        void exchange.fail(error instanceof URIError ? urlInvalid() : error);
      else if (echo !== null) void runRoute(this.#options, echo, { path }, exchange);
      else if (removed !== undefined) {
        exchange.route = this.#channelRoute.path;
        void exchange.fail(removedPathError(removed));
      } else if (hold !== null) {
        exchange.route = this.#channelRoute.path;
        void exchange.fail(hold);
      } else refuse(exchange, others, channel && this.#channelRoute);
    });
  }

  #serveHot(exchange: Exchange): boolean {
    const { path } = exchange;
    const isOfMethod = (route: Route): boolean => takesMethod(route, exchange.request.method);
    const exact = this.#exact.get(path)?.routes;
    const route = exact?.find(isOfMethod);
    if (route !== undefined) {
      void runRoute(this.#options, route, {}, exchange);
      return true;
    }
    // In our own API a literal segment such as `complete` is never a task's id. In Camunda's, any word can be one.
    if (exact !== undefined && exchange.protocol === nativeProtocol) {
      refuse(exchange, exact);
      return true;
    }
    for (const [prefix, suffixes] of this.#parametric) {
      if (!path.startsWith(prefix)) continue;
      const slash = path.indexOf('/', prefix.length);
      const end = slash === -1 ? path.length : slash;
      const hot = end === prefix.length ? undefined : suffixes.get(path.slice(end));
      const found = hot?.routes.find(isOfMethod);
      if (hot === undefined || found === undefined) continue;
      const params: Record<string, string> = {};
      const raw = path.slice(prefix.length, end);
      // A percent-encoded parameter is left to Express, which decodes it.
      if (raw.includes('%')) return false;
      params[hot.parameter] = raw;
      void runRoute(this.#options, found, params, exchange);
      return true;
    }
    return false;
  }

  #addHot(route: Route): void {
    const [prefix = '', parameter = '', suffix = '', ...more] = route.path.split(PATH_PARAMETER);
    if (more.length > 0) throw new InvariantError(`hot path ${route.path} has more than one parameter`);
    const paths =
      parameter === '' ? this.#exact : getOrAdd(this.#parametric, prefix, () => new Map<string, HotPath>());
    getOrAdd(paths, parameter === '' ? prefix : suffix, () => ({ routes: [], parameter })).routes.push(route);
  }
}

function takesMethod(route: Route, method: string | undefined): boolean {
  return method === route.method || (method === 'HEAD' && route.answersHead === true);
}

function literalCount({ path }: Route): number {
  return path.split('/').filter((segment) => !segment.startsWith('{')).length;
}

function refuse(exchange: Exchange, others: readonly Route[], ofChannel: Route | null = null): void {
  const { protocol, request, path } = exchange;
  exchange.route = ofChannel?.path ?? protocol.noRouteLabel(others[0]?.path ?? null);
  const allow = [...new Set([...others, ...(ofChannel ? [ofChannel] : [])].map(({ method }) => method))];
  void exchange.fail(protocol.noRoute(request.method ?? '', path, allow));
}
