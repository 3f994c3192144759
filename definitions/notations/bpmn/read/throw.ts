/** Reads the event definitions of throwing events into the model. Source: BPMN 2.0.2 §10.5.3-10.5.5, tables 10.88-10.93. */
import type { XmlElement } from '../../../data/xml/document.ts';
import { attributeOf, findAttribute } from '../../../data/xml/document.ts';
import { shown } from '../../../data/xml/shown.ts';
import type { CompiledExpression } from '../../../feel.ts';
import { enclosingIdsOf, type NestedCompensation } from '../../../model/compensation.ts';
import type { Exit, ThrowDefinition } from '../../../model/model.ts';
import type { CodeOptions } from '../../../model/vendor-model.ts';
import { isExecutedEvent } from '../elements.ts';
import { codeOf, requireLinkName, signalNameOf } from '../event-references.ts';
import { linkKey } from '../graph-joins.ts';
import { ACTIVITY_KINDS, type GraphDraft, type NodeDraft, SUB_PROCESS_KINDS } from '../graph.ts';
import { semanticExpression, semanticsOf } from '../vendor-semantics.ts';
import {
  booleanOf,
  eventDefinitionsOf,
  eventKind,
  eventKindsOf,
  findEventDefinitions,
  label,
  qChild,
  resolveRoot,
  siteOf,
  withoutPrefix,
  type ReadContext,
} from './context.ts';
import { isLooped } from './loop.ts';
import { rejectQ, requireSend } from './q.ts';

/** These kinds of event definition end their scope, so an event may have only one of them. */
const ENDING = new Set(['error', 'cancel', 'terminate']);

/** The throwing event whose definitions are being read. */
interface ThrowingEvent {
  readonly draft: NodeDraft;
  readonly graph: GraphDraft;
  readonly element: XmlElement;
  /** The event's `q:signal` gives this body to all of its signals. */
  readonly body: CompiledExpression | null;
  readonly unreadable: ReadonlySet<XmlElement>;
}

/** Reads the results of a throwing event in the order of the file. It returns null after reporting an error. */
export function readResults(
  context: ReadContext,
  draft: NodeDraft,
  graph: GraphDraft,
): readonly ThrowDefinition[] | null {
  const { element } = draft;
  const definitions = eventDefinitionsOf(context, element);
  checkCombination(context, element, definitions);
  const unreadable = checkQ(context, element, definitions);
  const event: ThrowingEvent = { draft, graph, element, body: bodyOf(context, element), unreadable };
  const results =
    definitions.length === 0 && qChild(element, 'send') !== null
      ? [readMessage(context, element)]
      : definitions.map((definition) => readResult(context, event, definition));
  const read = results.flatMap((result) => result ?? []);
  return read.length < results.length ? null : read;
}

/** BPMN 2.0.2 §10.5.5, multiple: all results occur, so no two may exclude each other. */
function checkCombination(context: ReadContext, event: XmlElement, definitions: readonly XmlElement[]): void {
  const endings = definitions.filter((definition) => ENDING.has(eventKind(definition)));
  if (endings.length > 1) {
    const message = `${label(event)} ends its scope in several ways; keep one of error, cancel and terminate`;
    context.report.error('SUTRA.BPMN.EVENT_COMBINATION_NOT_EXECUTED', event, message);
  }
  if (definitions.length > 1 && definitions.some((definition) => eventKind(definition) === 'link')) {
    const message = `linkEventDefinition of ${label(event)} is not executed beside other results; give it an event of its own`;
    context.report.error('SUTRA.BPMN.EVENT_COMBINATION_NOT_EXECUTED', event, message);
  }
}

/**
 * Checks the q elements of an event. Each definition has its own, or uses the event's, as one message and any number of signals
 * may. An unused q element is refused. Returns the definitions that lack a required one.
 */
