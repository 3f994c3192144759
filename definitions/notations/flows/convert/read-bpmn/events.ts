/** Converts BPMN events to the starts, waits, throws and ends of a flow. */
import { attributeOf, type XmlElement } from '../../../../data/xml/document.ts';
import { joined, trimmed, type Written } from '../../../../data/xml/source-text.ts';
import { isWrittenTime } from '../../../../model/time/timer-text.ts';
import { isEventDefinition } from '../../../bpmn/elements.ts';
import type { NodeDraft } from '../../../bpmn/graph.ts';
import { eventKind, findEventDefinitions, label, qChild, withoutPrefix } from '../../../bpmn/read/context.ts';
import {
  REQUEST_KEYS,
  TIMER_KEYS,
  type FlowTimer,
  type Handler,
  type Start,
  type Step,
  type Trigger,
} from '../../flow.ts';
import {
  readFlowAliases,
  readFlowMessage,
  readFlowReply,
  readFlowSource,
  readOutput,
  SUPPORTED_ATTRIBUTES,
} from './q.ts';
import {
  attribute,
  type BpmnSource,
  checkSupported,
  childText,
  headOf,
  isTrue,
  refuse,
  type SupportedContent,
  sharedQ,
} from './source.ts';

/** An event without a trigger or a result has the kind `none`. */
interface EventKind {
  readonly kind: string;
  /** This is null for a none event, and for a message event that has only q: elements. */
  readonly definition: XmlElement | null;
}

const REQUEST_ATTRIBUTES = Object.keys(REQUEST_KEYS);

export function isCompensation(source: BpmnSource, { element }: NodeDraft): boolean {
  return findEventDefinitions(source.context, element).some((each) => eventKind(each) === 'compensate');
}

/** Converts a start event of a process. Returns null after reporting that a flow cannot express it. */
export function readStart(source: BpmnSource, draft: NodeDraft): Start | null {
  const kind = kindOf(source, draft);
  if (kind === null) return null;
  const settings = qChild(draft.element, 'request');
  const request =
    settings &&
    Object.fromEntries(REQUEST_ATTRIBUTES.map((name) => [name, attribute(source, settings, name)]));
  const head = { ...headOf(source, draft), ...(request && { request }) };
  if (kind.kind === 'none') {
    const isSupported = checkEvent(source, draft, kind, {
      alias: SUPPORTED_ATTRIBUTES.alias,
      request: REQUEST_ATTRIBUTES,
    });
    return isSupported ? { ...head, trigger: null, aliases: readFlowAliases(source, draft.element) } : null;
  }
  const trigger = readTrigger(source, draft, kind);
  return trigger === null ? null : { ...head, trigger, aliases: [] };
}

/** Checks that a sub-process's start event has no trigger or settings. Returns false after reporting one. */
export function checkPlainStart(source: BpmnSource, draft: NodeDraft): boolean {
  return checkEvent(source, draft, { kind: 'none', definition: null }, {});
}

export function readWait(source: BpmnSource, draft: NodeDraft): Step | null {
  const kind = kindOf(source, draft);
  const trigger = kind === null ? null : readTrigger(source, draft, kind);
  return trigger === null ? null : { ...headOf(source, draft), verb: 'wait', trigger };
}

