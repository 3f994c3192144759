/**
 * Reduces JSON Schemas to the keywords that the validator applies under their draft. A reference becomes a member of `allOf`, so
 * the result may contain itself. Two results that are equal accept the same values, whatever their drafts and annotations.
 */
import { getOrAdd } from '../../../base/get-or-add.ts';
import { isObject } from '../../../base/plain-data.ts';
import { referredBy, SCHEMA_MAPS, SUBSCHEMAS } from '../../../base/schema-references.ts';
import { appliesKeyword } from '../../data/formats/compile-schema.ts';
import { comparableText } from '../../data/formats/exact-keywords.ts';
import { isFeelNumber } from '../../data/values/number.ts';
import { listIn, type SchemaObject } from '../expressions/schema-types.ts';
import { mapIn, PASSED_ON, type Part, type SchemaShapes } from './schema-shapes.ts';

/** Only these keywords are compared by their meaning. Every draft has them. */
export const UNDERSTOOD =
  /^(?:type|nullable|enum|const|allOf|anyOf|properties|required|additionalProperties|items|uniqueItems|multipleOf|(?:m|exclusiveM)(?:in|ax)imum|(?:min|max)(?:Length|Items|Properties))$/;
const REFERENCES = ['$ref', '$dynamicRef', '$recursiveRef'];
/** These keywords apply further schemas to the same value, depending on that value. */
const CONDITIONAL = [
  'anyOf',
  'oneOf',
  'not',
  'if',
  'then',
  'else',
  'dependentSchemas',
  'dependencies',
  ...REFERENCES,
];

type Applied = Record<string, unknown>;

export class AppliedSchemas {
  readonly #shapes: SchemaShapes;
  readonly #byRoot = new Map<unknown, Map<SchemaObject, Applied>>();

  constructor(shapes: SchemaShapes) {
    this.#shapes = shapes;
  }

