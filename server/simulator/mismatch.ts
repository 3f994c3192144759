/** A mismatch says why a scenario has failed. It is a finding, which may also have the expected and the found value. */
import { EngineError, type Finding, type Place } from '../../base/engine-error.ts';
import { FeelEvaluationError, TurnBudgetError } from '../../definitions/feel.ts';
import type { ScenarioCode } from '../../definitions/package/scenarios/codes.ts';
import type { ScriptedRequest } from './answer-book.ts';

export interface Mismatch extends Finding {
  readonly expected: string | null;
  readonly found: string | null;
}

export function mismatch(
  code: ScenarioCode,
  message: string,
  place: Place,
  {
    expected = null,
    found = null,
  }: { readonly expected?: string | null; readonly found?: string | null } = {},
): Mismatch {
  // A refusal's own sentence ends in a full stop already.
  return { code, severity: 'error', message: `${message.replace(/\.$/, '')}.`, place, expected, found };
}

/** Returns null if `error` is a bug of the engine and not the refusal of an answer. */
export function answerRefused(error: unknown, request: ScriptedRequest, place: Place): Mismatch | null {
  const isExpression = error instanceof FeelEvaluationError || error instanceof TurnBudgetError;
  if (!isExpression && !(error instanceof EngineError)) return null;
  const cause = error instanceof EngineError ? ` [${codeOf(error)}]` : '';
  const message = `the answer to ${request.elementId} on ${request.channel} was refused: ${error.message}${cause}`;
  return mismatch('SUTRA.SCENARIO.ANSWER_REFUSED', message, place);
}

/** Returns the code of the cause if a completion was rejected, and otherwise the error's own code. */
function codeOf({ code, attributes }: EngineError): string {
  const { causeCode } = attributes;
  return typeof causeCode === 'string' ? causeCode : code;
}
