/** The address bar is the console's only state of navigation, so every view can be linked to. */
import { useEffect, useState } from 'preact/hooks';
import { withQuery, type Query } from '../api/client.ts';

export function navigate(url: string, isReplacing = false): void {
  const pathBefore = location.pathname;
  if (isReplacing) history.replaceState(null, '', url);
  else history.pushState(null, '', url);
  dispatchEvent(new PopStateEvent('popstate'));
  if (location.pathname === pathBefore) return;
  scrollTo(0, 0);
  document.querySelector('main')?.focus({ preventScroll: true });
}

/** Renders again when the address changes, and follows the console's links without loading the page. */
export function useLocation(): void {
  const [, setAddress] = useState(location.href);
  useEffect(() => {
    const listening = new AbortController();
    addEventListener('popstate', () => setAddress(location.href), listening);
    addEventListener('click', followLink, listening);
    setAddress(location.href);
    return () => listening.abort();
  }, []);
}

function followLink(event: MouseEvent): void {
  const href = event.target instanceof Element ? event.target.closest('a')?.getAttribute('href') : null;
  const isPlain = !event.ctrlKey && !event.metaKey && !event.shiftKey && !event.defaultPrevented;
  if (!isPlain || href?.startsWith('/console') !== true) return;
  event.preventDefault();
  navigate(href);
}

export function query(): Readonly<Record<string, string | undefined>> {
  return Object.fromEntries(new URLSearchParams(location.search));
}

/** This page with other parameters. A list starts at its first page again. */
export function linkWith(changes: Query): string {
  return withQuery(location.pathname, { ...query(), cursor: null, ...changes });
}
