/** Infers the types of expressions from their syntax, so that the parser knows the property names of their values. */
import type { Expression, Path } from '../../feel/ast.ts';
import { givesTruth } from '../../feel/compile/filter.ts';
import { anyItem, contextItem, listItem, type ItemType } from './item-types.ts';

type Names = ReadonlyMap<string, ItemType>;

const truth: ItemType = { ...anyItem, name: 'boolean', feelType: { kind: 'boolean' } };

/** Returns a type that every non-null result of the expression has, or `Any` if the syntax does not tell. */
export function inferredType(node: Expression, names: Names): ItemType {
  switch (node.kind) {
    case 'name':
      return names.get(node.name) ?? anyItem;
    case 'path':
      return typeOfPath(node, names);
    case 'filter':
      return namesOnly(inferredType(node.source, names));
    case 'invocation':
      return namesOnly(inferredType(node.callee, names));
    case 'context': {
      const entries = new Map<string, ItemType>();
      for (const { key, value } of node.entries)
        entries.set(key.name, inferredType(value, new Map([...names, ...entries])));
      return contextItem(entries);
    }
    case 'list':
      return listItem(commonItem(node.items.map((item) => inferredType(item, names))));
    case 'if':
      return commonItem([inferredType(node.consequent, names), inferredType(node.alternative, names)]);
    default:
      return givesTruth(node) ? truth : anyItem;
  }
}

function typeOfPath({ source, property }: Path, names: Names): ItemType {
  const type = inferredType(source, names);
  const { shape } = type;
  if (shape.kind === 'context') return shape.entries.get(property.name) ?? anyItem;
  if (shape.kind !== 'list' || shape.element.shape.kind !== 'context') return anyItem;
  return namesOnly(shape.element.shape.entries.get(property.name) ?? anyItem);
}

/** Keeps only the names inside a type, for a value that may be an element, a list or a function's result. */
export function namesOnly({ knownNames }: ItemType): ItemType {
  return knownNames === null ? anyItem : { ...anyItem, knownNames };
}

/** Returns the type if all the types are the same, and `Any` otherwise. */
export function commonItem(types: readonly ItemType[]): ItemType {
  const [first = anyItem, ...others] = types;
  return others.every((type) => type === first) ? first : anyItem;
}
