/** Reads the settings of a vendor at an element. */
import { getOrAdd } from '../../base/get-or-add.ts';
import type { XmlElement, XmlAttribute } from '../data/xml/document.ts';
import { type Written, writtenAttribute } from '../data/xml/source-text.ts';
import { BPMN_NAMESPACE } from '../notations/bpmn/namespaces.ts';
import { camunda7 } from './camunda7/registry.ts';
import type { DialectContext } from './dialect-context.ts';
import { zeebe } from './zeebe/registry.ts';

/** Reads an attribute in the namespace of Camunda 7 or one of its forks. */
export function camundaAttribute(
  { document }: DialectContext,
  element: XmlElement,
  localName: string,
): Written | null {
  const found = findCamundaAttribute(element, localName);
  return found === undefined ? null : writtenAttribute(document, element, found);
}

/** Returns the trimmed text of a Camunda 7 attribute without its position, or null if it is missing or blank. */
export function camundaValue(element: XmlElement | undefined, localName: string): string | null {
  const value = (element && findCamundaAttribute(element, localName))?.value.trim() ?? '';
  return value === '' ? null : value;
}

function findCamundaAttribute({ attributes }: XmlElement, name: string): XmlAttribute | undefined {
  return attributes.find(
    ({ localName, namespace }) => localName === name && camunda7.namespaces.includes(namespace),
  );
}

/** Reads an attribute of a vendor's own element, with or without the vendor's prefix. */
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

/** Each task asks for the extensions of its process, whose children are all the other elements. */
const extensionsOf = new WeakMap<XmlElement, readonly XmlElement[]>();

function inside(
  element: XmlElement,
  localName: string,
  namespaces: readonly string[],
): readonly XmlElement[] {
  const extensions = getOrAdd(extensionsOf, element, () =>
    element.children
      .filter((child) => child.namespace === BPMN_NAMESPACE && child.localName === 'extensionElements')
      .flatMap(({ children }) => children),
  );
  return extensions.filter((child) => child.localName === localName && namespaces.includes(child.namespace));
}

/** Returns a BPMN element's Camunda 7 extensions with this name. */
export function camundaElements(element: XmlElement, localName: string): readonly XmlElement[] {
  return inside(element, localName, camunda7.namespaces);
}

export function zeebeElements(element: XmlElement, localName: string): readonly XmlElement[] {
  return inside(element, localName, zeebe.namespaces);
}

/** Returns a BPMN element's first Zeebe extension with this name. */
export function zeebeElement(element: XmlElement, localName: string): XmlElement | null {
  return zeebeElements(element, localName)[0] ?? null;
}

/** Returns the children with this name that are in the element's own namespace. */
export function ownChildren(element: XmlElement, localName: string): readonly XmlElement[] {
  return element.children.filter(
    (child) => child.localName === localName && child.namespace === element.namespace,
  );
}
