/** The first turn of an instance: its root scope, its variables, and where its tokens begin. */
import { InvariantError } from '../../base/invariant-error.ts';
import { memorySize } from '../../definitions/data/values/memory-size.ts';
import { isContext, mergeContext, setProperty, type Context } from '../../definitions/data/values/value.ts';
import {
  firstNodesOf,
  type CatchDefinition,
  type FlowNode,
  type ProcessDefinition,
  type StartEvent,
} from '../../definitions/model/model.ts';
import { startedByNamesOf } from '../../definitions/model/variables/started-by.ts';
import { refusal, run, type StimulusOf } from './apply-stimulus.ts';
import { checkedInputs, onlyInputs } from './calls/process-inputs.ts';
import { withoutPaths } from './calls/start-paths.ts';
import { evaluateAliases, registerAliases, registerBusinessKey, TIMER_ALIAS } from './data/aliases.ts';
import { auditMessage, messageFacts } from './data/audit.ts';
import { sourceOf } from './data/correlation.ts';
import { siteOf } from './data/evaluate.ts';
import { holdPayload, keepsPayload } from './data/ordered-mappings.ts';
import { assignAll } from './data/scope-variables.ts';
import { beginKeysByItem } from './keys/places.ts';
import { admitMessage } from './messages/admit-message.ts';
import { markedMessage, markSignal } from './secrets/arrivals.ts';
import { NO_MARKS } from './secrets/instance-marks.ts';
import { armNewScope } from './semantics/event-waits.ts';
import { takePayload } from './semantics/occurrences.ts';
import { beginProcessAt } from './semantics/place-tokens.ts';
import type { AdvanceResult } from './state/effect.ts';
import { ElementFailure } from './state/element-failure.ts';
import { graphOf } from './state/graph.ts';
import type { LiveToken } from './state/live-state.ts';
import type { Position } from './state/position.ts';
import type { AliasValue, Snapshot } from './state/snapshot.ts';
import { Step } from './state/step.ts';
import type { AdvanceContext } from './state/stimulus.ts';

/**
 * Creates the root scope with its variables and a token where the instance starts.
 * BPMN 2.0.2 §13.2, §13.5.1; §10.6.6 for an event-based gateway that instantiates.
 */
export function startInstance(
  process: ProcessDefinition,
  stimulus: StimulusOf<'start'>,
  context: AdvanceContext,
  pacedIds: Step['pacedIds'],
): AdvanceResult {
  const node = stimulus.startEventId === null ? null : process.nodes.get(stimulus.startEventId);
  if (node === undefined)
    throw new InvariantError(`${process.id} has no node ${stimulus.startEventId ?? ''}`);
  const step = new Step(process, context, unstarted(process, node, stimulus, context));
  beginKeysByItem(step.root);
  step.stimulus = stimulus;
  step.pacedIds = pacedIds;
  if (node !== null && stimulus.message !== null) {
    const admission = admitMessage(
      step.budget,
      step.root,
      sourceOf(node, stimulus.trigger),
      stimulus.message,
    );
    if (admission.kind === 'refused') return admission;
    assignAll(step.root, admission.variables);
  }
  step.history('started', node?.id ?? null, { processId: process.id });
  try {
    if (process.inputs !== undefined) admitInputs(step, node, stimulus);
    begin(step, process, node, stimulus);
  } catch (error) {
    // No token has run yet, so a failure, as in evaluating an alias, refuses the start and creates no instance.
    if (error instanceof ElementFailure) return refusal(error.code, error.message);
    throw error;
  }
  const result = run(step);
  return stimulus.position === undefined ? result : (positionRefusal(step, result) ?? result);
}

/** A start at given elements also brings the variables of the steps that it skips. @throws ElementFailure */
function admitInputs({ root, context }: Step, node: FlowNode | null, stimulus: StimulusOf<'start'>): void {
  const { process } = root.graph;
  const all = firstVariables(process, node, stimulus, []);
  const given = stimulus.position === undefined ? all : onlyInputs(process, all);
  assignAll(root, checkedInputs(process, given, context.channels));
}

/** Refuses a start at given elements if it fails, as a retry would not know them, or names a timer that was not armed. Else null. */
function positionRefusal(step: Step, result: AdvanceResult): AdvanceResult | null {
  const code = 'SUTRA.CORE.POSITION_INVALID';
  const failure = result.kind === 'advanced' ? result.snapshot.failure : null;
  if (failure?.code === code) return refusal(code, failure.message);
  if (failure !== null)
    return refusal(
      code,
      `the instance would fail at ${failure.elementId} with ${failure.code}: ${failure.message}`,
    );
  const [timerId] = step.placement?.unarmedTimerIds() ?? [];
  if (timerId === undefined) return null;
  return refusal(code, `${JSON.stringify(timerId)} is not a timer event that waits at these elements`);
}

