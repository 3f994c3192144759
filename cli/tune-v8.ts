/**
 * Tunes V8, whose defaults suit a browser tab, for a process that runs only the engine; see `docs/reference/performance.md`. The
 * flags are set only on the version on which they were measured, because other versions lack some and would complain. A flag on
 * Node's command line takes precedence.
 */
import { setFlagsFromString } from 'node:v8';

/** Call this before the engine is loaded. */
export function tuneV8(): void {
  // Left to itself, V8 collects all of a small heap after every 8 MB or so.
  setUnlessGiven('--heap-growing-percent=150');
  // This makes turns cheaper when many models are deployed. A guess is that models and turns share allocation sites.
  setUnlessGiven('--no-allocation-site-pretenuring');
  // The embedded database is WebAssembly. With the default of 1,800,000, V8 spends seconds optimising its start-up code.
  setUnlessGiven('--wasm-tiering-budget=50000000');
}

/**
 * Makes V8 optimise functions sooner. By default it waits for 67,584 bytes of executed bytecode, which the short functions of a
 * turn reach only after thousands of orders. Call this after the start-up, whose code runs only once.
 */
export function compileSooner(): void {
  setUnlessGiven('--interrupt-budget=10000');
}

function setUnlessGiven(flag: string): void {
  const isGiven = process.execArgv.some((option) => nameOf(option) === nameOf(flag));
  if (process.versions.v8.startsWith('11.3.') && !isGiven) setFlagsFromString(flag);
}

function nameOf(flag: string): string {
  return flag.replaceAll('_', '-').replace(/^--(?:no-)?|=.*$/g, '');
}
