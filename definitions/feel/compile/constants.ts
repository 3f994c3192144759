/** Evaluates literals, and lists of literals, at compile time. */
import { fromText } from '../../data/values/number-text.ts';
import type { Expression } from '../ast.ts';
import type { FeelValue } from '../runtime.ts';
import { temporalFromText } from '../temporal/functions.ts';

/** Returns the value of a literal or a list of literals. Returns undefined for any other node, and for an invalid literal. */
export function constantOf(node: Expression): FeelValue | undefined {
  switch (node.kind) {
    case 'number':
      return fromText(node.text) ?? undefined;
    case 'string':
    case 'boolean':
      return node.value;
    case 'null':
      return null;
    case 'at':
      return temporalFromText(node.text) ?? undefined;
    case 'list':
      return constantList(node.items);
    default:
      return undefined;
  }
}

function constantList(items: readonly Expression[]): readonly FeelValue[] | undefined {
  const values: FeelValue[] = [];
  for (const item of items) {
    const value = constantOf(item);
    if (value === undefined) return undefined;
    values.push(value);
  }
  return values;
}