function checkQ(
  context: ReadContext,
  event: XmlElement,
  definitions: readonly XmlElement[],
): ReadonlySet<XmlElement> {
  const messages = definitions.filter((definition) => eventKind(definition) === 'message');
  const signals = definitions.filter((definition) => eventKind(definition) === 'signal');
  const sharing = messages.filter((definition) => qChild(definition, 'send') === null);
  const unreadable = sharing.slice(1);
  for (const definition of unreadable) {
    const message = `${label(event)} sends several messages; give each messageEventDefinition its own q:send in its extensionElements`;
    context.report.error('SUTRA.BPMN.EVENT_DEFINITION_REPEATED', siteOf(context, event, definition), message);
  }
  messages.forEach((definition) => rejectQ(context, definition, ['source', 'alias'], 'its event throws'));
  signals.forEach((definition) => rejectQ(context, definition, ['output'], 'its event throws'));
  if (definitions.length > 0 && sharing.length === 0) {
    rejectQ(context, event, ['send'], unread(messages, 'message'));
  }
  if (!signals.some((definition) => qChild(definition, 'signal') === null)) {
    rejectQ(context, event, ['signal'], unread(signals, 'signal'));
  }
  return new Set(unreadable);
}

function unread(definitions: readonly XmlElement[], kind: string): string {
  return definitions.length === 0 ? `it throws no ${kind}` : `its ${kind} definitions have their own`;
}

function readResult(
  context: ReadContext,
  event: ThrowingEvent,
  definition: XmlElement,
): ThrowDefinition | null {
  const { draft, graph, element } = event;
  if (!isExecutedEvent(element.localName, definition.localName) || event.unreadable.has(definition)) {
    return null;
  }
  switch (eventKind(definition)) {
    case 'message':
      resolveRoot(context, definition, 'messageRef', 'message');
      return readMessage(context, qChild(definition, 'send') === null ? element : definition);
    case 'signal':
      return readSignal(context, event, definition);
    case 'error':
      return qChild(definition, 'rethrow') === null
        ? readError(context, element, definition)
        : readRethrow(context, event, definition);
    case 'escalation': {
      const escalationCode = codeOf(context, definition, 'escalation');
      return escalationCode === undefined
        ? null
        : { kind: 'escalation', escalationCode, ...codeOptions(context, definition) };
    }
    case 'compensate':
      return readCompensation(context, draft, graph, definition);
    case 'cancel':
      return readCancel(context, draft, graph);
    case 'terminate':
      return {
        kind: 'terminate',
        ...readExit(context, draft, graph, definition),
        ...(semanticsOf(definition, 'terminateAll') === null ? {} : { isAll: true }),
      };
    default:
      return readLink(context, draft, graph, definition);
  }
}

/** Reads `q:terminate`. A compensation handler cannot leave the loop around it, because that has ended when the handler runs. */
function readExit(
  context: ReadContext,
  draft: NodeDraft,
  graph: GraphDraft,
  definition: XmlElement,
): { readonly exit?: Exit } {
  const element = qChild(definition, 'terminate');
  if (element === null) return {};
  const scope =
    (['loop', 'run'] as const).find((each) => each === attributeOf(element, 'scope')) ?? 'process';
  const left = enclosingIdsOf(graph, draft.id)
    .flatMap((id) => graph.nodes.get(id) ?? [])
    .find((each) => isLooped(each.element) || each.isForCompensation || each.isEventSubProcess);
  if (scope !== 'process' && (left === undefined || !isLooped(left.element))) {
    const message = `${label(draft.element)} ends a ${scope}, but stands in no sub-process with a loop, or in a compensation handler or event sub-process inside one`;
    context.report.error('SUTRA.BPMN.LOOP_INVALID', element, message);
  }
  return {
    exit: { scope, status: attributeOf(element, 'status') === 'terminated' ? 'terminated' : 'completed' },
  };
}

/** Reads a thrown message. `holder` is the element that has, or should have, the `q:send`. */
function readMessage(context: ReadContext, holder: XmlElement): ThrowDefinition | null {
  const send = requireSend(context, holder);
  return send === null ? null : { kind: 'message', send };
}

