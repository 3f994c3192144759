/** Checks the settings that a program gives to `startEngine`, because JavaScript has no types to catch a misspelt field. */
import type { Finding } from '../base/engine-error.ts';
import { isObject } from '../base/plain-data.ts';
import { quoteText } from '../base/quote-text.ts';
import type { configCodes } from './codes.ts';
import { ConfigError } from './load.ts';
import type { SettingRow } from './rows/row.ts';
import { settingRows } from './schema.ts';

const rows = Object.values<SettingRow>(settingRows);
const FIELDS = [...rows.map(({ field }) => field), 'packages.ownReferences'];

/** Such a group, like `http.tls`, is null while its feature is off. */
const NULLABLE_GROUPS = rows
  .filter(({ enablesGroup }) => enablesGroup)
  .map(({ field }) => field.slice(0, field.lastIndexOf('.')));

/**
 * Requires exactly the fields that `loadSettings` returns. No message has a value, which may be a secret.
 * @throws ConfigError SUTRA.CONFIG.INVALID with every field that is unknown or missing
 */
export function checkFields(settings: unknown): void {
  const faults = faultsIn(isObject(settings) ? settings : {}, '');
  if (faults.length > 0) throw new ConfigError(faults);
}

function faultsIn(group: Readonly<Record<string, unknown>>, prefix: string): Finding[] {
  const known = namesBelow(prefix);
  const faults = Object.keys(group)
    .filter((name) => !known.has(name))
    .map((name) =>
      fault('SUTRA.CONFIG.FIELD_UNKNOWN', `the settings have no field ${quoteText(prefix + name)}`),
    );
  for (const name of known) {
    const path = prefix + name;
    const value = group[name];
    if (FIELDS.includes(path) && value !== undefined) continue;
    if (NULLABLE_GROUPS.includes(path) && value === null) continue;
    if (isObject(value)) faults.push(...faultsIn(value, `${path}.`));
    else
      faults.push(
        fault('SUTRA.CONFIG.FIELD_MISSING', `${path} is missing: start from the result of loadSettings`),
      );
  }
  return faults;
}

function namesBelow(prefix: string): ReadonlySet<string> {
  const below = FIELDS.filter((field) => field.startsWith(prefix));
  return new Set(below.map((field) => field.slice(prefix.length).replace(/\..*/, '')));
}

function fault(code: keyof typeof configCodes, message: string): Finding {
  return { code, severity: 'error', message, place: {} };
}
