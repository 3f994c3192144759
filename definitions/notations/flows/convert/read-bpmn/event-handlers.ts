/** Converts the events of a block that has message handlers. Its continuing handlers are exclusive event sub-processes. */
import type { NodeDraft } from '../../../bpmn/graph.ts';
import { label, qChild } from '../../../bpmn/read/context.ts';
import { isInterrupting } from './branches.ts';
import { readHandler, type HandlerHead } from './events.ts';
import { type BpmnSource, refuse } from './source.ts';

const EXCLUSIVE = 'an event sub-process that does not interrupt and has q:exclusive';

/** Converts the start of an event sub-process. Returns null after reporting that a flow has no such handler. */
export function readInnerHandler(source: BpmnSource, draft: NodeDraft, start: NodeDraft): HandlerHead | null {
  const { element } = draft;
  const isOfProcess = draft.parentId === source.graph.processId;
  const isExclusive = qChild(element, 'exclusive') !== null;
  const hasMessage = [start.element, ...start.element.children].some(
    (each) => qChild(each, 'source') !== null,
  );
  const unsupported = `${label(element)} is begun by an event; make it a boundary event of a sub-process around what it watches`;
  if (!hasMessage && (!isExclusive || isOfProcess)) return refuse(source, element, unsupported);
  const head = readHandler(source, start);
  if (head === null) return null;
  if (head.kind !== 'message' && head.kind !== 'timeout') return refuse(source, element, unsupported);
  if (isInterrupting(head)) return isOfProcess ? head : refuse(source, element, unsupported);
  const message = `the runs of ${label(element)} may overlap, but a flow runs one handler at a time; give it q:exclusive`;
  return isExclusive ? head : refuse(source, element, message);
}

/** Says why a flow would run the boundary event in another way, or returns null if it would not. */
export function boundaryProblem(head: HandlerHead, hasMessageHandler: boolean): string | null {
  if (isInterrupting(head)) return null;
  if (head.kind === 'message')
    return `takes a message beside its sub-process; move it inside, as ${EXCLUSIVE}`;
  if (head.kind !== 'timeout' || !hasMessageHandler) return null;
  return `is a timer beside a sub-process that has message handlers; move it inside, as ${EXCLUSIVE}`;
}
