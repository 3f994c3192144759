/**
 * Sorts test files into tiers by what they import, directly or through other files of the project, so that nobody keeps a
 * list. Type imports and `import()` do not count.
 */
import { existsSync, readFileSync } from 'node:fs';
import { dirname, join, relative, sep } from 'node:path';

/** `slow`: starts child processes, loads `dist/`, or waits out real timeouts. Of the others, `db` can open a database and `fast` cannot. */
export const tiers = ['fast', 'db', 'slow'] as const;
export type Tier = (typeof tiers)[number];

/** Whoever imports one of these can open a database. */
const DATABASE_MODULES: readonly string[] = [
  'engine/store/driver/pg-database.ts',
  'engine/store/embedded/host.ts',
];
const SLOW_MODULES: readonly string[] = [
  'node:child_process',
  'playwright-core',
  'test/worker/scene.ts',
  'test/system/release/comparison/build-run.ts',
];
const IMPORT = /^(?:import|export) (?!type )(?:[^;'"`=]*? from )?'([^']+)';/gm;

/** @returns a function from the path of a test file, relative to `rootDir`, to its tier */
export function tierFinder(rootDir: string): (file: string) => Tier {
  const known = new Map<string, readonly string[]>();
  const importsOf = (file: string): readonly string[] => {
    const imports = known.get(file) ?? readImports(rootDir, file);
    known.set(file, imports);
    return imports;
  };
  return (file) => {
    const reached = new Set([file]);
    for (const each of reached) {
      for (const imported of importsOf(each)) {
        if (SLOW_MODULES.includes(imported)) return 'slow';
        if (imported.endsWith('.ts')) reached.add(imported);
      }
    }
    return DATABASE_MODULES.some((module) => reached.has(module)) ? 'db' : 'fast';
  };
}

/** Packages by name, and files of the project by their path from the root. */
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
