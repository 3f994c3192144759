/**
 * Decides which waiting requests get a reply.
 *
 * R1 A reply goes to the last request that its own path has taken, and never to one that only another path has taken.
 * R2 It also goes to the path's earlier requests, as when a callback brings the answer for the request that started the instance.
 *    An earlier request is left out if it can get a reply of its own: later on this path, or on a branch beside it.
 *    That reply may follow later messages, if each of them has a reply of its own before it.
 * R3 Until a sender other than the first waits, no token carries another request, and a reply names none.
 * R4 A handler that is interrupted from outside has not done its work, so its sender gets neither a reply nor the instance's end.
 *    The sender of an exclusive handler's message gets no reply but that of its own run.
 */
import type { Value } from '../../../definitions/data/values/value.ts';
import {
  leadsToReply,
  leadsToSpareReply,
  leavesEarlierRequests,
  type PathPlace,
} from '../../../definitions/model/calls/later-replies.ts';
import { messageTriggersOf, type ReplyDefinition } from '../../../definitions/model/model.ts';
import { verbatim } from '../../../definitions/model/original-body.ts';
import { isExclusive, staysOpen } from '../../../definitions/model/paths.ts';
import { evaluateVariables } from '../data/copied-values.ts';
import { evaluateHeaders } from '../data/evaluate.ts';
import { replyContent } from '../data/outgoing-message.ts';
import { processScopeOf } from '../data/scope-variables.ts';
import { sentValue } from '../messages/sent-value.ts';
import { markReply } from '../secrets/requests.ts';
import type { RunOutcome } from '../state/effect.ts';
import { ElementFailure } from '../state/element-failure.ts';
import { isInside, type LiveScope, type LiveToken } from '../state/live-state.ts';
import { forgetRequests, requestsOf, START_REQUEST, unite } from '../state/open-requests.ts';
import type { Step } from '../state/step.ts';
import type { InboundMessage } from '../state/stimulus.ts';
import { channelsAt } from './send.ts';

/** Notes that the token has taken a message whose sender waits. @param earlier the requests that its path had before */
export function takeRequest(
  step: Step,
  token: LiveToken,
  { requestId }: InboundMessage,
  earlier = requestsOf(token),
): void {
  if (requestId === undefined || !(step.root.graph.mayReply || isHandlerRun(token.scope))) return;
  step.tracksRequests = true;
  token.requests = unite(earlier, [requestId]);
  const { owner, graph } = token.scope;
  if (owner !== null && graph.node(token.elementId).kind === 'startEvent') owner.requests = token.requests;
}

/** Whether the scope is one run of a non-interrupting event sub-process in our own dialect. */
export function isHandlerRun({ kind, parent, graph, elementId }: LiveScope): boolean {
  if (kind !== undefined || parent === null || graph.rules.isOfOtherEngine) return false;
  const node = graph.node(elementId);
  return (
    node.kind === 'subProcess' &&
    node.variant.kind === 'event' &&
    staysOpen(graph.node(node.variant.startEventId))
  );
}

export function isExclusiveRun({ kind, graph, elementId }: LiveScope): boolean {
  return kind === undefined && isExclusive(graph.node(elementId));
}

/** Tells the sender of a handler's message that something else has interrupted the handler (R4). Call it before its tokens go. */
export function interruptRequests(step: Step, run: LiveScope): void {
  const { owner } = run;
  const cause = step.compensations.cause ?? step.running;
  if (owner === null || !isHandlerRun(run)) return;
  if (cause !== null && cause !== 'operator' && isInside(cause, owner)) return;
  answerWithoutReply(step, owner, 'interrupted');
}

/** Answers the sender of an exclusive handler's message, if the run has finished without a reply (R4). */
export function finishRequests(step: Step, run: LiveScope): void {
  if (run.owner !== null && isExclusiveRun(run)) answerWithoutReply(step, run.owner, 'finished');
}

/** A run may have inherited requests from the paths beside it, and leaves those to them. */
function answerWithoutReply(step: Step, owner: LiveToken, outcome: RunOutcome): void {
  const tokens = [...step.tokens.values()];
  const inside = tokens.filter((token) => isInside(token, owner));
  const ofOthers = new Set(tokens.filter((token) => !isInside(token, owner)).flatMap(requestsOf));
  const requestIds = [...new Set(inside.flatMap(requestsOf))].filter(
    (id) => id !== START_REQUEST && !ofOthers.has(id),
  );
  if (requestIds.length === 0) return;
  for (const token of inside) forgetRequests(token, requestIds);
  step.effects.push({ kind: 'runEnded', requestIds, outcome });
}

