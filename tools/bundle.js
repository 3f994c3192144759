/**
 * The last step of `npm run build`. It does three things:
 *
 * - Removes output whose source is gone. The compiler leaves it, and it would be shipped.
 * - Bundles the `sutra` command into a few files, because Node takes about a millisecond to load each module. Only our own
 *   code is bundled. Programs that import the library get the separate files.
 * - Initialises the embedded database, so that a first start only unpacks it. See engine/store/embedded/initial-database.ts.
 *
 * The build writes no source maps: the package does not contain the sources that they would point at.
 */
import { existsSync, readdirSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { PGlite } from '@electric-sql/pglite';
import { build } from 'esbuild';
import { pgliteVersion } from '../dist/engine/store/embedded/initial-database.js';

const outdir = 'dist/bin';

// Names of chunks change with what is in them.
rmSync(outdir, { recursive: true, force: true });

const COMPILED = /\.(?:js|d\.ts)$/;
for (const path of readdirSync('dist', { recursive: true })) {
  const hasNoSource = COMPILED.test(path) && !existsSync(path.replace(COMPILED, '.ts'));
  if (hasNoSource || path.endsWith('.map')) rmSync(`dist/${path}`);
}

await build({
  // The thread of the embedded database is started by its file name, beside whoever starts it.
  entryPoints: ['dist/cli/sutra.js', 'dist/engine/store/embedded/embedded-worker.js'],
  bundle: true,
  splitting: true,
  packages: 'external',
  platform: 'node',
  target: 'node20',
  format: 'esm',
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
