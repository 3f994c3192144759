/** These settings say which secrets workers may lease. */
import { HANDLE_FORM, parseHandle } from '../credential-handles.ts';
import { parsedEntries, type SettingRows } from './row.ts';

export const credentialRows = {
  'sutra.credentials.handles': {
    field: 'credentials.handles',
    convert: parsedEntries(parseHandle),
    kind: 'list',
    default: null,
    entry: HANDLE_FORM,
    isEntry: (text) => parseHandle(text) !== null,
    meaning:
      "The secret behind each handle that a channel's `task.credentials` may name. Unset: workers can lease none.",
  },
} as const satisfies SettingRows;
