/** Reads all kinds of sub-process into the model. BPMN 2.0.2 §10.3.5, §13.3.4, §13.3.5, §13.5.4. */
import { attributeOf, findAttribute } from '../../../data/xml/document.ts';
import { readBoolean } from '../../../data/xml/schema-values.ts';
import type { ActivityBase, AdHocVariant, SubProcess } from '../../../model/model.ts';
import type { GraphDraft, NodeDraft } from '../graph.ts';
import { eventSubProcessesOf, launchableOf, scopeStartOf, startEventsOf } from '../scope-start.ts';
import { semanticExpression } from '../vendor-semantics.ts';
import { booleanOf, choiceOf, label, onlyChild, qChild, type ReadContext } from './context.ts';
import { readScopeVariables } from './data.ts';
import { rejectQ } from './q.ts';

/** Returns null if the sub-process's variant has an error. Errors in its graph are reported by the graph's checks. */
export function readSubProcess(
  context: ReadContext,
  draft: NodeDraft,
  base: ActivityBase,
  graph: GraphDraft,
): SubProcess | null {
  const variant = readVariant(context, draft, graph);
  const variables = readScopeVariables(context, draft.element);
  if (variant === null) {
    return null;
  }
  const beginsByItself = variant.kind === 'embedded' || variant.kind === 'transaction';
  return {
    ...base,
    kind: 'subProcess',
    children: draft.children,
    variant,
    start: beginsByItself ? scopeStartOf(context, graph, draft.children) : [],
    eventSubProcessIds: eventSubProcessesOf(graph, draft.children),
    variables,
  };
}

function readVariant(
  context: ReadContext,
  draft: NodeDraft,
  graph: GraphDraft,
): SubProcess['variant'] | null {
  const { element } = draft;
  const isTriggered = booleanOf(context, element, 'triggeredByEvent', false);
  const attribute = findAttribute(element, 'triggeredByEvent');
  if (isTriggered && draft.kind !== 'subProcess' && attribute !== null) {
    const message = `${label(element)} is triggered by an event, which is not executed; put it into an event sub-process`;
    const code = 'SUTRA.BPMN.EVENT_SUB_PROCESS_NOT_EXECUTED';
    context.report.attributeError(code, element, attribute, message);
    return null;
  }
  if (isTriggered) {
    // The graph check reports an event sub-process that does not have exactly one start event.
    const [start, second] = startEventsOf(graph, draft.children);
    if (start === undefined || second !== undefined) return null;
    if (readBoolean(attributeOf(start.element, 'isInterrupting') ?? 'true') !== false) {
      rejectQ(context, element, ['exclusive'], 'it interrupts, so nothing runs beside it');
    }
    const isExclusive = qChild(element, 'exclusive') !== null;
    return { kind: 'event', startEventId: start.id, ...(isExclusive && { isExclusive }) };
  }
  rejectQ(context, element, ['exclusive'], 'it is not an event sub-process');
  switch (draft.kind) {
    case 'transaction':
      return { kind: 'transaction' };
    case 'adHocSubProcess':
      return readAdHoc(context, draft, graph);
    default:
      return { kind: 'embedded' };
  }
}

function readAdHoc(context: ReadContext, draft: NodeDraft, graph: GraphDraft): AdHocVariant {
  const { element } = draft;
  const condition = onlyChild(context, element, 'completionCondition');
  const activeElements = semanticExpression(context, element, 'activeElements');
  return {
    kind: 'adHoc',
    launchableIds: launchableOf(graph, draft.children),
    isSequential: choiceOf(context, element, 'ordering', ['Parallel', 'Sequential']) === 'Sequential',
    completionCondition: condition === null ? null : context.expressions.formal(condition),
    cancelsRemaining: booleanOf(context, element, 'cancelRemainingInstances', true),
    ...(activeElements === null ? {} : { activeElements }),
  };
}
