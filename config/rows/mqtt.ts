/** The MQTT transport. */
import { type SettingRows } from './row.ts';

export const mqttRows = {
  'sutra.mqtt.replica-name': {
    kind: 'text',
    default: null,
    form: '1 to 64 letters, digits, dots, `_` or `-`',
    check: (text) => (/^[\w.-]{1,64}$/.test(text) ? null : 'must be 1 to 64 letters, digits, dots, _ or -'),
    meaning:
      'Gives this replica its own MQTT sessions in shared subscriptions. It must differ between replicas and stay the same ' +
      'across restarts. Unset: each channel has one session, which one replica at a time uses.',
  },
} as const satisfies SettingRows;
