/**
 * V8 optimises a function once it has run a budget of bytecode. What runs once for each turn or batch is short, and with the
 * usual budget needs thousands of orders. With this one a lone order is about a tenth faster in the first half minute
 * (`npm run bench:builds -- --workers 1`).
 */
import { setFlagsFromString } from 'node:v8';

const FLAG = '--interrupt-budget';
/** Bytes of bytecode. The usual budget is 67,584. */
const BUDGET = 10_000;

/** For a process that is the engine's alone, after its start-up, whose code runs once. Node's command line has the last word. */
export function compileSooner(): void {
  // Other versions count invocations instead, and would complain of the flag.
  const hasFlag = process.versions.v8.startsWith('11.3.');
  const isGiven = process.execArgv.some((option) => option.replaceAll('_', '-').startsWith(`${FLAG}=`));
  if (hasFlag && !isGiven) setFlagsFromString(`${FLAG}=${BUDGET}`);
}
