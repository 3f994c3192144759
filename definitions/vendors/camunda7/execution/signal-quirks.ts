/** Finds the signals whose effect in Camunda 7 depends on chance, or is lost. See quirks.ts. */
import { getOrAdd } from '../../../../base/get-or-add.ts';
import { shown } from '../../../data/xml/shown.ts';
import type { ElementMarks } from '../../../model/element-marks.ts';
import type { FlowNode, ProcessDefinition } from '../../../model/model.ts';
import { nodesOf, successorsOf, upstreamOf } from '../../../model/paths.ts';
import { writtenIdOf } from '../../zeebe/listener-scope.ts';
import {
  branchesOf,
  catches,
  eventsAround,
  handlerIdOf,
  handlersBeside,
  interrupts,
  isFork,
  isParallelLoop,
  throws,
  withAncestors,
  withDescendants,
} from './surroundings.ts';

const MAX_LISTED_STEPS = 8;
/** Keeps the search cheap in a large model with many signal events. */
const MAX_FOLLOWED_NODES = 100;
const stepsByNode = new WeakMap<FlowNode, readonly FlowNode[]>();

/** Camunda 7 keeps the subscriptions to a signal in a hash set. Source: EventSubscriptionManager. */
export function unorderedSignal(
  node: FlowNode,
  process: ProcessDefinition,
  _: ElementMarks,
  file: { readonly processes: readonly ProcessDefinition[] },
): string | null {
  if (!catches(node, 'signal')) return null;
  const steps = stepsAfter(process, node);
  const actsOrEnds = (step: FlowNode): boolean => actsAtOnce(step) || step.kind === 'endEvent';
  const holder = node.kind === 'boundaryEvent' ? process.nodes.get(node.attachedToId) : node;
  for (const [outer, owner] of [[holder ?? node, process] as const, ...callsInto(process, file.processes)]) {
    const ownStarts = withAncestors(owner, outer).flatMap((each) =>
      each.kind === 'subProcess' && each.variant.kind === 'event' ? each.variant.startEventId : [],
    );
    const endsScopeOf = (start: FlowNode): boolean =>
      start.kind === 'startEvent' &&
      steps.some(
        ({ kind, parentId }) =>
          kind === 'endEvent' &&
          [start.parentId, owner.nodes.get(start.parentId)?.parentId].includes(parentId),
      );
    const rival = [
      ...eventsAround(owner, outer),
      ...nodesOf(owner, ownStarts).filter((start) => !interrupts(start)),
    ].find(
      (other) =>
        other !== node &&
        signalOf(other) === signalOf(node) &&
        (interrupts(other) ||
          endsScopeOf(other) ||
          (steps.some(actsOrEnds) && stepsAfter(owner, other).some(actsOrEnds))),
    );
    if (rival === undefined) continue;
    const paths = `${listed(steps)} and to ${listed(stepsAfter(owner, rival))}`;
    return `and ${shown(rival.id)} wait for the same signal, and get it in a fixed order; Camunda 7 takes the paths to ${paths} in any order`;
  }
  return null;
}

/** Warns at a fork or a parallel loop if one signal sets off work on several of its paths. */
export function signalToParallelPaths(node: FlowNode, process: ProcessDefinition): string | null {
  const paths = isParallelLoop(node) ? [[node], [node]] : isFork(node) ? branchesOf(process, node) : [];
  const earlier = new Map<string | undefined, readonly FlowNode[]>();
  for (const path of paths) {
    const inside = new Set(path.flatMap((each) => withDescendants(process, each)));
    const catchers = [...inside]
      .filter((each) => catches(each, 'signal'))
      .map((event) => ({
        name: signalOf(event),
        work: stepsAfter(process, event).filter((step) => inside.has(step) && actsAtOnce(step)),
      }))
      .filter(({ work }) => work.length > 0);
    for (const { name, work } of catchers) {
      const other = earlier.get(name);
      if (other !== undefined)
        return `has parallel paths that get the same signal in a fixed order; Camunda 7 takes the paths to ${listed([...other, ...work])} in any order`;
    }
    for (const { name, work } of catchers) earlier.set(name, work);
  }
  return null;
}

