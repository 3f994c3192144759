/** Builds the nested, frozen settings that the parts of the engine take. Both the object and its type follow from the rows. */
import { deepFreeze } from '../base/plain-data.ts';
import type { SettingRow } from './rows/row.ts';
import { settingRows, type SettingKey, type SettingValues } from './schema.ts';

type Rows = typeof settingRows;

type ValueOf<Key extends SettingKey> = Rows[Key] extends { convert: (parsed: never) => infer Value }
  ? Value
  : Rows[Key] extends { enablesGroup: true }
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
    const parsed = values[key];
    settings = withField(settings, row, row.convert === undefined ? parsed : row.convert(parsed as never));
  }
  return deepFreeze(settings) as Settings;
}

/** Returns a copy that has the row's field. A group that is null, or that this row makes null, has no fields. */
function withField(settings: Tree, row: SettingRow, value: unknown): Tree {
  const fill = (group: Tree | null, [name = '', ...rest]: readonly string[]): Tree | null => {
    if (group === null) return null;
    if (rest.length === 0) return value === null && row.enablesGroup ? null : { ...group, [name]: value };
    const inner = group[name];
    return { ...group, [name]: fill(inner === undefined ? {} : (inner as Tree | null), rest) };
  };
  return fill(settings, row.field.split('.')) ?? settings;
}
