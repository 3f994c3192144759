/** Continues a token or a scope when the event that it waits for has occurred. */
import { InvariantError } from '../../../base/invariant-error.ts';
import { isContext, type Value, type Context } from '../../../definitions/data/values/value.ts';
import type { CatchDefinition, FlowNode, SourceDefinition } from '../../../definitions/model/model.ts';
import { staysOpen } from '../../../definitions/model/paths.ts';
import { sourceOf } from '../data/correlation.ts';
import { holdPayload } from '../data/ordered-mappings.ts';
import { assign, assignAll, define } from '../data/scope-variables.ts';
import { takeAnswer } from '../data/take-answer.ts';
import { resultIn } from '../data/task-variables.ts';
import { assignOnArrival } from '../depth-first/inline-work.ts';
import { withoutLocals } from '../local-variables.ts';
import type { LiveScope, LiveToken } from '../state/live-state.ts';
import { requestsOf } from '../state/open-requests.ts';
import type { Wait, WaitOf } from '../state/snapshot.ts';
import type { Step } from '../state/step.ts';
import type { InboundMessage } from '../state/stimulus.ts';
import { awaitLaterTimes } from '../timers/later-times.ts';
import { noteFlow } from './coverage.ts';
import { waitForEvent, type CatchEvent } from './event-waits.ts';
import { triggerBoundaryEvent, triggerEventSubProcess } from './interrupt.ts';
import { isExclusiveRun, isHandlerRun, takeRequest } from './replies.ts';

/** A message has come for the wait: its payload goes where the node says, and the token carries on. */
export function messageOccurs(
  step: Step,
  wait: WaitOf<'message' | 'call'>,
  message: InboundMessage,
  key: string | null,
): void {
  const holder = step.holderOf(wait);
  const node = nodeOf(holder, wait);
  if (wait.kind === 'call') {
    if ('tokens' in holder || (node.kind !== 'serviceTask' && node.kind !== 'businessRuleTask')) {
      throw new InvariantError(`a ${node.kind} makes no call`);
    }
    // If the response was matched by an alias and not by the request's key, the request is still open and must be withdrawn.
    if (wait.idempotencyKey !== key) step.withdrawWait(wait);
    else step.satisfyWait(wait);
    step.complete(holder);
    takeRequest(step, holder, message);
    holder.callKey = wait.idempotencyKey;
    holder.message = resultIn(holder.scope, message);
    takeAnswer(step, holder, node, withoutLocals(wait, holder.message.scoped?.variables ?? message.payload));
    return;
  }
  const source = requireSource(node, wait);
  const payload = source.mergesPayload ? afterSettingInputs(holder, message.payload) : message.payload;
  // The handler of a message does not continue the paths that it interrupts, and a non-interrupting one begins a path of its own.
  const earlier = staysOpen(node) ? [] : requestsOf('tokens' in holder ? holder.owner : holder);
  const token = occur(step, wait, holder, node);
  if (token !== null) takeRequest(step, token, message, earlier);
  else if (!('tokens' in holder)) takeRequest(step, holder, message);
  const isHeld = token !== null && source.mergesPayload && holdPayload(token, message.payload);
  const hasOwnCopy =
    token !== null && node.kind === 'startEvent' && !source.mergesPayload && isHandlerRun(token.scope);
  // An exclusive run has only its own copy, because a step beside it may use the same name.
  const isOnlyOwn = hasOwnCopy && isExclusiveRun(token.scope);
  if (token === null) assignAll(holderScope(holder).scope, variablesOf(source, payload));
  else if (!isHeld && !isOnlyOwn) assignOnArrival(step, token, variablesOf(source, payload));
  if (token === null) return;
  token.message = message;
  // The next message overwrites the outer variable, perhaps while this run still needs its own.
  if (hasOwnCopy) define(token.scope, source.variable, payload);
}

/** Triggers a timer event that is due. The timeouts and retries of calls are handled elsewhere. BPMN 2.0.2 §13.5.1, §10.5.5. */
export function timerOccurs(step: Step, wait: WaitOf<'timer'>): void {
  const holder = step.holderOf(wait);
  const node = nodeOf(holder, wait);
  step.satisfyWait(wait);
  step.firedDueAtMs = Math.max(wait.dueAtMs, wait.computedMs ?? -Infinity);
  if (staysOpen(node) && !isParallelMultiple(node)) awaitLaterTimes(step, wait);
  occur(step, wait, holder, node);
}

export function signalOccurs(step: Step, wait: WaitOf<'signal'>, payload: Value): void {
  const holder = step.holderOf(wait);
  const node = nodeOf(holder, wait);
  const trigger = 'triggers' in node ? node.triggers[wait.trigger ?? 0] : undefined;
  const rest = afterSettingInputs(holder, payload);
  const token = occur(step, wait, holder, node);
  if (trigger?.kind === 'signal') takePayload(token ?? holderScope(holder), trigger, rest);
}

