/** Writes the snapshots that engine/store/embedded/built-databases.ts finds, unless an earlier build has left the same ones. */
import { existsSync, readdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { brotliCompressSync, constants } from 'node:zlib';
import {
  dumpMigratedDatabase,
  migratedSnapshotName,
} from '../dist/engine/store/embedded/scratch-database.js';

const { version } = JSON.parse(readFileSync('node_modules/@electric-sql/pglite/package.json', 'utf8'));

async function packInitial() {
  const { PGlite } = await import('@electric-sql/pglite');
  const initialised = await PGlite.create();
  const tar = await initialised.dumpDataDir('gzip');
  await initialised.close();
  return new Uint8Array(await tar.arrayBuffer());
}

async function packMigrated() {
  // The widest window finds the pages that the tables share with the write-ahead log.
  const params = { [constants.BROTLI_PARAM_LGWIN]: 24, [constants.BROTLI_PARAM_QUALITY]: 5 };
  return brotliCompressSync(await dumpMigratedDatabase(), { params });
}

const snapshots = new Map([
  [`embedded-database-${version}.tar.gz`, packInitial],
  [`embedded-database-${version}-${migratedSnapshotName()}`, packMigrated],
]);

for (const name of readdirSync('dist'))
  if (name.startsWith('embedded-database-') && !snapshots.has(name)) rmSync(`dist/${name}`);

for (const [name, pack] of snapshots) {
  if (existsSync(`dist/${name}`)) continue;
  writeFileSync(`dist/${name}.new`, await pack());
  renameSync(`dist/${name}.new`, `dist/${name}`);
}
