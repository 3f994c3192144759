/**
 * BPMN draws only names, so a label that we add to a file becomes its element's name. The element's shape repeats it in an
 * attribute, which modelers keep. A name that still equals this mark is not the author's, and does not go back into a flow.
 */
import { findAttribute, type XmlDocument, type XmlElement } from '../../data/xml/document.ts';
import { Origins, TranslatedDocument } from '../../data/xml/translated-document.ts';
import { idIn } from './graph.ts';

export const MARK_NAMESPACE = 'urn:sutra:diagram';

export function withoutAddedNames(document: XmlDocument): XmlDocument {
  const marks = new Map(marksIn(document.root));
  if (marks.size === 0) return document;
  const unnamed = (element: XmlElement): XmlElement => {
    const name = findAttribute(element, 'name');
    const attributes = element.attributes.filter(
      (each) => each !== name || each.value !== marks.get(idIn(element)),
    );
    return { ...element, attributes, children: element.children.map(unnamed) };
  };
  return new TranslatedDocument(document, unnamed(document.root), new Origins());
}

function marksIn(element: XmlElement): readonly (readonly [elementId: string, label: string])[] {
  const mark = element.attributes.find(({ namespace }) => namespace === MARK_NAMESPACE);
  return mark === undefined
    ? element.children.flatMap(marksIn)
    : [[idIn(element, 'bpmnElement'), mark.value]];
}
