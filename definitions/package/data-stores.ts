/** Reads `datastores.yaml`: the stores that a package keeps in a table of its own, with their migrations. */
import type { Finding } from '../../base/engine-error.ts';
import { decodeFileText } from '../../base/file-text.ts';
import { quoteText } from '../../base/quote-text.ts';
import type { DeclaredStore } from '../model/data-store.ts';
import type { PackageFile } from '../model/package-model.ts';
import { REFERENCE } from '../notations/channels/auth.ts';
import { unsupportedIn } from '../notations/original-words.ts';
import { form, optional, readForm, required } from '../notations/yaml/forms.ts';
import { checked, listOf, mapped, placed, supported, type Kind } from '../notations/yaml/kinds.ts';
import { formatWithCode, YamlFile } from '../notations/yaml/reader.ts';
import { anything, choice, text } from '../notations/yaml/scalars.ts';
import { YamlMapping, type YamlValue } from '../notations/yaml/value.ts';

export const STORES_FILE = 'datastores.yaml';

/** Each store takes a connection at deployment. The limit is a guess, far above the needs of a package. */
const MAX_STORES = 50;
const MIGRATION_NAME = /^V(\d+(?:[._]\d+)*)__[^/]+\.sql$/i;

const INVALID = 'SUTRA.PACKAGE.STORE_INVALID';
const unsupported = unsupportedIn('store');

const reference = checked(text, (read, { key }) =>
  REFERENCE.test(read)
    ? null
    : `${key} must be env:NAME or secret:NAME; the value itself is never written here`,
);

const sqlForm = form(
  {
    'url-ref': required(reference, "A reference to the URL of the engine's own database."),
    'username-ref': optional(reference, 'A reference to the role that runs the migrations.'),
    'password-ref': optional(reference, 'A reference to the password of that role.'),
    migrations: optional(mapped(text, readMigrations), "The folder of the store's migrations."),
  },
  { unsupported, describe: ({ what }) => what },
);

const storeForm = form(
  {
    name: required(placed(text), 'The name of the `dataStore` in the model.'),
    type: required(supported(choice(['sql']), unsupported), 'The kind of store.'),
    sql: required(sqlForm, 'The database of the store.'),
    dataClass: optional(anything, 'It is accepted, and has no effect.'),
  },
  { unsupported, decidedBy: 'type' },
);

const store: Kind<StoreEntry, readonly PackageFile[]> = mapped(storeForm, ({ name, sql }) => ({
  name: name.value,
  urlReference: sql['url-ref'],
  userReference: sql['username-ref'],
  passwordReference: sql['password-ref'],
  migrations: sql.migrations ?? [],
  place: name.place,
}));

const storeList = listOf(store, (number) => `store ${number}`, {
  maxItems: MAX_STORES,
  tooMany: () => `a package has at most ${MAX_STORES} stores`,
});

export const storesForm = form({ datastores: required(storeList, 'The stores in tables of the package.') });

export type StoreEntry = Omit<DeclaredStore, 'isUsed'>;

export interface StoresReading {
  readonly stores: readonly StoreEntry[];
  /** The files that are left for other readers. */
  readonly others: readonly PackageFile[];
  readonly findings: readonly Finding[];
}

export function readStores(files: readonly PackageFile[]): StoresReading {
  const file = files.find(({ path }) => path === STORES_FILE);
  if (file === undefined) return { stores: [], others: files, findings: [] };
  const yaml = new YamlFile(file, formatWithCode(INVALID));
  const root = YamlMapping.rootOf(yaml, STORES_FILE);
  const stores: StoreEntry[] = [];
  for (const each of (root && readForm(root, storesForm, files))?.datastores ?? []) {
    if (stores.some(({ name }) => name === each.name))
      yaml.error(INVALID, 'another store has this name', each.place);
    else stores.push(each);
  }
  const read = new Set([
    STORES_FILE,
    ...stores.flatMap(({ migrations }) => migrations.map(({ path }) => path)),
  ]);
  return { stores, others: files.filter(({ path }) => !read.has(path)), findings: yaml.findings };
}

function readMigrations(
  written: string,
  value: YamlValue,
  files: readonly PackageFile[],
): DeclaredStore['migrations'] {
  const folder = written.replaceAll(/^\.\/|\/$/g, '');
  const scripts = files.filter(({ path }) => path.startsWith(`${folder}/`) && /\.sql$/i.test(path));
  if (scripts.length === 0) value.invalid(`the package has no .sql file in ${quoteText(folder)}`);
  const byVersion = new Map<string, { path: string; sql: string }>();
  for (const { path, content } of scripts) {
    const digits = MIGRATION_NAME.exec(path.slice(folder.length + 1))?.[1];
    // The numbers are padded, so that versions sort as strings, and V1 equals V001.
    const version = digits?.replaceAll('_', '.').replaceAll(/\d+/g, (part) => part.padStart(20, '0'));
    const sql = decodeFileText(content);
    if (version === undefined)
      value.invalid(`${path} must be directly in ${folder}, and be named V<number>__<name>.sql`);
    else if (sql === null || sql.includes('\0')) value.invalid(`${path} is not text in UTF-8`);
    else if (byVersion.has(version)) value.invalid(`${path} has the version of another migration`);
    else byVersion.set(version, { path, sql });
  }
  return [...byVersion].sort(([one], [other]) => (one < other ? -1 : 1)).map(([, migration]) => migration);
}
