import { isObject } from '../../base/plain-data.ts';
import { loadSettings } from '../../config/load.ts';

const { settings: defaults } = loadSettings({ env: {}, cwd: import.meta.dirname });

/** Returns the default settings with these fields changed, for a test that builds a part of the engine by itself. */
export function settingsWith(changes) {
  return merged(defaults, changes);
}

function merged(group, changes) {
  const changed = Object.entries(changes).map(([name, value]) => [
    name,
    isObject(value) && isObject(group[name]) ? merged(group[name], value) : value,
  ]);
  return { ...group, ...Object.fromEntries(changed) };
}
