/**
 * Routes a message to its possible targets. See docs/reference/packages.md.
 *
 * Start events of the active deployment come first, by message type. Otherwise the targets are the waits on the channel,
 * first by the implicit key that the message echoes and then by aliases. Whether an instance is really waiting is known
 * only under its lock, so the targets are alternatives that are tried in order.
 *
 * After an instantiating parallel event-based gateway, waits come first. Once one of its messages has started an instance,
 * the others must go to that instance and not start a second one.
 */
import { EngineError } from '../../base/engine-error.ts';
import { newId } from '../../base/new-id.ts';
import type { TurnBudget } from '../../definitions/feel.ts';
import { isComputedFromMessage } from '../../definitions/model/messaging.ts';
import { describeKey } from '../../definitions/model/vendor-model.ts';
import { evaluateOverMessage } from '../codec/dedup.ts';
import { aliasText, TIMER_ALIAS } from '../core/data/aliases.ts';
import type { AliasValue, ReplyAddress } from '../core/state/snapshot.ts';
import type { InboundMessage } from '../core/state/stimulus.ts';
import { matchStarts, type ChannelRoute, type StartRoute } from '../deployments/routing.ts';
import type { AliasKey } from '../store/instances/aliases.ts';
import { instanceOfKey } from './implicit-key.ts';
import type { AliasTarget, InstanceTarget, StartTarget, Target, TurnKey } from './turn.ts';

export interface MessagePlan {
  /** The message can trigger these start events. The first may have its own dedup key and acknowledgement mode. */
  readonly starts: readonly StartRoute[];
  readonly targets: readonly Target[];
  /** All starts are taken together. */
  readonly isBroadcast: boolean;
}

/** @throws EngineError as `waitTargets`, when the message starts nothing. */
export function planMessage(
  route: ChannelRoute,
  starts: readonly StartRoute[],
  message: InboundMessage,
  budget: TurnBudget,
  replyTo: ReplyAddress | null,
): MessagePlan {
  if (starts.length === 0)
    return { starts, targets: waitTargets(route, message, budget), isBroadcast: false };
  const isBroadcast = starts.length > 1;
  const started = startTargets(route, starts, message, replyTo);
  if (isBroadcast || starts[0]?.resumesFirst !== true) return { starts, targets: started, isBroadcast };
  return { starts, targets: [...keyedTargets(route, message, budget), ...started], isBroadcast };
}

/** Returns the start events that the message triggers. Only a broadcast channel can have more than one. */
export function startsOf(route: ChannelRoute, message: InboundMessage): readonly StartRoute[] {
  let starts = matchStarts(route, message);
  // An unreadable message has no type. It goes to a start that says what becomes of invalid ones.
  if (starts.length === 0 && message.check?.isUnreadable === true)
    starts = route.starts.filter(({ source }) => (source.rules?.mode ?? null) !== null);
  return route.channel.isBroadcast ? starts : starts.slice(0, 1);
}

/** The alias by which the live instances of a channel with `max-concurrent-instances` are counted. */
const COUNTED_ALIAS = 'startedOn:channel';

/** Whether the engine keeps the alias to limit starts. Its value is then neither a business key nor anybody's data. */
export function isEngineAlias(name: string | null): boolean {
  return name === COUNTED_ALIAS || name === TIMER_ALIAS;
}

export function startTargets(
  route: ChannelRoute,
  starts: readonly StartRoute[],
  message: InboundMessage,
  replyTo: ReplyAddress | null,
): StartTarget[] {
  const targets = starts.map((start): StartTarget => ({
    kind: 'start',
    instanceId: newId(),
    tenant: route.tenant,
    module: route.module,
    deploymentId: start.deploymentId,
    processId: start.processId,
    stimulus: {
      kind: 'start',
      startEventId: start.startEventId,
      trigger: start.trigger,
      message,
      variables: {},
      replyTo,
    },
  }));
  return targets.map((target) => countedOn(route.channel, target));
}

/** Lets the start take one of the channel's places, if it limits its instances. */
export function countedOn(channel: ChannelRoute['channel'], target: StartTarget): StartTarget {
  const { name: value, maxConcurrentInstances: maxCount } = channel;
  if (maxCount === null) return target;
  const countedAs = { name: COUNTED_ALIAS, value };
  const limit = { key: { tenant: target.tenant, module: target.module, ...countedAs }, maxCount };
  return { limit, ...target, stimulus: { countedAs, ...target.stimulus } };
}

/**
 * The waits that a message may satisfy.
 * @throws EngineError SUTRA.INBOUND.NO_SUBSCRIBER when the channel has none at all,
 *   SUTRA.INBOUND.NOT_CORRELATED when the message carries no usable key.
 */
