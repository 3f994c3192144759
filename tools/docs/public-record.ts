/**
 * The record of everything public, in `test/public/`: one file per release with the entries that it added, and
 * `unreleased.txt`. A test fails when the build lacks a recorded entry, or has one that is not recorded.
 * `npm run docs` adds to `unreleased.txt` and never removes a line. A release renames that file to its version.
 */
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { everyCommand } from '../../cli/command-loaders.ts';
import { loadSettings } from '../../config/load.ts';
import { environmentName, settingKeys } from '../../config/schema.ts';
import { metricTable } from '../../engine/telemetry/metric-table.ts';
import { routeTable } from '../../server/api/route-table.ts';
import { readCodeTables, ROOT_DIR } from './code-tables.ts';
import { publicEntries } from './public-entries.ts';

export const RECORD_DIR = join(ROOT_DIR, 'test/public');
const UNRELEASED = 'unreleased.txt';

export async function currentEntries(): Promise<string[]> {
  const env = { SUTRA_COMPAT_CAMUNDA7: 'true', SUTRA_COMPAT_CAMUNDA8: 'true', SUTRA_COMPAT_WEAVE: 'true' };
  const { settings } = loadSettings({ env, cwd: RECORD_DIR });
  // No handler runs, so every service but the settings can be a placeholder that accepts any use.
  const placeholder: unknown = new Proxy(() => {}, {
    get: (_, key) => {
      if (key === Symbol.toPrimitive) return () => 1;
      return key === 'settings' ? settings : placeholder;
    },
    apply: () => placeholder,
  });
  return publicEntries({
    rootDir: ROOT_DIR,
    routes: routeTable(placeholder as Parameters<typeof routeTable>[0]),
    settings: settingKeys.map((key) => [key, environmentName(key)]),
    commands: await everyCommand(),
    codes: (await readCodeTables()).flatMap(({ rows }) => rows),
    metrics: metricTable,
  });
}

/** The file of each recorded entry. */
function readRecord(dir: string): ReadonlyMap<string, string> {
  const files = readdirSync(dir).filter((file) => file.endsWith('.txt'));
  return new Map(
    files.flatMap((file) =>
      readFileSync(join(dir, file), 'utf8')
        .split(/\r?\n/)
        .flatMap((entry) => (entry === '' ? [] : [[entry, file] as const])),
    ),
  );
}

/** One sentence per difference between the record and `entries`. */
export function compareWithRecord(dir: string, entries: readonly string[]): string[] {
  const record = readRecord(dir);
  const current = new Set(entries);
  const missing = [...record].filter(([entry]) => !current.has(entry));
  return [
    ...missing.map(([entry, file]) =>
      file === UNRELEASED
        ? `"${entry}" is gone. No release had it: if that is intended, delete its line from test/public/${file}`
        : `"${entry}" is gone, but test/public/${file} promises it to users: restore it`,
    ),
    ...entries
      .filter((entry) => !record.has(entry))
      .map((entry) => `"${entry}" is new and not recorded: run \`npm run docs\``),
  ];
}

export function addToRecord(dir: string, entries: readonly string[]): void {
  const record = readRecord(dir);
  const unreleased = [...new Set([...record.keys(), ...entries])].filter(
    (entry) => (record.get(entry) ?? UNRELEASED) === UNRELEASED,
  );
  writeFileSync(join(dir, UNRELEASED), unreleased.sort().join('\n') + (unreleased.length > 0 ? '\n' : ''));
}
