/**
 * Reads the event definitions of catching events into the model's triggers.
 *
 * elements.ts says which definitions each kind of event allows. This file checks them against the event's position.
 * Source: BPMN 2.0.2 §10.5.2-10.5.5, tables 10.84-10.93.
 */
import type { XmlElement } from '../../../data/xml/document.ts';
import { attributeOf, findAttribute } from '../../../data/xml/document.ts';
import { shown } from '../../../data/xml/shown.ts';
import type { CatchDefinition } from '../../../model/model.ts';
import { isExecutedEvent } from '../elements.ts';
import { codeOf, nameWithoutCodeOf, requireLinkName, signalNameOf } from '../event-references.ts';
import { ACTIVITY_KINDS, type GraphDraft, type NodeDraft } from '../graph.ts';
import { isVariableName } from '../q-values.ts';
import { semanticExpression } from '../vendor-semantics.ts';
import {
  booleanOf,
  eventDefinitionsOf,
  eventKind,
  label,
  onlyChild,
  placeOf,
  qChild,
  type ReadContext,
  resolveRoot,
  siteOf,
  withoutPrefix,
} from './context.ts';
import { isLooped } from './loop.ts';
import { readAliases, readOutputVariable, rejectQ, requireSource } from './q.ts';
import { readTimer } from './timer.ts';

export interface Triggers {
  readonly triggers: readonly CatchDefinition[];
  readonly isParallelMultiple: boolean;
}

/** The catching event whose definitions are being read. */
interface CatchingEvent {
  readonly draft: NodeDraft;
  readonly graph: GraphDraft;
  readonly element: XmlElement;
  /** The event's `q:output` names this variable for all of its signals. */
  readonly variable: string | null;
  readonly unreadable: ReadonlySet<XmlElement>;
}

/** The start event of a process may have these triggers. That of an ordinary sub-process has none. */
const PROCESS_START = new Set(['message', 'timer', 'signal', 'conditional']);
/** A parallel multiple event may combine these triggers. */
const PARALLEL = new Set(['message', 'timer', 'signal', 'conditional']);
/** These triggers cannot be combined with others, because a link or an association replaces a sequence flow of their event. */
const ALONE = new Set(['link', 'compensate']);

/** Reads the triggers of a catching event. A none event has none. It returns null after reporting an error. */
export function readTriggers(context: ReadContext, draft: NodeDraft, graph: GraphDraft): Triggers | null {
  const { element } = draft;
  const definitions = eventDefinitionsOf(context, element);
  const isMarked = booleanOf(context, element, 'parallelMultiple', false);
  const isParallelMultiple = isMarked && definitions.length > 1;
  checkPlaces(context, draft, graph, definitions);
  checkCombination(context, element, definitions, isParallelMultiple);
  const unreadable = checkQ(context, element, definitions);
  const variable = readOutputVariable(element);
  const event: CatchingEvent = { draft, graph, element, variable, unreadable };
  const triggers =
    definitions.length === 0 && qChild(element, 'source') !== null
      ? [readMessage(context, element)]
      : definitions.map((definition) => readTrigger(context, event, definition));
  const read = triggers.flatMap((trigger) => trigger ?? []);
  return read.length < triggers.length ? null : { triggers: read, isParallelMultiple };
}

/** Checks which triggers a start event may have in a process or event sub-process. BPMN 2.0.2 §10.5.2, tables 10.84 and 10.86. */
function checkPlaces(
  context: ReadContext,
  draft: NodeDraft,
  graph: GraphDraft,
  definitions: readonly XmlElement[],
): void {
  const { element } = draft;
  if (draft.kind !== 'startEvent') return;
  const startsProcess = draft.parentId === graph.processId;
  if (!startsProcess || !definitions.some((definition) => eventKind(definition) === 'timer'))
    rejectQ(context, element, ['schedule'], 'it is for a timer that starts a process');
  if (!startsProcess) return;
  for (const definition of definitions) {
    if (!PROCESS_START.has(eventKind(definition)) && isExecutedEvent('startEvent', definition.localName)) {
      const message = `${definition.localName} does not start a process; use it in an event sub-process`;
      context.report.error('SUTRA.BPMN.EVENT_NOT_EXECUTED', siteOf(context, element, definition), message);
    }
  }
  const attribute = findAttribute(element, 'parallelMultiple');
  if (attribute !== null && definitions.length > 1 && /^(?:true|1)$/.test(attribute.value)) {
    const message = `parallelMultiple=${shown(attribute.value)} on the start event of a process is recognised but not executed; use an event-based gateway with instantiate="true" and eventGatewayType="Parallel"`;
    context.report.attributeError('SUTRA.BPMN.ATTRIBUTE_NOT_EXECUTED', element, attribute, message);
  }
}

