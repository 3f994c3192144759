/** Converts a JSON Schema to a form-js schema, so that a client needs only one form renderer. */
import { isContext, ownProperty, type Context, type Value } from '../../data/values/value.ts';

const BOUNDS = {
  minimum: 'min',
  maximum: 'max',
  minLength: 'minLength',
  maxLength: 'maxLength',
  pattern: 'pattern',
} as const;

/** From this `maxLength` on, a string gets a field of several lines. */
const LONG_TEXT = 256;

export function formOfSchema(id: string, schema: Context): Context {
  return { type: 'default', id, components: componentsOf(schema, false) };
}

/** Lists the required booleans that a person can change, by their dotted paths without the positions of rows. */
export function requiredBooleansOf({ properties, required }: Context, prefix = ''): readonly string[] {
  return Object.entries(isContext(properties) ? properties : {}).flatMap(([key, property]) => {
    if (!isContext(property) || property['readOnly'] === true) return [];
    const inner = isContext(property['items']) ? property['items'] : property;
    if (isContext(inner['properties'])) return requiredBooleansOf(inner, `${prefix}${key}.`);
    const isRequired = Array.isArray(required) && required.includes(key);
    return isRequired && fieldOf(key, property, false)?.['type'] === 'checkbox' ? [`${prefix}${key}`] : [];
  });
}

/** Lists the properties that no field can show, by their paths in the schema. */
export function leftOutOf({ properties }: Context, prefix = ''): readonly string[] {
  return Object.entries(isContext(properties) ? properties : {}).flatMap(([key, property]) => {
    const path = `${prefix}properties/${key}`;
    if (!isContext(property) || fieldOf(key, property, false) === null) return [path];
    const { items } = property;
    return isContext(items) ? leftOutOf(items, `${path}/items/`) : leftOutOf(property, `${path}/`);
  });
}

/** A property that no field can show, such as one with `$ref`, is left out. The JSON Schema still applies to it. */
function componentsOf({ properties, required }: Context, isReadOnly: boolean): readonly Context[] {
  return Object.entries(isContext(properties) ? properties : {}).flatMap(([key, property]) => {
    if (!isContext(property)) return [];
    const readonly = isReadOnly || property['readOnly'] === true;
    const field = fieldOf(key, property, readonly);
    if (field === null) return [];
    const label = property['title'] ?? key;
    if ('components' in field) return [{ label, ...field }];
    // To form-js a required checkbox is one that must be ticked.
    const isRequired = Array.isArray(required) && required.includes(key) && field['type'] !== 'checkbox';
    const validate = { required: isRequired && !readonly, ...renamed(property, BOUNDS) };
    const texts = renamed(property, { description: 'description', default: 'defaultValue' });
    return [{ key, label, readonly, validate, ...texts, ...field }];
  });
}

function fieldOf(key: string, property: Context, isReadOnly: boolean): Context | null {
  const { items, format, maxLength } = property;
  const type = [property['type']].flat().find((each) => each !== 'null');
  const values = optionsOf(property);
  if (values !== null) return { type: 'select', values };
  if (type === 'boolean') return { type: 'checkbox' };
  if (type === 'number') return { type: 'number' };
  if (type === 'integer') return { type: 'number', decimalDigits: 0 };
  if (type === 'object')
    return { type: 'group', path: key, showOutline: true, components: componentsOf(property, isReadOnly) };
  if (type === 'array') return isContext(items) ? listOf(key, items, isReadOnly) : null;
  if (type !== 'string') return null;
  const label = property['title'] ?? key;
  if (format === 'date') return { type: 'datetime', subtype: 'date', dateLabel: label };
  if (format === 'date-time')
    return {
      type: 'datetime',
      subtype: 'datetime',
      dateLabel: label,
      timeSerializingFormat: 'utc_normalized',
      timeInterval: 1,
      hasSeconds: true,
    };
  return { type: typeof maxLength === 'number' && maxLength >= LONG_TEXT ? 'textarea' : 'textfield' };
}

function listOf(key: string, items: Context, isReadOnly: boolean): Context | null {
  const values = optionsOf(items);
  if (values !== null) return { type: 'checklist', values };
  if (items['type'] !== 'object') return null;
  const components = componentsOf(items, isReadOnly);
  return {
    type: 'dynamiclist',
    path: key,
    isRepeating: true,
    allowAddRemove: !isReadOnly,
    defaultRepetitions: 1,
    components,
  };
}

function optionsOf(property: Context): readonly Context[] | null {
  const options = property['enum'];
  if (!Array.isArray(options)) return null;
  return (options as readonly Value[]).flatMap((value) =>
    typeof value === 'object' ? [] : [{ value, label: String(value) }],
  );
}

function renamed(property: Context, names: Readonly<Record<string, string>>): Context {
  return Object.fromEntries(
    Object.entries(names).flatMap(([theirs, ours]) => {
      const value = ownProperty(property, theirs);
      return value === undefined ? [] : [[ours, value]];
    }),
  );
}
