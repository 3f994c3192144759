/** Reports a channel for webhooks that cannot tell a repeated event from a new one. Stripe, Slack, Svix and Standard Webhooks sign their ids. */
import type { Finding } from '../../../base/engine-error.ts';
import { isSigned } from '../../../base/http/channel-auth.ts';
import { quoteText } from '../../../base/quote-text.ts';
import { messageTriggersOf } from '../../model/model.ts';
import type { ChannelDefinition, PackageModel } from '../../model/package-model.ts';

export const GITHUB_ID = 'x-github-delivery';

/** These senders put an event's id into a header. Only GitHub does not sign it. */
const ID_HEADERS: Readonly<Record<string, string>> = {
  github: GITHUB_ID,
  svix: 'svix-id',
  'standard-webhooks': 'webhook-id',
};

export function checkWebhookKeys({
  channels,
  processes,
}: Pick<PackageModel, 'channels' | 'processes'>): readonly Finding[] {
  const isKeyless = (name: string): boolean =>
    [...processes.values()]
      .flatMap(({ nodes }) => [...nodes.values()].flatMap(messageTriggersOf))
      .some(({ source }) => source.channel === name && source.dedupKey === null);
  return [...channels.values()].flatMap((channel): Finding | [] => {
    const { name, direction, dedupKey, place } = channel;
    const problem = direction === 'outbound' || dedupKey !== null ? null : problemOf(channel);
    if (problem === null || !isKeyless(name)) return [];
    const message = `Channel ${quoteText(name)} ${problem}`;
    return { code: 'SUTRA.CHANNELS.WEBHOOK_KEY_MISSING', severity: 'error', message, place };
  });
}

/** These kinds know no id of their sender. */
function isGeneric({ auth }: ChannelDefinition): boolean {
  return auth?.kind === 'hmac' || auth?.kind === 'body-secret';
}

function problemOf(channel: ChannelDefinition): string | null {
  if (channel.keyHeader === undefined && isGeneric(channel))
    return `names no key, so an event that its sender repeats is processed twice; add dedup-key with a field of the payload. If a repeat does no harm, write idempotency-key-header: Idempotency-Key.`;
  const header = unsignedHeaderOf(channel);
  if (header === null) return null;
  return `takes its key from the header ${header}, which is not signed, so a recorded request is processed again under a new id; add dedup-key with a field of the payload. To trust the header, write dedup-key: =get value(header, "${header}").`;
}

function unsignedHeaderOf(channel: ChannelDefinition): string | null {
  const { auth } = channel;
  if (auth === null || !isSigned(auth.kind) || auth.kind === 'body-secret') return null;
  const header = keyHeaderOf(channel);
  const signed =
    auth.kind === 'hmac' || auth.kind === 'github' ? signatureHeaderOf(channel) : ID_HEADERS[auth.kind];
  return header === signed || header === 'idempotency-key' ? null : header;
}

function signatureHeaderOf({ auth }: ChannelDefinition): string {
  return auth?.name?.toLowerCase() ?? 'x-hub-signature-256';
}

/** Names the header that gives a message its key, unless a `dedup-key` does. */
export function keyHeaderOf({ auth, keyHeader = 'idempotency-key' }: ChannelDefinition): string {
  return (keyHeader === 'idempotency-key' ? ID_HEADERS[auth?.kind ?? ''] : undefined) ?? keyHeader;
}
