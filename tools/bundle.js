/**
 * The last step of `npm run build`: what would otherwise be done again at every start.
 *
 * - What `sutra` runs, as few files instead of hundreds. Node takes about a millisecond of the processor to find, read and
 *   link a module. Only our own code: packages stay where they are installed. Whoever imports the library gets the single
 *   files.
 * - The embedded database, initialised. See engine/store/embedded/initial-database.ts.
 */
import { existsSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { PGlite } from '@electric-sql/pglite';
import { build } from 'esbuild';
import { pgliteVersion } from '../dist/engine/store/embedded/initial-database.js';

const outdir = 'dist/bin';

// Names of chunks change with what is in them.
rmSync(outdir, { recursive: true, force: true });
await build({
  // The thread of the embedded database is started by its file name, beside whoever starts it.
  entryPoints: ['dist/cli/sutra.js', 'dist/engine/store/embedded/embedded-worker.js'],
  bundle: true,
  splitting: true,
  packages: 'external',
  platform: 'node',
  target: 'node20',
  format: 'esm',
  sourcemap: true,
  outdir,
  entryNames: '[name]',
  chunkNames: 'chunk-[hash]',
  logLevel: 'warning',
});

const database = `dist/embedded-database-${pgliteVersion()}.tar.gz`;
if (!existsSync(database)) {
  const initialised = await PGlite.create();
  const tar = await initialised.dumpDataDir('gzip');
  writeFileSync(`${database}.new`, new Uint8Array(await tar.arrayBuffer()));
  renameSync(`${database}.new`, database);
  await initialised.close();
}
