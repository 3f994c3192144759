/** The settings of the engine's log. */
import { type SettingRows } from './row.ts';

export const LOG_LEVELS = ['info', 'warn', 'error', 'silent'] as const;
export type LogLevel = (typeof LOG_LEVELS)[number];

export const logRows = {
  'sutra.log.level': {
    field: 'log.level',
    convert: (level: LogLevel) => level,
    kind: 'text',
    form: 'info, warn, error or silent',
    check: (text) =>
      LOG_LEVELS.some((level) => level === text) ? null : 'must be info, warn, error or silent',
    default: 'info',
    meaning: 'Lines below this level are left out of the log.',
  },
} as const satisfies SettingRows;
