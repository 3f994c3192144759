/** The types that an author can give a field, and how JSON Schema writes each. */
import type { Node } from 'jsonc-parser';
import { itemsOf, memberOf, nodeAt, setMember, unfold, type JsonPath } from './json-text.ts';

interface TypeRow {
  readonly label: string;
  readonly type?: string;
  /** A field that gets this type begins with these keywords, as JSON. */
  readonly starts?: Readonly<Record<string, string>>;
  /** The field loses these keywords too when it gets a type that does not have them. */
  readonly has?: readonly string[];
}

export type FieldType =
  | 'text'
  | 'number'
  | 'integer'
  | 'boolean'
  | 'date'
  | 'date-time'
  | 'choice'
  | 'group'
  | 'list'
  | 'any';

const BOUNDS = ['minimum', 'maximum', 'exclusiveMinimum', 'exclusiveMaximum', 'multipleOf'];

export const FIELD_TYPES: Readonly<Record<FieldType, TypeRow>> = {
  text: { label: 'Text', type: 'string', has: ['minLength', 'maxLength', 'pattern', 'format'] },
  number: { label: 'Number', type: 'number', has: BOUNDS },
  integer: { label: 'Whole number', type: 'integer', has: BOUNDS },
  boolean: { label: 'Yes or no', type: 'boolean' },
  date: { label: 'Date', type: 'string', starts: { format: '"date"' } },
  'date-time': { label: 'Date and time', type: 'string', starts: { format: '"date-time"' } },
  choice: { label: 'Choice', type: 'string', starts: { enum: '["first", "second"]' } },
  group: {
    label: 'Group',
    type: 'object',
    starts: { properties: '{}' },
    has: ['required', 'additionalProperties'],
  },
  list: {
    label: 'List',
    type: 'array',
    starts: { items: '{ "type": "object" }' },
    has: ['minItems', 'maxItems'],
  },
  any: { label: 'Anything' },
};

const PLAIN_TYPES = ['text', 'number', 'integer', 'boolean', 'group', 'list'] as const;

/** Returns null for a schema that none of the types describes, such as a reference. */
export function fieldTypeOf(schema: Node | undefined): FieldType | null {
  const has = (keyword: string): boolean => memberOf(schema, keyword) !== undefined;
  const [type, ...others] = typeNamesOf(schema).filter((name) => name !== 'null');
  if (schema?.type !== 'object' || others.length > 0 || ['$ref', '$dynamicRef', 'const'].some(has))
    return null;
  if (has('enum')) return itemsOf(memberOf(schema, 'enum')).every(isChoice) ? 'choice' : null;
  if (type === undefined && has('properties')) return 'group';
  if (type === undefined)
    return ['type', 'allOf', 'anyOf', 'oneOf', 'not', 'if', 'items'].some(has) ? null : 'any';
  const format: unknown = memberOf(schema, 'format')?.value;
  if (type === 'string' && (format === 'date' || format === 'date-time')) return format;
  return PLAIN_TYPES.find((each) => FIELD_TYPES[each].type === type) ?? null;
}

/** An author edits choices as lines, so each must be a string that a trimmed line can hold. */
function isChoice({ type, value }: Node): boolean {
  return type === 'null' || (type === 'string' && /^\S(?:.*\S)?$/.test(String(value)));
}

function typeNamesOf(schema: Node | undefined): readonly string[] {
  const type = memberOf(schema, 'type');
  return (type?.type === 'string' ? [type] : itemsOf(type)).map(({ value }) => String(value));
}

/** Changes a field's type. A field that allowed null still does. */
export function setFieldType(given: string, path: JsonPath, wanted: FieldType): string {
  const schema = nodeAt(given, path);
  const current = fieldTypeOf(schema) ?? 'any';
  if (current === wanted) return given;
  const { type, starts = {}, has = [] } = FIELD_TYPES[wanted];
  const old = FIELD_TYPES[current];
  // Defaults and examples are values of the old type.
  const isWider =
    wanted === 'any' ||
    (old.type === type && wanted === 'text') ||
    (current === 'integer' && wanted === 'number');
  const dropped = [
    ...Object.keys(old.starts ?? {}),
    ...(old.has ?? []).filter((keyword) => !has.includes(keyword)),
    ...(isWider ? [] : ['default', 'examples']),
  ];
  const allowsNull = typeNamesOf(schema).includes('null');
  let text = setMember(given, path, 'type', type && (allowsNull ? `["${type}", "null"]` : `"${type}"`));
  for (const keyword of dropped) text = setMember(text, path, keyword, undefined);
  for (const [keyword, json] of Object.entries(starts))
    text = setMember(
      text,
      path,
      keyword,
      keyword === 'enum' && allowsNull ? json.replace(']', ', null]') : json,
    );
  return wanted === 'group' || wanted === 'list' ? unfold(text, path) : text;
}
