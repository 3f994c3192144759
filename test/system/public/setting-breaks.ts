/**
 * Gives two builds the same configurations: none, and each setting of the older one with its default and its extreme
 * values, from a file and from the environment. Only the outcome counts, so a key may live on as another's old name.
 */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { isDeepStrictEqual } from 'node:util';

function samplesOf(row): string[] {
  const byKind = {
    integer: () => [row.min, row.max].map(String),
    duration: () => [row.minMs, row.maxMs].map((ms) => `PT${ms / 1000}S`),
    boolean: () => ['true', 'false'],
    list: () => ['none'],
    'database-url': () => ['postgres://user@db.example/name'],
    'secret-reference': () => ['env:SAMPLE_SECRET'],
  };
  return [...new Set([row.default ?? [], byKind[row.kind]?.() ?? 'sample'].flat())];
}

function outcomeOf(loadSettings, options) {
  try {
    return { settings: loadSettings(options).settings, codes: [] };
  } catch (error) {
    if (error.faults === undefined) throw error;
    return { codes: error.faults.map(({ code }) => code) };
  }
}

/** The values of `old` that `now` does not have. It may have more. */
function changes(old, now, path: string): string[] {
  if (typeof old === 'object' && old !== null && !Array.isArray(old))
    return Object.entries(old).flatMap(([key, value]) => changes(value, now?.[key], `${path}.${key}`));
  return isDeepStrictEqual(old, now)
    ? []
    : [`${path} was ${JSON.stringify(old)}, and is ${JSON.stringify(now)}`];
}

/** @param old has the `settingRows`, `environmentName` and `loadSettings` of the older build */
export function settingBreaks(old, loadSettings): string[] {
  const cwd = mkdtempSync(join(tmpdir(), 'sutra-settings-'));
  const configFile = join(cwd, 'sample.yaml');
  const compare = (given: object) => {
    const options = { cwd, ...given, env: { SAMPLE_SECRET: 'a secret of sufficient length', ...given.env } };
    const [before, after] = [old.loadSettings, loadSettings].map((load) => outcomeOf(load, options));
    // A sample that is refused, as one that needs a second key, still shows that its key is known.
    const refusals = after.codes.filter((code) => !before.codes.includes(code));
    if (before.settings === undefined || after.settings === undefined)
      return refusals.map((code) => `is refused with ${code}`);
    return changes(before.settings, after.settings, 'settings');
  };
  try {
    const defaults = compare({});
    const tried = (label: string, given: object) =>
      compare(given).flatMap((line) => (defaults.includes(line) ? [] : [`${label}: ${line}`]));
    const samples = Object.entries(old.settingRows).flatMap(([key, row]) =>
      samplesOf(row).flatMap((value) => {
        const name = old.environmentName(key);
        writeFileSync(configFile, `${key}: ${JSON.stringify(value)}\n`);
        return [
          ...tried(`${key}: ${value}`, { configFile }),
          ...tried(`${name}=${value}`, { env: { [name]: value } }),
        ];
      }),
    );
    return [...defaults.map((line) => `by default: ${line}`), ...samples];
  } finally {
    rmSync(cwd, { recursive: true });
  }
}
