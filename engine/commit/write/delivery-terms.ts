/** Chooses the terms that a request over HTTP is stored with. */
import { hasBehaviour } from '../../../definitions/edition.ts';
import {
  DEFAULT_KEY_LIFETIME_MS,
  METHOD_HEADER,
  READING_METHODS,
} from '../../../definitions/model/connector.ts';
import type { ChannelDefinition, PackageModel } from '../../../definitions/model/package-model.ts';
import { probeTermsOf } from '../../../definitions/model/task-contract.ts';
import type { SendEffect } from '../../core/state/effect.ts';
import type { DeliveryTerms } from '../../ports/transport.ts';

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
