/** Reads Zeebe's attribute values, which are FEEL after a leading `=` and plain text otherwise. */
import { part, stringLiteral, type Written } from '../../data/xml/source-text.ts';
import { compileExpression, TurnBudget } from '../../feel.ts';

const VARYING_CALL = /\b(?:now|today|uuid|random number)\s*\(/;

export function isZeebeExpression({ text }: Written): boolean {
  return /^\s*=/.test(text);
}

export function feelOfZeebe(written: Written): Written {
  return isZeebeExpression(written) ? part(written, written.text.indexOf('=') + 1) : stringLiteral(written);
}

/** Returns plain text, or the string that an expression without variables gives. It returns null for any other expression. */
export function constantText(written: Written): Written | null {
  if (!isZeebeExpression(written)) return written;
  try {
    const expression = compileExpression(feelOfZeebe(written).text, 'camunda');
    if (expression.names.length > 0 || VARYING_CALL.test(expression.text)) return null;
    const value = expression.evaluate(() => undefined, new TurnBudget(0));
    return typeof value === 'string' ? { ...written, text: value } : null;
  } catch {
    // The reader reports a syntax error at its place.
    return null;
  }
}
