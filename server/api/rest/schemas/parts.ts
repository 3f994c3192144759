/** Building blocks for the JSON Schemas of responses. */

/** A JSON Schema 2020-12 document, as OpenAPI 3.1 uses it. */
export type Schema = Readonly<Record<string, unknown>>;

export const text: Schema = { type: 'string' };
export const count: Schema = { type: 'integer', minimum: 0 };
/** Without its format, a generated Java client reads an integer into 32 bits, which hold only 24 days of milliseconds. */
export const largeCount: Schema = { ...count, format: 'int64' };
export const flag: Schema = { type: 'boolean' };
export const uuid: Schema = { type: 'string', format: 'uuid' };
export const instant: Schema = { type: 'string', format: 'date-time' };
export const anyJson: Schema = { description: 'Any JSON value.' };
export const stringMap: Schema = { type: 'object', additionalProperties: text };

export function schemaRef(name: string): Schema {
  return { $ref: `#/components/schemas/${name}` };
}

export function oneOf(values: readonly string[]): Schema {
  return { type: 'string', enum: values };
}

/** The value that tells one form of an `anyOf` from the others. The last form needs a `oneOf` instead, to take future values. */
export function unionTag(value: string): Schema {
  return { type: 'string', const: value };
}

export function listOf(items: Schema): Schema {
  return { type: 'array', items };
}

export function orNull(schema: Schema): Schema {
  return { anyOf: [schema, { type: 'null' }] };
}

/** A closed object. Names that end in `?` are optional. */
export function object(properties: Readonly<Record<string, Schema>>, description?: string): Schema {
  const entries = Object.entries(properties);
  return {
    type: 'object',
    ...(description === undefined ? {} : { description }),
    properties: Object.fromEntries(entries.map(([key, schema]) => [key.replace(/\?$/, ''), schema])),
    required: entries.map(([key]) => key).filter((key) => !key.endsWith('?')),
    additionalProperties: false,
  };
}

/** Makes all properties of an `object` optional. */
export function optional(properties: Readonly<Record<string, Schema>>): Readonly<Record<string, Schema>> {
  return Object.fromEntries(
    Object.entries(properties).map(([key, schema]) => [key.replace(/\??$/, '?'), schema]),
  );
}

export function page(field: string, item: string, more: Readonly<Record<string, Schema>> = {}): Schema {
  return object({ [field]: listOf(schemaRef(item)), nextCursor: orNull(text), ...more });
}

export const stepWarnings = {
  'warnings?': {
    ...listOf(text),
    description: "Why the filter's step may select less than was meant. A path always gets this list.",
  },
};

/** A page of a list that can be searched by value. */
export function searchedPage(
  field: string,
  item: string,
  more: Readonly<Record<string, Schema>> = {},
): Schema {
  return object({
    [field]: listOf(schemaRef(item)),
    nextCursor: orNull(text),
    'search?': schemaRef('ValueSearch'),
    ...more,
  });
}

/** The fields of a retry policy. */
export function backoffFields(delay: Schema): Readonly<Record<string, Schema>> {
  const number = { type: 'number' };
  return {
    maxAttempts: count,
    initialDelay: delay,
    multiplier: number,
    maxDelay: delay,
    jitterPercent: number,
  };
}
