/** Writes the result of a decision as JSON, for people and programs. */
import { toPlainJson } from '../definitions/data/values/plain-json.ts';
import { tooDeep } from '../definitions/data/values/value-codec.ts';
import { MAX_VALUE_DEPTH, type Value } from '../definitions/data/values/value.ts';
import { Meter, TurnBudget } from '../definitions/feel/budget.ts';
import { writeValue } from '../definitions/feel/builtins/write-value.ts';
import { Evaluation } from '../definitions/feel/compile/evaluation.ts';
import { FeelFunction, FeelRange, type FeelValue } from '../definitions/feel/runtime.ts';
import { isFeelContext, isList } from '../definitions/feel/value-kind.ts';

/**
 * Converts a FEEL value into one that JSON can hold. Ranges and functions become strings with their FEEL text.
 * @throws EngineError SUTRA.CODEC.TOO_DEEP
 */
export function toJsonValue(value: FeelValue, depth = 0): Value {
  if (depth > MAX_VALUE_DEPTH) throw tooDeep();
  if (value instanceof FeelRange || value instanceof FeelFunction) {
    return writeValue(value, new Evaluation(new Meter(new TurnBudget(0))));
  }
  if (isList(value)) return value.map((item) => toJsonValue(item, depth + 1));
  if (!isFeelContext(value)) return value;
  const entries = Object.entries(value).map(([key, item]) => [key, toJsonValue(item, depth + 1)] as const);
  return Object.fromEntries(entries);
}

/** Formats data as indented JSON, and keeps all digits of its numbers. */
export function formatJson(data: unknown): string {
  return indent(toPlainJson(data));
}

/** This matches one token of compact JSON. An empty list or object counts as one token. */
const TOKEN = /"[^"\\]*(?:\\.[^"\\]*)*"|\[\]|\{\}|[[{,:}\]]|[^"[\]{},:]+/g;

/** Indents JSON without parsing it, because a JavaScript number would lose digits. */
function indent(json: string): string {
  let depth = 0;
  const newLine = (): string => `\n${'  '.repeat(depth)}`;
  return json.replace(TOKEN, (token) => {
    if (token === '[' || token === '{') {
      depth += 1;
      return `${token}${newLine()}`;
    }
    if (token === ']' || token === '}') {
      depth -= 1;
      return `${newLine()}${token}`;
    }
    if (token === ',') return `,${newLine()}`;
    return token === ':' ? ': ' : token;
  });
}