/** In Camunda 7 the throwing token goes on although an event sub-process has taken its place, and so leaves the scope. */
export function signalToOwnScope(node: FlowNode, process: ProcessDefinition): string | null {
  const name = node.kind === 'intermediateThrowEvent' ? signalOf(node) : undefined;
  if (name === undefined) return null;
  const start = handlersBeside(process, node).find((event) => interrupts(event) && signalOf(event) === name);
  if (start === undefined) return null;
  return `interrupts its own scope, which goes on at ${listed(stepsAfter(process, start))}; Camunda 7 can end the scope without running that event sub-process`;
}

function signalOf(node: FlowNode): string | undefined {
  const events =
    'triggers' in node ? node.triggers : node.kind === 'intermediateThrowEvent' ? node.results : [];
  return events.find((event) => event.kind === 'signal')?.name;
}

/** The activities and events that run after the node, up to and including the first that wait. */
function stepsAfter(process: ProcessDefinition, node: FlowNode): readonly FlowNode[] {
  return getOrAdd(stepsByNode, node, () => {
    const reached = new Set(nodesOf(process, successorsOf(process, node)));
    for (const each of reached) {
      if (reached.size > MAX_FOLLOWED_NODES) break;
      for (const next of nodesOf(process, idsWithoutWait(process, each))) reached.add(next);
    }
    const steps = [...reached].filter(({ kind }) => !/Gateway$|^startEvent$/.test(kind));
    const thrower = steps.find((each) => throws(each, 'compensation'));
    const undone = thrower === undefined ? [] : nodesOf(process, [...upstreamOf(process, thrower.id)]);
    const handlerIds = undone.flatMap((each) => handlerIdOf(process, each) ?? []);
    return [...steps, ...nodesOf(process, handlerIds)];
  });
}

/** The ids of the nodes that can begin right after this one has begun. */
function idsWithoutWait(process: ProcessDefinition, node: FlowNode): readonly string[] {
  if (node.kind === 'subProcess')
    return node.children.filter((id) => process.nodes.get(id)?.kind === 'startEvent');
  if (!actsAtOnce(node) && !/Gateway$|^(?:start|end|intermediateThrow)Event$/.test(node.kind)) return [];
  const left =
    node.outgoing.length === 0 && node.kind !== 'intermediateThrowEvent'
      ? process.nodes.get(node.parentId)
      : node;
  return successorsOf(process, left ?? node);
}

/** Whether the node can change variables or interrupt a scope without a wait. */
function actsAtOnce(node: FlowNode): boolean {
  return (
    node.kind === 'scriptTask' ||
    throws(node, 'terminate', 'error', 'escalation', 'cancel') ||
    (node.kind === 'serviceTask' && node.job?.code !== undefined)
  );
}

/** Yields each call activity of the file that leads to the process, directly or through other calls, with its own process. */
function* callsInto(
  { id }: ProcessDefinition,
  file: readonly ProcessDefinition[],
): Iterable<readonly [FlowNode, ProcessDefinition]> {
  const calls = file.flatMap((caller) =>
    [...caller.nodes.values()]
      .filter((node) => node.kind === 'callActivity')
      .map((call) => [call, caller] as const),
  );
  const calledIds = new Set([id]);
  for (const calledId of calledIds) {
    for (const [call, caller] of calls) {
      if (call.called.kind !== 'process' || call.called.processId !== calledId) continue;
      calledIds.add(caller.id);
      yield [call, caller];
    }
  }
}

function listed(nodes: readonly FlowNode[]): string {
  const ids = [...new Set(nodes.map(({ id }) => shown(writtenIdOf(id))))];
  return ids.slice(0, MAX_LISTED_STEPS).join(', ') || 'the end';
}
