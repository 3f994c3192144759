/** Tells whether a path leads to a further reply. The engine addresses its replies by this, and the generated types follow it. */
import { messageTriggersOf, type FlowNode, type ProcessDefinition } from '../model.ts';
import { isReply, nodesOf, ReplyPairs, SPARE_REPLY } from '../paths.ts';

/** The place of a token, with the sub-processes and calls around it. */
export interface PathPlace {
  readonly process: ProcessDefinition;
  readonly node: FlowNode;
  /** The token is in a run of an activity, whose owner stands at the same node. */
  readonly isInFrame: boolean;
  /** Finds a process of the package. */
  readonly processOf: (id: string) => ProcessDefinition | null | undefined;
  /** Returns the place of the token that waits for this one's scope. */
  owner(): PathPlace | null;
  /** Returns the place of the token that has called this one's process. */
  caller(): PathPlace | null;
}

/** Whether a reply at this place answers only its path's last request, because the earlier ones can get a later reply. */
export function leavesEarlierRequests(place: PathPlace): boolean {
  return leadsToReply(place, true) || leadsToSpareReply(place, false);
}

/** Whether a reply is left over when each later message is paired with one. `ReplyPairs` explains `passesUnknown`. */
export function leadsToSpareReply(place: PathPlace, passesUnknown: boolean, unanswered = 0): boolean {
  const count = new ReplyPairs(place.processOf, passesUnknown).after(place.process, place.node, unanswered);
  if (count === SPARE_REPLY) return true;
  const caller = place.caller();
  return caller !== null && leadsToSpareReply(caller, passesUnknown, count);
}

/**
 * Whether sequence flows lead from the place to a reply, also out of its sub-processes.
 * @param isReplying the place's own reply does not count, and neither does one that another message precedes
 */
export function leadsToReply(place: PathPlace, isReplying: boolean): boolean {
  const { process } = place;
  const nodes = new Set([place.node]);
  const pairs = new ReplyPairs(place.processOf, true);
  let leavesScope = false;
  for (const node of nodes) {
    const isAhead = node !== place.node;
    if (isReplying && isAhead && messageTriggersOf(node).length > 0) continue;
    const taken = isAhead && node.kind === 'callActivity' ? pairs.afterTaking(node, 0) : 0;
    if (taken === SPARE_REPLY) return true;
    if (isReplying && taken > 0 && taken < Infinity) continue;
    if ((isAhead || !isReplying) && isReply(node)) return true;
    const targetIds = node.outgoing.flatMap((id) => process.flows.get(id)?.targetId ?? []);
    const innerIds = isAhead && node.kind === 'subProcess' ? node.start : [];
    for (const next of nodesOf(process, [...targetIds, ...innerIds])) nodes.add(next);
    leavesScope ||= targetIds.length === 0 && (node.kind !== 'endEvent' || node.results.length === 0);
  }
  const owner = leavesScope || place.isInFrame ? place.owner() : null;
  return owner !== null && leadsToReply(owner, isReplying);
}