function waitTargets(route: ChannelRoute, message: InboundMessage, budget: TurnBudget): Target[] {
  const targets = route.hasWaits ? keyedTargets(route, message, budget) : [];
  const issue = targets.length === 0 ? message.check?.issues?.[0] : undefined;
  if (issue !== undefined) {
    const text = `The message on channel ${route.channel.name} is not valid: ${issue.message}`;
    throw new EngineError('SUTRA.INBOUND.VALIDATION_FAILED', text, {
      attributes: { channel: route.channel.name, path: issue.path },
    });
  }
  if (!route.hasWaits) {
    throw new EngineError(
      'SUTRA.INBOUND.NO_SUBSCRIBER',
      `Nothing is started by this message and no wait listens on channel ${route.channel.name}` +
        (message.messageType === null ? '.' : ` (message type ${message.messageType}).`),
      { attributes: { channel: route.channel.name, messageType: message.messageType } },
    );
  }
  if (targets.length === 0) {
    throw new EngineError(
      'SUTRA.INBOUND.NOT_CORRELATED',
      `The message on channel ${route.channel.name} carries no value that a waiting instance could be found by.${keyHint(route)}`,
      { attributes: { channel: route.channel.name, retryable: false } },
    );
  }
  return targets;
}

function keyHint({ aliases }: ChannelRoute): string {
  const readable = aliases.filter(({ alias, variable }) => isComputedFromMessage(alias, variable));
  const [first] = aliases;
  if (first !== undefined && readable.length === 0)
    return ` No message can carry one, because the alias ${first.alias.name} reads only variables of the instance. Give that alias a message expression, such as ${first.variable}.id, and deploy the model again.`;
  const keys = readable.flatMap(
    ({ alias }) => describeKey((alias.messageExpression ?? alias.expression).text) ?? [],
  );
  return keys.length === 0 ? '' : ` Send the key in ${[...new Set(keys)].join(', or in ')}.`;
}

export function keyedTargets(route: ChannelRoute, message: InboundMessage, budget: TurnBudget): Target[] {
  const targets: Target[] = [];
  const aliases = aliasTarget(route, message, budget);
  for (const header of ['correlation-id', 'idempotency-key']) {
    const key = message.headers[header];
    const instanceId = key === undefined ? null : instanceOfKey(key);
    if (key === undefined || instanceId === null) continue;
    if (
      targets.some(
        (target) =>
          target.kind === 'instance' && target.stimulus.kind === 'message' && target.stimulus.key === key,
      )
    )
      continue;
    targets.push({
      kind: 'instance',
      instanceId,
      scope: { tenant: route.tenant, module: route.module },
      stimulus: {
        kind: 'message',
        channel: route.channel.name,
        key,
        aliases: aliases?.stimulus.aliases ?? [],
        message,
      },
    });
  }
  if (aliases !== null) targets.push(aliases);
  return targets;
}

/**
 * Returns null if no alias of the channel's waits has a value in this message.
 * @param fallback stands for the value of an alias that gives null
 */
export function aliasTarget(
  route: ChannelRoute,
  message: InboundMessage,
  budget: TurnBudget,
  fallback: string | null = null,
): AliasTarget | null {
  const values = new Map<string, AliasValue>();
  const multiNames = new Set<string>();
  for (const { alias, variable } of route.aliases) {
    const value = evaluateOverMessage(
      alias.messageExpression ?? alias.expression,
      message,
      variable,
      budget,
      `alias ${alias.name}`,
    );
    const key = aliasText(value ?? fallback);
    if (key.kind !== 'text') continue;
    values.set(JSON.stringify([alias.name, key.text]), { name: alias.name, value: key.text });
    if (alias.isMulti) multiNames.add(alias.name);
  }
  if (values.size === 0) return null;
  const aliases = [...values.values()];
  const keys: AliasKey[] = aliases.map((alias) => ({ tenant: route.tenant, module: route.module, ...alias }));
  return {
    kind: 'alias',
    keys,
    multiNames,
    callIds: route.aliasCallIds,
    stimulus: { kind: 'message', channel: route.channel.name, key: null, aliases, message },
  };
}

/** Chooses a key that keeps the turns of one instance in order, and also duplicates of one message. */
export function shardKeyOf(dedupKey: string | null, targets: readonly Target[]): string {
  const first = targets[0];
  if (first?.kind === 'instance') return first.instanceId;
  if (dedupKey !== null) return dedupKey;
  if (first?.kind === 'alias') return first.keys[0]?.value ?? '';
  return first?.instanceId ?? '';
}

/** The message goes to this instance regardless of its keys. */
export function addressedTarget(
  { tenant, module, channel }: ChannelRoute,
  message: InboundMessage,
  instanceId: string,
  callId: number | undefined,
): InstanceTarget {
  const stimulus = {
    kind: 'message',
    channel: channel.name,
    key: null,
    aliases: [],
    isAddressed: true,
    callId,
    message,
  } as const;
  return { kind: 'instance', instanceId, scope: { tenant, module }, stimulus };
}

export function inboxKeyOf(route: ChannelRoute, dedupKey: string | null): TurnKey | null {
  if (dedupKey === null) return null;
  const key = { tenant: route.tenant, module: route.module, channel: route.channel.name, dedupKey };
  return hasOwnKeys(route) ? { isShared: true, ...key } : key;
}

export function hasOwnKeys({ channel, starts }: ChannelRoute): boolean {
  return channel.dedupKey !== null || starts.some(({ source }) => source.dedupKey !== null);
}
