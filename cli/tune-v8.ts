/**
 * V8's defaults are those of a browser's tab. These are for a process that is the engine's alone; `docs/reference/performance.md` has what each gave.
 * Only on the version on which they were measured: others lack some of them, and would complain. Node's command line has the last word.
 */
import { setFlagsFromString } from 'node:v8';

/** Before the engine is loaded. */
export function tuneV8(): void {
  // Left to itself, V8 collects all of a small heap after every 8 MB or so.
  setUnlessGiven('--heap-growing-percent=150');
  // With many models deployed, turns cost less so. A guess why: code that made long-lived objects for them also makes those of turns.
  setUnlessGiven('--no-allocation-site-pretenuring');
  // The embedded database is WebAssembly. With the usual 1,800,000, V8 spends seconds on optimising what only its start runs.
  setUnlessGiven('--wasm-tiering-budget=50000000');
}

/**
 * After the start-up, whose code runs once. V8 optimises a function once it has run a budget of bytecode, usually 67,584 bytes. What runs
 * once for each turn or batch is short, and would need thousands of orders.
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
