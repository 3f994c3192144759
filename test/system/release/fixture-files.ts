/**
 * The files of one release's fixture, for each kind of database:
 *
 *   postgresql.sql.br   a dump, as INSERT statements
 *   embedded.zip.br     the data directory
 *   <kind>.json.br      what each story's client remembers, and how the release showed its instance
 *
 * A name that ends in `-encrypted` is of a database that the release wrote with the key `k1` of support/encryption.ts.
 * From format 5 on, its instances are packed too, and from format 7 on it has had an outage grace.
 *
 * Release 0.7.0 has a further dump, which has only the stories of older-flow-stories.ts.
 */
import { mkdirSync, readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { dirname, join, sep } from 'node:path';
import { fileURLToPath } from 'node:url';
import { brotliCompressSync, brotliDecompressSync, constants } from 'node:zlib';
import { unzipSync, zipSync } from 'fflate';

export const FIXTURES_DIR = fileURLToPath(new URL('../../fixtures/releases/', import.meta.url));

export const OLDER_FLOWS = 'postgresql-older-flows';

/** A data directory is large, so a release that can encrypt has only the encrypted one. */
export function fixturesOf({ format }: { readonly format: number }) {
  const names =
    format < 2 ? ['postgresql', 'embedded'] : ['postgresql', 'postgresql-encrypted', 'embedded-encrypted'];
  if (format === 7) names.unshift(OLDER_FLOWS);
  return names.map((name) => ({ name, kind: name.split('-')[0], isEncrypted: name.endsWith('-encrypted') }));
}

export function writeCompressed(path: string, content: string | Uint8Array): void {
  // The widest window finds the pages that the template databases share.
  const params = { [constants.BROTLI_PARAM_LGWIN]: 24, [constants.BROTLI_PARAM_QUALITY]: 9 };
  writeFileSync(`${path}.br`, brotliCompressSync(content, { params }));
}

export function readCompressed(path: string): Buffer {
  return brotliDecompressSync(readFileSync(`${path}.br`));
}

/** PostgreSQL needs its empty folders too. */
export function packDirectory(directory: string): Uint8Array {
  const entries = readdirSync(directory, { recursive: true, encoding: 'utf8' }).map((path) => {
    const name = path.split(sep).join('/');
    const isFolder = statSync(join(directory, path)).isDirectory();
    return isFolder ? [`${name}/`, new Uint8Array()] : [name, readFileSync(join(directory, path))];
  });
  return zipSync(Object.fromEntries(entries), { level: 0 });
}

export function unpackDirectory(zip: Uint8Array, directory: string): void {
  for (const [name, content] of Object.entries(unzipSync(zip))) {
    const path = join(directory, name);
    mkdirSync(name.endsWith('/') ? path : dirname(path), { recursive: true });
    if (!name.endsWith('/')) writeFileSync(path, content);
  }
}
