/** Sorts test files into tiers by what they import, directly or through other files of the project, so that nobody keeps a list. */
import { importFinder } from './imports.ts';

/** `slow`: starts child processes, loads `dist/`, or waits out real timeouts. Of the others, `db` can open a database and `fast` cannot. */
export const tiers = ['fast', 'db', 'slow'] as const;
export type Tier = (typeof tiers)[number];

/** Whoever imports one of these can open a database. */
const DATABASE_MODULES: readonly string[] = [
  'engine/store/driver/pg-database.ts',
  'engine/store/embedded/host.ts',
];
const SLOW_MODULES: readonly string[] = ['node:child_process', 'playwright-core', 'test/worker/scene.ts'];

/** @returns a function from the path of a test file, relative to `rootDir`, to its tier */
export function tierFinder(rootDir: string): (file: string) => Tier {
  const reachedFrom = importFinder(rootDir);
  return (file) => {
    const reached = reachedFrom(file);
    if (SLOW_MODULES.some((module) => reached.has(module))) return 'slow';
    return DATABASE_MODULES.some((module) => reached.has(module)) ? 'db' : 'fast';
  };
}
