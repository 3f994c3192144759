/**
 * Cheaper ways to load a package than `import`, for which every start of the engine and of every command waits.
 * Name its type by `import type`, which the table of imports checks as it does any other.
 */
import { createRequire } from 'node:module';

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
  return () => (exports ??= commonJs(name) as Exports);
}
