/**
 * The table of all settings, whose rows are in `rows/`: key, kind, default, bounds and meaning. The name of the environment
 * variable follows from the key. `docs/reference/config.md` is generated from here.
 *
 * - A default is written as an operator would write it, and goes through the same parser.
 * - A value outside its bounds stops the start. Nothing is clamped.
 * - A rule over several keys is a row of `contradictions.ts`, with its reason.
 */
import { retiredSettings } from './retired.ts';
import { apiRows } from './rows/apis.ts';
import { authRows } from './rows/auth.ts';
import { brokerRows } from './rows/brokers.ts';
import { consoleRows } from './rows/console.ts';
import { credentialRows } from './rows/credentials.ts';
import { encryptionRows } from './rows/encryption.ts';
import { limitRows } from './rows/limits.ts';
import { logRows } from './rows/log.ts';
import { matchingRows } from './rows/matching.ts';
import { outboxRows } from './rows/outbox.ts';
import { perimeterRows } from './rows/perimeter.ts';
import { retentionRows } from './rows/retention.ts';
import type { SettingRow } from './rows/row.ts';
import { serverRows } from './rows/server.ts';
import { taskRows } from './rows/tasks.ts';

export const settingRows = {
  ...serverRows,
  ...perimeterRows,
  ...taskRows,
  ...matchingRows,
  ...credentialRows,
  ...outboxRows,
  ...brokerRows,
  ...retentionRows,
  ...limitRows,
  ...apiRows,
  ...authRows,
  ...encryptionRows,
  ...consoleRows,
  ...logRows,
};

type Rows = typeof settingRows;
export type SettingKey = keyof Rows;
export const settingKeys = Object.keys(settingRows) as readonly SettingKey[];
/** A file may also have the keys of retired settings. */
export const acceptedKeys: readonly string[] = [...settingKeys, ...retiredSettings.map(({ name }) => name)];

type ParsedOf<Row extends SettingRow> = Row['kind'] extends 'integer' | 'duration'
  ? number
  : Row['kind'] extends 'boolean'
    ? boolean
    : Row['kind'] extends 'list'
      ? readonly string[]
      : string;

/** The parsed value of every key: durations in milliseconds, secrets resolved, paths absolute. */
export type SettingValues = {
  readonly [Key in SettingKey]: ParsedOf<Rows[Key]> | (Rows[Key]['default'] extends null ? null : never);
};

export function isSettingKey(key: string): key is SettingKey {
  return Object.hasOwn(settingRows, key);
}

/** `sutra.external-task.max-tasks` is `SUTRA_EXTERNAL_TASK_MAX_TASKS` in the environment. */
export function environmentName(key: string): string {
  return key.toUpperCase().replaceAll(/[.-]/g, '_');
}
