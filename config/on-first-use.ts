/**
 * Packages that a process may never need, or not before it is ready. To load one takes 15 to 100 ms, which every start of
 * the engine and of every command would wait for.
 */
import { createRequire } from 'node:module';

const require = createRequire(import.meta.url);

/**
 * Gives a function that loads the package's CommonJS build when it is first called, and returns its exports.
 * Name its type by `import type`, which the table of imports checks as it does any other.
 */
export function onFirstUse<Exports>(name: string): () => Exports {
  let exports: Exports | undefined;
  return () => (exports ??= require(name) as Exports);
}
