/** Adds the fields of a sample message to a schema. The sample's values are not written, because it may be a real message. */
import type { Node } from 'jsonc-parser';
import { addField, setRequired } from './field-list.ts';
import { fieldTypeOf, setFieldType, type FieldType } from './field-types.ts';
import { entriesOf, itemsOf, nodeAt, parseObject, setMember, type JsonPath } from './json-text.ts';
import { rulesNaming } from './mentions.ts';

/** The schema is read again for each new field. A sample with more is probably a map, whose keys are data. */
const MAX_NEW_FIELDS = 300;

const DATE = /^(\d{4}-\d\d-\d\d)(T(?:[01]\d|2[0-3]):[0-5]\d:[0-5]\d(?:\.\d+)?(?:Z|[+-][01]\d:[0-5]\d))?$/;

/** Existing fields stay as they are. A new one is required unless it is null, or missing from an item of its list. @throws Error */
export function addSampleFields(schema: string, sample: string): string {
  let text = schema;
  let addedCount = 0;
  /** @param values all that the sample has at this place, which are several inside a list */
  const describe = (path: JsonPath, values: readonly Node[], isNew: boolean): void => {
    if (isNew) text = withTypeOf(text, path, values);
    const type = path.length === 0 ? 'group' : fieldTypeOf(nodeAt(text, path));
    if (type === 'list') describe([...path, 'items'], values.flatMap(itemsOf), isNew);
    if (type !== 'group') return;
    const objects = values.filter((value) => value.type === 'object');
    for (const [name, found] of valuesByKey(objects)) {
      const isMissing = !rulesNaming(parseObject(text), path, name, true).some(
        ({ parent }) => parent?.type === 'property',
      );
      if (isMissing) {
        if (++addedCount > MAX_NEW_FIELDS)
          throw new Error(`The sample has more than ${MAX_NEW_FIELDS} new fields. Shorten it.`);
        text = addField(text, path, name, '{}');
        if (found.filter(isSet).length === objects.length) text = setRequired(text, path, name, true);
      }
      describe([...path, 'properties', name], found, isMissing);
    }
  };
  // A byte order mark may have been copied with the text.
  describe([], [parseObject(sample.replace(/^\ufeff/, ''))], false);
  if (addedCount === 0) throw new Error('The sample has no field that the list lacks.');
  // The schema is nested twice as deep as its sample.
  parseObject(text);
  return text;
}

function valuesByKey(objects: readonly Node[]): ReadonlyMap<string, readonly Node[]> {
  const byKey = new Map<string, Node[]>();
  for (const [key, value] of objects.flatMap(entriesOf)) {
    const values = byKey.get(key) ?? [];
    values.push(value);
    byKey.set(key, values);
  }
  return byKey;
}

function withTypeOf(given: string, path: JsonPath, values: readonly Node[]): string {
  const known = values.filter(isSet);
  const [first, ...others] = new Set(known.map(typeOfValue));
  const isMixed = others.length > 0;
  if (first === undefined || (isMixed && known.some(({ type }) => type !== 'string'))) return given;
  const nullable = known.length < values.length ? setMember(given, path, 'type', '"null"') : given;
  const text = setFieldType(nullable, path, isMixed ? 'text' : first);
  return first === 'list' ? setMember(text, path, 'items', '{}') : text;
}

/** No number is taken for a whole one, because the next amount may have cents. */
function typeOfValue({ type, value }: Node): FieldType {
  if (type === 'object') return 'group';
  if (type === 'array') return 'list';
  if (type === 'number' || type === 'boolean') return type;
  const [, day = '', time] = DATE.exec(String(value)) ?? [];
  if (new Date(day).toJSON() !== `${day}T00:00:00.000Z`) return 'text';
  return time === undefined ? 'date' : 'date-time';
}

function isSet({ type }: Node): boolean {
  return type !== 'null';
}
