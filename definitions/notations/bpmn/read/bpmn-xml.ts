/**
 * BPMN files as XML: ids and references are read without the spaces around them.
 *
 * Source: BPMN 2.0.2, BPMN20.xsd: ids are of the type xs:ID, references of xs:IDREF or xs:QName.
 */
import { runAtOnce, type Steps } from '../../../../base/steps.ts';
import type { PackageFile } from '../../../data/package-file.ts';
import type { XmlAttribute } from '../../../data/xml/document.ts';
import { xmlSteps, type XmlResult } from '../../../data/xml/read-xml.ts';
import { BPMN_NAMESPACE } from '../namespaces.ts';

/** Matches the attributes that hold an id or a reference: `id`, `default`, and every name that ends in `Ref`. */
const NAME_OR_REFERENCE = /^(?:id|default|\w+Ref)$/;

export function readBpmnXml(file: PackageFile): XmlResult {
  return runAtOnce(bpmnXmlSteps(file));
}

export function bpmnXmlSteps(file: PackageFile): Steps<XmlResult> {
  return xmlSteps(file, isNameOrReference);
}

function isNameOrReference(element: string, { namespace, localName }: Omit<XmlAttribute, 'value'>): boolean {
  return element === BPMN_NAMESPACE && namespace === '' && NAME_OR_REFERENCE.test(localName);
}