/** @throws ElementFailure if the body does not satisfy the reply's schema */
export function replyBody(step: Step, token: LiveToken, { body, schemaName }: ReplyDefinition): Value {
  const value = sentValue(step, token, body === null ? null : evaluateVariables(step, token, body));
  if (schemaName === undefined) return value;
  const violation = channelsAt(step, token.scope)?.schemaViolation?.(schemaName, value) ?? null;
  if (violation === null) return value;
  throw new ElementFailure('SUTRA.CORE.REPLY_INVALID', `the reply of ${token.elementId} ${violation}`);
}

/** Emits the node's `q:reply`, if any. Without a body the reply is null, so that a caller never sees variables by default. */
export function sendReply(
  step: Step,
  token: LiveToken,
  node: { readonly reply: ReplyDefinition | null },
): void {
  const definition = node.reply;
  if (definition === null) return;
  const headers = evaluateHeaders(step, token, definition.headers);
  const given = { contentType: definition.contentType, body: replyBody(step, token, definition) };
  const { contentType, body } = replyContent(step, definition.isVerbatim ? verbatim(given) : given);
  const reply = { elementId: token.elementId, contentType, headers, body };
  markReply(token, definition);
  if (!step.tracksRequests) {
    step.effects.push({ kind: 'reply', ...reply });
    return;
  }
  const open = requestsOf(token);
  const requestIds = open.length > 1 && answersOnlyLast(step, token) ? open.slice(-1) : open;
  step.effects.push({ kind: 'reply', requestIds, ...reply });
  for (let each: LiveToken | null = token; each !== null; each = each.scope.owner)
    forgetRequests(each, requestIds);
}

/** Whether the earlier requests of the replying token wait for a later reply on its path (R2). */
function answersOnlyLast(step: Step, token: LiveToken): boolean {
  const place = placeOf(step, token);
  if (leavesEarlierRequests(place)) return true;
  if (!leadsToSpareReply(place, true)) return false;
  const earlierIds = requestsOf(token).slice(0, -1);
  if (earlierIds.some((id) => awaitsReply(step, id))) {
    const detail = { processId: token.scope.graph.process.id };
    step.effects.push({ kind: 'warning', event: 'replyShared', elementId: token.elementId, detail });
  }
  return false;
}

/** A path carries the request of the start whether or not its sender waits. */
function awaitsReply({ before: { replyTo }, root, context }: Step, requestId: string): boolean {
  if (requestId !== START_REQUEST) return true;
  if (replyTo === null) return false;
  const { id, nodes } = root.graph.process;
  const start = [...nodes.values()]
    .filter(({ kind, parentId }) => kind === 'startEvent' && parentId === id)
    .flatMap(messageTriggersOf)
    .find(({ source }) => source.channel === replyTo.channel);
  return (start?.source.ack ?? context.channels?.ackModeOf?.(replyTo.channel)) !== 'on-persist';
}

function placeOf(step: Step, { scope, elementId }: LiveToken): PathPlace {
  const placeOfOwner = ({ owner }: LiveScope): PathPlace | null => owner && placeOf(step, owner);
  return {
    process: scope.graph.process,
    node: scope.graph.node(elementId),
    isInFrame: scope.kind === 'frame',
    processOf: (id) => step.context.calls?.get(scope.deploymentId, id),
    owner: () => placeOfOwner(scope),
    caller: () => placeOfOwner(processScopeOf(scope)),
  };
}

/**
 * Takes out of this turn's replies the earlier requests that a branch beside them may still answer (R2). That is decided only
 * when all tokens wait, because the replying branch may have won a race and ended the others.
 */
export function addressReplies(step: Step): void {
  const replies = [...step.effects.entries()].flatMap(([index, effect]) =>
    effect.kind === 'reply' && step.records?.undone.has(effect) !== true ? { index, effect } : [],
  );
  for (const [number, { index, effect }] of replies.entries()) {
    const { requestIds: all } = effect;
    if (all === undefined) continue;
    const isBeside = (ids: readonly string[], id: string): boolean =>
      ids.includes(id) && !ids.includes(all.at(-1) ?? id);
    const hasOwnReply = (id: string): boolean =>
      replies.slice(number + 1).some((later) => later.effect.requestIds?.at(-1) === id) ||
      [...step.tokens.values()].some(
        (token) =>
          !token.childScopes?.size &&
          isBeside(requestsOf(token), id) &&
          leadsToReply(placeOf(step, token), false),
      );
    const requestIds = all.filter((id, at) => at === all.length - 1 || !hasOwnReply(id));
    step.effects[index] = { ...effect, requestIds };
    for (const token of step.tokens.values()) forgetRequests(token, requestIds);
  }
}
