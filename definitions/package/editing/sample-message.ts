/** Makes up a message from a channel's JSON Schema, as a start for a person who then edits it. */
import { referredBy } from '../../../base/schema-references.ts';
import { toPlainJson } from '../../data/values/plain-json.ts';

type Schema = Readonly<Record<string, unknown>>;

/** A schema may refer to itself, so a sample has at most this many values. */
const MAX_VALUES = 200;

const STRINGS: ReadonlyMap<unknown, string> = new Map([
  ['date', '2030-01-31'],
  ['date-time', '2030-01-31T12:00:00Z'],
  ['duration', 'PT1M'],
  ['email', 'someone@example.com'],
  ['uri', 'https://example.com/'],
  ['uuid', '00000000-0000-4000-8000-000000000001'],
]);

/** @param schemas the channel's schemas, by message type */
export function sampleOf(schemas: ReadonlyMap<string, unknown> = new Map()): string {
  const root = schemas.get('default') ?? [...schemas.values()][0];
  let valueCount = 0;
  const sample = (given: unknown, name: string): unknown => {
    const schema = asSchema(given);
    const { properties, items, minimum, format } = schema;
    const stated = first(schema['examples']) ?? schema['default'] ?? schema['const'] ?? first(schema['enum']);
    if (stated !== undefined || ++valueCount > MAX_VALUES) return stated ?? null;
    const referred = referredBy(root, schema);
    if (referred !== undefined) return sample(referred, name);
    const type = first(schema['type']) ?? schema['type'];
    if (type === 'string') return STRINGS.get(format) ?? `${name}-1`;
    if (type === 'number' || type === 'integer') return minimum || 1;
    if (type === 'boolean') return true;
    if (type === 'array') return [sample(items, name)];
    const alternative = first(schema['oneOf'] ?? schema['anyOf'] ?? schema['allOf']);
    if (properties === undefined && alternative !== undefined) return sample(alternative, name);
    return Object.fromEntries(
      Object.entries(asSchema(properties)).map(([key, each]) => [key, sample(each, key)]),
    );
  };
  return JSON.stringify(JSON.parse(toPlainJson(sample(root, 'text'))), null, 2);
}

function asSchema(value: unknown): Schema {
  return typeof value === 'object' && value !== null ? (value as Schema) : {};
}

function first(list: unknown): unknown {
  return Array.isArray(list) ? list[0] : undefined;
}
