import type { startEngine } from '../server/engine.ts';

/**
 * Imports the engine on demand. `pg` reads `navigator` to detect Cloudflare. Node 20 has none, so `pg` creates a `Response`,
 * which loads all of `fetch` and costs a twentieth of the start-up. A temporary `navigator` prevents that.
 */
export async function loadEngine(): Promise<{ readonly startEngine: typeof startEngine }> {
  const isLent = !('navigator' in globalThis);
  if (isLent) Reflect.set(globalThis, 'navigator', { userAgent: 'Node.js' });
  try {
    return await import('../server/engine.ts');
  } finally {
    if (isLent) Reflect.deleteProperty(globalThis, 'navigator');
  }
}
