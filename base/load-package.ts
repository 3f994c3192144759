/**
 * Cheaper ways to load a package than `import`, for which every start of the engine and of every command waits.
 * Name its type by `import type`, which the table of imports checks as it does any other.
 */
import { closeSync, openSync } from 'node:fs';
import { createRequire } from 'node:module';
import { devNull } from 'node:os';

const require = createRequire(import.meta.url);

/** The exports of its CommonJS build: for a package that is many files as a module, or that Node would have to scan for its names. */
export function commonJs(name: string): unknown {
  return require(name);
}

/**
 * The same, when the function is first called. That throws while the process has no file descriptor left, so it is for
 * packages whose caller can be told to try again.
 */
export function onFirstUse<Exports>(name: string): () => Exports {
  let exports: Exports | undefined;
  const load = (): Exports => {
    // Fails before Node can: it takes a package.json that it could not open as absent, for as long as the process lives.
    closeSync(openSync(devNull, 'r'));
    return commonJs(name) as Exports;
  };
  return () => (exports ??= load());
}
