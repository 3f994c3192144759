/** Finds the places at which a JSON Schema names a field, so that a new name reaches all of them. */
import { getNodePath, type Node } from 'jsonc-parser';
import { childrenOf, entriesOf, itemsOf, memberOf, type JsonPath } from './json-text.ts';
import { targetOf } from './references.ts';

const DEPENDENCIES = ['dependencies', 'dependentRequired', 'dependentSchemas'];

/** Lists the keys and strings that name the field in a rule. @param group the path of the object's schema, through `properties` and `items` */
export function rulesNaming(
  root: Node,
  group: JsonPath,
  name: string,
  followsReferences: boolean,
): readonly Node[] {
  return describing(root, group, followsReferences).schemas.flatMap((schema) => {
    const dependencies = membersOf(schema, DEPENDENCIES);
    const maps = [memberOf(schema, 'properties'), ...dependencies];
    const lists = [
      memberOf(schema, 'required'),
      memberOf(schema, 'propertyNames', 'enum'),
      ...dependencies.flatMap(childrenOf),
    ];
    return [
      ...maps.flatMap((map) => keyIn(map, name)),
      ...lists.flatMap(itemsOf).filter(({ value }) => value === name),
    ];
  });
}

/** Lists the field's keys in examples, defaults and constants. */
export function valuesNaming(root: Node, group: JsonPath, name: string): readonly Node[] {
  return describing(root, group, false).values.flatMap((value) => keyIn(value, name));
}

/** Says where a key or a value stands, such as `/allOf/0/required/1`. */
export function locationOf(node: Node): string {
  return `/${getNodePath(node).join('/')}`;
}

/** Collects all schemas that apply to the same value as the one at `path`, and the values that they state for it. */
function describing(
  root: Node,
  path: JsonPath,
  followsReferences: boolean,
): { schemas: readonly Node[]; values: readonly Node[] } {
  const withParts = (found: readonly Node[]): readonly Node[] => {
    const all = new Set(found);
    // The loop also visits the schemas that it adds, each of them once.
    for (const schema of all) {
      for (const part of partsOf(schema)) all.add(part);
      const target = followsReferences && targetOf(root, schema);
      if (target) all.add(target);
    }
    return [...all];
  };
  let schemas = withParts([root]);
  let values = schemas.flatMap(statedValues);
  const rest = [...path];
  while (rest.length > 0) {
    const step = rest.splice(0, rest[0] === 'items' ? 1 : 2);
    const [, name] = step;
    schemas = withParts(
      schemas.flatMap((schema) =>
        name === undefined ? membersOf(schema, ['items', 'contains']) : (memberOf(schema, ...step) ?? []),
      ),
    );
    values = [
      ...values.flatMap((value) => (name === undefined ? itemsOf(value) : (memberOf(value, name) ?? []))),
      ...schemas.flatMap(statedValues),
    ];
  }
  return { schemas, values };
}

function partsOf(schema: Node): readonly Node[] {
  return [
    ...membersOf(schema, ['if', 'then', 'else', 'not']),
    ...membersOf(schema, ['allOf', 'anyOf', 'oneOf', ...DEPENDENCIES]).flatMap(childrenOf),
  ];
}

function statedValues(schema: Node): readonly Node[] {
  return [
    ...membersOf(schema, ['default', 'const']),
    ...membersOf(schema, ['examples', 'enum']).flatMap(itemsOf),
  ];
}

function membersOf(schema: Node, keywords: readonly string[]): readonly Node[] {
  return entriesOf(schema).flatMap(([keyword, value]) => (keywords.includes(keyword) ? value : []));
}

function keyIn(object: Node | undefined, name: string): readonly Node[] {
  return memberOf(object, name)?.parent?.children?.slice(0, 1) ?? [];
}
