/** The engine may be served below a path prefix. The console's code writes paths without it. */

/** Every script is in `<prefix>/console/assets/`. */
export const BASE = new URL('../..', import.meta.url).pathname.slice(0, -1);

/** Leaves an address alone that is no path, or comes from the address bar. */
export function withBase(url: string): string {
  return url.startsWith('/') && !url.startsWith(`${BASE}/console`) ? BASE + url : url;
}
