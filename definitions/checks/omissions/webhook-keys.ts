/** Reports a channel for webhooks that cannot tell a repeated event from a new one. Stripe, Slack, Svix and Standard Webhooks sign their ids. */
import type { Finding } from '../../../base/engine-error.ts';
import { isSigned } from '../../../base/http/channel-auth.ts';
import { quoteText } from '../../../base/quote-text.ts';
import { hasBehaviour } from '../../edition.ts';
import { messageTriggersOf } from '../../model/model.ts';
import type { ChannelDefinition, PackageModel } from '../../model/package-model.ts';

export const GITHUB_ID = 'x-github-delivery';

/** These senders put an event's id into a header. Only GitHub does not sign it. */
const ID_HEADERS: Readonly<Record<string, string>> = {
  github: GITHUB_ID,
  svix: 'svix-id',
  'standard-webhooks': 'webhook-id',
};

export function checkWebhookKeys(
  model: Pick<PackageModel, 'channels' | 'processes'> & Partial<Pick<PackageModel, 'edition'>>,
): readonly Finding[] {
  const { channels, processes } = model;
  const isStrict = hasBehaviour(model, 'signed-webhook-keys');
  const isKeyless = (name: string): boolean =>
    [...processes.values()]
      .flatMap(({ nodes }) => [...nodes.values()].flatMap(messageTriggersOf))
      .some(({ source }) => source.channel === name && source.dedupKey === null);
  return [...channels.values()].flatMap((channel): Finding | [] => {
    const { name, direction, dedupKey, place } = channel;
    const problem = direction === 'outbound' || dedupKey !== null ? null : problemOf(channel, isStrict);
    if (problem === null || !isKeyless(name)) return [];
    const message = `Channel ${quoteText(name)} ${problem}`;
    const severity = isStrict || isGeneric(channel) ? 'error' : 'warning';
    return { code: 'SUTRA.CHANNELS.WEBHOOK_KEY_MISSING', severity, message, place };
  });
}

/** These kinds know no id of their sender. No release has had them, so they are refused in every edition. */
function isGeneric({ auth }: ChannelDefinition): boolean {
  return auth?.kind === 'hmac' || auth?.kind === 'body-secret';
}

function problemOf(channel: ChannelDefinition, isStrict: boolean): string | null {
  if (channel.keyHeader === undefined && isGeneric(channel))
    return `names no key, so an event that its sender repeats is processed twice; add dedup-key with a field of the payload. If a repeat does no harm, write idempotency-key-header: Idempotency-Key.`;
  const header = unsignedHeaderOf(channel, isStrict);
  if (header === null) return null;
  const remedy = namesSignatureOfGitHub(channel)
    ? 'write edition: 6 in package.yaml, which takes the signature that the channel names.'
    : `add dedup-key with a field of the payload. To trust the header, write dedup-key: =get value(header, "${header}").`;
  return `takes its key from the header ${header}, which is not signed, so a recorded request is processed again under a new id; ${remedy}`;
}

function unsignedHeaderOf(channel: ChannelDefinition, isStrict: boolean): string | null {
  const { auth } = channel;
  if (auth === null || !isSigned(auth.kind) || auth.kind === 'body-secret') return null;
  const header = keyHeaderOf(channel, isStrict);
  const signed =
    auth.kind === 'hmac' || auth.kind === 'github' ? signatureHeaderOf(channel) : ID_HEADERS[auth.kind];
  return header === signed || header === 'idempotency-key' ? null : header;
}

function signatureHeaderOf({ auth }: ChannelDefinition): string {
  return auth?.name?.toLowerCase() ?? 'x-hub-signature-256';
}

/** Up to edition 5, such a channel takes GitHub's id although it names the signature. */
export function namesSignatureOfGitHub(channel: ChannelDefinition): boolean {
  return channel.auth?.kind === 'github' && channel.keyHeader === signatureHeaderOf(channel);
}

/** Names the header that gives a message its key, unless a `dedup-key` does. */
export function keyHeaderOf(channel: ChannelDefinition, isStrict: boolean): string {
  const { auth, keyHeader = 'idempotency-key' } = channel;
  const takesId = keyHeader === 'idempotency-key' || (!isStrict && namesSignatureOfGitHub(channel));
  return (takesId ? ID_HEADERS[auth?.kind ?? ''] : undefined) ?? keyHeader;
}
