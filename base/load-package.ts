/**
 * Loads packages more cheaply than `import`, which delays every start of the engine and of a command. Get the package's type with
 * `import type`, so that the import rules still check it.
 */
import { closeSync, openSync } from 'node:fs';
import { createRequire } from 'node:module';
import { devNull } from 'node:os';

const require = createRequire(import.meta.url);

/** Loads a package's CommonJS build. That is faster if its ES module has many files, or Node must scan it for exports. */
export function commonJs(name: string): unknown {
  return require(name);
}

/**
 * Returns a function that loads a package at its first call. That call throws while the process has no free file descriptor, so
 * use it only where the caller can be told to retry. Load the libraries that a turn needs at start-up.
 */
export function onFirstUse<Exports>(name: string): () => Exports {
  let exports: Exports | undefined;
  const load = (): Exports => {
    // This fails before Node can. Node would treat a package.json that it cannot open as absent until the process ends.
    closeSync(openSync(devNull, 'r'));
    return commonJs(name) as Exports;
  };
  return () => (exports ??= load());
}
