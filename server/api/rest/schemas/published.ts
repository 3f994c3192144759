/**
 * Rewrites our JSON Schemas for `/openapi.json`, from which users generate clients. The schemas of answers are written closed, so
 * that the tests notice an undescribed field. They are published open, because a client outlives the release that it came from.
 */
import { isJsonObject } from '../../http/parse-request.ts';
import type { Schema } from './parts.ts';

type Schemas = Readonly<Record<string, Schema>>;

export function publishedRequests(schemas: Schemas): Schemas {
  return mapSchemas(schemas, (schema) => withUnsetOmitted(forGenerators(schema)));
}

export function publishedAnswer(schema: Schema): Schema {
  return forGenerators(opened(schema));
}

export function publishedAnswers(schemas: Schemas): Schemas {
  return mapSchemas(schemas, publishedAnswer);
}

/** Allows further fields, and further values of enumerations. A `const` that states its type is the tag of a union, and stays. */
function opened(schema: Schema): Schema {
  if ('const' in schema && 'type' in schema) return schema;
  const { const: only, enum: listed, ...rest } = mapParts(schema, opened);
  if (rest['additionalProperties'] === false) return { ...rest, additionalProperties: true };
  const values = only === undefined ? listed : [only];
  if (!Array.isArray(values)) return rest;
  const known = `Known values: ${values.join(', ')}.`;
  return {
    type: typeof values[0],
    ...rest,
    description: typeof rest['description'] === 'string' ? `${rest['description']} ${known}` : known,
    'x-extensible-enum': values,
  };
}

/** Chooses, among spellings that mean the same, the one that generators read correctly. */
function forGenerators(schema: Schema): Schema {
  const spelt = withNullInType(withoutSecondSpellings(mapParts(schema, forGenerators)));
  // Without this keyword, openapi-typescript and openapi-generator allow no field that is not listed.
  return [spelt['type']].flat().includes('object')
    ? { ...spelt, additionalProperties: spelt['additionalProperties'] ?? true }
    : spelt;
}

/** Generators would give `max-delay` and `maxDelay` one name. As a pattern, the first is still allowed, and gets no member. */
function withoutSecondSpellings(schema: Schema): Schema {
  const { properties } = schema;
  if (!isJsonObject(properties)) return schema;
  const inCamelCase = (name: string): string => name.replaceAll(/-./g, (part) => part.slice(1).toUpperCase());
  const seconds = Object.keys(properties).filter(
    (name) => name.includes('-') && inCamelCase(name) in properties,
  );
  if (seconds.length === 0) return schema;
  return {
    ...schema,
    properties: Object.fromEntries(Object.entries(properties).filter(([name]) => !seconds.includes(name))),
    // The pattern has no type, because openapi-typescript would demand that type of every field.
    patternProperties: Object.fromEntries(
      seconds.map((name) => [`^${name}$`, { description: `Another spelling of \`${inCamelCase(name)}\`.` }]),
    ),
  };
}

/** A generator makes an optional value of `type: [X, 'null']`, but may make a wrapper class of an `anyOf`. */
function withNullInType(schema: Schema): Schema {
  const { anyOf, ...rest } = schema;
  const [value, other, ...more] = Array.isArray(anyOf) ? anyOf.filter(isJsonObject) : [];
  if (typeof value?.['type'] !== 'string' || other?.['type'] !== 'null' || more.length > 0) return schema;
  // An enumeration would have to list null, for which generators invent a constant.
  return 'enum' in value ? schema : { ...value, ...rest, type: [value['type'], 'null'] };
}

/**
 * Tells generators to leave out an optional field that the program has not set. Go would send null, and Java an empty list, so a
 * request that renames a principal would also remove its subject or its grants.
 */
function withUnsetOmitted(schema: Schema): Schema {
  const rewritten = mapParts(schema, withUnsetOmitted);
  const { properties, required } = rewritten;
  if (!isJsonObject(properties)) return rewritten;
  const fields = Object.entries(properties as Schemas).map(([name, field]): [string, Schema] => {
    if (Array.isArray(required) && required.includes(name)) return [name, field];
    const isContainer = field['type'] === 'array' || (field['type'] === 'object' && !('properties' in field));
    return [name, { ...field, ...(isContainer && { 'x-nullable': true }), 'x-omitempty': true }];
  });
  return { ...rewritten, properties: Object.fromEntries(fields) };
}

/** Rewrites the schemas that stand directly inside a schema. */
function mapParts(schema: Schema, rewrite: (part: Schema) => Schema): Schema {
  const { properties, items, additionalProperties, anyOf } = schema;
  return {
    ...schema,
    ...(isJsonObject(properties) && { properties: mapSchemas(properties as Schemas, rewrite) }),
    ...(isJsonObject(items) && { items: rewrite(items) }),
    ...(isJsonObject(additionalProperties) && { additionalProperties: rewrite(additionalProperties) }),
    ...(Array.isArray(anyOf) && { anyOf: anyOf.map(rewrite) }),
  };
}

function mapSchemas(schemas: Schemas, rewrite: (schema: Schema) => Schema): Schemas {
  return Object.fromEntries(Object.entries(schemas).map(([name, schema]) => [name, rewrite(schema)]));
}
