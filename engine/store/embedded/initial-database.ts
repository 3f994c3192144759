/**
 * The embedded database as it is when it has just been initialised, which the build makes once and puts into `dist/`: to
 * unpack it takes a quarter of initialising.
 */
import { existsSync, readdirSync } from 'node:fs';
import { fileURLToPath } from 'node:url';

/** `dist/`, seen from `dist/bin/`, from `dist/engine/store/embedded/` and from `engine/store/embedded/`. */
const PLACES = ['../', '../../../', '../../../dist/'];

/** A tar file of its data directory; null: there is no build. */
export function initialDatabaseFile(): string | null {
  for (const place of PLACES) {
    const folder = new URL(place, import.meta.url);
    const names = existsSync(folder) ? readdirSync(folder) : [];
    const name = names.find((each) => /^embedded-database-.*\.tar\.gz$/.test(each));
    if (name !== undefined) return fileURLToPath(new URL(name, folder));
  }
  return null;
}
