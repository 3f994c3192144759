/**
 * Finds the replies that the sender of a channel's message may get, by the rules of engine/core/semantics/replies.ts.
 *
 * In doubt a reply counts, because a further one only makes a type wider.
 */
import { familyOf } from '../../definitions/checks/lint/called-processes.ts';
import { repliesOf } from '../../definitions/model/channel-uses.ts';
import {
  messageTriggersOf,
  type FlowNode,
  type ProcessDefinition,
  type ReplyDefinition,
} from '../../definitions/model/model.ts';
import type { PackageModel } from '../../definitions/model/package-model.ts';
import { reachedFrom, writeGraphOf, type Point } from '../../definitions/model/variables/write-graph.ts';

/** Returns null if a process of another package may reply. */
export function repliesOnChannel(model: PackageModel, channel: string): readonly ReplyDefinition[] | null {
  const replies = new Set<ReplyDefinition>();
  for (const process of model.processes.values()) {
    const takers = [...process.nodes.values()].filter((node) => channelsInto(node).includes(channel));
    if (takers.length === 0) continue;
    const family = familyOf(model, process);
    if (family === null) return null;
    // A request passes between a caller and a called process, so their paths are not told apart.
    const isAlone = family.length === 1 && !callsItself(process);
    for (const reply of isAlone ? repliesAfter(process, takers) : family.flatMap(repliesOf))
      replies.add(reply);
  }
  return [...replies];
}

function callsItself({ nodes }: ProcessDefinition): boolean {
  return [...nodes.values()].some(({ kind }) => kind === 'callActivity');
}

/** A call without a source of its own takes its answer from the channel of its request. */
function channelsInto(node: FlowNode): readonly string[] {
  const own =
    'implementation' in node && node.implementation.kind === 'channel' ? [node.implementation.channel] : [];
  return [...own, ...messageTriggersOf(node).map(({ source }) => source.channel)];
}

/** A request gets the first reply on its path. Once the path has taken a further message, it may get any later one. */
function repliesAfter(process: ProcessDefinition, takers: readonly FlowNode[]): readonly ReplyDefinition[] {
  const graph = writeGraphOf(process);
  const nodes = [...process.nodes.values()];
  const replying = new Map(
    nodes.flatMap((node) =>
      'reply' in node && node.reply !== null ? [[graph.at(node.id).exit, node.reply] as const] : [],
    ),
  );
  const receiving = new Set(
    nodes.filter((node) => messageTriggersOf(node).length > 0).map(({ id }) => graph.at(id).entry),
  );
  const open = new Set<Point>(takers.map(({ id }) => graph.at(id).worked));
  for (const point of open) if (!replying.has(point)) for (const next of point.next) open.add(next);
  const overtaken = [...open].filter((point) => receiving.has(point));
  const later = reachedFrom(overtaken, 'next');
  return [...replying].flatMap(([point, reply]) => (open.has(point) || later.has(point) ? [reply] : []));
}
