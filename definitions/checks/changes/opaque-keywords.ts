/** Finds changes to the keywords whose meaning is not compared. Each must stay as it is, and so must the keywords that it depends on. */
import type { SchemaObject } from '../expressions/schema-types.ts';
import { UNDERSTOOD } from './applied-schemas.ts';
import { isTuple, KINDS, mapIn, type Kind, type Part, type SchemaShapes } from './schema-shapes.ts';
import type { Variant } from './value-limits.ts';

/** The keywords of each group have a meaning together. The first one makes the group apply. */
const OPAQUE: readonly (readonly [kinds: readonly Kind[], keyword: string, ...others: string[]])[] = [
  [KINDS, 'not'],
  [KINDS, 'if', 'then', 'else'],
  [KINDS, 'oneOf'],
  [KINDS, '$ref'],
  [KINDS, '$dynamicRef'],
  [KINDS, '$recursiveRef'],
  [
    ['string', 'integer', 'fraction'],
    'format',
    'formatMinimum',
    'formatMaximum',
    'formatExclusiveMinimum',
    'formatExclusiveMaximum',
  ],
  [['string'], 'pattern'],
  [['array'], 'prefixItems', 'items'],
  [['array'], 'items', 'additionalItems'],
  [['array'], 'contains', 'minContains', 'maxContains'],
  [['array'], 'unevaluatedItems', 'prefixItems', 'items', 'allOf'],
  [['object'], 'patternProperties', 'additionalProperties'],
  [['object'], 'propertyNames'],
  [['object'], 'dependencies'],
  [['object'], 'dependentRequired'],
  [['object'], 'dependentSchemas'],
];

/** A keyword that is neither understood nor here may depend on its whole schema, as `unevaluatedItems` does. */
const SELF_CONTAINED = new Set([
  ...OPAQUE.flatMap(([, ...keywords]) => keywords).filter((keyword) => keyword !== 'unevaluatedItems'),
  '$dynamicAnchor',
  '$recursiveAnchor',
]);

/** Lists the first keyword of each group that the given shape does not have in the same form. */
export function changedGroups(
  shapes: SchemaShapes,
  { shape, kind }: Variant,
  wanted: Part<SchemaObject>,
): readonly string[] {
  return OPAQUE.flatMap(([kinds, keyword, ...others]) => {
    if (!kinds.includes(kind) || !(keyword in wanted.schema) || isUnderstood(shapes, keyword, wanted))
      return [];
    return shape.some((part) => agreeIn(shapes, [keyword, ...others], part, wanted)) ? [] : [keyword];
  });
}

/** Lists the keywords whose meaning may have changed with the schema around them. The parts are results of `AppliedSchemas`. */
export function changedSurroundings(
  shapes: SchemaShapes,
  { shape, kind }: Variant,
  wanted: Part<SchemaObject>,
): readonly string[] {
  const keepsNames = ({ schema }: Part<SchemaObject>): boolean =>
    Object.keys(mapIn(schema, 'properties')).every((name) =>
      Object.hasOwn(mapIn(wanted.schema, 'properties'), name),
    );
  const isKept = (keyword: string, part: Part<SchemaObject>): boolean => {
    if (keyword === 'patternProperties')
      return keepsNames(part) && agreeIn(shapes, [keyword, 'additionalProperties'], part, wanted);
    if (keyword !== 'unevaluatedProperties') return shapes.areEqual(part, wanted);
    const others = Object.keys({ ...part.schema, ...wanted.schema }).filter(
      (each) => !/^(?:properties|required|type)$/.test(each),
    );
    return keepsNames(part) && agreeIn(shapes, others, part, wanted);
  };
  const matters = (keyword: string): boolean => {
    if (keyword === 'patternProperties')
      return kind === 'object' && (wanted.schema['additionalProperties'] ?? true) !== true;
    if (keyword === 'unevaluatedProperties') return kind === 'object' && wanted.schema[keyword] !== true;
    return !UNDERSTOOD.test(keyword) && !SELF_CONTAINED.has(keyword);
  };
  return Object.keys(wanted.schema).filter(
    (keyword) => matters(keyword) && !shape.some((part) => isKept(keyword, part)),
  );
}

function agreeIn(
  shapes: SchemaShapes,
  keywords: readonly string[],
  one: Part<SchemaObject>,
  other: Part<SchemaObject>,
): boolean {
  const groupOf = ({ schema, root }: Part<SchemaObject>): Part => ({
    schema: Object.fromEntries(keywords.map((each) => [each, schema[each]])),
    root,
  });
  return shapes.areEqual(groupOf(one), groupOf(other));
}

function isUnderstood(shapes: SchemaShapes, keyword: string, part: Part<SchemaObject>): boolean {
  if (keyword === '$ref') return shapes.referredBy(part) !== undefined;
  if (keyword === 'items') return !isTuple(part.schema);
  return keyword === 'oneOf' && shapes.areExclusive(part);
}
