import { InvariantError } from '../base/invariant-error.ts';
/** Builds the nested, frozen settings that the parts of the engine take. Both the object and its type follow from the rows. */
import { deepFreeze } from '../base/plain-data.ts';
import { parseValue } from './parse-value.ts';
import type { SettingRow } from './rows/row.ts';
import { settingRows, type SettingKey, type SettingValues } from './schema.ts';

type Rows = typeof settingRows;

type ValueOf<Key extends SettingKey> = Rows[Key] extends { convert: (parsed: never) => infer Value }
  ? Value
  : Rows[Key] extends { enablesGroup: true } | { defaultFrom: string }
    ? NonNullable<SettingValues[Key]>
    : SettingValues[Key];

/** This type maps the path of each field to its value. */
type Fields = { [Key in SettingKey as Rows[Key]['field']]: ValueOf<Key> } & {
  /** These secret references occur in the settings themselves, so no package may use them. */
  'packages.ownReferences': readonly string[];
};

type FirstName<Path> = Path extends `${infer Name}.${string}` ? Name : Path;
type NamesIn<Prefix extends string, Path = keyof Fields> = Path extends `${Prefix}${infer Rest}`
  ? FirstName<Rest>
  : never;
type Group<Prefix extends string> = { readonly [Name in NamesIn<Prefix>]: Member<`${Prefix}${Name}`> };
type Member<Path extends string> = Path extends keyof Fields
  ? Fields[Path]
  : Group<`${Path}.`> | (Path extends 'http.tls' | 'auth.oidc' ? null : never);

/** The settings have a field for every row. Durations are milliseconds, and secrets are resolved, so never print them. */
export type Settings = Group<''>;
export type OidcSettings = Group<'auth.oidc.'>;

type Tree = Readonly<Record<string, unknown>>;

const rows = Object.entries<SettingRow>(settingRows);

export function toSettings(values: Tree, ownReferences: readonly string[]): Settings {
  let settings: Tree = { packages: { ownReferences } };
  for (const [key, row] of rows) {
    const parsed = values[key] ?? values[row.defaultFrom ?? key];
    settings = withField(settings, row, () => converted(row, parsed));
  }
  return deepFreeze(settings) as Settings;
}

/**
 * Adds the fields that a program has left out of settings that it built itself, so that no user of a setting needs a default.
 * Complete settings stay the same object, because `entriesOf` and a reload of the ceilings know them by their identity.
 */
export function completeSettings(given: object): Settings {
  let settings = withField(given as Tree, { field: 'packages.ownReferences' }, () => []);
  for (const [, row] of rows) settings = withField(settings, row, () => row.whenOmitted ?? defaultOf(row));
  return settings as Settings;
}

const FIELDS = [...rows.map(([, { field }]) => field), 'packages.ownReferences'];

/** Lists the paths in a program's own settings that no row has, such as `port` for `http.port`. The engine ignores them. */
export function unknownFieldsOf(given: object, prefix = ''): readonly string[] {
  return Object.entries(given).flatMap(([name, value]: [string, unknown]) => {
    const path = prefix + name;
    if (name.includes('.')) return path;
    if (FIELDS.includes(path)) return [];
    if (!FIELDS.some((field) => field.startsWith(`${path}.`))) return path;
    return typeof value === 'object' && value !== null ? unknownFieldsOf(value, `${path}.`) : [];
  });
}

function defaultOf(row: SettingRow): unknown {
  if (row.default === null) return converted(row, null);
  const parsed = parseValue(row, row.default);
  if (!parsed.ok) throw new InvariantError(`the default of ${row.field} ${parsed.message}`);
  return converted(row, parsed.value);
}

function converted({ convert }: SettingRow, parsed: unknown): unknown {
  return convert === undefined ? parsed : convert(parsed as never);
}

/** Returns a copy that has the row's field, or the same object if it has the field already or the field's group is null. */
function withField(
  settings: Tree,
  row: Pick<SettingRow, 'field' | 'enablesGroup'>,
  valueOf: () => unknown,
): Tree {
  const fill = (group: Tree | null, [name = '', ...rest]: readonly string[]): Tree | null => {
    if (group === null) return null;
    const present = group[name];
    if (rest.length > 0) {
      const inner = fill(present === undefined ? {} : (present as Tree | null), rest);
      return inner === present ? group : { ...group, [name]: inner };
    }
    if (present !== undefined) return group;
    const value = valueOf();
    return value === null && row.enablesGroup ? null : { ...group, [name]: value };
  };
  return fill(settings, row.field.split('.')) ?? settings;
}
