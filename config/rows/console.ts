/** The settings of the web console. */
import { type SettingRows } from './row.ts';

export const consoleRows = {
  'sutra.console.enabled': {
    field: 'console.isEnabled',
    kind: 'boolean',
    default: 'true',
    meaning: 'Serve the web console at `/console`. It can do only what the HTTP API allows its user.',
  },
} as const satisfies SettingRows;
