/** `sutra config` prints every key, its value, and where the value came from. It prints no secrets. */
import type { LoadedSettings } from './load.ts';
import type { SettingDifference } from './recommended.ts';

/** Formats the settings as a table. An unset key shows `-`. */
export function formatSettings(loaded: LoadedSettings): string {
  const rows = [
    { key: 'key', value: 'value', source: 'source' },
    ...loaded.entries.map(({ key, value, source }) => ({ key, value: value ?? '-', source })),
  ];
  const keyWidth = Math.max(...rows.map((row) => row.key.length));
  const valueWidth = Math.max(...rows.map((row) => row.value.length));
  const lines = rows.map(
    (row) => `${row.key.padEnd(keyWidth)}  ${row.value.padEnd(valueWidth)}  ${row.source}`,
  );
  return [`file: ${loaded.file ?? 'none'}`, '', ...lines, ''].join('\n');
}

export function formatSettingsJson(loaded: LoadedSettings): string {
  return `${JSON.stringify({ file: loaded.file, settings: loaded.entries }, null, 2)}\n`;
}

/** Formats the result of `sutra config --check`, with one line for each setting. */
export function formatDifferences(file: string | null, differences: readonly SettingDifference[]): string {
  const lines = differences.map(({ key, value, source, recommended, risk, isNeeded }) => {
    const remedy = `${isNeeded ? '' : 'in production, '}set it to ${recommended}`;
    return `${key} is ${value ?? 'not set'} (${source}); ${remedy}. ${risk}`;
  });
  if (differences.every(({ isNeeded }) => !isNeeded))
    lines.push(`The ${lines.length === 0 ? '' : 'other '}settings are as recommended.`);
  return [`file: ${file ?? 'none'}`, '', ...lines, ''].join('\n');
}
