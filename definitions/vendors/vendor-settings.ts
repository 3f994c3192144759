/** Reads the settings of a vendor at an element. */
import type { XmlElement, XmlAttribute } from '../data/xml/document.ts';
import { type Written, writtenAttribute } from '../data/xml/source-text.ts';
import { BPMN_NAMESPACE } from '../notations/bpmn/namespaces.ts';
import { camunda7 } from './camunda7/registry.ts';
import type { DialectContext } from './dialect-context.ts';
import { zeebe } from './zeebe/registry.ts';

/** The attribute of Camunda 7 or a fork. */
export function camundaAttribute(
  { document }: DialectContext,
  element: XmlElement,
  localName: string,
): Written | null {
  const found = findCamundaAttribute(element, localName);
  return found === undefined ? null : writtenAttribute(document, element, found);
}

/** The trimmed text of such an attribute, for a reader that needs no place. It is null if the attribute is missing or blank. */
export function camundaValue(element: XmlElement | undefined, localName: string): string | null {
  const value = (element && findCamundaAttribute(element, localName))?.value.trim() ?? '';
  return value === '' ? null : value;
}

function findCamundaAttribute({ attributes }: XmlElement, name: string): XmlAttribute | undefined {
  return attributes.find(
    ({ localName, namespace }) => localName === name && camunda7.namespaces.includes(namespace),
  );
}

/** The attribute of a vendor's own element: without a prefix, or with the vendor's. */
export function ownAttribute(
  { document }: DialectContext,
  element: XmlElement,
  localName: string,
): Written | null {
  const found = element.attributes.find(
    (attribute) =>
      attribute.localName === localName &&
      (attribute.namespace === '' || attribute.namespace === element.namespace),
  );
  return found === undefined ? null : writtenAttribute(document, element, found);
}

function inside(
  element: XmlElement,
  localName: string,
  namespaces: readonly string[],
): readonly XmlElement[] {
  return element.children
    .filter((child) => child.namespace === BPMN_NAMESPACE && child.localName === 'extensionElements')
    .flatMap(({ children }) => children)
    .filter((child) => child.localName === localName && namespaces.includes(child.namespace));
}

/** Camunda 7's elements of a name in the extensions of a BPMN element. */
export function camundaElements(element: XmlElement, localName: string): readonly XmlElement[] {
  return inside(element, localName, camunda7.namespaces);
}

export function zeebeElements(element: XmlElement, localName: string): readonly XmlElement[] {
  return inside(element, localName, zeebe.namespaces);
}

/** Zeebe's element of a name in the extensions of a BPMN element. */
export function zeebeElement(element: XmlElement, localName: string): XmlElement | null {
  return zeebeElements(element, localName)[0] ?? null;
}

/** The vendor's children of a name in its own element. */
export function ownChildren(element: XmlElement, localName: string): readonly XmlElement[] {
  return element.children.filter(
    (child) => child.localName === localName && child.namespace === element.namespace,
  );
}
