/** Reads `datastores.yaml`: the stores that a package keeps in a table of its own, with their migrations. */
import type { Finding } from '../../base/engine-error.ts';
import { decodeFileText } from '../../base/file-text.ts';
import { quoteText } from '../../base/quote-text.ts';
import { hasBehaviour, keptMeaning, type Edition } from '../edition.ts';
import type { DeclaredStore } from '../model/data-store.ts';
import type { PackageFile } from '../model/package-model.ts';
import { REFERENCE } from '../notations/channels/auth.ts';
import { unsupportedIn } from '../notations/original-words.ts';
import { YamlFile, type YamlCodes, type YamlEntry } from '../notations/yaml/reader.ts';

export const STORES_FILE = 'datastores.yaml';

/** Each store takes a connection at deployment. The limit is a guess, far above the needs of a package. */
const MAX_STORES = 50;
const MIGRATION_NAME = /^V(\d+(?:[._]\d+)*)__[^/]+\.sql$/i;

const INVALID = 'SUTRA.PACKAGE.STORE_INVALID';
const yamlCodes: YamlCodes = {
  yamlInvalid: INVALID,
  keyUnknown: INVALID,
  keyMissing: INVALID,
  valueInvalid: INVALID,
};

export type StoreEntry = Omit<DeclaredStore, 'isUsed'>;

export interface StoresReading {
  readonly stores: readonly StoreEntry[];
  /** The files that are left for other readers. */
  readonly others: readonly PackageFile[];
  readonly findings: readonly Finding[];
}

export function readStores(files: readonly PackageFile[], edition: Edition): StoresReading {
  const file = files.find(({ path }) => path === STORES_FILE);
  if (file === undefined) return { stores: [], others: files, findings: [] };
  if (!hasBehaviour({ edition }, 'declared-stores')) {
    const kept = { ...keptMeaning(`${STORES_FILE} is not read`), place: { file: STORES_FILE } };
    return { stores: [], others: files, findings: [kept] };
  }
  const yaml = new YamlFile(file, yamlCodes);
  const root = yaml.root(STORES_FILE);
  root?.refuseUnknownKeys(['datastores']);
  if (root?.has('datastores') === false) root.missing('datastores');
  const entries = root?.entries('datastores', (index) => `store ${index + 1}`) ?? [];
  if (entries.length > MAX_STORES)
    root?.error(INVALID, `a package has at most ${MAX_STORES} stores`, 'datastores');
  const stores: StoreEntry[] = [];
  for (const entry of entries.slice(0, MAX_STORES)) {
    const store = readEntry(entry, files);
    if (stores.some(({ name }) => name === store?.name))
      entry.error(INVALID, 'another store has this name', 'name');
    else if (store !== null) stores.push(store);
  }
  const read = new Set([
    STORES_FILE,
    ...stores.flatMap(({ migrations }) => migrations.map(({ path }) => path)),
  ]);
  return { stores, others: files.filter(({ path }) => !read.has(path)), findings: yaml.findings };
}

function readEntry(entry: YamlEntry, files: readonly PackageFile[]): StoreEntry | null {
  const sqlKeys = ['url-ref', 'username-ref', 'password-ref', 'migrations'];
  if (entry.refusesUnsupported('type', unsupportedIn('store'))) return null;
  entry.refuseUnknownKeys(['name', 'type', 'sql', 'dataClass'], { sql: sqlKeys }, unsupportedIn('store'));
  for (const key of ['name', 'type', 'sql']) if (!entry.has(key)) entry.missing(key);
  entry.choice('type', ['sql']);
  const name = entry.text('name');
  const sql = entry.entry('sql', `sql of ${entry.what}`);
  if (name === undefined || sql === undefined) return null;
  sql.refuseUnknownKeys(sqlKeys, {}, unsupportedIn('store'));
  if (!sql.has('url-ref')) sql.missing('url-ref');
  return {
    name,
    urlReference: readReference(sql, 'url-ref') ?? '',
    userReference: readReference(sql, 'username-ref'),
    passwordReference: readReference(sql, 'password-ref'),
    migrations: readMigrations(sql, files),
    place: entry.file.place(entry.at('name')),
  };
}

function readReference(sql: YamlEntry, key: string): string | null {
  const text = sql.text(key) ?? null;
  if (text !== null && !REFERENCE.test(text))
    sql.error(INVALID, `${key} must be env:NAME or secret:NAME; the value itself is never written here`, key);
  return text;
}

function readMigrations(sql: YamlEntry, files: readonly PackageFile[]): DeclaredStore['migrations'] {
  const folder = sql.text('migrations')?.replaceAll(/^\.\/|\/$/g, '');
  if (folder === undefined) return [];
  const refuse = (message: string): void => sql.error(INVALID, message, 'migrations');
  const scripts = files.filter(({ path }) => path.startsWith(`${folder}/`) && /\.sql$/i.test(path));
  if (scripts.length === 0) refuse(`the package has no .sql file in ${quoteText(folder)}`);
  const byVersion = new Map<string, { path: string; sql: string }>();
  for (const { path, content } of scripts) {
    const digits = MIGRATION_NAME.exec(path.slice(folder.length + 1))?.[1];
    // The numbers are padded, so that versions sort as strings, and V1 equals V001.
    const version = digits?.replaceAll('_', '.').replaceAll(/\d+/g, (part) => part.padStart(20, '0'));
    const text = decodeFileText(content);
    if (version === undefined)
      refuse(`${path} must be directly in ${folder}, and be named V<number>__<name>.sql`);
    else if (text === null || text.includes('\0')) refuse(`${path} is not text in UTF-8`);
    else if (byVersion.has(version)) refuse(`${path} has the version of another migration`);
    else byVersion.set(version, { path, sql: text });
  }
  return [...byVersion].sort(([one], [other]) => (one < other ? -1 : 1)).map(([, migration]) => migration);
}
