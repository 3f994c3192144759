import { loadSettings } from '../../config/load.ts';
import { routeTable } from '../../server/api/route-table.ts';

/** Returns the routes of all APIs. Their handlers cannot run, because the services are placeholders. */
export function allRoutes(): ReturnType<typeof routeTable> {
  return routeTable(placeholderServices());
}

export function placeholderServices(): Parameters<typeof routeTable>[0] {
  const env = { SUTRA_COMPAT_CAMUNDA7: 'true', SUTRA_COMPAT_CAMUNDA8: 'true', SUTRA_COMPAT_WEAVE: 'true' };
  const { settings } = loadSettings({ env, cwd: import.meta.dirname });
  // No handler runs, so every service but the settings can be a placeholder that accepts any use.
  const placeholder: unknown = new Proxy(() => {}, {
    get: (_, key) => {
      if (key === Symbol.toPrimitive) return () => 1;
      return key === 'settings' ? settings : placeholder;
    },
    apply: () => placeholder,
  });
  return placeholder as Parameters<typeof routeTable>[0];
}