/** Starts an instance at the given elements. It gets the aliases of its usual start event, so that messages can still find it. */
function beginAtPosition(
  step: Step,
  process: ProcessDefinition,
  given: Position,
  { skippedStart }: StimulusOf<'start'>,
): void {
  const { root } = step;
  const position = withoutPaths(step, root, given);
  const starts = process.children
    .map((id) => root.graph.node(id))
    .filter(({ kind }) => kind === 'startEvent');
  const isUsual = ({ id }: FlowNode): boolean => starts.length === 1 || process.start.includes(id);
  const keyed = skippedStart
    ? [root.graph.node(skippedStart.nodeId)]
    : starts.filter((node) => isUsual(node) || position.elementIds.includes(node.id));
  const message = skippedStart
    ? { payload: skippedStart.payload, headers: {}, event: {}, messageType: null }
    : null;
  for (const start of keyed) {
    const aliases = aliasesOf(start, skippedStart?.trigger ?? 0);
    const site = { ...siteOf(root, start.id), message };
    registerAliases(step, root, start.id, aliases, evaluateAliases(step, site, aliases));
  }
  registerBusinessKey(step);
  beginProcessAt(step, root, position);
}

function registerStartKey(step: Step, elementId: string, startKey: AliasValue | undefined): void {
  if (startKey === undefined) return;
  const definition = { name: startKey.name, isUnique: true, onConflict: 'reject' } as const;
  registerAliases(step, step.root, elementId, [definition], [startKey]);
}

function registerCount(step: Step, elementId: string, countedAs: AliasValue | undefined): void {
  if (countedAs === undefined) return;
  const definition = { name: countedAs.name, isUnique: false, onConflict: 'reject' } as const;
  registerAliases(step, step.root, elementId, [definition], [countedAs]);
}

function begin(
  step: Step,
  process: ProcessDefinition,
  node: FlowNode | null,
  stimulus: StimulusOf<'start'>,
): void {
  if (stimulus.position !== undefined) {
    registerStartKey(step, process.id, stimulus.startKey);
    registerCount(step, process.id, stimulus.countedAs);
    beginAtPosition(step, process, stimulus.position, stimulus);
    return;
  }
  if (node === null) {
    const firstIds = firstNodesOf(process);
    if (firstIds.length === 0) throw new InvariantError(`${process.id} does not begin by itself`);
    if (process.start.length === 0) registerBusinessKey(step);
    armNewScope(step, step.root, firstIds);
    for (const id of firstIds) {
      const token = step.newToken(step.root, id, 'entering', null);
      const start = process.nodes.get(id);
      if (start?.kind === 'startEvent' && start.triggers.length === 0) register(step, token, start, 0);
    }
    return;
  }
  const trigger = stimulus.trigger ?? 0;
  const token = beginAt(step, process, node);
  const message =
    stimulus.message && markedMessage(step.budget, step.root, sourceOf(node, trigger), stimulus.message);
  if (message !== null) {
    // Measuring the payload first caches its size, so the rest of the turn need not walk a large one again (large-value-memo.ts).
    memorySize(message.payload);
    const { messageType } = message;
    const channel = sourceOf(node, trigger)?.channel ?? null;
    const detail = { channel, messageType, ...messageFacts(step.root, message) };
    step.history('messageReceived', node.id, detail, auditMessage(step.root, node, message));
    token.message = message;
    if (sourceOf(node, trigger)?.mergesPayload === true) holdPayload(token, message.payload);
  }
  const event = triggerOf(node, trigger);
  if (event?.kind === 'signal') {
    markSignal(step.root, event.variable, stimulus.signal ?? null, stimulus.signalSecrets);
    takePayload(token, event, stimulus.signal ?? null);
  }
  registerStartKey(step, node.id, stimulus.startKey);
  if (event?.kind === 'timer' && event.skipsOverlap === true)
    registerStartKey(step, node.id, { name: TIMER_ALIAS, value: process.id });
  register(step, token, node, trigger);
  registerCount(step, node.id, stimulus.countedAs);
  armNewScope(step, step.root, [node.id]);
}