export function readThrow(source: BpmnSource, draft: NodeDraft): Step | null {
  const kind = kindOf(source, draft);
  if (kind === null) return null;
  const { element } = draft;
  const head = headOf(source, draft);
  switch (kind.kind) {
    case 'none': {
      const reply = qChild(element, 'reply');
      if (!checkEvent(source, draft, kind, { reply: SUPPORTED_ATTRIBUTES.reply })) return null;
      return reply === null
        ? refuse(source, element, `${label(element)} does nothing that a step could do; remove it`)
        : { ...head, verb: 'reply', reply: readFlowReply(source, reply) };
    }
    case 'message': {
      const send = sharedQ('send', kind.definition ?? element, element);
      return checkEvent(source, draft, kind, { send: SUPPORTED_ATTRIBUTES.send }) && send !== null
        ? { ...head, verb: 'send', message: readFlowMessage(source, send) }
        : null;
    }
    case 'signal': {
      const signal = rootText(source, kind.definition, 'signalRef', 'name');
      const holder = sharedQ('signal', kind.definition ?? element, element);
      const body = holder === null ? null : attribute(source, holder, 'body');
      return checkEvent(source, draft, kind, { signal: SUPPORTED_ATTRIBUTES.signal }) && signal !== null
        ? { ...head, verb: 'signal', signal, body }
        : null;
    }
    case 'escalation': {
      const code = rootText(source, kind.definition, 'escalationRef', 'escalationCode');
      if (!checkEvent(source, draft, kind, {})) return null;
      return code === null
        ? refuse(
            source,
            element,
            `${label(element)} escalates without a code; give its bpmn:escalation an escalationCode`,
          )
        : { ...head, verb: 'escalate', code };
    }
    case 'compensate':
      return readCompensate(source, draft, kind);
    default:
      return refuse(
        source,
        element,
        `${label(element)} throws a ${kind.kind}, for which flows have no step; lead a sequence flow to where it goes on`,
      );
  }
}

function readCompensate(source: BpmnSource, draft: NodeDraft, kind: EventKind): Step | null {
  const { element } = draft;
  if (!checkEvent(source, draft, kind, { compensate: ['inside'] }) || kind.definition === null) return null;
  if (
    attributeOf(kind.definition, 'waitForCompletion') !== null &&
    !isTrue(kind.definition, 'waitForCompletion')
  ) {
    return refuse(
      source,
      element,
      `${label(element)} does not wait for what it undoes, and a step always does; remove waitForCompletion`,
    );
  }
  const target = attribute(source, kind.definition, 'activityRef');
  const activity = target === null ? null : source.graph.nodes.get(withoutPrefix(target.text));
  if (target !== null && activity?.kind !== 'subProcess' && activity?.kind !== 'callActivity') {
    return refuse(
      source,
      element,
      `${label(element)} undoes something that is no sub-process; put that into one and let the event name it`,
    );
  }
  const id = target === null ? null : plainId(target);
  if (id?.text === 'all') {
    return refuse(
      source,
      element,
      `${label(element)} undoes the sub-process "all", which in a flow means everything; give that another id`,
    );
  }
  return { ...headOf(source, draft), verb: 'compensate', target: id };
}

export function readEnd(source: BpmnSource, draft: NodeDraft): Step | null {
  const { element } = draft;
  const definitions = findEventDefinitions(source.context, element);
  const kinds = definitions.map(eventKind);
  const head = headOf(source, draft);
  const [definition = null] = definitions;
  if (kinds.length === 1 && kinds[0] === 'error') return readErrorEnd(source, draft, definition);
  const other = kinds.find((kind) => kind !== 'message' && kind !== 'terminate');
  if (other !== undefined || new Set(kinds).size < kinds.length) {
    const what = other === undefined ? 'several messages' : `with ${other}`;
    const remedy = 'use an intermediate throw event and after it an end event';
    return refuse(source, element, `${label(element)} ends ${what}, and the end of a flow cannot; ${remedy}`);
  }
  const message = definitions.find((each) => eventKind(each) === 'message') ?? null;
  const send = message === null ? qChild(element, 'send') : sharedQ('send', message, element);
  const reply = qChild(element, 'reply');
  const q = {
    send: SUPPORTED_ATTRIBUTES.send,
    reply: SUPPORTED_ATTRIBUTES.reply,
    terminate: ['scope', 'status'],
  };
  const isSupported = definitions.map((each) => checkSupported(source, each, { q })).every(Boolean);
  if (
    !checkSupported(source, element, {
      children: [...definitions.map(({ localName }) => localName), 'eventDefinitionRef'],
      q,
    }) ||
    !isSupported
  ) {
    return null;
  }
  const exit = sharedQ('terminate', ...definitions);
  const scope = exit && attributeOf(exit, 'scope');
  if (scope === 'loop' || scope === 'run') {
    if (send === null && reply === null) return { ...head, verb: scope === 'loop' ? 'break' : 'next' };
    return refuse(
      source,
      element,
      `${label(element)} ends a ${scope} and also sends; use a throw event before it`,
    );
  }
  return {
    ...head,
    verb: 'end',
    isTerminating: exit === null ? kinds.includes('terminate') : attributeOf(exit, 'status') === 'terminated',
    ...(exit !== null && { endsFlow: true }),
    message: send === null ? null : readFlowMessage(source, send),
    reply: reply === null ? null : readFlowReply(source, reply),
  };
}

