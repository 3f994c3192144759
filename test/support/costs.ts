/**
 * `test/costs.tsv` records what each test file costs, in seconds. Every compiled run adds its measurements to a log in
 * `.cache/`, and `npm run test:costs` takes them into the record.
 */
import { appendFileSync, existsSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { isCompiled } from './program.ts';
import type { FileCost } from './run-files.ts';
import type { Tier } from './tiers.ts';

/** A run has either the embedded database alone, or a PostgreSQL server. */
export type Setup = 'embedded' | 'server';
export type Costs = Map<string, Partial<Record<Setup, number>>>;

const ROOT = new URL('../../', import.meta.url);
const RECORD = new URL('test/costs.tsv', ROOT);
/** Compiled tests run in `.cache/compiled`. */
const LOG = new URL(isCompiled ? '../test-costs.tsv' : '.cache/test-costs.tsv', ROOT);
const HEADER = '# file\tseconds without a server\tseconds with one (written by npm run test:costs)\n';

/** A file that nobody has measured is assumed to cost this much. The numbers are guesses. */
const UNMEASURED_SECONDS: Readonly<Record<Tier, number>> = { fast: 0.6, db: 4, slow: 25 };
/** A server's own work is not measured, and the embedded database is slower. The factor is a guess. */
const EMBEDDED_FACTOR = 2;
/** The measurement begins after the file is loaded. */
const LOAD_SECONDS = 0.1;

/** A later row replaces the numbers of an earlier one, and an empty cell replaces nothing. */
export function parseCosts(text: string): Costs {
  const costs: Costs = new Map();
  for (const row of text.split('\n').filter((line) => line !== '' && !line.startsWith('#'))) {
    const [file, embedded, server] = row.split('\t');
    const cost = costs.get(file) ?? {};
    if (embedded) cost.embedded = Number(embedded);
    if (server) cost.server = Number(server);
    costs.set(file, cost);
  }
  return costs;
}

export const readCosts = (): Costs => parseCosts(readFileSync(RECORD, 'utf8'));

/** The costlier setup counts, so that the same files are chosen on every machine. */
export function estimateSeconds(costs: Costs, file: string, tier: Tier): number {
  const cost = costs.get(file);
  if (cost === undefined) return UNMEASURED_SECONDS[tier];
  const { server = 0, embedded = tier === 'db' ? server * EMBEDDED_FACTOR : server } = cost;
  return LOAD_SECONDS + Math.max(server, embedded);
}

function rowOf(file: string, { embedded, server }: Partial<Record<Setup, number>>): string {
  return `${[file, embedded?.toFixed(1), server?.toFixed(1)].join('\t').trimEnd()}\n`;
}

/** A file costs its CPU time. One that mostly waits still occupies a test process, so it costs at least a third of its duration. */
export function logCosts(measured: readonly FileCost[], setup: Setup): void {
  const rows = measured.map(({ file, cpuMs, durationMs }) =>
    rowOf(file, { [setup]: Math.max(cpuMs, durationMs / 3) / 1000 }),
  );
  appendFileSync(LOG, rows.join(''));
}

/** Moves the logged measurements into the record, and drops the files that no longer exist. */
export function rewriteRecord(): void {
  const logged = existsSync(LOG) ? readFileSync(LOG, 'utf8') : '';
  const rows = [...parseCosts(readFileSync(RECORD, 'utf8') + logged)]
    .filter(([file]) => existsSync(new URL(file, ROOT)))
    .map(([file, cost]) => rowOf(file, cost));
  writeFileSync(RECORD, HEADER + rows.toSorted().join(''));
  rmSync(LOG, { force: true });
}
