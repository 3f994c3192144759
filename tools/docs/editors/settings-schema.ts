/** Makes the JSON Schema of `sutra.yaml` from the rows of the settings. */
import { retiredSettings, type RetiredSetting } from '../../../config/retired.ts';
import type { SettingRow } from '../../../config/rows/row.ts';
import { acceptedKeys, settingKeys, settingRows, type SettingKey } from '../../../config/schema.ts';
import { NamedSchema, type Schema } from '../../../definitions/notations/yaml/schema.ts';

/** A key may be nested or dotted at any of its dots, so a group takes each key and each group below it, however deep. */
export function settingsSchema(prefix = ''): Schema {
  const properties = new Map<string, NamedSchema>();
  for (const key of acceptedKeys.filter((each) => each.startsWith(prefix))) {
    const parts = key.slice(prefix.length).split('.');
    for (const name of parts.map((_, index) => parts.slice(0, index + 1).join('.')))
      if (!properties.has(name)) properties.set(name, schemaAt(prefix + name));
  }
  return {
    type: ['object', 'null'],
    properties: Object.fromEntries(properties),
    additionalProperties: false,
  };
}

function schemaAt(path: string): NamedSchema {
  const retired = retiredSettings.find(({ name }) => name === path);
  if (retired !== undefined) return new NamedSchema(path, retiredSchema(retired));
  const key = settingKeys.find((each) => each === path);
  if (key === undefined) return new NamedSchema(path, settingsSchema(`${path}.`));
  const setting = settingSchema(key);
  const isGroupToo = settingKeys.some((each) => each.startsWith(`${path}.`));
  const group = { ...settingsSchema(`${path}.`), type: 'object', minProperties: 1 };
  return new NamedSchema(path, isGroupToo ? { anyOf: [setting, group] } : setting);
}

function retiredSchema({ values, reason }: RetiredSetting): Schema {
  const numbers = values.map(Number).filter(Number.isFinite);
  const booleans = [true, false].filter((value) => values.includes(String(value)));
  return { description: `Retired: delete this line. ${reason}`, enum: [...values, ...numbers, ...booleans] };
}

function settingSchema(key: SettingKey): Schema {
  const row: SettingRow = settingRows[key];
  const fallback = row.default === null ? '' : ` Default: ${row.default}.`;
  return { description: row.meaning + fallback, ...valueSchema(row) };
}

/** The engine reads each value as the text that is written, so quotes make no difference. */
function valueSchema(row: SettingRow): Schema {
  const scalars = ['string', 'number', 'boolean'];
  switch (row.kind) {
    case 'integer': {
      const digits = { type: 'string', pattern: '^-?\\d+\\s*$' };
      return { anyOf: [{ type: 'integer', minimum: row.min, maximum: row.max }, digits] };
    }
    case 'boolean':
      return { type: ['boolean', 'string'], pattern: '^([Tt][Rr][Uu][Ee]|[Ff][Aa][Ll][Ss][Ee])\\s*$' };
    case 'duration':
      return { type: 'string', pattern: '^P' };
    case 'list':
      return { type: [...scalars, 'array'], items: { type: scalars } };
    case 'database-url':
    case 'secret-reference':
      return { type: 'string' };
    case 'text':
    case 'host':
    case 'path':
    case 'schema-name':
      return { type: scalars };
  }
}
