/** Holds the state and the helpers that all readers of one BPMN file share. */
import type { Place } from '../../../../base/engine-error.ts';
import type { XmlDocument, XmlElement } from '../../../data/xml/document.ts';
import { attributeOf, findAttribute } from '../../../data/xml/document.ts';
import { collapsed, readBoolean } from '../../../data/xml/schema-values.ts';
import { shown } from '../../../data/xml/shown.ts';
import type { DecisionDirectory } from '../../../dmn/decision-directory.ts';
import type { Rules } from '../../../model/rules.ts';
import type { OpenDays } from '../../../model/time/open-days.ts';
import type { TimerDialect } from '../../../model/time/timer-definition.ts';
import type { TemplateDirectory } from '../../templates/template-directory.ts';
import type { StructureCheck } from '../check/structure.ts';
import { isEventDefinition } from '../elements.ts';
import type { Expressions } from '../expressions.ts';
import { BPMN_NAMESPACE, Q_NAMESPACE } from '../namespaces.ts';
import type { Report } from '../report.ts';

export interface ReadContext {
  readonly document: XmlDocument;
  readonly report: Report;
  readonly expressions: Expressions;
  readonly structure: StructureCheck;
  /** The top-level elements that events refer to, such as signals and errors, by id. */
  readonly roots: ReadonlyMap<string, XmlElement>;
  /** Business rule tasks find the package's decisions here. */
  readonly decisions: DecisionDirectory;
  readonly templates: TemplateDirectory;
  /** These are the package's calendars. If they are not known, any name of a calendar is accepted. */
  readonly calendars?: readonly OpenDays[] | undefined;
  readonly rules: Rules;
  /** If this is set, the readers also accept the constructs that Camunda 7 allows beyond BPMN. */
  readonly isCamunda7?: boolean;
  readonly isForeign?: boolean;
  readonly isOriginalFormat: boolean;
  /** The process that is being read. */
  readonly process?: XmlElement;
  /** The timer syntax of the engine that the file was written for. */
  readonly timerDialect?: TimerDialect | null;
}

export function bpmnChildren(element: XmlElement, localName: string): readonly XmlElement[] {
  return element.children.filter(
    (child) => child.namespace === BPMN_NAMESPACE && child.localName === localName,
  );
}

/** The q elements of a name, directly in `extensionElements`. */
export function qChildren(element: XmlElement, localName: string): readonly XmlElement[] {
  return bpmnChildren(element, 'extensionElements').flatMap((extensions) =>
    extensions.children.filter((child) => child.namespace === Q_NAMESPACE && child.localName === localName),
  );
}

/** Returns the first q element with this name. A duplicate has already been reported by check/q.ts. */
export function qChild(element: XmlElement, localName: string): XmlElement | null {
  return qChildren(element, localName)[0] ?? null;
}

export function nameOf(element: XmlElement): string | null {
  return attributeOf(element, 'name');
}

/** Names an element in error messages, by its kind and its id if it has one. */
export function label(element: XmlElement): string {
  const id = attributeOf(element, 'id');
  return id === null ? element.localName : `${element.localName} ${shown(id)}`;
}

/** Reads a boolean attribute. Returns `defaultValue` if it is absent, or after reporting an invalid value. */
export function booleanOf(
  context: ReadContext,
  element: XmlElement,
  localName: string,
  defaultValue: boolean,
): boolean {
  const attribute = findAttribute(element, localName);
  const value = attribute === null ? defaultValue : readBoolean(attribute.value);
  if (attribute !== null && value === null) {
    const message = `${localName} is ${shown(attribute.value)}, which is no boolean`;
    context.report.attributeError('SUTRA.BPMN.VALUE_INVALID', element, attribute, message);
  }
  return value ?? defaultValue;
}

/** Reads an attribute that must be one of `values`. Returns the first if it is absent, or after reporting an invalid value. */
export function choiceOf<T extends string>(
  context: ReadContext,
  element: XmlElement,
  localName: string,
  values: readonly [T, ...T[]],
): T {
  const attribute = findAttribute(element, localName);
  const value = values.find((known) => known === attribute?.value);
  if (attribute !== null && value === undefined) {
    const message = `${localName} is ${shown(attribute.value)}; write one of: ${values.join(', ')}`;
    context.report.attributeError('SUTRA.BPMN.VALUE_INVALID', element, attribute, message);
  }
  return value ?? values[0];
}

