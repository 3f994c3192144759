/** The `Protocol` of the Camunda 8 REST API, and the definition of its routes. */
import { EngineError } from '../../../../base/engine-error.ts';
import { routesOf } from '../shared/camunda-route.ts';
import { problemAnswer } from './problems.ts';

export const { route, command } = routesOf({
  prefix: '/v2',
  refuse: problemAnswer,
  noRoute: (method, path, allow) => {
    const shown = path.slice(0, 200);
    return allow.length === 0
      ? new EngineError('SUTRA.COMPAT.ROUTE_UNKNOWN', `There is no ${shown} here.`)
      : new EngineError(
          'SUTRA.COMPAT.METHOD_NOT_ALLOWED',
          `${shown} takes ${allow.join(', ')}, not ${method}.`,
          { attributes: { allow } },
        );
  },
  noRouteLabel: () => '/v2/unknown',
});
