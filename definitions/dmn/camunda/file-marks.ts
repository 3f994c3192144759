/** Reads the marks by which a DMN file shows the Camunda engine that it was made for. */
import { attributeOf, type XmlElement } from '../../data/xml/document.ts';
import type { DmnDialect } from '../model.ts';

/** Camunda 7 and Operaton use this namespace for their attributes. Their modelers also give it to every model. */
const CAMUNDA = /^https?:\/\/(?:camunda|operaton)\.org\/schema\/1\.0\/dmn$/;
const ZEEBE = 'http://camunda.org/schema/zeebe/1.0';
const MODELER = 'http://camunda.org/schema/modeler/1.0';

/** Modelers have named the platform since Camunda 8 runs decisions, so a file that names none is for Camunda 7. */
export function dialectOf(root: XmlElement): DmnDialect {
  const declared = [...root.prefixes.values()];
  const platform = root.attributes.find(
    ({ namespace, localName }) => namespace === MODELER && localName === 'executionPlatform',
  )?.value;
  if (platform === 'Camunda Cloud' || (platform === undefined && declared.includes(ZEEBE))) return 'camunda8';
  const isCamunda =
    platform !== undefined ||
    CAMUNDA.test(attributeOf(root, 'namespace') ?? '') ||
    root.children.some(usesCamunda) ||
    /^(?:Camunda|dmn-js)/.test(attributeOf(root, 'exporter') ?? '');
  return isCamunda ? 'camunda7' : 'standard';
}

/** Whether a decision or its columns use a Camunda attribute. A declared prefix alone proves nothing, as editors leave them behind. */
function usesCamunda(decision: XmlElement): boolean {
  if (decision.localName !== 'decision') return false;
  const columns = decision.children.flatMap(({ children }) => children);
  return [decision, ...columns].some(({ attributes }) =>
    attributes.some(({ namespace }) => CAMUNDA.test(namespace)),
  );
}

/** Reads an attribute of Camunda 7. A blank attribute gives null, as a missing one does. */
export function camundaAttribute({ attributes }: XmlElement, name: string): string | null {
  const found = attributes.find(({ namespace, localName }) => localName === name && CAMUNDA.test(namespace));
  return filled(found?.value);
}

/** Reads a decision's version tag, which is an attribute in Camunda 7 and an element in Camunda 8. */
export function versionTagOf(decision: XmlElement): string | null {
  const element = decision.children
    .filter(({ localName }) => localName === 'extensionElements')
    .flatMap(({ children }) => children)
    .find(({ namespace, localName }) => namespace === ZEEBE && localName === 'versionTag');
  return element === undefined
    ? camundaAttribute(decision, 'versionTag')
    : filled(attributeOf(element, 'value'));
}

function filled(text: string | null | undefined): string | null {
  const trimmed = text?.trim() ?? '';
  return trimmed === '' ? null : trimmed;
}
