/** Finds the places at which running instances wait on a channel. */
import { getOrAdd } from '../../base/get-or-add.ts';
import {
  messageTriggersOf,
  startPointsOf,
  type AliasDefinition,
  type FlowNode,
  type ProcessDefinition,
} from '../../definitions/model/model.ts';

export interface ChannelWait {
  readonly channel: string;
  readonly isCall: boolean;
  /** This is the element's id if the wait is a call whose answer can find it by an alias. */
  readonly aliasCallId: string | null;
  /** Aliases with the same key read a message in the same way. */
  readonly aliases: readonly {
    readonly key: string;
    readonly alias: AliasDefinition;
    readonly variable: string;
  }[];
}

/** Equal waits are listed once. */
export function waitsIn(processes: readonly ProcessDefinition[]): readonly ChannelWait[] {
  const waits = new Map<string, ChannelWait>();
  for (const process of processes) {
    const resumable = eventsAfterParallelGateways(process);
    const startIds = new Set(startPointsOf(process).map(({ nodeId }) => nodeId));
    const nodes = [...process.nodes.values()].filter(({ id }) => !startIds.has(id) || resumable.has(id));
    for (const wait of nodes.flatMap(waitsOf)) {
      const identity = { ...wait, aliases: wait.aliases.map(({ key }) => key) };
      getOrAdd(waits, JSON.stringify(identity), () => wait);
    }
  }
  return [...waits.values()];
}

/** Returns the events that keep waiting when another event behind the same gateway has started the instance. */
export function eventsAfterParallelGateways(process: ProcessDefinition): ReadonlySet<string> {
  const ids = process.children.flatMap((id) => {
    const node = process.nodes.get(id);
    if (node?.kind !== 'eventBasedGateway' || !node.instantiates || !node.isParallel) return [];
    return node.outgoing.flatMap((flowId) => process.flows.get(flowId)?.targetId ?? []);
  });
  return new Set(ids);
}

/** Returns a node's message triggers. A call without an answering channel is answered on the channel of its request. */
function waitsOf(node: FlowNode): readonly ChannelWait[] {
  const isCall = node.kind === 'serviceTask' || node.kind === 'businessRuleTask';
  const waitOn = (channel: string, variable: string, aliases: readonly AliasDefinition[]): ChannelWait => ({
    channel,
    isCall,
    aliasCallId: isCall && aliases.length > 0 ? node.id : null,
    aliases: aliases.map((alias) => ({ key: keyOf(alias, variable), alias, variable })),
  });
  if (isCall) {
    const { implementation, responseSource, aliases } = node;
    if (implementation.kind !== 'channel') return [];
    if (responseSource === null) return [waitOn(implementation.channel, 'payload', aliases)];
  }
  return messageTriggersOf(node).map(({ source, aliases }) =>
    waitOn(source.channel, source.variable, aliases),
  );
}

function keyOf({ name, expression, messageExpression, isMulti }: AliasDefinition, variable: string): string {
  return JSON.stringify([name, (messageExpression ?? expression).text, isMulti, variable]);
}
