/** Collects the findings of one BPMN file, each with its place. */
import { attributeOf, type XmlDocument, type XmlElement } from '../../data/xml/document.ts';
import { FileReport } from '../../data/xml/file-report.ts';
import type { BpmnCode } from './codes.ts';
import { FLOW_NODES } from './elements.ts';
import { BPMN_NAMESPACE } from './namespaces.ts';

export type ReportCode =
  | BpmnCode
  | 'SUTRA.FEEL.SYNTAX_INVALID'
  | 'SUTRA.RESOLVE.TEMPLATE.UNKNOWN'
  | 'SUTRA.VALIDATE.REDACTOR_NOT_FOUND';

const OWNERS: ReadonlySet<string> = new Set([...FLOW_NODES, 'sequenceFlow', 'process']);

/** `More` adds the codes of a translation that reports findings in the same file. */
export class Report<More extends string = never> extends FileReport<ReportCode | More> {
  constructor(document: XmlDocument) {
    super(document, { ownerIdOf, tooManyFindings: 'SUTRA.BPMN.TOO_MANY_FINDINGS' });
  }
}

/** Findings name only the elements that an author can find: flow nodes, sequence flows and processes. */
function ownerIdOf(element: XmlElement): string | null {
  const isOwner = element.namespace === BPMN_NAMESPACE && OWNERS.has(element.localName);
  return isOwner ? attributeOf(element, 'id') : null;
}