function readErrorEnd(source: BpmnSource, draft: NodeDraft, definition: XmlElement | null): Step | null {
  if (!checkEvent(source, draft, { kind: 'error', definition }, { rethrow: ['from'] })) return null;
  const head = headOf(source, draft);
  const rethrow = definition && qChild(definition, 'rethrow');
  if (rethrow !== null) return { ...head, verb: 'rethrow', handlerId: attributeOf(rethrow, 'from') ?? '' };
  const code = rootText(source, definition, 'errorRef', 'errorCode');
  return code && { ...head, verb: 'fail', code };
}

/** A handler without its steps. */
export type HandlerHead = Handler extends infer Each
  ? Each extends Handler
    ? Omit<Each, 'steps'>
    : never
  : never;

/** Converts a boundary event, or the start of an event sub-process. Returns null after reporting that a flow cannot express it. */
export function readHandler(source: BpmnSource, draft: NodeDraft): HandlerHead | null {
  const kind = kindOf(source, draft);
  if (kind === null) return null;
  const { element } = draft;
  const head = headOf(source, draft);
  const flag = draft.kind === 'startEvent' ? 'isInterrupting' : 'cancelActivity';
  const isInterrupting = attributeOf(element, flag) === null || isTrue(element, flag);
  const caught = kind.definition === null ? null : qChild(kind.definition, 'caught');
  const codeVariable = caught === null ? null : attribute(source, caught, 'code');
  switch (kind.kind) {
    case 'error':
      return checkEvent(source, draft, kind, { caught: SUPPORTED_ATTRIBUTES.caught })
        ? {
            ...head,
            kind: 'error',
            code: rootText(source, kind.definition, 'errorRef', 'errorCode'),
            codeVariable,
            messageVariable: caught === null ? null : attribute(source, caught, 'message'),
          }
        : null;
    case 'message': {
      const trigger = readTrigger(source, draft, kind);
      return trigger?.kind === 'message' ? { ...head, ...trigger, isInterrupting } : null;
    }
    case 'escalation': {
      const code = rootText(source, kind.definition, 'escalationRef', 'escalationCode');
      return checkEvent(source, draft, kind, { caught: SUPPORTED_ATTRIBUTES.caught })
        ? { ...head, kind: 'escalation', code, codeVariable, isInterrupting }
        : null;
    }
    case 'timer': {
      const timer = checkEvent(source, draft, kind, { calendar: ['name'] })
        ? readFlowTimer(source, kind.definition)
        : null;
      return timer === null ? null : { ...head, kind: 'timeout', timer, isInterrupting };
    }
    default:
      return refuse(
        source,
        element,
        `${label(element)} catches a ${kind.kind} at a border, where flows catch errors, messages, timers and escalations only; wait for it beside the work, as in parallel: any`,
      );
  }
}

