/**
 * Gives a reply that reaches nobody to the requests of the branches that lose to its own, as when a timer wins against a payment.
 *
 * Until its branch has won, the others may still answer their requests themselves. So the token holds the reply until then.
 *
 * The reply of a branch that has taken a message is for that sender alone, whether or not the sender waits. A snapshot has no trace
 * of a sender that does not wait, so the model decides: a reply is not held if its branch may have taken a message.
 */
import { getOrAdd } from '../../../base/get-or-add.ts';
import {
  isActivity,
  isEventSubProcess,
  messageTriggersOf,
  type FlowNode,
} from '../../../definitions/model/model.ts';
import { nodesInside, type Graph } from '../state/graph.ts';
import { isRun, type LiveScope, type LiveToken } from '../state/live-state.ts';
import { forgetRequests, requestsOf, START_REQUEST } from '../state/open-requests.ts';
import type { HeldReply } from '../state/snapshot.ts';
import type { Step } from '../state/step.ts';

/** If nobody on the token's own path waits for the reply, holds it for the requests that wait on other branches now. */
export function holdReply(step: Step, token: LiveToken, reply: Omit<HeldReply, 'requestIds'>): void {
  if (requestsOf(token).some((id) => awaitsReply(step, id))) return;
  const openIds = new Set<string>();
  const tookMessageByRival = new Map<LiveToken, boolean>();
  const path = withOwners(token);
  for (const other of step.tokens.values()) {
    const ids = requestsOf(other).filter((id) => id !== START_REQUEST);
    const rival = withOwners(other).find(({ scope }) => path.some((each) => each.scope === scope));
    if (ids.length === 0 || rival === undefined || path.includes(other)) continue;
    if (getOrAdd(tookMessageByRival, rival, () => mayHaveTakenMessage(step, path, rival))) continue;
    for (const id of ids) openIds.add(id);
  }
  // Each request gets only the first reply after it.
  for (const held of path.flatMap(({ heldReplies }) => heldReplies ?? []))
    for (const id of held.requestIds) openIds.delete(id);
  if (openIds.size > 0)
    token.heldReplies = [...(token.heldReplies ?? []), { requestIds: [...openIds], ...reply }];
}

/** Drops each held reply whose requests have been answered, or have joined the token's own path. */
export function dropIdleReplies({ tokens }: Step): void {
  let openIds: ReadonlySet<string> | undefined;
  for (const token of tokens.values()) {
    if (token.heldReplies === null) continue;
    openIds ??= new Set([...tokens.values()].flatMap(requestsOf));
    const isRival = (id: string): boolean => openIds?.has(id) === true && !requestsOf(token).includes(id);
    const kept = token.heldReplies.filter(({ requestIds }) => requestIds.some(isRival));
    token.heldReplies = kept.length === 0 ? null : kept;
  }
}

/** Call this before a token is interrupted. If the running token does that, its held replies answer the loser's requests. */
export function answerLoser(step: Step, loser: LiveToken): void {
  const [winners, losers] = [withOwners(step.running), withOwners(loser)];
  if (winners.includes(loser)) return;
  loser.heldReplies = null;
  const branch = winners.filter((each) => !losers.includes(each)).reverse();
  for (const held of branch.flatMap(({ heldReplies }) => heldReplies ?? [])) {
    const requestIds = requestsOf(loser).filter((id) => held.requestIds.includes(id));
    if (requestIds.length === 0) continue;
    step.effects.push({ kind: 'reply', ...held, requestIds });
    for (const each of losers) forgetRequests(each, requestIds);
  }
}

/** Lists the token and the tokens of the activities around it, innermost first. */
function withOwners(token: LiveToken | null): LiveToken[] {
  return token === null ? [] : [token, ...withOwners(token.scope.owner)];
}

/** A path carries the request of the start whether or not its sender waits. */
export function awaitsReply(
  { before: { replyTo }, hasAnsweredStart, root, context }: Step,
  requestId: string,
): boolean {
  if (requestId !== START_REQUEST) return true;
  if (replyTo === null || hasAnsweredStart) return false;
  const { id, nodes } = root.graph.process;
  const start = [...nodes.values()]
    .filter(({ kind, parentId }) => kind === 'startEvent' && parentId === id)
    .flatMap(messageTriggersOf)
    .find(({ source }) => source.channel === replyTo.channel);
  return (start?.source.ack ?? context.channels?.ackModeOf?.(replyTo.channel)) !== 'on-persist';
}

