/** A protocol is an API's error format: problem documents for our own API, and the formats of Camunda 7 and 8. */
import { EngineError } from '../../../base/engine-error.ts';
import { encodeProblem, PROBLEM_CONTENT_TYPE, type Problem } from '../errors/problem.ts';
import { bytesAnswer, type Answer } from './answer.ts';

export interface Protocol {
  /** The protocol owns every path below this prefix, with or without a route, except a POST to a channel. It has no trailing `/`. */
  readonly prefix: string;
  /** Formats an error response. The server adds headers such as `Retry-After`. @param path the request's original path */
  readonly refuse: (problem: Problem, path: string) => Answer;
  /** The error for a request without a route. `allow`: the methods that its path has routes for. */
  readonly noRoute: (method: string, path: string, allow: readonly string[]) => EngineError;
  /** Returns the metric label for a request without a route. `nearest` is the path of a route that differs only in its method. */
  readonly noRouteLabel: (nearest: string | null) => string;
}

export const nativeProtocol: Protocol = {
  prefix: '',
  refuse: (problem) => bytesAnswer(problem.status, PROBLEM_CONTENT_TYPE, encodeProblem(problem)),
  noRoute: (method, path, allow) =>
    allow.length === 0
      ? new EngineError('SUTRA.HTTP.ROUTE_UNKNOWN', `there is no route ${JSON.stringify(path.slice(0, 200))}`)
      : new EngineError(
          'SUTRA.HTTP.METHOD_NOT_ALLOWED',
          `${method} is not possible here; the path takes ${allow.join(', ')}`,
          { attributes: { allow } },
        ),
  noRouteLabel: () => 'unknown',
};
