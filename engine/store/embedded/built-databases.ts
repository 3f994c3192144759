/** The build puts packed data directories into `dist/`, because unpacking one is much faster than making it. */
import { existsSync, readdirSync } from 'node:fs';
import { fileURLToPath } from 'node:url';

/** These lead to `dist/` from `dist/bin/`, from `dist/engine/store/embedded/` and from `engine/store/embedded/`. */
const PLACES = ['../', '../../../', '../../../dist/'];

/** Finds the snapshot of a database that has just been initialised. Returns null if there is no build. */
export function initialDatabaseFile(): string | null {
  return builtDatabaseFile('.tar.gz');
}

/** Finds the snapshot whose name has this ending. Returns null if the build has made none. */
export function builtDatabaseFile(ending: string): string | null {
  for (const place of PLACES) {
    const folder = new URL(place, import.meta.url);
    const names = existsSync(folder) ? readdirSync(folder) : [];
    const name = names.find((each) => each.startsWith('embedded-database-') && each.endsWith(ending));
    if (name !== undefined) return fileURLToPath(new URL(name, folder));
  }
  return null;
}
