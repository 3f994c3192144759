/**
 * `node:test` follows every promise with an async hook, to know which test it belongs to. That takes a seventh of the CPU time
 * of a test that runs an engine. Only the declaring of tests needs it, and the runner itself reports uncaught errors.
 */
import { createHook, type AsyncHook } from 'node:async_hooks';

/** Returns the async hooks that `declare` enables. The first test of a process enables that of `node:test`. */
export function hooksEnabledBy(declare: () => void): AsyncHook[] {
  const prototype = Object.getPrototypeOf(createHook({}));
  const { enable } = prototype;
  const hooks: AsyncHook[] = [];
  prototype.enable = function (this: AsyncHook) {
    hooks.push(this);
    return enable.call(this);
  };
  try {
    declare();
  } finally {
    prototype.enable = enable;
  }
  return hooks;
}
