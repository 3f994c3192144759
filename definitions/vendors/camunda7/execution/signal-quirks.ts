/** Finds the signals whose effect in Camunda 7 depends on chance, or is lost. See quirks.ts. */
import { shown } from '../../../data/xml/shown.ts';
import type { DepthFirstModel } from '../../../model/depth-first.ts';
import type { FlowNode, ProcessDefinition } from '../../../model/model.ts';
import { successorsOf } from '../../../model/paths.ts';
import { writtenIdOf } from '../../zeebe/listener-scope.ts';
import { catches, eventsAround, handlersBeside, interrupts, nodesOf } from './surroundings.ts';

/** Camunda 7 keeps the subscriptions to a signal in a hash set. Source: EventSubscriptionManager. */
export function unorderedSignal(
  node: FlowNode,
  process: ProcessDefinition,
  _: DepthFirstModel,
  file: readonly ProcessDefinition[],
): string | null {
  if (!catches(node, 'signal')) return null;
  const steps = stepsAfter(process, node);
  const holder = node.kind === 'boundaryEvent' ? process.nodes.get(node.attachedToId) : node;
  for (const [outer, owner] of [[holder ?? node, process] as const, ...callsInto(process, file)]) {
    const rival = eventsAround(owner, outer).find(
      (other) =>
        other !== node &&
        signalOf(other) === signalOf(node) &&
        (interrupts(other) || (steps.some(actsAtOnce) && stepsAfter(owner, other).some(actsAtOnce))),
    );
    if (rival === undefined) continue;
    const paths = listed([...steps, ...stepsAfter(owner, rival)]);
    return `and ${shown(rival.id)} wait for the same signal, and get it in a fixed order; Camunda 7 takes the paths to ${paths} in any order`;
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

/** The first activities or events after the node, past any gateways. */
function stepsAfter(process: ProcessDefinition, node: FlowNode): readonly FlowNode[] {
  const reached = new Set(nodesOf(process, successorsOf(process, node)));
  for (const each of reached) {
    if (each.kind.endsWith('Gateway'))
      for (const next of nodesOf(process, successorsOf(process, each))) reached.add(next);
  }
  return [...reached].filter(({ kind }) => !kind.endsWith('Gateway'));
}

/** Whether the node can change variables or end a scope without a wait. */
function actsAtOnce(node: FlowNode): boolean {
  return (
    node.kind === 'scriptTask' ||
    node.kind === 'endEvent' ||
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
  return nodes.map(({ id }) => shown(writtenIdOf(id))).join(' and ') || 'the end';
}