function readSignal(
  context: ReadContext,
  event: ThrowingEvent,
  definition: XmlElement,
): ThrowDefinition | null {
  const name = signalNameOf(context, event.element, definition);
  const isOwn = qChild(definition, 'signal') !== null;
  const body = isOwn ? bodyOf(context, definition) : event.body;
  const computedName = semanticExpression(context, definition, 'computedName');
  if (name === null) return null;
  return {
    kind: 'signal',
    name,
    body,
    ...(computedName === null ? {} : { computedName }),
    ...(semanticsOf(definition, 'signalInInstance') === null ? {} : { isInInstance: true }),
    ...(semanticsOf(definition, 'signalWithAllVariables') === null ? {} : { hasAllVariables: true }),
  };
}

function codeOptions(context: ReadContext, definition: XmlElement): CodeOptions {
  const computedCode = semanticExpression(context, definition, 'computedName');
  const message = semanticExpression(context, definition, 'errorMessage');
  return { ...(computedCode === null ? {} : { computedCode }), ...(message === null ? {} : { message }) };
}

function bodyOf(context: ReadContext, holder: XmlElement): CompiledExpression | null {
  const signal = qChild(holder, 'signal');
  return signal === null ? null : context.expressions.attribute(signal, 'body');
}

function readError(context: ReadContext, event: XmlElement, definition: XmlElement): ThrowDefinition | null {
  const errorCode = codeOf(context, definition, 'error');
  if (errorCode === null) {
    const message = `${label(event)} throws an error without a code; set errorRef to a bpmn:error with an errorCode`;
    context.report.error('SUTRA.BPMN.ERROR_CODE_MISSING', event, message);
  }
  return errorCode === null || errorCode === undefined
    ? null
    : { kind: 'error', errorCode, ...codeOptions(context, definition) };
}

/** Reads `q:rethrow`, which names an error boundary event of the event's own scope or of one around it. */
function readRethrow(
  context: ReadContext,
  { draft, graph }: ThrowingEvent,
  definition: XmlElement,
): ThrowDefinition | null {
  const rethrow = qChild(definition, 'rethrow') ?? definition;
  const catcherId = attributeOf(rethrow, 'from');
  if (attributeOf(definition, 'errorRef') !== null)
    rejectQ(context, definition, ['rethrow'], 'it has errorRef');
  if (catcherId === null) return null;
  const catcher = graph.nodes.get(catcherId);
  const isAround =
    catcher?.kind === 'boundaryEvent' && enclosingIdsOf(graph, draft.id).includes(catcher.parentId);
  const caught = isAround
    ? findEventDefinitions(context, catcher.element).find((each) => eventKind(each) === 'error')
    : undefined;
  if (caught !== undefined)
    return { kind: 'error', errorCode: codeOf(context, caught, 'error') ?? '', catcherId };
  const message = `q:rethrow of ${label(draft.element)} names ${shown(catcherId)}, which is not an error boundary event in a scope around it`;
  context.report.error('SUTRA.Q.VALUE_INVALID', rethrow, message);
  return null;
}

/**
 * Reads a compensation throw, which undoes its whole scope unless it names an activity. That activity must be in the event's
 * scope or, for an event sub-process, in the enclosing scope. BPMN 2.0.2 §10.5.5.
 */
function readCompensation(
  context: ReadContext,
  draft: NodeDraft,
  graph: GraphDraft,
  definition: XmlElement,
): ThrowDefinition | null {
  const waitsForCompletion = booleanOf(context, definition, 'waitForCompletion', true);
  const attribute = findAttribute(definition, 'activityRef');
  const nesting = readNesting(context, draft, graph, definition);
  if (attribute === null) {
    return { kind: 'compensation', activityId: null, waitsForCompletion, ...nesting };
  }
  const activity = graph.nodes.get(withoutPrefix(attribute.value));
  const problem =
    activity === undefined
      ? 'but the process has no activity of that id'
      : !ACTIVITY_KINDS.has(activity.kind)
        ? `which is no activity but of the kind ${activity.kind}`
        : activity.isForCompensation || activity.isEventSubProcess
          ? 'which is never compensated itself'
          : nesting.nested === undefined && !scopesReachedFrom(draft, graph).includes(activity.parentId)
            ? 'which is in a scope that this event does not compensate'
            : !canBeCompensated(context, activity, graph)
              ? 'which has no compensation boundary event, so nothing undoes it'
              : null;
  if (activity === undefined || problem !== null) {
    const message = `activityRef of ${label(draft.element)} names ${shown(attribute.value)}, ${problem ?? ''}`;
    context.report.attributeError('SUTRA.BPMN.COMPENSATION_ACTIVITY_INVALID', definition, attribute, message);
    return null;
  }
  return { kind: 'compensation', activityId: activity.id, waitsForCompletion, ...nesting };
}

