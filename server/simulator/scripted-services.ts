/**
 * Stands in for the remote services of HTTP channels, as a `fetch` that responds with the scenario's answers. A request without
 * an answer gets 202, and a `failure` is a service that cannot be reached.
 */
import { InvariantError } from '../../base/invariant-error.ts';
import { toPlainJson } from '../../definitions/data/values/plain-json.ts';
import type { CompiledExpression } from '../../definitions/feel.ts';
import type { Answer, AnswerResult } from '../../definitions/package/scenarios/scenario.ts';
import type { Delivery } from '../../engine/ports/transport.ts';
import type { AnswerBook } from './answer-book.ts';
import { answerRefused, type Mismatch } from './mismatch.ts';

export interface ScriptedServicesOptions {
  readonly book: AnswerBook;
  /** Finds the delivery that is being sent by its idempotency key. */
  readonly deliveryOf: (idempotencyKey: string) => Delivery | undefined;
  readonly report: (mismatch: Mismatch) => void;
  /** Reports a bug of the simulator. It cannot be thrown, because the relay takes every rejection for the service's failure. */
  readonly onInternalError: (error: unknown) => void;
}

/** Statuses that a response with a body cannot have. */
const BODYLESS: ReadonlySet<number> = new Set([204, 205, 304]);

export function scriptedServices({
  book,
  deliveryOf,
  report,
  onInternalError,
}: ScriptedServicesOptions): typeof fetch {
  return (_url, init) => {
    const request = deliveryOf(new Headers(init?.headers).get('idempotency-key') ?? '');
    if (request === undefined) return Promise.reject(new TypeError('no delivery is under way'));
    let answer: Answer | null = null;
    try {
      answer = book.take(request);
      return Promise.resolve(
        responseOf(answer, (expression) => toPlainJson(book.evaluate(expression, request))),
      );
    } catch (error) {
      if (error instanceof ServiceUnavailable) return Promise.reject(error);
      const refused = answerRefused(error, request, answer?.place ?? book.placeOf(request.channel));
      if (refused === null) onInternalError(error);
      else report(refused);
      return Promise.reject(new TypeError('the scenario has no answer'));
    }
  };
}

/** `fetch` rejects with this error when the service cannot be reached. */
class ServiceUnavailable extends TypeError {
  readonly code = 'ECONNREFUSED';
}

function responseOf(answer: Answer | null, evaluate: (expression: CompiledExpression) => string): Response {
  if (answer === null || answer.outcome.kind === 'left-open') return new Response(null, { status: 202 });
  const { outcome } = answer;
  if (outcome.kind === 'failure') throw new ServiceUnavailable(outcome.message);
  // A scenario with any other answer is refused before it runs.
  if (outcome.kind !== 'result') throw new InvariantError(`a service cannot answer with ${outcome.kind}`);
  const { contentType, text } = contentOf(outcome.result, evaluate);
  const status = outcome.status ?? 200;
  const body = BODYLESS.has(status) ? null : text;
  const headers = { ...(contentType === null ? {} : { 'content-type': contentType }), ...outcome.headers };
  return new Response(body, { status, headers });
}

function contentOf(
  result: AnswerResult,
  evaluate: (expression: CompiledExpression) => string,
): { readonly contentType: string | null; readonly text: string | null } {
  switch (result.kind) {
    case 'value':
      return { contentType: 'application/json', text: toPlainJson(result.value) };
    case 'expression':
      return { contentType: 'application/json', text: evaluate(result.expression) };
    case 'text':
      return { contentType: 'text/plain; charset=utf-8', text: result.text };
    case 'nothing':
      return { contentType: null, text: null };
  }
}
