/** This file finds the places at which processes register aliases. */
import {
  messageTriggersOf,
  startPointsOf,
  type AliasDefinition,
  type FlowNode,
  type ProcessDefinition,
} from '../../model/model.ts';

export interface RegisteredAlias {
  readonly node: FlowNode;
  readonly alias: AliasDefinition;
  /** The alias is registered when the instance starts. Otherwise it is registered at a wait. */
  readonly isAtStart: boolean;
}

export function registeredAliasesOf(process: ProcessDefinition): readonly RegisteredAlias[] {
  const startIds = new Set([...process.start, ...startPointsOf(process).map(({ nodeId }) => nodeId)]);
  return [...process.nodes.values()].flatMap((node) =>
    aliasesAt(node).map((alias) => ({ node, alias, isAtStart: startIds.has(node.id) })),
  );
}

function aliasesAt(node: FlowNode): readonly AliasDefinition[] {
  const own = 'aliases' in node ? node.aliases : [];
  return [...new Set([...own, ...messageTriggersOf(node).flatMap(({ aliases }) => aliases)])];
}