/** Whether the path may have taken a message since it parted from the rival, which is a token in one of the path's scopes. */
function mayHaveTakenMessage(step: Step, path: readonly LiveToken[], rival: LiveToken): boolean {
  for (const token of path) {
    if (token === rival) return false;
    if (isRun(token)) continue;
    const { scope, elementId } = token;
    const { graph } = scope;
    const isFork = (id: string): boolean => scope === rival.scope && isForkBefore(graph, id, rival.elementId);
    const own = graph.node(elementId);
    const passed = [...idsBefore(graph, elementId, isFork)].map((id) => graph.node(id));
    // The path has passed only a part of an activity around it, unless that activity has had earlier runs.
    if (token === path[0] || hasLoop(own)) passed.push(own);
    const nodes = passed.flatMap((node) => [node, ...nodesInside(graph.process, node)]);
    if (nodes.some((node) => takesMessage(step, scope, node) && !hasWaitedInVain(step, graph, node)))
      return true;
    if (scope === rival.scope) return false;
  }
  return false;
}

/** Collects the nodes from which a token can come to this one, going back no further than the limits. */
function idsBefore(graph: Graph, nodeId: string, isLimit = (_id: string): boolean => false): Set<string> {
  const ids = new Set<string>();
  const open = [nodeId];
  for (const id of open) {
    const sourceIds = [...graph.sourcesOf(id)].filter((each) => !ids.has(each) && !isLimit(each));
    for (const sourceId of sourceIds) ids.add(sourceId);
    open.push(...sourceIds);
  }
  return ids;
}

/** Whether the node can start several branches at once, and every path to the other node passes it. */
function isForkBefore(graph: Graph, forkId: string, nodeId: string): boolean {
  const { kind, outgoing } = graph.node(forkId);
  if (outgoing.length < 2 || kind === 'exclusiveGateway' || kind === 'eventBasedGateway') return false;
  const others = [nodeId, ...idsBefore(graph, nodeId, (id) => id === forkId)];
  return others.every((id) => [...graph.sourcesOf(id)].length > 0);
}

/** Whether the node, or a process that it calls, waits for a message. A process that is not known in advance may do so. */
function takesMessage({ context }: Step, { deploymentId, graph }: LiveScope, first: FlowNode): boolean {
  const reached = new Map([[first, graph.process]]);
  for (const [node, { id }] of reached) {
    if (node.kind === 'startEvent' && node.parentId === id) continue;
    if (messageTriggersOf(node).length > 0) return true;
    if (node.kind !== 'callActivity') continue;
    if (node.called.kind !== 'process' || node.binding !== 'caller') return true;
    const called = context.calls?.get(deploymentId, node.called.processId) ?? null;
    if (called === null) return true;
    for (const inner of called.nodes.values()) reached.set(inner, called);
  }
  return false;
}

/** Whether the node's only wait has ended in this turn without its message, as by a timeout. */
function hasWaitedInVain({ before, effects }: Step, graph: Graph, node: FlowNode): boolean {
  // A wait names only its element, and a called process may have one with the same id.
  if (before.scopes.some(({ kind }) => kind === 'called')) return false;
  if (effects.some((effect) => effect.kind === 'history' && effect.event === 'messageReceived')) return false;
  const wasWaiting = before.waits.some(({ kind, elementId }) => kind === 'message' && elementId === node.id);
  return wasWaiting && !mayRepeat(graph, node);
}

function mayRepeat(graph: Graph, node: FlowNode): boolean {
  const staysOpen = 'isInterrupting' in node && !node.isInterrupting;
  if (staysOpen || hasLoop(node) || isEventSubProcess(node)) return true;
  const parent = graph.process.nodes.get(node.parentId);
  return idsBefore(graph, node.id).has(node.id) || (parent !== undefined && mayRepeat(graph, parent));
}

function hasLoop(node: FlowNode): boolean {
  return isActivity(node) && node.loop !== null;
}
