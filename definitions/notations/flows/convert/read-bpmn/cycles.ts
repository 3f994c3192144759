/** Detects cycles of sequence flows, which a list of steps cannot express. */
import { shown } from '../../../../data/xml/shown.ts';
import { label } from '../../../bpmn/read/context.ts';
import { type BpmnSource, refuse } from './source.ts';

interface Visit {
  readonly id: string;
  readonly successors: readonly string[];
  at: number;
}

/** Reports each node that closes a cycle, and returns whether there is one. It is iterative, as a path can be very long. */
export function refuseCycles(source: BpmnSource, children: readonly string[]): boolean {
  const states = new Map<string, 'open' | 'done'>();
  const stack: Visit[] = [];
  const enter = (id: string): void => {
    states.set(id, 'open');
    stack.push({ id, successors: successorsOf(source, id), at: 0 });
  };
  let isFound = false;
  for (const id of children) {
    if (!states.has(id)) enter(id);
    for (let top = stack.at(-1); top !== undefined; top = stack.at(-1)) {
      const to = top.successors[top.at];
      top.at += 1;
      if (to === undefined) {
        states.set(top.id, 'done');
        stack.pop();
      } else if (states.get(to) === 'open') {
        isFound = true;
        refuseWay(source, top.id, to);
      } else if (!states.has(to)) {
        enter(to);
      }
    }
  }
  return isFound;
}

/** The boundary events of an activity count among its successors. */
function successorsOf({ graph }: BpmnSource, id: string): readonly string[] {
  const node = graph.nodes.get(id);
  if (node === undefined) return [];
  const targets = node.outgoing.flatMap((flowId) => graph.flows.get(flowId)?.targetId ?? []);
  return [...targets, ...node.boundaryEventIds];
}

function refuseWay(source: BpmnSource, from: string, to: string): void {
  const node = source.graph.nodes.get(from);
  if (node === undefined) return;
  const message = `${label(node.element)} leads back to ${shown(to)}, and steps only go on; put what is repeated into a sub-process with standardLoopCharacteristics`;
  refuse(source, node.element, message);
}
