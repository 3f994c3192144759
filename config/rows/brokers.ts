/** The settings of the transports over brokers and folders. */
import { type SettingRows } from './row.ts';

export const brokerRows = {
  'sutra.broker.max-waiting': {
    field: 'broker.maxWaiting',
    kind: 'integer',
    default: '100000',
    min: 1,
    max: 10_000_000,
    meaning:
      'The most messages of one broker or file channel that wait for room in the database. Then the channel pauses.',
  },
  'sutra.mqtt.replica-name': {
    field: 'mqtt.replicaName',
    kind: 'text',
    default: null,
    form: '1 to 64 letters, digits, dots, `_` or `-`',
    check: (text) => (/^[\w.-]{1,64}$/.test(text) ? null : 'must be 1 to 64 letters, digits, dots, _ or -'),
    meaning:
      'Gives this replica its own MQTT sessions in shared subscriptions. It must differ between replicas and stay the same ' +
      'across restarts. Unset: each channel has one session, which one replica at a time uses.',
  },
} as const satisfies SettingRows;
