/**
 * Tightens the terms of the requests over HTTP that a migrated instance still has in the outbox. No term is ever loosened, because
 * earlier attempts were made under it. An attempt in flight ends under its old terms, and the next claim reads the new ones.
 */
import { returningNothing } from '../driver/returning.ts';
import { isOnce, termsOf } from './doubt.ts';

/** What a channel of the new version says about its service. */
export interface ChannelTerms {
  readonly instanceId: string;
  readonly module: string;
  /** Null stands for every channel that is not in `knownChannels`. */
  readonly channel: string | null;
  readonly knownChannels: readonly string[] | null;
  /** Null stands for `effect: once`. */
  readonly keyLifetimeMs: number | null;
  /** The lifetime is the default, which a send does not get. */
  readonly isDefault: boolean;
}

const TERMS = termsOf('o');

/** Uses `outbox_instance`. A GET or HEAD has recorded no doubt, so any attempt puts it in doubt once it gets `effect: once`. */
export const ADOPT_CHANNEL_TERMS = {
  name: 'adopt_channel_terms',
  text: `
UPDATE outbox AS o
SET policy = o.policy || jsonb_build_object('terms', CASE
    WHEN c.lifetime_ms IS NULL THEN (${TERMS} - 'isReadOnly' - 'keyLifetimeMs') || '{"isOnce": true}'
    WHEN c.is_default AND NOT o.expects_answer THEN ${TERMS}
    ELSE ${TERMS} || jsonb_build_object('keyLifetimeMs', LEAST((${TERMS} ->> 'keyLifetimeMs')::bigint, c.lifetime_ms)) END),
  doubt_since = CASE
    WHEN c.lifetime_ms IS NULL AND ${TERMS} -> 'isReadOnly' IS NOT NULL AND o.attempts > 0 THEN o.created_at
    ELSE o.doubt_since END
FROM unnest($1::uuid[], $2::text[], $3::text[], $4::bigint[], $5::boolean[], $6::jsonb[])
  AS c (instance_id, module, channel, lifetime_ms, is_default, known_channels)
WHERE o.instance_id = c.instance_id
  AND o.instance_id = ANY ($1::uuid[])
  AND (o.transport, o.module) = ('http', c.module)
  AND (o.channel = c.channel OR NOT c.known_channels @> to_jsonb(o.channel))
  AND NOT ${isOnce('o')}`,
};

/** Applies to sends as well as calls. */
export const adoptChannelTerms = returningNothing<[terms: readonly ChannelTerms[]]>(ADOPT_CHANNEL_TERMS, {
  bind: (terms) => [
    terms.map(({ instanceId }) => instanceId),
    terms.map(({ module }) => module),
    terms.map(({ channel }) => channel),
    terms.map(({ keyLifetimeMs }) => keyLifetimeMs),
    terms.map(({ isDefault }) => isDefault),
    terms.map(({ knownChannels }) => knownChannels && JSON.stringify(knownChannels)),
  ],
});
