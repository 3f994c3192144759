/** Collects the findings of one DMN file, each with its place. */
import { attributeOf, type XmlDocument, type XmlElement } from '../data/xml/document.ts';
import { FileReport } from '../data/xml/file-report.ts';
import type { DmnCode } from './codes.ts';
import { isDmnNamespace } from './read/namespaces.ts';

const OWNERS: ReadonlySet<string> = new Set([
  'decision',
  'inputData',
  'businessKnowledgeModel',
  'decisionService',
  'knowledgeSource',
  'itemDefinition',
  'import',
]);

export class Report extends FileReport<DmnCode | 'SUTRA.DIALECT.BEHAVIOUR_DIFFERS'> {
  constructor(document: XmlDocument) {
    super(document, { ownerIdOf, tooManyFindings: 'SUTRA.DMN.TOO_MANY_FINDINGS' });
  }
}

/** Findings name only the elements that an author sees in the diagram or in the list of types. */
function ownerIdOf(element: XmlElement): string | null {
  return isDmnNamespace(element.namespace) && OWNERS.has(element.localName)
    ? attributeOf(element, 'id')
    : null;
}
