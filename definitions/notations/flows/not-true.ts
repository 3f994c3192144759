/** Negates loop conditions, because BPMN repeats while a condition holds, and a flow's `until` repeats until it does. */
import { joined, part, trimmed, type Written } from '../../data/xml/source-text.ts';
import { compileExpression, FeelSyntaxError } from '../../feel.ts';

/** Returns an expression that is true unless `expression` is, so that a loop also continues on null. */
export function notTrue(expression: Written): Written {
  const start = /^\s*=?/.exec(expression.text)?.[0].length ?? 0;
  const condition = trimmed(part(expression, start));
  // A trailing `//` comment would swallow the closing bracket.
  const end = condition.text.includes('//') ? '\n)' : ')';
  return joined(condition, ['=(', condition, `${end} != true`]);
}

/** Whether the text is valid FEEL on its own. If not, a stray bracket in it could close one that is wrapped around it. */
export function isFeel(text: string): boolean {
  try {
    compileExpression(text);
    return true;
  } catch (error) {
    // A RangeError means that the expression is nested too deeply. It is reported later, like a syntax error.
    if (error instanceof FeelSyntaxError || error instanceof RangeError) return false;
    throw error;
  }
}
