/** `${execution.setVariable('name', value)}` as the whole expression of a task or listener: a script with a result. */
import { isVariableName } from '../bpmn/q-values.ts';
import { joined, part, type Written } from '../xml/source-text.ts';
import type { DialectContext } from './dialect-context.ts';
import type { ElementDraft } from './element-draft.ts';
import { tryJuel } from './juel-written.ts';
import { makeScript } from './task-drafts.ts';

const START = /^\s*[$#]\{\s*execution\.setVariable\(\s*(['"])(\w+)\1\s*,/;

/** False: the expression is something else, and the draft is unchanged. */
export function bindAssignment(context: DialectContext, draft: ElementDraft, expression: Written): boolean {
  const [start, , name = ''] = START.exec(expression.text) ?? [];
  const end = expression.text.lastIndexOf(')');
  // With `unbound-tasks: external-task`, release 0.1.0 gave such a task to a worker.
  if (start === undefined || context.edition === 1 || !isVariableName(name)) return false;
  const value = part(expression, start.length, end);
  if (expression.text.slice(end + 1).trim() !== '}' || /[$#]\{/.test(value.text)) return false;
  const feel = tryJuel(context, joined(expression, ['${', value, '}']));
  if (typeof feel === 'string') return false;
  makeScript(context, draft, feel, { ...expression, text: name });
  return true;
}
