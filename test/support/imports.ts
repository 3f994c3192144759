/** Follows the imports of the project's files. Type imports and `import()` do not count. */
import { existsSync, readFileSync } from 'node:fs';
import { dirname, join, relative, sep } from 'node:path';

const IMPORT = /^(?:import|export) (?!type )(?:[^;'"`=]*? from )?'([^']+)';/gm;

/** @returns a function from a file to itself and all that it loads: packages by name, and files by their path from `rootDir` */
export function importFinder(rootDir: string): (file: string) => Set<string> {
  const known = new Map<string, readonly string[]>();
  return (file) => {
    const reached = new Set([file]);
    for (const each of reached) {
      if (!each.endsWith('.ts')) continue;
      if (!known.has(each)) known.set(each, readImports(rootDir, each));
      for (const imported of known.get(each)) reached.add(imported);
    }
    return reached;
  };
}

function readImports(rootDir: string, file: string): string[] {
  const path = join(rootDir, file);
  // The test itself reports a missing file, when it is loaded.
  if (!existsSync(path)) return [];
  return [...readFileSync(path, 'utf8').matchAll(IMPORT)].map(([, specifier = '']) =>
    specifier.startsWith('.')
      ? relative(rootDir, join(dirname(path), specifier))
          .split(sep)
          .join('/')
      : specifier,
  );
}
