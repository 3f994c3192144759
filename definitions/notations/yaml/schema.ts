/** The JSON Schemas of kinds and forms. Editors read them, and the reader looks up in them where a wrong key belongs. */

/** A piece of JSON Schema (draft-07). */
export interface Schema {
  readonly [keyword: string]: unknown;
}

/** A schema that is written once, under `definitions`. */
export class NamedSchema {
  readonly name: string;
  readonly content: Schema | NamedSchema;

  constructor(name: string, content: Schema | NamedSchema) {
    this.name = name;
    this.content = content;
  }
}

/** Adds a description to a schema. A `$ref` is wrapped in `allOf`, because draft-07 ignores its sibling keywords. */
export function described(schema: Schema | NamedSchema, about: string): Schema {
  const isReference = schema instanceof NamedSchema || '$ref' in schema;
  return isReference ? { description: about, allOf: [schema] } : { description: about, ...schema };
}

/** This stands for the key of an item of a list, and for a key that the author chooses. */
export const ANY_KEY = '*';

/** Returns the keys that a value of the schema may have, each with its own schema. */
export function keysOf(schema: unknown): readonly (readonly [key: string, schema: Schema])[] {
  if (schema instanceof NamedSchema) return keysOf(schema.content);
  if (typeof schema !== 'object' || schema === null) return [];
  const { properties = {}, items, additionalProperties, anyOf, allOf } = schema as Schema;
  const entry = items ?? additionalProperties;
  const own = Object.entries({ ...(properties as object), ...(Boolean(entry) && { [ANY_KEY]: entry }) });
  return [...(own as [string, Schema][]), ...[anyOf, allOf].flat().flatMap(keysOf)];
}
