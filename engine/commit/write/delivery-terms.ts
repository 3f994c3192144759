/** Chooses the terms that a request over HTTP is stored with, and those that a migration adds. */
import { addressDigestOf } from '../../../base/http/address.ts';
import { hasBehaviour } from '../../../definitions/edition.ts';
import {
  DEFAULT_KEY_LIFETIME_MS,
  defaultKeyLifetimeMs,
  METHOD_HEADER,
  onlyReads,
  READING_METHODS,
} from '../../../definitions/model/connector.ts';
import type { ChannelDefinition, PackageModel } from '../../../definitions/model/package-model.ts';
import { probeTermsOf } from '../../../definitions/model/task-contract.ts';
import { http } from '../../../definitions/notations/channels/transports.ts';
import type { SendEffect } from '../../core/state/effect.ts';
import type { DeliveryTerms } from '../../ports/transport.ts';
import type { ChannelTerms } from '../../store/outbox/stricter-terms.ts';

type MigratedTerms = Omit<ChannelTerms, 'instanceId' | 'module'>;

export function deliveryTermsOf(
  { headers, expectsAnswer, heedsDoubt: isGuarded }: SendEffect,
  channel: ChannelDefinition | undefined,
  model: PackageModel,
): DeliveryTerms {
  const heedsDoubt =
    isGuarded === true || channel?.effect === 'once' || hasBehaviour(model, 'doubt-of-requests');
  const address = channel && { address: addressDigestOf(channel.bind) };
  const terms = { ...address, ...probeTermsOf(model), ...(heedsDoubt && { heedsDoubt }) };
  // Some services do work for a GET, which the author says with `effect: once`.
  if (channel?.effect === 'once') return { isOnce: true, ...terms };
  if (READING_METHODS.includes(headers[METHOD_HEADER] ?? '')) return { isReadOnly: true, ...terms };
  const defaultMs = isGuarded === true ? DEFAULT_KEY_LIFETIME_MS : defaultKeyLifetimeMs(model, expectsAnswer);
  const keyLifetimeMs = channel?.keyLifetimeMs ?? defaultMs;
  return keyLifetimeMs === undefined ? terms : { keyLifetimeMs, ...terms };
}

/** The work of a channel that the new version lacks may have gone to any other, so its sends take the strictest terms of all. */
export function migratedTermsOf(model: PackageModel): MigratedTerms[] {
  const channels = [...model.channels.values()];
  const ofGone = { channel: null, knownChannels: [...model.channels.keys()] };
  return [
    ...channels.flatMap((channel) =>
      strictestOf(model, [channel]).map((terms) => ({
        channel: channel.name,
        knownChannels: null,
        ...terms,
      })),
    ),
    ...strictestOf(model, channels).map((terms) => ({ ...ofGone, ...terms })),
  ].map((terms) => ({ heedsDoubt: hasBehaviour(model, 'doubt-of-requests'), ...terms }));
}

/** The edition's terms apply even if no channel has an effect, because a pending request still takes its old one. */
function strictestOf(
  model: PackageModel,
  given: readonly ChannelDefinition[],
): Pick<ChannelTerms, 'keyLifetimeMs' | 'isDefault'>[] {
  const channels = given.filter(mayHaveEffect);
  if (channels.some(({ effect }) => effect === 'once')) return [{ keyLifetimeMs: null, isDefault: false }];
  const lifetimes = channels.flatMap(({ keyLifetimeMs }) => keyLifetimeMs ?? []);
  if (lifetimes.length > 0) return [{ keyLifetimeMs: Math.min(...lifetimes), isDefault: false }];
  const hasDefault = hasBehaviour(model, 'default-key-lifetime');
  return hasDefault ? [{ keyLifetimeMs: DEFAULT_KEY_LIFETIME_MS, isDefault: true }] : [];
}

function mayHaveEffect({ transport, direction, effect, connector }: ChannelDefinition): boolean {
  if (transport !== http.name || direction === 'inbound') return false;
  return effect === 'once' || !onlyReads(connector);
}
