import { type SettingRows } from './row.ts';

export const encryptionRows = {
  'sutra.encryption.keys': {
    field: 'encryption.keys',
    kind: 'secret-reference',
    default: null,
    meaning:
      'Where the keys that encrypt stored payloads are: `env:NAME` or `secret:NAME`, holding `id:base64[,id:base64…]` with ' +
      '32 bytes each. The first key writes. See [encryption at rest](security.md#encryption-at-rest).',
  },
} as const satisfies SettingRows;
