/** The codes of configuration errors. They are reported at start-up, before anything is served. */
import type { CodeTable } from '../base/engine-error.ts';

export const configCodes = {
  'SUTRA.CONFIG.INVALID': {
    httpStatus: 500,
    retry: 'after-change',
    meaning: 'The engine did not start because its configuration has errors; all of them are listed.',
    remedy: 'Nothing was started or changed. Correct every listed error and start again.',
  },
  'SUTRA.CONFIG.FILE_UNREADABLE': {
    httpStatus: 500,
    retry: 'after-change',
    meaning: 'The configuration file that was named does not exist or cannot be read.',
    remedy: 'Check the path in SUTRA_CONFIG or on the command line, and who may read the file.',
  },
  'SUTRA.CONFIG.FILE_MALFORMED': {
    httpStatus: 500,
    retry: 'after-change',
    meaning:
      'The configuration file is not plain YAML: it has a syntax error, an alias or a misplaced list, or is too deep or too large.',
    remedy: 'Go to the line and column that the error names. The file is maps of keys with single values.',
  },
  'SUTRA.CONFIG.KEY_UNKNOWN': {
    httpStatus: 500,
    retry: 'after-change',
    meaning: 'A key of the file or a SUTRA_ environment variable is not a setting of this version.',
    remedy: 'Correct the key, or remove it. `sutra config` lists all keys.',
  },
  'SUTRA.CONFIG.KEY_DUPLICATE': {
    httpStatus: 500,
    retry: 'after-change',
    meaning: 'The file sets one key twice, perhaps once nested and once dotted.',
    remedy: 'Remove one of the two places that the error names.',
  },
  'SUTRA.CONFIG.VALUE_INVALID': {
    httpStatus: 500,
    retry: 'after-change',
    meaning: 'A value is of the wrong form or outside the bounds of its key.',
    remedy: 'Write a value within the bounds that the error names, or remove it to take the default.',
  },
  'SUTRA.CONFIG.SETTING_RETIRED': {
    httpStatus: 500,
    retry: 'after-change',
    meaning:
      'A retired setting has another value than the one that always holds. The message gives the reason.',
    remedy: 'Delete the line from the file, or unset the environment variable.',
  },
  'SUTRA.CONFIG.FIELD_UNKNOWN': {
    httpStatus: 500,
    retry: 'after-change',
    meaning: 'The settings that a program gave to `startEngine` have a field that no setting has.',
    remedy: 'Correct the field, or set the value through `loadSettings`, as in `loadSettings({ env })`.',
  },
  'SUTRA.CONFIG.FIELD_MISSING': {
    httpStatus: 500,
    retry: 'after-change',
    meaning: 'The settings that a program gave to `startEngine` lack a field, or a group of fields.',
    remedy:
      'Start from the result of `loadSettings`, which has every field. To change one, copy the rest of its group.',
  },
  'SUTRA.CONFIG.AUTH_MODE_MISSING': {
    httpStatus: 500,
    retry: 'after-change',
    meaning:
      'Other machines could reach the engine, by its address or through the application that mounts it, and sutra.auth.mode is not set.',
    remedy:
      'Set sutra.auth.mode to required. Set it to off only if everybody who can reach the engine may read and change all work.',
  },
  'SUTRA.CONFIG.CONTRADICTION': {
    httpStatus: 500,
    retry: 'after-change',
    meaning: 'Two values are each valid but cannot hold together.',
    remedy: 'Change one of the two. One of them may be a default, which you must then set explicitly.',
  },
  'SUTRA.CONFIG.PROCESSES_UNAVAILABLE': {
    httpStatus: 500,
    retry: 'after-change',
    meaning:
      '`sutra serve --processes` cannot run: the database is embedded, or a process manager runs the command in cluster mode.',
    remedy: 'Nothing was started. Set sutra.datasource.url to a PostgreSQL server, or leave out --processes.',
  },
  'SUTRA.CONFIG.SECRET_UNRESOLVED': {
    httpStatus: 500,
    retry: 'after-change',
    meaning: 'A reference `env:NAME` or `secret:NAME` names a variable or file that is missing or empty.',
    remedy: 'Set the environment variable, or mount the secret as /run/secrets/NAME.',
  },
} as const satisfies CodeTable;
