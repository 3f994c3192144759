/** Generates schemas with every kind of keyword, changes to them, and values. A field's name tells where it stands. */
import { number, string } from './versions.ts';

export const DRAFTS = ['draft/2020-12', 'draft/2019-09', 'draft-07'].map(
  (draft) => `https://json-schema.org/${draft}/schema`,
);
const SCALARS = [null, true, 0, 1.5, 2, '', 'ab'];
const LEAVES = [
  true,
  false,
  {},
  number,
  string,
  { type: 'integer' },
  { const: 2 },
  { minimum: 1 },
  { ...string, nullable: true },
  { pattern: 'a' },
  { format: 'date' },
  { $ref: '#/$defs/leaf' },
];
const namesAt = (level) => ['a', 'b', 'c'].map((letter) => letter + level);

export function valueOf(random, isList, level = 0) {
  if (random.chance(0.05)) return random.pick(SCALARS);
  if (isList) return Array.from({ length: random.below(4) }, () => random.pick(SCALARS));
  const inner = (name) =>
    name === 'a0' && random.chance(0.4) ? valueOf(random, false, 1) : random.pick(SCALARS);
  return Object.fromEntries(
    namesAt(level)
      .filter(() => random.chance(0.45))
      .map((name) => [name, inner(name)]),
  );
}

/** Each part is added to `places`, with a function that makes further keywords for it. */
export function schemaOf(random, isList, places, depth = 2, level = 0) {
  const leaf = () => random.pick(LEAVES);
  const rest = () => (random.chance(0.5) ? false : leaf());
  const name = () => random.pick(namesAt(level));
  const same = () => schemaOf(random, isList, places, depth - 1, level);
  const field = (key) => ({
    [key]: key === 'a0' && random.chance(0.4) ? schemaOf(random, false, places, depth - 1, 1) : leaf(),
  });
  const properties = () => ({ properties: { ...schema.properties, ...field(name()) } });
  const ofObjects = [
    properties,
    properties,
    properties,
    properties,
    () => ({ required: [name()] }),
    () => ({ additionalProperties: rest() }),
    () => ({ unevaluatedProperties: rest() }),
    () => ({ patternProperties: { [random.pick([`^${name()}`, `^x?${name()}`, `^x|${name()}`])]: leaf() } }),
    () => ({ [random.pick(['dependentRequired', 'dependencies'])]: { [name()]: [name()] } }),
    () => random.pick([{ minProperties: 1 }, { maxProperties: 1 }, { propertyNames: { const: name() } }]),
  ];
  const ofLists = [
    () => ({ [random.pick(['items', 'contains'])]: leaf() }),
    () => ({ prefixItems: [leaf()] }),
    () => ({ unevaluatedItems: rest() }),
    () => random.pick([{ minItems: 1 }, { maxItems: 1 }, { maxContains: 1 }, { uniqueItems: true }]),
  ];
  const combined = [
    () => ({ [random.pick(['anyOf', 'oneOf'])]: [same(), same()] }),
    () => ({ allOf: [same()] }),
    () => ({ if: same(), [random.pick(['then', 'else'])]: same() }),
    () => (random.chance(0.5) ? { not: same() } : { dependentSchemas: { [name()]: same() } }),
    () => ({ enum: [valueOf(random, isList, level), valueOf(random, isList, level)] }),
  ];
  const more = () => random.pick([...(isList ? ofLists : ofObjects), ...(depth > 0 ? combined : [])])();
  const schema = random.chance(0.5) ? { type: isList ? 'array' : 'object' } : {};
  for (let count = random.between(1, 2 + Math.max(depth, 0)); count > 0; count -= 1)
    Object.assign(schema, more());
  places.push({ schema, more });
  return schema;
}

/** Changes the schema in place. */
export function change(random, root, places) {
  const { schema, more } = random.chance(0.4)
    ? places.find((each) => each.schema === root)
    : random.pick(places);
  const remove = (holder = {}) =>
    delete holder[random.pick([...Object.keys(holder).filter((key) => key !== '$defs'), 'none'])];
  if (random.chance(0.45)) return Object.assign(schema, more());
  return random.pick([
    () => remove(schema),
    () => remove(schema),
    () => remove(schema.properties),
    () => (root.$schema = random.pick(DRAFTS)),
    () => (root.$defs = { leaf: random.pick(LEAVES.slice(0, -1)) }),
  ])();
}
