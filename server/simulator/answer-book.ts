/** Holds a scenario's answers. A request gets the first answer of its channel that fits and is not used up. */
import type { Place } from '../../base/engine-error.ts';
import { parseExactJson } from '../../definitions/data/values/exact-json.ts';
import type { Value } from '../../definitions/data/values/value.ts';
import { TurnBudget, type CompiledExpression, type CostLimits } from '../../definitions/feel.ts';
import { METHOD_HEADER, URL_HEADER } from '../../definitions/model/connector.ts';
import type { Answer, ChannelAnswers } from '../../definitions/package/scenarios/scenario.ts';
import type { Delivery } from '../../engine/ports/transport.ts';

/** A task or a call that wants an answer. */
export type ScriptedRequest = Pick<
  Delivery,
  'channel' | 'contentType' | 'body' | 'headers' | 'attempt' | 'elementId'
>;

interface Entry {
  readonly answer: Answer;
  /** The answer can be used this many more times. */
  left: number;
}

export class AnswerBook {
  readonly #entries: ReadonlyMap<string, readonly Entry[]>;
  readonly #answers: ReadonlyMap<string, ChannelAnswers>;
  readonly #nowMs: () => number;
  readonly #limits: CostLimits;

  constructor(answers: ReadonlyMap<string, ChannelAnswers>, nowMs: () => number, limits: CostLimits) {
    this.#entries = new Map(
      [...answers].map(([channel, { answers: listed }]) => [
        channel,
        listed.map((answer) => ({ answer, left: answer.times ?? Infinity })),
      ]),
    );
    this.#answers = answers;
    this.#nowMs = nowMs;
    this.#limits = limits;
  }

  /** Channels on which something can still be answered. */
  channels(): readonly string[] {
    return [...this.#entries].flatMap(([channel, entries]) =>
      entries.some(({ left }) => left > 0) ? [channel] : [],
    );
  }

  /** Returns the place of a channel's answers in the scenario's file. */
  placeOf(channel: string): Place {
    return this.#answers.get(channel)?.place ?? {};
  }

  /** Returns null if no answer fits the request. @throws FeelEvaluationError, TurnBudgetError of a `when`. */
  take(request: ScriptedRequest): Answer | null {
    const fitting = this.#entries.get(request.channel)?.find(({ answer, left }) => {
      return left > 0 && (answer.when === null || this.evaluate(answer.when, request) === true);
    });
    if (fitting === undefined) return null;
    fitting.left -= 1;
    return fitting.answer;
  }

  /** @throws FeelEvaluationError, TurnBudgetError */
  evaluate(expression: CompiledExpression, request: ScriptedRequest): Value {
    const { headers, attempt, elementId } = request;
    const seen: Readonly<Record<string, Value>> = {
      body: contentOf(request.contentType, request.body),
      headers,
      attempt,
      element: elementId,
      method: headers[METHOD_HEADER] ?? null,
      url: headers[URL_HEADER] ?? null,
    };
    return expression.evaluate(
      (name) => (Object.hasOwn(seen, name) ? seen[name] : undefined),
      new TurnBudget(this.#nowMs(), this.#limits),
    );
  }
}

/** Parses a JSON body, and returns any other body as a string. */
export function contentOf(contentType: string, body: Uint8Array): Value {
  if (/[/+]json\b/i.test(contentType)) {
    const read = parseExactJson(body);
    // The exact reader yields only values, so the cast is safe.
    if (read.ok) return read.value as Value;
  }
  return new TextDecoder().decode(body);
}
