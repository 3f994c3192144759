/** The address bar is the console's only state of navigation, so every view can be linked to. */
import { options } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import { BASE, withBase } from '../api/base.ts';
import { withQuery, type Query } from '../api/client.ts';

export function navigate(url: string, isReplacing = false): void {
  const pathBefore = location.pathname;
  if (isReplacing) history.replaceState(null, '', withBase(url));
  else history.pushState(null, '', withBase(url));
  dispatchEvent(new PopStateEvent('popstate'));
  if (location.pathname === pathBefore) return;
  scrollTo(0, 0);
  document.querySelector('main')?.focus({ preventScroll: true });
}

/** Makes all links of the page include the engine's path prefix. Call it before the first rendering. */
export function anchorAddresses(): void {
  // The browser would resolve the icon's relative address anew after each navigation.
  for (const link of document.querySelectorAll<HTMLLinkElement>('link[rel=icon]'))
    link.setAttribute('href', link.href);
  const earlier = options.vnode?.bind(options);
  options.vnode = (vnode) => {
    const props = vnode.props as { href?: unknown };
    if (vnode.type === 'a' && typeof props.href === 'string') props.href = withBase(props.href);
    earlier?.(vnode);
  };
}

/** Renders again when the address changes, and follows the console's links without loading the page. */
export function useLocation(): void {
  const [, setAddress] = useState(location.href);
  useEffect(() => {
    const listening = new AbortController();
    addEventListener('popstate', () => mayLeave() && setAddress(location.href), listening);
    addEventListener('click', followLink, listening);
    setAddress(location.href);
    return () => listening.abort();
  }, []);
}

/** A page and a dialog on it may both have unsaved work. */
const guards = new Set<{ readonly pathname: string; readonly hasUnsavedWork: () => boolean }>();

/** Until `signal` aborts, the user is asked before a link, the history or the closing of the tab drops unsaved work. */
export function guardUnsavedWork(hasUnsavedWork: () => boolean, signal: AbortSignal): void {
  const guard = { pathname: location.pathname, hasUnsavedWork };
  guards.add(guard);
  signal.addEventListener('abort', () => guards.delete(guard));
  addEventListener('beforeunload', (event) => hasUnsavedWork() && event.preventDefault(), { signal });
}

/** The address has changed already, so it is put back if the user stays. */
function mayLeave(): boolean {
  const guard = [...guards].find((each) => each.pathname !== location.pathname && each.hasUnsavedWork());
  if (guard === undefined) return true;
  if (confirm('Your changes are not saved. Leave and lose them?')) return true;
  history.pushState(null, '', guard.pathname);
  return false;
}

function followLink(event: MouseEvent): void {
  const href =
    event.target instanceof Element ? event.target.closest('a:not([target])')?.getAttribute('href') : null;
  const isPlain = !event.ctrlKey && !event.metaKey && !event.shiftKey && !event.defaultPrevented;
  if (!isPlain || href?.startsWith(`${BASE}/console`) !== true) return;
  event.preventDefault();
  navigate(href);
}

export function query(): Readonly<Record<string, string | undefined>> {
  return Object.fromEntries(new URLSearchParams(location.search));
}

/** Returns the current address with changed query parameters. It drops the cursor, so a list starts at its first page. */
export function linkWith(changes: Query): string {
  return withQuery(location.pathname, { ...query(), cursor: null, ...changes });
}
