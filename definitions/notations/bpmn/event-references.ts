/** Reads the names of signals and links, and the codes of errors and escalations, that event definitions refer to. */
import type { XmlElement } from '../../data/xml/document.ts';
import { attributeOf, findAttribute } from '../../data/xml/document.ts';
import { shown } from '../../data/xml/shown.ts';
import type { GraphDraft } from './graph.ts';
import { bpmnChildren, label, type ReadContext, resolveRoot, siteOf, withoutPrefix } from './read/context.ts';
import { semanticsOf } from './vendor-semantics.ts';

/** Matches a name or code that other engines would evaluate as an expression, instead of using it literally. */
const EXPRESSION = /^\s*=|[$#]\{/;

/** Returns the signal name of a `signalEventDefinition`, or null after reporting an error. BPMN 2.0.2 §10.5.5. */
export function signalNameOf(context: ReadContext, event: XmlElement, definition: XmlElement): string | null {
  const signal = resolveRoot(context, definition, 'signalRef', 'signal');
  if (signal === undefined) {
    return null;
  }
  const name = signal === null ? null : attributeOf(signal, 'name');
  if (signal === null || name === null || name.trim() === '') {
    const message = `${label(event)} names no signal; set signalRef to a bpmn:signal with a name`;
    context.report.error('SUTRA.BPMN.SIGNAL_MISSING', event, message);
    return null;
  }
  return checkLiteral(context, definition, 'signalRef', name);
}

/**
 * Returns the code that an error or escalation definition refers to. It returns null for a missing or empty code, and undefined
 * after reporting an error. BPMN 2.0.2 §10.5.5.
 */
export function codeOf(
  context: ReadContext,
  definition: XmlElement,
  kind: 'error' | 'escalation',
): string | null | undefined {
  const root = resolveRoot(context, definition, `${kind}Ref`, kind);
  if (root === undefined || root === null) {
    return root;
  }
  const code = attributeOf(root, `${kind}Code`);
  return code === null || code.trim() === ''
    ? null
    : (checkLiteral(context, definition, `${kind}Ref`, code) ?? undefined);
}

/** Returns the name of the error or escalation for which `codeOf` has given null, to be spread into its trigger. */
export function nameWithoutCodeOf(
  context: ReadContext,
  definition: XmlElement,
  kind: 'error' | 'escalation',
): { readonly nameWithoutCode?: string } {
  const root = resolveRoot(context, definition, `${kind}Ref`, kind);
  const name = (root && attributeOf(root, 'name')) ?? '';
  return name.trim() === '' ? {} : { nameWithoutCode: name };
}

function checkLiteral(
  context: ReadContext,
  definition: XmlElement,
  attributeName: string,
  value: string,
): string | null {
  const attribute = findAttribute(definition, attributeName);
  if (attribute === null || !EXPRESSION.test(value) || semanticsOf(definition, 'computedName') !== null) {
    return value;
  }
  const message = `${attributeName} leads to ${shown(value)}; no expression is evaluated there, write the name itself`;
  context.report.attributeError('SUTRA.BPMN.NAME_NOT_LITERAL', definition, attribute, message);
  return null;
}

/**
 * Returns the name that pairs link events, or null after reporting an error. Any `source` and `target` references must agree with
 * that name. BPMN 2.0.2 §10.5.5.
 */
export function requireLinkName(
  context: ReadContext,
  event: XmlElement,
  graph: GraphDraft,
  definition: XmlElement,
): string | null {
  const name = attributeOf(definition, 'name');
  if (name === null || name.trim() === '') {
    const message = `the linkEventDefinition of ${label(event)} has no name, by which links find each other`;
    context.report.error('SUTRA.BPMN.ATTRIBUTE_MISSING', siteOf(context, event, definition), message);
    return null;
  }
  for (const end of [...bpmnChildren(definition, 'source'), ...bpmnChildren(definition, 'target')]) {
    if (graph.linkNames.get(withoutPrefix(end.text)) !== name) {
      const message = `${end.localName} names ${shown(end.text.trim())}, which is no link of the name ${shown(name)}`;
      context.report.error('SUTRA.BPMN.REFERENCE_DANGLING', end, message);
    }
  }
  return name;
}
