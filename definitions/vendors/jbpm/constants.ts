/**
 * Reads jBPM's input assignments. A value is a string in any expression language, and only `#{…}` in it is evaluated.
 *
 * Source: jBPM's TaskHandler, readDataInputAssociation: without a sourceRef the text of `from` is the parameter.
 */
import { attributeOf, type XmlElement } from '../../data/xml/document.ts';
import { part, trimmed, type Written, writtenText } from '../../data/xml/source-text.ts';
import { BPMN_NAMESPACE } from '../../notations/bpmn/namespaces.ts';
import type { DialectContext } from '../dialect-context.ts';
import type { ElementDraft } from '../element-draft.ts';
import { feelOfValue } from '../juel/written.ts';
import { isJuelExpression } from '../translate-expression.ts';

export const JBPM_NAMESPACE = 'http://www.jboss.org/drools';

/** Translates the assignments of a `dataInputAssociation` without a source into FEEL. */
export function readConstants(context: DialectContext, draft: ElementDraft): void {
  if (!context.isJbpm || draft.bpmn('sourceRef').length > 0) return;
  const assignments = draft.bpmn('assignment');
  draft.dropChildren((child) => assignments.includes(child));
  draft.addChildren(
    ...assignments.map((assignment) => ({
      ...assignment,
      children: assignment.children.map((child) => (isText(child) ? constantOf(context, child) : child)),
    })),
  );
}

/** A value that begins with `#{` is an expression, as in any other file, and has already been translated into FEEL. */
function isText(element: XmlElement): boolean {
  return (
    element.namespace === BPMN_NAMESPACE &&
    element.localName === 'from' &&
    attributeOf(element, 'language') === null &&
    !isJuelExpression(element.text)
  );
}

function constantOf(context: DialectContext, from: XmlElement): XmlElement {
  const value = feelOfValue(context, unquoted(trimmed(writtenText(context.document, from))));
  return value === null ? from : context.make.feel(from, value);
}

function unquoted(text: Written): Written {
  return /^".*"$/s.test(text.text) ? part(text, 1, text.text.length - 1) : text;
}
