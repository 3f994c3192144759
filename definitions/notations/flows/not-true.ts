/** Negates loop conditions, because BPMN repeats while a condition holds, and a flow's `until` repeats until it does. */
import { joined, part, trimmed, type Written } from '../../data/xml/source-text.ts';

/** Returns an expression that is true unless `expression` is, so that a loop also continues on null. */
export function notTrue(expression: Written): Written {
  return wrapped('=(', expression, ') != true');
}

/** Returns the opposite of a condition, which is null if the condition is. */
export function negated(expression: Written): Written {
  return wrapped('=not(', expression, ')');
}

function wrapped(before: string, expression: Written, after: string): Written {
  const start = /^\s*=?/.exec(expression.text)?.[0].length ?? 0;
  const condition = trimmed(part(expression, start));
  // A trailing `//` comment would swallow the closing bracket.
  const end = condition.text.includes('//') ? `\n${after}` : after;
  return joined(condition, [before, condition, end]);
}
