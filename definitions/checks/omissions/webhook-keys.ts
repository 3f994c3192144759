/** Reports a channel for webhooks that cannot tell a repeated event from a new one. A vendor's own kind of `auth` knows the event's id. */
import type { Finding } from '../../../base/engine-error.ts';
import { quoteText } from '../../../base/quote-text.ts';
import { messageTriggersOf } from '../../model/model.ts';
import type { PackageModel } from '../../model/package-model.ts';

export function checkWebhookKeys({ channels, processes }: PackageModel): readonly Finding[] {
  const keyless = [...channels.values()].filter(
    ({ auth, direction, dedupKey, keyHeader }) =>
      (auth?.kind === 'hmac' || auth?.kind === 'body-secret') &&
      direction !== 'outbound' &&
      (dedupKey ?? keyHeader) === undefined,
  );
  if (keyless.length === 0) return [];
  const sources = [...processes.values()]
    .flatMap(({ nodes }) => [...nodes.values()].flatMap(messageTriggersOf))
    .map(({ source }) => source);
  return keyless
    .filter(({ name }) => sources.some(({ channel, dedupKey }) => channel === name && dedupKey === null))
    .map(({ name, place }) => {
      const message =
        `Channel ${quoteText(name)} names no key, so an event that its sender repeats is processed twice; ` +
        'add dedup-key or idempotency-key-header. If a repeat does no harm, write idempotency-key-header: Idempotency-Key.';
      return { code: 'SUTRA.CHANNELS.WEBHOOK_KEY_MISSING', severity: 'warning', message, place };
    });
}