/** Stores a signal's payload in the event's variable. Without one, a context's entries become variables, and other values are dropped. */
export function takePayload(
  taker: LiveToken | { readonly scope: LiveScope },
  { variable }: Extract<CatchDefinition, { kind: 'signal' }>,
  payload: Value,
): void {
  if (variable !== null) assign(taker.scope, variable, payload);
  else if ('elementId' in taker && holdPayload(taker, payload)) return;
  else if (isContext(payload)) assignAll(taker.scope, payload);
}

export function conditionOccurs(step: Step, wait: WaitOf<'condition'>): void {
  const holder = step.holderOf(wait);
  occur(step, wait, holder, nodeOf(holder, wait));
}

/**
 * One trigger of a node has occurred. With a parallel multiple event that waits for others too, nothing
 * happens yet; otherwise the node continues.
 * @returns the token that continues, or null when none does yet
 */
function occur(step: Step, wait: Wait, holder: LiveToken | LiveScope, node: FlowNode): LiveToken | null {
  if (isParallelMultiple(node)) {
    if (step.waits.has(wait.id)) step.satisfyWait(wait);
    if (holder.waits.some(({ elementId }) => elementId === node.id)) return null;
    const token = continueAtEvent(step, holder, node);
    // A non-interrupting event waits for all its triggers again.
    if (staysOpen(node)) waitForEvent(step, holder, node);
    return token;
  }
  if (!staysOpen(node) && step.waits.has(wait.id)) step.satisfyWait(wait);
  return continueAtEvent(step, holder, node);
}

/**
 * Continues after an event has occurred: at the boundary event, in the event sub-process, at the token's own node, or at the
 * event after an event-based gateway, whose other waits are withdrawn (BPMN 2.0.2 §13.4.4).
 */
function continueAtEvent(step: Step, holder: LiveToken | LiveScope, node: FlowNode): LiveToken {
  if ('tokens' in holder) {
    const handler = handlerOf(holder, node);
    return triggerEventSubProcess(step, holder, handler);
  }
  if (node.kind === 'boundaryEvent') return triggerBoundaryEvent(step, holder, node);
  if (node.id === holder.elementId) {
    step.complete(holder);
    return holder;
  }
  const flow = holder.scope.graph
    .facts(holder.elementId)
    .outgoing.find((candidate) => candidate.targetId === node.id);
  if (flow === undefined) throw new InvariantError(`no flow leads from ${holder.elementId} to ${node.id}`);
  step.historyIn(holder.scope, 'flowTaken', holder.elementId, { flowId: flow.id });
  noteFlow(step, holder.scope, flow.id);
  step.historyIn(holder.scope, 'entered', node.id);
  step.withdrawWaits(holder);
  step.moveToken(holder, node.id, flow.id, 'completing');
  return holder;
}

function handlerOf(scope: LiveScope, node: FlowNode): Parameters<typeof triggerEventSubProcess>[2] {
  const subProcess = scope.graph.node(node.parentId);
  if (node.kind !== 'startEvent' || subProcess.kind !== 'subProcess') {
    throw new InvariantError(`${node.id} begins no event sub-process`);
  }
  return { subProcess, start: node };
}

function nodeOf(holder: LiveToken | LiveScope, { elementId }: Wait): FlowNode {
  return ('tokens' in holder ? holder : holder.scope).graph.node(elementId);
}

function isParallelMultiple(node: FlowNode): node is CatchEvent {
  return isCatchEvent(node) && node.isParallelMultiple;
}

function isCatchEvent(node: FlowNode): node is CatchEvent {
  return 'triggers' in node;
}

/** A message's payload goes to this scope when no token continues yet. */
function holderScope(holder: LiveToken | LiveScope): { readonly scope: LiveScope } {
  return 'tokens' in holder ? { scope: holder } : holder;
}

/** Returns the `q:source` of a message wait, which names the channel and the variable for the payload. */
function requireSource(node: FlowNode, wait: Wait): SourceDefinition {
  const source = sourceOf(node, wait.trigger);
  if (source === null) throw new InvariantError(`${node.id} waits for no message`);
  return source;
}

function variablesOf({ variable, mergesPayload }: SourceDefinition, payload: Value): Context {
  return mergesPayload && isContext(payload) ? payload : { [variable]: payload };
}

/** Writes the entries of a boundary event's payload that match the activity's input variables, and returns the other entries. */
function afterSettingInputs(holder: LiveToken | LiveScope, payload: Value): Value {
  if ('tokens' in holder || !holder.scope.graph.rules.payloadSetsInputs || !isContext(payload))
    return payload;
  const [frame] = holder.childScopes ?? [];
  if (frame?.kind !== 'frame' || frame.index !== undefined) return payload;
  const entries = Object.entries(payload);
  for (const [name, value] of entries) if (Object.hasOwn(frame.variables, name)) define(frame, name, value);
  return Object.fromEntries(entries.filter(([name]) => !Object.hasOwn(frame.variables, name)));
}
