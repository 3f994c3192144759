/** Chooses the terms that a request over HTTP is stored with, and those that a migration adds. */
import { hasBehaviour } from '../../../definitions/edition.ts';
import {
  DEFAULT_KEY_LIFETIME_MS,
  METHOD_HEADER,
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
  const terms = { ...probeTermsOf(model), ...(heedsDoubt && { heedsDoubt }) };
  // Some services do work for a GET, which the author says with `effect: once`.
  if (channel?.effect === 'once') return { isOnce: true, ...terms };
  if (READING_METHODS.includes(headers[METHOD_HEADER] ?? '')) return { isReadOnly: true, ...terms };
  const hasDefault = isGuarded === true || (expectsAnswer && hasBehaviour(model, 'default-key-lifetime'));
  const keyLifetimeMs = channel?.keyLifetimeMs ?? (hasDefault ? DEFAULT_KEY_LIFETIME_MS : undefined);
  return keyLifetimeMs === undefined ? terms : { keyLifetimeMs, ...terms };
}

/** A channel that the new version lacks may have been renamed, so it takes the strictest terms of those with its `bind`. */
export function migratedTermsOf(from: PackageModel, to: PackageModel): MigratedTerms[] {
  const writing = [...to.channels.values()].filter(mayHaveEffect);
  return [...new Map([...from.channels, ...to.channels])].flatMap(([channel, { bind }]): MigratedTerms[] => {
    const successors = writing.filter((each) =>
      to.channels.has(channel) ? each.name === channel : each.bind === bind,
    );
    if (successors.some(({ effect }) => effect === 'once'))
      return [{ channel, keyLifetimeMs: null, isDefault: false }];
    const lifetimes = successors.flatMap(({ keyLifetimeMs }) => keyLifetimeMs ?? []);
    if (lifetimes.length > 0) return [{ channel, keyLifetimeMs: Math.min(...lifetimes), isDefault: false }];
    const hasDefault = successors.length > 0 && hasBehaviour(to, 'default-key-lifetime');
    return hasDefault ? [{ channel, keyLifetimeMs: DEFAULT_KEY_LIFETIME_MS, isDefault: true }] : [];
  });
}

function mayHaveEffect({ transport, direction, effect, connector }: ChannelDefinition): boolean {
  if (transport !== http.name || direction === 'inbound') return false;
  return effect === 'once' || !READING_METHODS.some((each) => each === connector?.method);
}