/** Creates the first token, at the event or receive task whose trigger started the instance. */
function beginAt(step: Step, process: ProcessDefinition, node: FlowNode): LiveToken {
  if (node.parentId === process.id) {
    if (node.kind === 'startEvent') return step.newToken(step.root, node.id, 'entering', null);
    if (node.kind === 'receiveTask' && node.instantiates) return enteredAt(step, node.id);
    const gateway = instantiatingGateway(process, node);
    if (gateway !== null) {
      const token = enteredAt(step, node.id);
      if (gateway.isParallel) waitForTheOthers(step, process, gateway.outgoing, node.id);
      return token;
    }
  }
  throw new InvariantError(`${node.id} starts no instance of the process ${process.id}`);
}

/** Creates a token that completes a catching node at once, because the node's event is the one that started the instance. */
function enteredAt(step: Step, nodeId: string): LiveToken {
  step.history('entered', nodeId);
  return step.newToken(step.root, nodeId, 'completing', null);
}

function instantiatingGateway(
  process: ProcessDefinition,
  { incoming }: FlowNode,
): Extract<FlowNode, { kind: 'eventBasedGateway' }> | null {
  for (const flowId of incoming) {
    const source = process.nodes.get(process.flows.get(flowId)?.sourceId ?? '');
    if (source?.kind === 'eventBasedGateway' && source.instantiates) return source;
  }
  return null;
}

/** After a parallel event-based gateway has started the instance, its other events are awaited too. BPMN 2.0.2 §10.6.6. */
function waitForTheOthers(
  step: Step,
  process: ProcessDefinition,
  flowIds: readonly string[],
  startedAtId: string,
): void {
  for (const flowId of flowIds) {
    const targetId = process.flows.get(flowId)?.targetId;
    if (targetId === undefined || targetId === startedAtId) continue;
    step.newToken(step.root, targetId, 'entering', flowId);
  }
}

function register(step: Step, token: LiveToken, node: FlowNode, trigger: number): void {
  const aliases = aliasesOf(node, trigger);
  registerAliases(step, token.scope, node.id, aliases, evaluateAliases(step, token, aliases));
}

function aliasesOf(node: FlowNode, trigger: number): StartEvent['aliases'] {
  const event = triggerOf(node, trigger);
  if (event?.kind === 'message') return event.aliases;
  if (node.kind === 'startEvent' || node.kind === 'receiveTask') return node.aliases;
  return [];
}

function triggerOf(node: FlowNode, trigger: number): CatchDefinition | undefined {
  return 'triggers' in node ? node.triggers[trigger] : undefined;
}

/** Builds an instance's initial variables: declared ones as null, overridden by the given ones, and then by the message's payload. */
function firstVariables(
  process: ProcessDefinition,
  node: FlowNode | null,
  { message, variables: given, trigger }: StimulusOf<'start'>,
  declaredNames: Iterable<string>,
): Context {
  const variables: Context = {};
  for (const name of declaredNames) setProperty(variables, name, null);
  for (const name of Object.keys(given)) setProperty(variables, name, given[name] ?? null);
  if (message === null) return variables;
  const source = node === null ? null : sourceOf(node, trigger);
  if (source?.mergesPayload === true && isContext(message.payload))
    return keepsPayload(process, node) ? variables : mergeContext(variables, message.payload);
  setProperty(variables, source?.variable ?? 'payload', message.payload);
  return variables;
}

/** Builds the snapshot of a new instance, with its root scope and variables but no token yet. */
function unstarted(
  process: ProcessDefinition,
  node: FlowNode | null,
  stimulus: StimulusOf<'start'>,
  context: AdvanceContext,
): Snapshot {
  const variables = firstVariables(process, node, stimulus, process.variables.keys());
  for (const name of startedByNamesOf(process)) setProperty(variables, name, stimulus.startedBy ?? null);
  const marks = stimulus.marks ?? (process.secrets && { ...NO_MARKS, names: process.secrets.names });
  return {
    formatVersion: 1,
    instanceId: context.instanceId,
    deploymentId: context.deploymentId,
    processId: process.id,
    status: 'running',
    nextSequence: 1,
    scopes: [{ id: 0, parentId: null, elementId: process.id, ownerTokenId: null, variables }],
    tokens: [],
    waits: [],
    aliases: [],
    replyTo: stimulus.replyTo,
    failure: null,
    ...(graphOf(process).mayOweUndo && { knowsDrops: true }),
    ...(marks && { marks }),
  };
}
