/** Tells where an expression only selects or assembles parts of values, so that a secret in one part stays in that part. */
import { getOrAdd } from '../../../base/get-or-add.ts';
import { argumentValues, childExpressions, type ContextLiteral, type Expression } from '../../feel/ast.ts';

/** These functions select a field or an item, as a path or an index does. */
const SELECTING = /^(?:get value|juelProperty|juelElement|juelIndex)$/;

/** The key is null for a constant index. The whole list then stands for its item. */
export function selectionOf(
  node: Expression,
): { readonly source: Expression; readonly key: string | null } | null {
  if (node.kind === 'path') return { source: node.source, key: node.property.name };
  if (node.kind === 'filter')
    return node.condition.kind === 'number' ? { source: node.source, key: null } : null;
  if (node.kind !== 'invocation' || node.callee.kind !== 'name' || !SELECTING.test(node.callee.name))
    return null;
  const [source, key] = argumentValues(node.arguments);
  if (source === undefined || (key?.kind !== 'string' && key?.kind !== 'number')) return null;
  return { source, key: key.kind === 'string' ? key.value : null };
}

const readingContexts = new WeakMap<ContextLiteral, boolean>();

/** Whether an entry has the key of an earlier one, or may read an earlier one. */
export function readsOwnEntries(context: ContextLiteral): boolean {
  return getOrAdd(readingContexts, context, () => {
    const earlier = new Set<string>();
    const reads = (node: Expression): boolean =>
      node.kind === 'name' ? earlier.has(node.name) : childExpressions(node).some(reads);
    for (const { key, value } of context.entries) {
      if (earlier.has(key.name) || reads(value)) return true;
      earlier.add(key.name);
    }
    return false;
  });
}
