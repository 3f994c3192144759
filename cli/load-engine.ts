/** The engine's modules, loaded only by the command that needs them. */
import type { startEngine } from '../server/engine.ts';

/**
 * `pg` asks `navigator` whether it runs on Cloudflare. Before Node 21 there is none, and it makes a `Response` to find out,
 * which loads all of `fetch`: a twentieth of a start-up. So there is one meanwhile, as later versions have it.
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
