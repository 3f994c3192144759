/**
 * Puts new tokens at elements anywhere in a process.
 *
 * - A token begins as if it had come over a sequence flow.
 * - A sub-process around such elements is entered once, with its input mappings and events, but not at its start event.
 */
import {
  isEventSubProcess,
  isActivity,
  type FlowNode,
  type SubProcess,
} from '../../../definitions/model/model.ts';
import { withoutPaths } from '../calls/start-paths.ts';
import { noteSkippedWork } from '../compensation/unknown-drops.ts';
import { takeInputs } from '../data/data-mappings.ts';
import { ElementFailure } from '../state/element-failure.ts';
import type { Graph } from '../state/graph.ts';
import type { LiveScope } from '../state/live-state.ts';
import { Placement } from '../state/placement.ts';
import type { Position } from '../state/position.ts';
import type { Step } from '../state/step.ts';
import { armNewScope } from './event-waits.ts';
import { openEventSubProcess } from './interrupt.ts';
import { hasOnlyEventSubProcesses } from './token-flow.ts';

/** Starts a new process scope at the given elements instead of at its start event. @throws ElementFailure */
export function beginProcessAt(step: Step, scope: LiveScope, given: Position): void {
  const { graph } = scope;
  const position = withoutPaths(step, scope, given);
  for (const id of position.calls?.keys() ?? []) {
    const node = graph.process.nodes.get(id);
    if (node?.kind !== 'callActivity' || !position.elementIds.includes(id))
      refuse(`${JSON.stringify(id)} is not a call activity among the elements to begin at`);
    if (node.loop !== null) refuse(`the call activity ${id} is a loop, so its process cannot be placed`);
  }
  if (position.timers !== undefined) (step.placement ??= new Placement()).setTimers(scope, position.timers);
  beginScopeAt(step, scope, position);
  noteSkippedWork(step, scope, position.elementIds);
}

/** Puts tokens at the given elements of a newly opened scope, and arms its event sub-processes. @throws ElementFailure */
export function beginScopeAt(step: Step, scope: LiveScope, position: Position): void {
  placeTokens(step, scope, position);
  armScope(step, scope);
}

/** Creates a token for each of the given elements, which may be at any depth inside the scope. @throws ElementFailure */
export function placeTokens(step: Step, scope: LiveScope, { elementIds, calls }: Position): void {
  const { graph } = scope;
  const scopeId = scope.kind === 'called' ? graph.process.id : scope.elementId;
  const placement = (step.placement ??= new Placement());
  const nested = new Map<FlowNode, string[]>();
  const own: string[] = [];
  const takenIds: string[] = [];
  for (const id of elementIds) {
    const target = targetOf(graph, id);
    const child = childAround(graph, scopeId, target);
    takenIds.push(child.id);
    if (child === target) own.push(id);
    else nested.set(child, [...(nested.get(child) ?? []), id]);
  }
  // Tokens that name their flow come first, so that the others take the remaining flows of a join.
  for (const flow of own.flatMap((id) => graph.process.flows.get(id) ?? []))
    step.newToken(scope, flow.targetId, 'entering', flow.id);
  for (const node of own.flatMap((id) => graph.process.nodes.get(id) ?? [])) {
    const phase = isLinkTarget(node) ? 'completing' : 'entering';
    const token = step.newToken(scope, node.id, phase, arrivalFlow(scope, node, takenIds));
    const called = calls?.get(node.id);
    if (called !== undefined) placement.putInside(token, called);
  }
  for (const [node, ids] of nested) {
    const inside = { elementIds: ids, ...(calls && { calls }) };
    if (isEventSubProcess(node)) beginEventSubProcess(step, scope, node, inside);
    else placement.putInside(step.newToken(scope, node.id, 'entering', null), inside);
  }
}

/** Whether the node is a link catch event. A token there waits for nothing and continues at once. */
export function isLinkTarget(node: FlowNode): boolean {
  return node.kind === 'intermediateCatchEvent' && node.triggers.some(({ kind }) => kind === 'link');
}

/** Explains why no token can reach the node over a sequence flow, or returns null if a token can. */
export function unreachableReason(node: FlowNode): string | null {
  if (node.kind === 'boundaryEvent') return 'a boundary event, where only its own event leads';
  if (node.kind === 'startEvent') return 'a start event, where only a new scope begins';
  if (isEventSubProcess(node)) return 'an event sub-process, where only its start event leads';
  if (isActivity(node) && node.isForCompensation)
    return 'a compensation handler, which only compensation runs';
  return null;
}

function targetOf({ process }: Graph, id: string): FlowNode {
  const node = process.nodes.get(process.flows.get(id)?.targetId ?? id);
  if (node === undefined) refuse(`the process ${process.id} has no element ${JSON.stringify(id)}`);
  const parent = process.nodes.get(node.parentId);
  const isPlainStart = node.kind === 'startEvent' && (parent === undefined || !isEventSubProcess(parent));
  const flaw = isPlainStart ? null : unreachableReason(node);
  return flaw === null ? node : refuse(`a token cannot be put at ${id}: it is ${flaw}`);
}

/** The node directly in the scope that is the target, or contains it. */
function childAround({ process }: Graph, scopeId: string, target: FlowNode): FlowNode {
  let node = target;
  while (node.parentId !== scopeId) {
    const parent = process.nodes.get(node.parentId);
    if (parent?.kind !== 'subProcess') refuse(`${target.id} is not inside ${scopeId}`);
    if (parent.loop !== null)
      refuse(
        `${target.id} is inside the loop ${parent.id}: begin at ${parent.id}, with the items that are left`,
      );
    if (parent.isForCompensation) refuse(`${target.id} is inside the compensation handler ${parent.id}`);
    node = parent;
  }
  return node;
}

/** Chooses the flow over which a placed token arrives. At a join it is an empty flow, if possible one that no other token can reach. */
function arrivalFlow({ graph, tokens }: LiveScope, node: FlowNode, others: readonly string[]): string | null {
  if (node.incoming.length < 2 || !node.kind.endsWith('Gateway')) return node.incoming[0] ?? null;
  const reach = graph.reachOf(node.id);
  const otherIds = [...others, ...[...tokens].map(({ elementId }) => elementId)].filter(
    (id) => id !== node.id,
  );
  const taken = new Set([...tokens].map(({ arrivedByFlowId }) => arrivedByFlowId));
  const empty = node.incoming.filter((id) => !taken.has(id));
  const unreached = empty.find((flowId) => !otherIds.some((id) => reach.get(id)?.has(flowId) === true));
  return unreached ?? empty[0] ?? node.incoming[0] ?? null;
}

/** Starts an event sub-process at the given elements. It maps the inputs itself, because the start event is skipped. */
function beginEventSubProcess(step: Step, scope: LiveScope, node: SubProcess, position: Position): void {
  const inside = openEventSubProcess(step, scope, node);
  placeTokens(step, inside, position);
  const [first] = inside.tokens;
  if (first !== undefined && inside.graph.rules.mapsEventSubProcessInputs) takeInputs(step, first, node);
  armScope(step, inside);
}

/** Arms the scope's event sub-processes, unless only event sub-processes are running in it (see `endToken`). */
function armScope(step: Step, scope: LiveScope): void {
  if (hasOnlyEventSubProcesses(scope)) return;
  const firstIds = [...scope.tokens].map(({ elementId }) => elementId);
  armNewScope(step, scope, firstIds);
}

export function refuse(message: string): never {
  throw new ElementFailure('SUTRA.CORE.POSITION_INVALID', message);
}
