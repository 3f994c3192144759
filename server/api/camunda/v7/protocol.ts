/** The `Protocol` of the Camunda 7 REST API, and the definition of its routes. */
import { EngineError } from '../../../../base/engine-error.ts';
import { quoteText } from '../../../../base/quote-text.ts';
import { routesOf } from '../shared/camunda-route.ts';
import { camundaProblem } from './camunda-problem.ts';
import { PREFIX } from './engine-ids.ts';

export const { route, command } = routesOf({
  prefix: PREFIX,
  refuse: camundaProblem,
  noRoute: (_method, path, allow) => {
    const shown = quoteText(path.slice(PREFIX.length + 1).slice(0, 200));
    const allowed = allow.join(', ');
    return allow.length === 0
      ? new EngineError('SUTRA.COMPAT.ROUTE_UNKNOWN', `${shown} is not served below ${PREFIX}`)
      : new EngineError('SUTRA.COMPAT.METHOD_NOT_ALLOWED', `${shown} is served for ${allowed}`, {
          attributes: { allowed },
        });
  },
  noRouteLabel: (nearest) => nearest ?? `${PREFIX}/*`,
});
