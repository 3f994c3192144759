/** Converts a sub-process's boundary events to handlers, and finds where the flow continues after them. */
import type { NodeDraft } from '../../../bpmn/graph.ts';
import type { Handler, TryStep } from '../../flow.ts';
import {
  END,
  isInterrupting,
  type Next,
  sortedHandlers,
  type ConvertedPath,
  withoutLastEnd,
  withoutPathEnd,
} from './branches.ts';
import { boundaryProblem } from './event-handlers.ts';
import type { HandlerHead } from './events.ts';
import type { PathWalk, ConvertedNode } from './splits.ts';

export function readSubProcess(paths: PathWalk, node: NodeDraft): ConvertedNode {
  const step = paths.nodes.parts.get(node.id) ?? null;
  if (step === null) paths.fail();
  const after = paths.after(node);
  const branches: ConvertedPath[] = [];
  const handlers: Handler[] = step?.verb === 'try' ? [...step.handlers] : [];
  const heads = [...handlers, ...node.boundaryEventIds.map((id) => paths.nodes.handlers.get(id))];
  const hasMessageHandler = heads.some((head) => head?.kind === 'message');
  let compensation: TryStep['compensation'] = null;
  for (const id of node.boundaryEventIds) {
    paths.take(id);
    const { nodes, associated } = paths.source.graph;
    const event = nodes.get(id);
    if (event === undefined) continue;
    if (paths.nodes.compensations.has(id)) {
      compensation = paths.nodes.compensations.get(id) ?? null;
      associated.get(id)?.forEach((handler) => paths.take(handler));
      continue;
    }
    const handlerPath = paths.ended(paths.walk(paths.after(event)));
    const head = paths.nodes.handlers.get(id) ?? null;
    if (head === null) continue;
    const problem = boundaryProblem(head, hasMessageHandler);
    if (problem !== null) paths.refuse(event, problem);
    handlers.push(handlerOf(paths, event, head, handlerPath));
    if (isInterrupting(head)) branches.push(handlerPath);
  }
  if (!hasMessageHandler && step?.verb === 'try' && step.handlers.length > 0) {
    paths.refuse(
      node,
      'has an exclusive timer, which a flow has only beside a message handler; make it a boundary event',
    );
  }
  const mayEnd = branches.some((branch) => branch.mayEnd);
  if (step?.verb !== 'try') return { step, next: after, mayEnd };
  return {
    step: { ...step, handlers: sortedHandlers(handlers), compensation },
    next: nextAfterHandlers(paths, node, after, branches),
    mayEnd,
  };
}

/** Finds where a sub-process with handlers continues. Its handlers must come back at the same place. */
function nextAfterHandlers(
  paths: PathWalk,
  node: NodeDraft,
  after: Next,
  handlers: readonly ConvertedPath[],
): Next {
  const [first] = handlers.flatMap(({ open }) => open ?? []);
  if (first === undefined) return after;
  const own = paths.openOf(after);
  if (own === null || own.merge !== first.merge) {
    paths.refuse(
      node,
      'has a boundary event whose path does not come back right behind it; let the path end, or lead it to where the sub-process goes on',
    );
    return END;
  }
  return paths.findJoin(node, [{ open: own, mayEnd: false }, ...handlers], 'choice');
}

function handlerOf(
  paths: PathWalk,
  event: NodeDraft,
  head: HandlerHead,
  { steps, open }: ConvertedPath,
): Handler {
  if (isInterrupting(head)) return { ...head, steps };
  if (open !== null) {
    paths.refuse(event, 'does not interrupt, and its path comes back; let it end in an end event of its own');
  }
  return { ...head, steps: withoutPathEnd(withoutLastEnd(steps, 0)) };
}