/** The one child of a name; null when there is none. A second one is reported. */
export function onlyChild(context: ReadContext, element: XmlElement, localName: string): XmlElement | null {
  const [first = null, second] = bpmnChildren(element, localName);
  if (second !== undefined) {
    const message = `${label(element)} has several ${localName} elements; keep one`;
    context.report.error('SUTRA.BPMN.ELEMENT_REPEATED', second, message);
  }
  return first;
}

/** A reference to an id may carry the prefix of the target namespace: it is a QName. */
export function withoutPrefix(reference: string): string {
  return collapsed(reference).replace(/^[^:]*:/, '');
}

/**
 * Finds the top-level element that an attribute refers to. Returns null if the attribute is absent, and undefined after reporting
 * a dangling reference.
 */
export function resolveRoot(
  context: ReadContext,
  element: XmlElement,
  attributeName: string,
  kind: string,
): XmlElement | null | undefined {
  const attribute = findAttribute(element, attributeName);
  if (attribute === null || attribute.value.trim() === '') {
    return null;
  }
  const found = context.roots.get(withoutPrefix(attribute.value));
  if (found?.localName === kind) {
    return found;
  }
  const message = `${attributeName} names ${shown(attribute.value)}, but the file has no bpmn:${kind} of that id`;
  context.report.attributeError('SUTRA.BPMN.REFERENCE_DANGLING', element, attribute, message);
  return undefined;
}

/** The event definitions of an event, those it refers to by `eventDefinitionRef` included. */
export function eventDefinitionsOf(context: ReadContext, event: XmlElement): readonly XmlElement[] {
  const inline = event.children.filter(
    (child) => child.namespace === BPMN_NAMESPACE && isEventDefinition(child.localName),
  );
  const referred = bpmnChildren(event, 'eventDefinitionRef').flatMap((reference) => {
    const definition = context.roots.get(withoutPrefix(reference.text));
    if (definition === undefined || !isEventDefinition(definition.localName)) {
      const message = `eventDefinitionRef names ${shown(reference.text.trim())}, but the file has no such event definition`;
      context.report.error('SUTRA.BPMN.REFERENCE_DANGLING', reference, message);
      return [];
    }
    context.structure.checkRootEventDefinition(event, reference, definition);
    return [definition];
  });
  return [...inline, ...referred];
}

/** Finds an event's definitions without reporting anything, so that it can be called more than once. */
export function findEventDefinitions(context: ReadContext, event: XmlElement): readonly XmlElement[] {
  const referred = bpmnChildren(event, 'eventDefinitionRef').flatMap(
    ({ text }) => context.roots.get(withoutPrefix(text)) ?? [],
  );
  return [...event.children, ...referred].filter(
    ({ namespace, localName }) => namespace === BPMN_NAMESPACE && isEventDefinition(localName),
  );
}

/**
 * Lists the kinds of an event, such as `timer` or `compensate`, without reporting anything. A `q:source` or a `q:send`
 * alone makes it a message event.
 */
export function eventKindsOf(context: ReadContext, event: XmlElement): readonly string[] {
  const kinds = findEventDefinitions(context, event).map(eventKind);
  const isMessage = qChild(event, 'source') !== null || qChild(event, 'send') !== null;
  return kinds.length === 0 && isMessage ? ['message'] : kinds;
}

/** An error in an event definition is reported at the event, if the definition stands outside the process. */
export function siteOf(context: ReadContext, event: XmlElement, definition: XmlElement): XmlElement {
  return context.roots.get(attributeOf(definition, 'id') ?? '') === definition ? event : definition;
}

/** Returns an event definition's kind, such as `timer` for `timerEventDefinition`. */
export function eventKind(definition: XmlElement): string {
  return definition.localName.replace(/EventDefinition$/, '');
}

export function placeOf(context: ReadContext, element: XmlElement): Place {
  return context.report.placeOf(element);
}
