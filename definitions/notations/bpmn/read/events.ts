/** Reads BPMN events into the model. catch.ts reads their triggers, and throw.ts their results. */
import { attributeOf } from '../../../data/xml/document.ts';
import type {
  BoundaryEvent,
  EndEvent,
  IntermediateCatchEvent,
  IntermediateThrowEvent,
  NodeBase,
  StartEvent,
} from '../../../model/model.ts';
import type { BpmnCode } from '../codes.ts';
import type { GraphDraft, NodeDraft } from '../graph.ts';
import { readTriggers, type Triggers } from './catch.ts';
import { booleanOf, label, type ReadContext, withoutPrefix } from './context.ts';
import { readEventOutputs } from './data.ts';
import { readAliases, readReply, rejectQ } from './q.ts';
import { readRequest } from './request.ts';
import { readResults } from './throw.ts';

export function readStartEvent(
  context: ReadContext,
  draft: NodeDraft,
  base: NodeBase,
  graph: GraphDraft,
): StartEvent | null {
  const { element } = draft;
  const triggers = readTriggers(context, draft, graph);
  // `isInterrupting` is ignored except on the start event of an event sub-process. BPMN 2.0.2 §10.5.2.
  const isOfEventSubProcess = graph.nodes.get(draft.parentId)?.isEventSubProcess === true;
  const isMarkedInterrupting = booleanOf(context, element, 'isInterrupting', true);
  const isInterrupting = !isOfEventSubProcess || isMarkedInterrupting;
  if (triggers === null) {
    return null;
  }
  checkInterrupting(context, draft, triggers, isInterrupting);
  const outputs = readEventOutputs(context, element);
  const request = readRequest(context, element, triggers.triggers, draft.parentId === graph.processId);
  if (triggers.triggers.length > 0) {
    return { ...base, kind: 'startEvent', ...triggers, outputs, isInterrupting, aliases: [], ...request };
  }
  // A process's start event may have aliases, computed from the variables of the start. A sub-process gets no such variables.
  if (draft.parentId !== graph.processId) {
    rejectQ(context, element, ['alias'], 'a sub-process is started by no message');
  }
  const aliases = readAliases(context, element);
  return { ...base, kind: 'startEvent', ...triggers, outputs, isInterrupting, aliases, ...request };
}

export function readIntermediateCatchEvent(
  context: ReadContext,
  draft: NodeDraft,
  base: NodeBase,
  graph: GraphDraft,
): IntermediateCatchEvent | null {
  const triggers = requireTriggers(context, draft, graph);
  const outputs = readEventOutputs(context, draft.element);
  return triggers === null ? null : { ...base, kind: 'intermediateCatchEvent', ...triggers, outputs };
}

export function readBoundaryEvent(
  context: ReadContext,
  draft: NodeDraft,
  base: NodeBase,
  graph: GraphDraft,
): BoundaryEvent | null {
  const { element } = draft;
  const isInterrupting = booleanOf(context, element, 'cancelActivity', true);
  const triggers = requireTriggers(context, draft, graph);
  if (triggers === null) {
    return null;
  }
  checkInterrupting(context, draft, triggers, isInterrupting);
  const attachedToId = withoutPrefix(attributeOf(element, 'attachedToRef') ?? '');
  const outputs = readEventOutputs(context, element);
  return { ...base, kind: 'boundaryEvent', attachedToId, isInterrupting, ...triggers, outputs };
}

export function readThrowEvent(
  context: ReadContext,
  draft: NodeDraft,
  base: NodeBase,
  graph: GraphDraft,
): EndEvent | IntermediateThrowEvent | null {
  const { element } = draft;
  const results = readResults(context, draft, graph);
  const reply = readReply(context, element);
  if (results === null) return null;
  const kind = draft.kind === 'endEvent' ? 'endEvent' : 'intermediateThrowEvent';
  const outputs = readEventOutputs(context, element);
  return { ...base, kind, results, reply, ...(outputs.length > 0 && { outputs }) };
}

/** Reads the triggers of an event that must have one, and reports an error if it has none. */
function requireTriggers(context: ReadContext, draft: NodeDraft, graph: GraphDraft): Triggers | null {
  const { element } = draft;
  const triggers = readTriggers(context, draft, graph);
  if (triggers?.triggers.length !== 0) {
    return triggers;
  }
  const message = `${label(element)} does not say what it waits for; add an event definition`;
  context.report.error('SUTRA.BPMN.EVENT_DEFINITION_MISSING', element, message);
  return null;
}

/**
 * Reports a non-interrupting event for a trigger that ends its activity or scope anyway. A compensation boundary event is
 * exempt, because its activity has already ended. BPMN 2.0.2 tables 10.86 and 10.90.
 */
function checkInterrupting(
  context: ReadContext,
  draft: NodeDraft,
  { triggers }: Triggers,
  isInterrupting: boolean,
): void {
  if (isInterrupting) {
    return;
  }
  const attributeName = draft.kind === 'boundaryEvent' ? 'cancelActivity' : 'isInterrupting';
  const codes: Readonly<Record<string, readonly [BpmnCode, string] | undefined>> = {
    error: ['SUTRA.BPMN.ERROR_CATCH_NOT_INTERRUPTING', 'an error'],
    cancel: ['SUTRA.BPMN.CATCH_NOT_INTERRUPTING', 'a cancellation'],
    ...(draft.kind === 'startEvent'
      ? { compensation: ['SUTRA.BPMN.CATCH_NOT_INTERRUPTING', 'compensation'] as const }
      : {}),
  };
  for (const { kind } of triggers) {
    const [code, caught] = codes[kind] ?? [null, ''];
    if (code !== null) {
      const message = `${label(draft.element)} catches ${caught}, which always interrupts; remove ${attributeName}="false"`;
      context.report.error(code, draft.element, message);
    }
  }
}
