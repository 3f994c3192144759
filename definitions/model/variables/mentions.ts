/** Lists the words by which an expression or a template can read a variable or a field. */
import { getOrAdd } from '../../../base/get-or-add.ts';
import type { CompiledExpression } from '../../feel.ts';
import { childExpressions, type Expression } from '../../feel/ast.ts';
import { ALL_VARIABLES as EXECUTION_VARIABLES } from '../../feel/camunda/names.ts';
import { ALL_VARIABLES, ANY_PART } from './template-names.ts';

const mentions = new WeakMap<CompiledExpression, ReadonlySet<string>>();

/** Returns every name, property and string in the expression. */
export function mentionsOf(expression: CompiledExpression): ReadonlySet<string> {
  return getOrAdd(mentions, expression, () => new Set(wordsIn(expression.tree)));
}

/** Whether the template may write a field that it does not name, as any stylesheet may. */
export function readsAnyField(template: CompiledExpression): boolean {
  return !template.text.endsWith('.hbs') || mentionsOf(template).has(ANY_PART);
}

/** Lists the variables that a template may read, also through `vars`. FEEL's name for all variables stands for all. */
export function variablesReadBy(template: CompiledExpression): readonly string[] {
  const { names } = template;
  if (!names.includes(ALL_VARIABLES)) return names;
  return [...names, ...(readsAnyField(template) ? [EXECUTION_VARIABLES] : mentionsOf(template))];
}

function wordsIn(node: Expression): readonly string[] {
  if (node.kind === 'name') return [node.name];
  if (node.kind === 'string') return [node.value];
  const inner = childExpressions(node).flatMap(wordsIn);
  return node.kind === 'path' ? [node.property.name, ...inner] : inner;
}
