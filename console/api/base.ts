/** The engine may be served below a path prefix. The console's code writes paths without it. */

/** Every script is in `<prefix>/console/assets/`. */
export const BASE = new URL('../..', import.meta.url).pathname.slice(0, -1);

/** Puts the engine's prefix before an absolute path, unless the path came from the address bar and has it already. */
export function withBase(url: string): string {
  return url.startsWith('/') && !url.startsWith(`${BASE}/console`) ? BASE + url : url;
}
