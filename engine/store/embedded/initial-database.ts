/**
 * The embedded database as it is when it has just been initialised, which the build makes once and puts into `dist/`: to
 * unpack it takes a quarter of initialising.
 */
import { existsSync, readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

/** `dist/`, seen from `dist/bin/`, from `dist/engine/store/embedded/` and from `engine/store/embedded/`. */
const PLACES = ['../', '../../../', '../../../dist/'];

/** A tar file of its data directory; null: there is none of the version that is installed. */
export function initialDatabaseFile(): string | null {
  const name = `embedded-database-${pgliteVersion()}.tar.gz`;
  const found = PLACES.map((place) => new URL(`${place}${name}`, import.meta.url)).find((url) =>
    existsSync(url),
  );
  return found === undefined ? null : fileURLToPath(found);
}

export function pgliteVersion(): string {
  // Its exports do not name its package.json.
  const entry = createRequire(import.meta.url).resolve('@electric-sql/pglite');
  const parsed: unknown = JSON.parse(readFileSync(join(entry, '../../package.json'), 'utf8'));
  if (typeof parsed === 'object' && parsed !== null && 'version' in parsed) return String(parsed.version);
  throw new TypeError('the package.json of @electric-sql/pglite has no version');
}
