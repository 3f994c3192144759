/** A protocol is an API's error format: problem documents for our own API, and the formats of Camunda 7 and 8. */
import { EngineError } from '../../../base/engine-error.ts';
import { encodeProblem, PROBLEM_CONTENT_TYPE, type Problem } from '../errors/problem.ts';
import { bytesAnswer, type Answer } from './answer.ts';

export interface Protocol {
  /** Every path below it is this protocol's, whether it has a route or not, but for a POST to a channel. No `/` at the end. */
  readonly prefix: string;
  /** The server adds `Retry-After` and the like. @param path of the request, as it came */
  readonly refuse: (problem: Problem, path: string) => Answer;
  /** The error for a request without a route. `allow`: the methods that its path has routes for. */
  readonly noRoute: (method: string, path: string, allow: readonly string[]) => EngineError;
  /** The label in metrics of such a request. `nearest`: the path of a route for another method. */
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
