/**
 * The record of routes, error codes and metrics, in `test/system/public/`: one file per release with the entries that it added,
 * and `unreleased.txt`, which `npm run docs` writes. A release renames that file to its version.
 */
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { loadSettings } from '../../config/load.ts';
import { metricTable } from '../../engine/telemetry/metric-table.ts';
import { routeTable } from '../../server/api/route-table.ts';
import { readCodeTables, ROOT_DIR } from './code-tables.ts';

export const RECORD_DIR = join(ROOT_DIR, 'test/system/public');
const UNRELEASED = 'unreleased.txt';
/** The record in the commit of 0.2.0 has other kinds too, which test/system/public/promises.test.ts reads from the build. */
const ENTRY = /^(?:route|code|metric) /;

/** Returns the routes of all APIs. Their handlers cannot run, because the services are placeholders. */
export function allRoutes(): ReturnType<typeof routeTable> {
  return routeTable(placeholderServices());
}

export function placeholderServices(): Parameters<typeof routeTable>[0] {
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
  return placeholder as Parameters<typeof routeTable>[0];
}

/** Lists today's routes, codes and metrics, sorted. A fact that can grow, such as a metric's labels, has a line per item. */
export async function currentEntries(): Promise<string[]> {
  const routes = allRoutes();
  const codes = (await readCodeTables()).flatMap(({ rows }) => rows);
  const metrics = Object.entries<{ readonly kind: string; readonly labels?: readonly string[] }>(metricTable);
  const entries = [
    ...routes.map(({ method, path }) => `route ${path} ${method}`),
    ...codes.map(([code, { httpStatus }]) => `code ${code} ${httpStatus}`),
    ...metrics.flatMap(([name, { kind, labels = [] }]) => [
      `metric ${name} ${kind}`,
      ...labels.map((label) => `metric ${name} label ${label}`),
    ]),
  ];
  return [...new Set(entries)].sort();
}

/** The file of each recorded entry. */
function readRecord(dir: string): ReadonlyMap<string, string> {
  const files = readdirSync(dir).filter((file) => file.endsWith('.txt'));
  return new Map(
    files.flatMap((file) =>
      readFileSync(join(dir, file), 'utf8')
        .split(/\r?\n/)
        .flatMap((entry) => (ENTRY.test(entry) ? [[entry, file] as const] : [])),
    ),
  );
}

/** The recorded entries that `entries` lacks. */
export function lostEntries(dir: string, entries: readonly string[]): string[] {
  const current = new Set(entries);
  return [...readRecord(dir).keys()].filter((entry) => !current.has(entry));
}

/** One sentence per difference between the record and `entries`. */
export function compareWithRecord(dir: string, entries: readonly string[]): string[] {
  const record = readRecord(dir);
  return [
    ...lostEntries(dir, entries).map((entry) =>
      record.get(entry) === UNRELEASED
        ? `"${entry}" is gone. No release had it: if that is intended, run \`npm run docs\``
        : `"${entry}" is gone, but test/system/public/${String(record.get(entry))} promises it to users: restore it`,
    ),
    ...entries
      .filter((entry) => !record.has(entry))
      .map((entry) => `"${entry}" is new and not recorded: run \`npm run docs\``),
  ];
}

export function addToRecord(dir: string, entries: readonly string[]): void {
  const record = readRecord(dir);
  const unreleased = entries.filter((entry) => (record.get(entry) ?? UNRELEASED) === UNRELEASED);
  writeFileSync(join(dir, UNRELEASED), unreleased.map((entry) => `${entry}\n`).join(''));
}
