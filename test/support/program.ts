/**
 * The project's files as programs and modules. Tests run from the sources, through a TypeScript loader, or compiled
 * by `tsconfig.test.json`, which starts a process in half the time: each `.ts` has its `.js` beside it there.
 */
import { fileURLToPath } from 'node:url';

export const isCompiled = import.meta.url.endsWith('.js');

/**
 * Node's arguments for processes that live for seconds, while others want the processors. Code that is compiled a second
 * time with much care does not repay that: the embedded database, which is WebAssembly, costs a second and a half less each
 * time it is opened, and all else a tenth.
 */
export const shortLifeArguments: readonly string[] = [
  '--liftoff-only',
  '--no-turbo-inlining',
  '--single-threaded-gc',
  // Optimises later: a fifteenth less. Other versions of V8 refuse the flag.
  ...(process.versions.v8.startsWith('11.3.') ? ['--interrupt-budget=500000'] : []),
];

/** Node's arguments before the program. */
export const runtimeArguments: readonly string[] = [
  ...shortLifeArguments,
  ...(isCompiled ? ['--enable-source-maps'] : ['--import', 'tsx']),
];

/** @param source of a `.ts` file; gives the file that this process can load. */
export function moduleOf(source: URL): URL {
  return isCompiled ? new URL(source.href.replace(/\.ts$/, '.js')) : source;
}

/** Node's arguments to run a file of the project. */
export function programArguments(source: URL): readonly string[] {
  return [...runtimeArguments, fileURLToPath(moduleOf(source))];
}
