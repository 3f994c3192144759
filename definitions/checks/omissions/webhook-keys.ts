/** Reports a channel for webhooks that cannot tell a repeated event from a new one. Stripe, Slack, Svix and Standard Webhooks sign their ids. */
import type { Finding } from '../../../base/engine-error.ts';
import { quoteText } from '../../../base/quote-text.ts';
import { hasBehaviour } from '../../edition.ts';
import { messageTriggersOf } from '../../model/model.ts';
import type { ChannelDefinition, PackageModel } from '../../model/package-model.ts';

export function checkWebhookKeys(
  model: Pick<PackageModel, 'channels' | 'processes'> & Partial<Pick<PackageModel, 'edition'>>,
): readonly Finding[] {
  const { channels, processes } = model;
  const isKeyless = (name: string): boolean =>
    [...processes.values()]
      .flatMap(({ nodes }) => [...nodes.values()].flatMap(messageTriggersOf))
      .some(({ source }) => source.channel === name && source.dedupKey === null);
  return [...channels.values()].flatMap((channel): Finding | [] => {
    const { name, direction, dedupKey, place } = channel;
    const problem = direction === 'outbound' || dedupKey !== null ? null : problemOf(channel);
    if (problem === null || !isKeyless(name)) return [];
    const message = `Channel ${quoteText(name)} ${problem}`;
    const isSpared = channel.auth?.kind === 'github' && !hasBehaviour(model, 'signed-webhook-keys');
    const severity = isSpared ? 'warning' : 'error';
    return { code: 'SUTRA.CHANNELS.WEBHOOK_KEY_MISSING', severity, message, place };
  });
}

function problemOf({ auth, keyHeader }: ChannelDefinition): string | null {
  if (keyHeader === undefined && (auth?.kind === 'hmac' || auth?.kind === 'body-secret'))
    return `names no key, so an event that its sender repeats is processed twice; add dedup-key with a field of the payload. If a repeat does no harm, write idempotency-key-header: Idempotency-Key.`;
  const isUnsigned =
    auth?.kind === 'github' || (auth?.kind === 'hmac' && keyHeader !== auth.name?.toLowerCase());
  if (!isUnsigned || keyHeader === 'idempotency-key') return null;
  const header = keyHeader ?? 'x-github-delivery';
  return `takes its key from the header ${header}, which is not signed, so a recorded request is processed again under a new id; add dedup-key with a field of the payload. To trust the header, write dedup-key: =get value(header, "${header}").`;
}