/** Checks which triggers a multiple or parallel multiple event may combine. BPMN 2.0.2 §10.5.5. */
function checkCombination(
  context: ReadContext,
  event: XmlElement,
  definitions: readonly XmlElement[],
  isParallelMultiple: boolean,
): void {
  if (definitions.length < 2) {
    return;
  }
  for (const definition of definitions) {
    const kind = eventKind(definition);
    if (ALONE.has(kind) || (isParallelMultiple && !PARALLEL.has(kind))) {
      const others = isParallelMultiple ? 'other triggers that must all occur' : 'other triggers';
      const message = `${definition.localName} is not executed beside ${others}; give it an event of its own`;
      context.report.error(
        'SUTRA.BPMN.EVENT_COMBINATION_NOT_EXECUTED',
        siteOf(context, event, definition),
        message,
      );
    }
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
  const sharing = messages.filter((definition) => qChild(definition, 'source') === null);
  const unreadable = sharing.slice(1);
  for (const definition of unreadable) {
    const message = `${label(event)} waits for several messages; give each messageEventDefinition its own q:source in its extensionElements`;
    context.report.error('SUTRA.BPMN.EVENT_DEFINITION_REPEATED', siteOf(context, event, definition), message);
  }
  sharing.forEach((definition) => rejectQ(context, definition, ['alias'], 'its q:source is on the event'));
  messages.forEach((definition) => rejectQ(context, definition, ['send'], 'its event catches'));
  signals.forEach((definition) => rejectQ(context, definition, ['signal'], 'its event catches'));
  if (definitions.length > 0 && sharing.length === 0) {
    rejectQ(context, event, ['source', 'alias'], unread(messages, 'message'));
  }
  if (!signals.some((definition) => qChild(definition, 'output') === null)) {
    rejectQ(context, event, ['output'], unread(signals, 'signal'));
  }
  return new Set(unreadable);
}

function unread(definitions: readonly XmlElement[], kind: string): string {
  return definitions.length === 0 ? `it waits for no ${kind}` : `its ${kind} definitions have their own`;
}

function readTrigger(
  context: ReadContext,
  event: CatchingEvent,
  definition: XmlElement,
): CatchDefinition | null {
  const { draft, graph, element } = event;
  if (!isExecutedEvent(element.localName, definition.localName) || event.unreadable.has(definition)) {
    return null;
  }
  switch (eventKind(definition)) {
    case 'message':
      resolveRoot(context, definition, 'messageRef', 'message');
      return readMessage(context, qChild(definition, 'source') === null ? element : definition);
    case 'timer': {
      const timer = readTimer(context, element, definition);
      const schedule = qChild(element, 'schedule');
      const skipsOverlap = schedule !== null && attributeOf(schedule, 'overlap') === 'skip';
      return timer === null ? null : { kind: 'timer', timer, ...(skipsOverlap && { skipsOverlap }) };
    }
    case 'signal':
      return readSignal(context, event, definition);
    case 'conditional':
      return readCondition(context, element, definition);
    case 'error': {
      rejectQ(context, definition, ['rethrow'], 'its event catches');
      const errorCode = codeOf(context, definition, 'error');
      return errorCode === undefined
        ? null
        : {
            kind: 'error',
            errorCode,
            ...(errorCode === null && nameWithoutCodeOf(context, definition, 'error')),
            codeVariable: caughtVariable(definition, 'code'),
            messageVariable: caughtVariable(definition, 'message'),
          };
    }
    case 'escalation': {
      const escalationCode = codeOf(context, definition, 'escalation');
      const codeVariable = caughtVariable(definition, 'code');
      const named = escalationCode === null && nameWithoutCodeOf(context, definition, 'escalation');
      return escalationCode === undefined
        ? null
        : { kind: 'escalation', escalationCode, codeVariable, ...named };
    }
    case 'compensate':
      return readCompensation(context, draft, graph, definition);
    case 'cancel':
      return readCancel(context, draft, graph, definition);
    default:
      return readLink(context, element, graph, definition);
  }
}

/** Returns the variable in which `q:caught` stores the code or the message, or null if it names none. */
function caughtVariable(definition: XmlElement, name: 'code' | 'message'): string | null {
  const caught = qChild(definition, 'caught');
  return caught === null ? null : attributeOf(caught, name);
}

/** Reads a message trigger. `holder` is the element that has, or should have, the `q:source`. */
function readMessage(context: ReadContext, holder: XmlElement): CatchDefinition | null {
  const source = requireSource(context, holder);
  const aliases = readAliases(context, holder);
  return source === null ? null : { kind: 'message', source, aliases };
}

function readSignal(
  context: ReadContext,
  event: CatchingEvent,
  definition: XmlElement,
): CatchDefinition | null {
  const name = signalNameOf(context, event.element, definition);
  const variable = readOutputVariable(definition) ?? event.variable;
  const computedName = semanticExpression(context, definition, 'computedName');
  const place = placeOf(context, definition);
  return name === null
    ? null
    : { kind: 'signal', name, variable, place, ...(computedName === null ? {} : { computedName }) };
}

function readCondition(
  context: ReadContext,
  event: XmlElement,
  definition: XmlElement,
): CatchDefinition | null {
  const element = onlyChild(context, definition, 'condition');
  if (element === null) {
    const message = `${label(event)} waits for a condition and has none; add a condition element`;
    context.report.error('SUTRA.BPMN.EVENT_CONDITION_MISSING', siteOf(context, event, definition), message);
    return null;
  }
  const condition = context.expressions.formal(element);
  return condition === null ? null : { kind: 'conditional', condition, place: placeOf(context, element) };
}

/**
 * Reads a compensation boundary event or start event. Its position determines the activity that it compensates, so it must not
 * name another. BPMN 2.0.2 §10.5.5, §10.7.
 */
function readCompensation(
  context: ReadContext,
  draft: NodeDraft,
  graph: GraphDraft,
  definition: XmlElement,
): CatchDefinition | null {
  booleanOf(context, definition, 'waitForCompletion', true);
  const options = qChild(definition, 'compensate');
  const keptNames = options === null ? undefined : attributeOf(options, 'keep')?.trim().split(/\s+/);
  const hasSnapshot = options !== null && attributeOf(options, 'snapshot') === 'true';
  const host = graph.nodes.get(withoutPrefix(attributeOf(draft.element, 'attachedToRef') ?? ''));
  const isUsable =
    draft.kind === 'boundaryEvent' &&
    options?.attributes.length === 1 &&
    (keptNames?.every(isVariableName) ??
      (hasSnapshot && host?.kind === 'subProcess' && !isLooped(host.element)));
  if (!isUsable)
    rejectQ(
      context,
      definition,
      ['compensate'],
      'only a boundary event may have it, with variable names in keep, or with snapshot="true" on a sub-process without a loop',
    );
  const compensatedId =
    draft.kind === 'boundaryEvent'
      ? withoutPrefix(attributeOf(draft.element, 'attachedToRef') ?? '')
      : (graph.nodes.get(draft.parentId)?.parentId ?? '');
  const attribute = findAttribute(definition, 'activityRef');
  if (attribute !== null && withoutPrefix(attribute.value) !== compensatedId) {
    const message = `activityRef names ${shown(attribute.value)}, but ${label(draft.element)} catches the compensation of ${shown(compensatedId)}; remove it`;
    context.report.attributeError('SUTRA.BPMN.COMPENSATION_ACTIVITY_INVALID', definition, attribute, message);
    return null;
  }
  if (draft.kind !== 'boundaryEvent') {
    return { kind: 'compensation', handlerId: null };
  }
  const handlerId = readHandler(context, draft, graph);
  return handlerId === null
    ? null
    : {
        kind: 'compensation',
        handlerId,
        ...(keptNames && { keptNames }),
        ...(hasSnapshot && { hasSnapshot }),
      };
}

/** The activity that an association joins with a compensation boundary event. BPMN 2.0.2 §10.7. */
function readHandler(context: ReadContext, draft: NodeDraft, graph: GraphDraft): string | null {
  const { element } = draft;
  const [handler, second] = [...new Set(graph.associated.get(draft.id))].flatMap((id) => {
    const node = graph.nodes.get(id);
    return node !== undefined && ACTIVITY_KINDS.has(node.kind) ? [node] : [];
  });
  if (handler === undefined) {
    const message = `${label(element)} has no activity that undoes; draw an association to one with isForCompensation="true"`;
    context.report.error('SUTRA.BPMN.COMPENSATION_HANDLER_MISSING', element, message);
    return null;
  }
  const problem =
    second !== undefined
      ? `${label(element)} has several associated activities; put them into one sub-process`
      : !handler.isForCompensation
        ? `${label(handler.element)} undoes what ${label(element)} is attached to; give it isForCompensation="true"`
        : handler.parentId !== draft.parentId
          ? `${label(handler.element)} is in another scope than ${label(element)}; move it there`
          : null;
  if (problem !== null) {
    context.report.error('SUTRA.BPMN.COMPENSATION_HANDLER_INVALID', element, problem);
    return null;
  }
  return handler.id;
}

/** BPMN 2.0.2 §10.5.4: a cancel boundary event is attached to a transaction only. */
function readCancel(
  context: ReadContext,
  draft: NodeDraft,
  graph: GraphDraft,
  definition: XmlElement,
): CatchDefinition | null {
  const host = graph.nodes.get(withoutPrefix(attributeOf(draft.element, 'attachedToRef') ?? ''));
  if (host !== undefined && host.kind !== 'transaction') {
    const message = `${label(draft.element)} catches a cancellation, but ${label(host.element)} is no transaction`;
    context.report.error('SUTRA.BPMN.CANCEL_MISPLACED', siteOf(context, draft.element, definition), message);
    return null;
  }
  return { kind: 'cancel' };
}

function readLink(
  context: ReadContext,
  event: XmlElement,
  graph: GraphDraft,
  definition: XmlElement,
): CatchDefinition | null {
  const name = requireLinkName(context, event, graph, definition);
  return name === null ? null : { kind: 'link', name };
}
