/**
 * Warns of HTTP channels whose paths senders cannot reach. It refuses none, because such a channel still gets the messages
 * that are sent to it by name.
 */
import type { Finding } from '../../base/engine-error.ts';
import { inboundPathOf } from '../../channels/http/bindings.ts';
import type { PackageModel } from '../../definitions/model/package-model.ts';
import type { LiveDeployment } from '../../engine/deployments/routing.ts';
import { postRouteAt, type Route } from './http/route.ts';
import { OPTIONAL_APIS } from './route-table.ts';
import type { Services } from './services.ts';

const CODE = 'SUTRA.DEPLOYMENT.PATH_UNREACHABLE';
/** Matches the path segments that the URL standard treats as `.` and `..`. Clients remove them before sending. */
const DOT_SEGMENT = /\/(?:\.|%2e){1,2}(?:\/|$)/i;

interface Obstacle {
  readonly reason: string;
  /** Whether the conflict exists now. It is false if it would arise only once an API is switched on. */
  readonly isPresent: boolean;
}

export class ChannelPaths {
  readonly #services: () => Services;
  #apis:
    | readonly { readonly name: string; readonly isOn: boolean; readonly routes: readonly Route[] }[]
    | undefined;
  #logged: ReadonlySet<string> = new Set();

  constructor(services: () => Services) {
    this.#services = services;
  }

  /** Returns the warnings for the answer to a deployment. They also consider the APIs that are off. */
  warnings(model: PackageModel): readonly Finding[] {
    return this.#find(model).map(({ message, place }) => ({
      code: CODE,
      severity: 'warning',
      message,
      place,
    }));
  }

  /** Logs unreachable paths once for each live deployment, so they also show when a replica restarts with another API switched on. */
  log(deployments: readonly LiveDeployment[]): void {
    const { log } = this.#services();
    for (const { id: deploymentId, model } of deployments) {
      if (this.#logged.has(deploymentId)) continue;
      for (const { message: reason, isPresent } of this.#find(model))
        if (isPresent) log.warn('http-channel.path-unreachable', { code: CODE, deploymentId, reason });
    }
    this.#logged = new Set(deployments.map(({ id }) => id));
  }

  #find(model: PackageModel): readonly (Pick<Finding, 'message' | 'place'> & Pick<Obstacle, 'isPresent'>)[] {
    return [...model.channels.values()].flatMap(({ name, bind, place }) => {
      const path = inboundPathOf(bind);
      const obstacle = path === null ? null : this.#obstacleAt(path);
      if (obstacle === null) return [];
      const message = `Channel ${name} cannot be reached at ${bind}${obstacle.reason}. Give it another path.`;
      return [{ message, place, isPresent: obstacle.isPresent }];
    });
  }

  #obstacleAt(path: string): Obstacle | null {
    if (DOT_SEGMENT.test(path))
      return { reason: ': HTTP clients remove the segments . and .. from a path', isPresent: true };
    const services = this.#services();
    this.#apis ??= OPTIONAL_APIS.map(([name, routesOf]) => ({
      name,
      isOn: services.settings.compat[name],
      routes: routesOf(services),
    }));
    for (const { name, isOn, routes } of this.#apis) {
      const route = postRouteAt(routes, path);
      if (route === undefined) continue;
      const reason = ` ${isOn ? 'while' : 'once'} sutra.compat.${name} is on: that API has the route ${route.path}`;
      return { reason, isPresent: isOn };
    }
    return null;
  }
}