/** Reads an event's trigger. If flows cannot express it, this reports it and returns null. */
function readTrigger(source: BpmnSource, draft: NodeDraft, kind: EventKind): Trigger | null {
  const { element } = draft;
  const { definition } = kind;
  switch (kind.kind) {
    case 'message': {
      const holder = definition !== null && qChild(definition, 'source') !== null ? definition : element;
      const from = qChild(holder, 'source');
      const startsProcess = draft.kind === 'startEvent' && draft.parentId === source.graph.processId;
      const sourceAttributes = startsProcess ? SUPPORTED_ATTRIBUTES.source : SUPPORTED_ATTRIBUTES.answer;
      return checkEvent(source, draft, kind, {
        source: sourceAttributes,
        request: REQUEST_ATTRIBUTES,
        alias: SUPPORTED_ATTRIBUTES.alias,
      }) && from !== null
        ? { kind: 'message', source: readFlowSource(source, from), aliases: readFlowAliases(source, holder) }
        : null;
    }
    case 'timer': {
      if (!checkEvent(source, draft, kind, { schedule: ['overlap'], calendar: ['name'] })) return null;
      const timer = readFlowTimer(source, definition);
      const schedule = qChild(element, 'schedule');
      const overlap = schedule && attribute(source, schedule, 'overlap');
      return timer === null ? null : { kind: 'timer', timer, ...(overlap && { overlap }) };
    }
    case 'signal': {
      const signal = rootText(source, definition, 'signalRef', 'name');
      const variable = readOutput(source, sharedQ('output', definition ?? element, element));
      return checkEvent(source, draft, kind, { output: ['variable'] }) && signal !== null
        ? { kind: 'signal', signal, variable }
        : null;
    }
    case 'conditional': {
      const condition = definition === null ? null : childText(source, definition, 'condition');
      return checkEvent(source, draft, kind, {}) && condition !== null
        ? { kind: 'condition', condition }
        : null;
    }
    default:
      return refuse(
        source,
        element,
        `${label(element)} waits for a ${kind.kind}, and flows cannot; lead a sequence flow to what follows it`,
      );
  }
}

function kindOf(source: BpmnSource, { element }: NodeDraft): EventKind | null {
  const [definition, second] = findEventDefinitions(source.context, element);
  if (second !== undefined) {
    return refuse(
      source,
      element,
      `${label(element)} has several event definitions, and a step has one; use an event for each`,
    );
  }
  if (definition !== undefined) return { kind: eventKind(definition), definition };
  const isMessage = qChild(element, 'source') !== null || qChild(element, 'send') !== null;
  return { kind: isMessage ? 'message' : 'none', definition: null };
}

/** Reports any content of the event or its definition other than its kind and the q elements listed in `q`. */
function checkEvent(
  source: BpmnSource,
  { element }: NodeDraft,
  kind: EventKind,
  q: SupportedContent['q'] & object,
): boolean {
  const children = element.children.map(({ localName }) => localName).filter(isEventDefinition);
  const isEventSupported = checkSupported(source, element, {
    children: [...children, 'eventDefinitionRef'],
    q,
  });
  const inside = ['timeDate', 'timeDuration', 'timeCycle', 'condition'];
  return (
    (kind.definition === null || checkSupported(source, kind.definition, { children: inside, q })) &&
    isEventSupported
  );
}

const TIMES = [
  ['timeDuration', 'duration'],
  ['timeDate', 'date'],
  ['timeCycle', 'cycle'],
] as const;

/** Text that is not a literal time is FEEL, which a flow marks with `=`. */
function readFlowTimer(source: BpmnSource, definition: XmlElement | null): FlowTimer | null {
  if (definition === null) return null;
  const named = qChild(definition, 'calendar');
  const calendar = named && attribute(source, named, 'name');
  for (const [localName, kind] of TIMES) {
    const written = childText(source, definition, localName);
    if (written !== null) {
      const value = trimmed(written);
      const isReady = value.text.startsWith('=') || isWrittenTime(kind, value.text);
      return {
        kind: TIMER_KEYS[kind],
        value: isReady ? value : joined(value, ['=', value]),
        ...(calendar && { calendar }),
      };
    }
  }
  return null;
}

/** Reads an attribute of the error, escalation or signal that a definition refers to. Returns null if there is none. */
function rootText(
  source: BpmnSource,
  definition: XmlElement | null,
  reference: string,
  attributeName: string,
): Written | null {
  const id = definition === null ? null : attributeOf(definition, reference);
  const root = id === null ? undefined : source.context.roots.get(withoutPrefix(id));
  const text = root === undefined ? null : attribute(source, root, attributeName);
  return text === null || text.text.trim() === '' ? null : text;
}

function plainId(reference: Written): Written {
  const text = withoutPrefix(reference.text);
  return { ...reference, text };
}
