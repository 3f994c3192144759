/**
 * The keys by which the messages of a queue keep their order: the values of the aliases by which messages on the channel find
 * their instance. A start has them too, because the next message may be for its instance.
 */
import { EngineError } from '../../base/engine-error.ts';
import { sha256 } from '../../base/sha256.ts';
import type { TurnBudget } from '../../definitions/feel.ts';
import { evaluateOverMessage } from '../codec/dedup.ts';
import { aliasText } from '../core/data/aliases.ts';
import type { AliasValue } from '../core/state/snapshot.ts';
import type { InboundMessage } from '../core/state/stimulus.ts';
import type { AliasRoute, ChannelRoute, StartRoute } from '../deployments/routing.ts';
import type { ChannelName } from '../ports/transport.ts';
import type { Target } from './turn.ts';

export function hasOrderKeys(route: ChannelRoute): boolean {
  return route.aliases.length > 0 || route.starts.some((start) => keyAliasesOf(route, start).length > 0);
}

export function orderValuesOf(
  route: ChannelRoute,
  starts: readonly StartRoute[],
  targets: readonly Target[],
  message: InboundMessage,
  budget: TurnBudget,
): readonly AliasValue[] {
  if (starts.length === 0) return targets.flatMap((target) => (target.kind === 'alias' ? target.keys : []));
  // An instance may register its key only at its wait, so the waits' expressions are tried as well.
  const aliases = [...starts.flatMap((start) => keyAliasesOf(route, start)), ...route.aliases];
  return aliases.flatMap(({ alias: { name, expression, messageExpression }, variable }) => {
    try {
      const key = aliasText(
        evaluateOverMessage(messageExpression ?? expression, message, variable, budget, name),
      );
      return key.kind === 'text' ? [{ name, value: key.text }] : [];
    } catch (error) {
      // The aliases of waits need not fit a start's message, and the turn reports errors in the start's own aliases.
      if (error instanceof EngineError) return [];
      throw error;
    }
  });
}

/** Returns a digest for each distinct alias value. The digests have no spaces. */
export function orderKeysOf(
  { tenant, module, channel }: ChannelName,
  values: readonly AliasValue[],
): string[] {
  const texts = new Set(values.map(({ name, value }) => `${name}\0${value}`));
  return [...texts].map((text) =>
    sha256(`${tenant}\0${module}\0${channel}\0${text}`).toString('base64url', 0, 18),
  );
}

function keyAliasesOf(route: ChannelRoute, { aliases, source: { variable } }: StartRoute): AliasRoute[] {
  return aliases
    .filter(
      ({ name, onConflict }) =>
        onConflict === 'correlate' || route.aliases.some(({ alias }) => alias.name === name),
    )
    .map((alias) => ({ alias, variable }));
}
