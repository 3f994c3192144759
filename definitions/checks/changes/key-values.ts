/** Finds the new keys of a start whose value, by the schema of what was sent, may be one that no key can have. */
import { quoteText } from '../../../base/quote-text.ts';
import type { Expression } from '../../feel/ast.ts';
import { MAX_ALIAS_LENGTH } from '../../model/messaging.ts';
import { mismatch, type Mismatch } from './compare-schemas.ts';
import { differences } from './conflict.ts';
import { messageNamesOf, pathOf } from './normal-forms.ts';
import type { Receiver } from './receivers.ts';
import { fieldOf, kindsOf, SchemaShapes, TooComplex, type Part } from './schema-shapes.ts';

/** @param schemaOf gives the old schema of a variable. The message is `payload`. */
export function unfitKeys(
  old: Receiver,
  next: Receiver,
  schemaOf: (variable: string) => Part | null | undefined,
): readonly Mismatch[] {
  const known = new Set(fieldsOf(old).map((path) => path.join('.')));
  const shapes = new SchemaShapes(true);
  try {
    return fieldsOf(next).flatMap(([variable = '', ...path]) => {
      const [field, schema] = [[variable, ...path].join('.'), schemaOf(variable)];
      const fault = schema && !known.has(field) && faultsOf(shapes, [schema], path)[0];
      return fault
        ? differences([`a correlation key now takes ${quoteText(field)}, which may be ${fault}`])
        : [];
    });
  } catch (error) {
    if (!(error instanceof TooComplex)) throw error;
    return [mismatch('unknown', 'has a new correlation key, and a schema that is too complex')];
  }
}

/** Lists the fields that go into a key whole. A function such as `count` may make a key of any value. */
function fieldsOf(start: Receiver): readonly (readonly string[])[] {
  const within = (tree: Expression): (readonly string[])[] => {
    if (tree.kind === 'arithmetic') return [tree.left, tree.right].flatMap(within);
    const [variable, ...fields] = pathOf(tree) ?? [];
    return variable === undefined ? [] : [[messageNamesOf(start)(variable), ...fields]];
  };
  return start.aliases.flatMap(({ expression }) => within(expression.tree));
}

function faultsOf(
  shapes: SchemaShapes,
  parts: readonly Part[],
  [name, ...rest]: readonly string[],
): string[] {
  return shapes.of(parts).flatMap((shape) => {
    const kinds = shape.some(({ schema }) => 'type' in schema) ? kindsOf(shape) : [];
    if (kinds.includes('array')) return 'a list';
    if (name !== undefined) return faultsOf(shapes, fieldOf(shape, name), rest);
    if (kinds.includes('object')) return 'an object';
    const length = Math.min(...shape.map(({ schema }) => Number(schema['maxLength'] ?? Infinity)));
    return length > MAX_ALIAS_LENGTH && length < Infinity ? `over ${MAX_ALIAS_LENGTH} characters long` : [];
  });
}
