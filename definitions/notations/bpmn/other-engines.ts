/** Detects another engine's settings on an element that lacks ours, for hints in error messages. */
import type { XmlElement } from '../../data/xml/document.ts';
import { BPMN_NAMESPACE } from './namespaces.ts';
import { bpmnChildren } from './read/context.ts';

/**
 * Returns a hint that another engine's setting is not read. It is empty if the element has none of the given attributes or
 * extension elements, under any prefix.
 */
export function otherEngineHint(
  element: XmlElement,
  attributes: readonly string[],
  elements: readonly string[],
): string {
  const attribute = element.attributes.find(
    ({ namespace, localName }) => namespace !== '' && attributes.includes(localName),
  );
  const extension = bpmnChildren(element, 'extensionElements')
    .flatMap(({ children }) => children)
    .find(({ namespace, localName }) => namespace !== BPMN_NAMESPACE && elements.includes(localName));
  const name = attribute?.name ?? extension?.name;
  return name === undefined ? '' : ` (${name} is a setting of another engine and is not read)`;
}