  of({ schema, root }: Part): Part {
    const known = getOrAdd(this.#byRoot, root, () => new Map<SchemaObject, Applied>());
    const added = new Map<SchemaObject, Applied>();
    const reduce = (each: unknown): unknown => {
      if (Array.isArray(each)) return each.map(reduce);
      return isObject(each) ? (known.get(each) ?? getOrAdd(added, each, () => ({}))) : each;
    };
    const result = reduce(schema);
    // The iterator also visits the parts that are added during the loop.
    for (const [written, applied] of added)
      known.set(written, Object.assign(applied, this.#keywordsOf({ schema: written, root }, reduce)));
    for (const applied of [...added.values()].toReversed()) this.#replaceUnevaluated(applied);
    return { schema: result, root: null };
  }

  #keywordsOf({ schema, root }: Part<SchemaObject>, reduce: (schema: unknown) => unknown): Applied {
    const applied: Applied = PASSED_ON in schema ? { [PASSED_ON]: true } : {};
    for (const [keyword, value] of Object.entries(schema)) {
      if (keyword === '$comment' || !(UNDERSTOOD.test(keyword) || appliesKeyword(root, keyword))) continue;
      if (SCHEMA_MAPS.test(keyword) && isObject(value))
        applied[keyword] = Object.fromEntries(
          Object.entries(value).map(([name, each]) => [name, reduce(each)]),
        );
      else applied[keyword] = SUBSCHEMAS.test(keyword) ? reduce(value) : value;
    }
    for (const keyword of REFERENCES.filter((each) => each in applied)) {
      const target = reduce(referredBy(root, keyword === '$ref' ? schema : { [keyword]: schema[keyword] }));
      if (target === undefined) {
        // A reference that cannot be followed may mean any part of the document.
        const text = comparableText([schema[keyword], root]);
        this.#shapes.spend(text.length / 10);
        applied[keyword] = text;
      } else if (keyword === '$ref') {
        applied['allOf'] = [target, ...listIn(applied, 'allOf')];
        delete applied['$ref'];
      } else applied[keyword] = target;
    }
    return applied;
  }

  /** `unevaluatedProperties` means `additionalProperties` if the evaluated fields are the same for every value. */
  #replaceUnevaluated(schema: Applied): void {
    if (!('unevaluatedProperties' in schema)) return;
    const parts = this.beside([schema]);
    const isPlain = (part: SchemaObject): boolean =>
      [...CONDITIONAL, 'additionalProperties', 'patternProperties'].every((keyword) => !(keyword in part)) &&
      (part === schema || !('unevaluatedProperties' in part));
    if (!parts.every(isPlain)) return;
    const names = parts.flatMap((part) => Object.keys(mapIn(part, 'properties')));
    this.#shapes.spend(names.length);
    schema['properties'] = {
      ...Object.fromEntries(names.map((name) => [name, true])),
      ...mapIn(schema, 'properties'),
    };
    schema['additionalProperties'] = schema['unevaluatedProperties'];
    delete schema['unevaluatedProperties'];
  }

  /** Lists the schemas, and all that they may apply to the same value. A listed object or list counts as a schema. */
  beside(schemas: readonly unknown[]): readonly SchemaObject[] {
    const found = new Set(schemas.filter(isObject));
    for (const schema of found) {
      const inner = ['allOf', ...CONDITIONAL].flatMap((keyword) =>
        SCHEMA_MAPS.test(keyword) ? Object.values(mapIn(schema, keyword)) : (schema[keyword] ?? []),
      );
      const listed = [schema['const'], ...listIn(schema, 'enum')].flatMap(schemasOfValue);
      this.#shapes.spend(1 + inner.length + listed.length);
      for (const each of [...inner, ...listed].filter(isObject)) found.add(each);
    }
    return [...found];
  }
}

/** Describes the members of an object or a list that `enum` or `const` names. Other values have none. */
export function schemasOfValue(value: unknown): readonly SchemaObject[] {
  if (Array.isArray(value))
    return [{ items: { enum: value }, minItems: value.length, maxItems: value.length }];
  if (!isObject(value) || isFeelNumber(value)) return [];
  const required = Object.keys(value);
  const properties = Object.fromEntries(required.map((name) => [name, { const: value[name] }]));
  return [{ properties, required, additionalProperties: false, maxProperties: required.length }];
}

/** Returns the schemas that may describe a field. The name null stands for any field that has no name in them. */
export function describingField(schemas: readonly SchemaObject[], name: string | null): readonly unknown[] {
  return schemas.flatMap((schema) => {
    const properties = mapIn(schema, 'properties');
    const ofPatterns = Object.entries(mapIn(schema, 'patternProperties'))
      .filter(([pattern]) => name === null || mayMatch(pattern, name))
      .map(([, each]) => each);
    if (name !== null && Object.hasOwn(properties, name)) return [properties[name], ...ofPatterns];
    return [
      ...ofPatterns,
      ...[schema['additionalProperties'], schema['unevaluatedProperties']].filter(isObject),
    ];
  });
}

export function describingItems(schemas: readonly SchemaObject[]): readonly unknown[] {
  const keywords = ['items', 'prefixItems', 'additionalItems', 'unevaluatedItems', 'contains'];
  return schemas.flatMap((schema) => keywords.flatMap((keyword) => schema[keyword] ?? []));
}

/** Tells whether the schema may speak of the field in any way. */
export function mayName(schema: SchemaObject, name: string): boolean {
  const dependent = ['dependentRequired', 'dependentSchemas', 'dependencies'].flatMap((keyword) =>
    Object.entries(mapIn(schema, keyword)).flat(2),
  );
  return (
    'propertyNames' in schema ||
    [...listIn(schema, 'required'), ...dependent].includes(name) ||
    describingField([schema], name).length > 0
  );
}

/** No pattern is run, so only a literal beginning, as in `^x-`, rules out a name. */
function mayMatch(pattern: string, name: string): boolean {
  return pattern.includes('|') || name.startsWith(/^\^([\w-]*)(?![?*{])/.exec(pattern)?.[1] ?? '');
}
