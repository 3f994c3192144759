/**
 * The engine's bundle uses these in place of the globals with the same names. Fake timers replace the globals of a whole
 * program, and an engine that waited for one of them would never commit.
 */
const { nextTick } = process;

export { performance } from 'node:perf_hooks';
export {
  clearImmediate,
  clearInterval,
  clearTimeout,
  setImmediate,
  setInterval,
  setTimeout,
} from 'node:timers';
export { nextTick as 'process.nextTick' };
