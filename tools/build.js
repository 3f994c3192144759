/**
 * `npm run build`: compiles the source into `dist/`, then bundles the engine and the console and makes the package `sutra-worker`.
 * With `--if-stale` it does nothing unless a source has changed since the last build.
 */
import { spawnSync } from 'node:child_process';
import { mkdirSync, readdirSync, readFileSync, rmSync, statSync, utimesSync, writeFileSync } from 'node:fs';
import { writeSbom } from './sbom.js';
import { writeTraceList } from './trace-list.js';

/** This file's modification time is the start of the last build that succeeded. */
const STAMP = 'dist/.built';
const CONFIG = 'tsconfig.build.json';

function isStale() {
  const builtAt = statSync(STAMP, { throwIfNoEntry: false })?.mtimeMs ?? -Infinity;
  const folders = [...JSON.parse(readFileSync(CONFIG, 'utf8')).include, 'console', 'tools'];
  // A folder's own time changes when a file is removed from it.
  const paths = folders.flatMap((folder) => [
    folder,
    ...readdirSync(folder, { recursive: true }).map((path) => `${folder}/${path}`),
  ]);
  return [CONFIG, 'package.json', 'package-lock.json', ...paths].some(
    (path) => (statSync(path, { throwIfNoEntry: false })?.mtimeMs ?? 0) >= builtAt,
  );
}

if (!process.argv.includes('--if-stale') || isStale()) {
  const startedAt = new Date();
  mkdirSync('dist', { recursive: true });
  rmSync(STAMP, { force: true });
  const tsc = ['node_modules/typescript/bin/tsc', '-p', CONFIG];
  const { status } = spawnSync(process.execPath, tsc, { stdio: 'inherit' });
  if (status !== 0) process.exit(status ?? 1);
  const engine = await import('./bundle.js');
  await import('./pack-databases.js');
  const webConsole = await import('./bundle-console.js');
  await import('./pack-worker.js');
  writeSbom([...engine.packages, ...webConsole.packages]);
  writeTraceList();
  writeFileSync(STAMP, '');
  utimesSync(STAMP, startedAt, startedAt);
}