function readNesting(
  context: ReadContext,
  draft: NodeDraft,
  graph: GraphDraft,
  definition: XmlElement,
): { readonly nested?: NestedCompensation } {
  const element = qChild(definition, 'compensate');
  if (element === null) return {};
  const misplaced = ['keep', 'snapshot'].find((name) => attributeOf(element, name) !== null);
  if (misplaced !== undefined)
    rejectQ(context, definition, ['compensate'], `${misplaced} belongs on the boundary event`);
  const insideIds = attributeOf(element, 'inside')?.trim().split(/\s+/) ?? [];
  const scopeIds = enclosingIdsOf(graph, draft.id);
  for (const id of insideIds) {
    const node = graph.nodes.get(id);
    if (node !== undefined && SUB_PROCESS_KINDS.has(node.kind) && scopeIds.includes(node.parentId)) continue;
    const message = `q:compensate of ${label(draft.element)} names ${shown(id)}, which is not a sub-process in a scope around the event`;
    context.report.error('SUTRA.BPMN.COMPENSATION_ACTIVITY_INVALID', element, message);
  }
  return { nested: { insideIds } };
}

/** A sub-process or call needs no handler of its own, because the activities inside it may have theirs. */
function canBeCompensated(context: ReadContext, activity: NodeDraft, graph: GraphDraft): boolean {
  return (
    SUB_PROCESS_KINDS.has(activity.kind) ||
    activity.kind === 'callActivity' ||
    activity.boundaryEventIds.some((id) => {
      const event = graph.nodes.get(id);
      return event !== undefined && eventKindsOf(context, event.element).includes('compensate');
    })
  );
}

function scopesReachedFrom(draft: NodeDraft, graph: GraphDraft): readonly string[] {
  const scopeIds = [draft.parentId];
  for (
    let scope = graph.nodes.get(draft.parentId);
    scope?.isEventSubProcess === true;
    scope = graph.nodes.get(scope.parentId)
  ) {
    scopeIds.push(scope.parentId);
  }
  return scopeIds;
}

/** BPMN 2.0.2 §10.5.3: a cancel end event stands in a transaction. */
function readCancel(context: ReadContext, draft: NodeDraft, graph: GraphDraft): ThrowDefinition | null {
  if (graph.nodes.get(draft.parentId)?.kind === 'transaction') {
    return { kind: 'cancel' };
  }
  const message = `${label(draft.element)} cancels, but does not stand directly inside a transaction`;
  context.report.error('SUTRA.BPMN.CANCEL_MISPLACED', draft.element, message);
  return null;
}

/** Reads a link throw, which continues at the catching link of the same name in its scope. BPMN 2.0.2 §10.5.5. */
function readLink(
  context: ReadContext,
  draft: NodeDraft,
  graph: GraphDraft,
  definition: XmlElement,
): ThrowDefinition | null {
  const { element } = draft;
  const name = requireLinkName(context, element, graph, definition);
  if (name === null) {
    return null;
  }
  // Duplicate catching links are reported by `checkLinks`.
  const [target] = graph.links.get(linkKey(draft.parentId, name)) ?? [];
  if (target === undefined) {
    const message = `${label(element)} throws the link ${shown(name)}, which no link event of its scope catches`;
    context.report.error('SUTRA.BPMN.LINK_TARGET_MISSING', element, message);
    return null;
  }
  return { kind: 'link', targetId: target.id };
}
