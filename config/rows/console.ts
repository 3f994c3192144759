/** The settings of the web console. */
import { type SettingRows } from './row.ts';

export const consoleRows = {
  'sutra.console.enabled': {
    field: 'console.isEnabled',
    kind: 'boolean',
    default: 'true',
    meaning: 'Serve the web console at `/console`. It can do only what the HTTP API allows its user.',
  },
  'sutra.console.url': {
    field: 'console.url',
    kind: 'text',
    form: 'a URL such as https://sutra.example.com/console',
    check: (text) =>
      /^https?:\/\/[^\s?#@]+\/console\/?$/.test(text) && URL.canParse(text)
        ? null
        : 'it must be an http or https URL that ends with /console, without credentials or a query',
    default: null,
    meaning:
      'The address at which people open the console. Unset: the link in the notice of an incident is only a path.',
  },
} as const satisfies SettingRows;
