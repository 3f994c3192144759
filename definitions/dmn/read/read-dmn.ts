import type { Finding } from '../../../base/engine-error.ts';
/**
 * Parses DMN XML into a decision model that records the exact place of each part.
 *
 * R1 Bad input never throws. Every error is a finding with a code, a message and a place.
 * R2 All errors of a file are reported, except that reading stops early if the file is not XML.
 * R3 A file with errors may still yield a model, without the invalid parts. It serves to find more errors, and must not be run.
 * R4 Nothing is silently ignored (check-structure.ts). Anything that cannot be executed is an error.
 */
import { deepFreeze } from '../../../base/plain-data.ts';
import type { XmlDocument, XmlElement } from '../../data/xml/document.ts';
import { attributeOf, findAttribute } from '../../data/xml/document.ts';
import { comparePlaces } from '../../data/xml/file-report.ts';
import { readXml } from '../../data/xml/read-xml.ts';
import { shown } from '../../data/xml/shown.ts';
import { dialectOf } from '../camunda/file-marks.ts';
import type { DmnDialect, DmnModel, ModelImport } from '../model.ts';
import { Report } from '../report.ts';
import { checkStructure } from './check-structure.ts';
import { label, optionalName, ReadContext } from './context.ts';
import { readDecision, readInputData, readKnowledgeModel, readService } from './elements.ts';
import { readItems } from './items.ts';
import { isDmnNamespace, NEWEST_DMN_NAMESPACE } from './namespaces.ts';
import { References } from './references.ts';

export interface DmnResult {
  /** The model is null if the file is not DMN, or has more expressions than the limit allows (R3). */
  readonly model: DmnModel | null;
  /** The findings are in the order of the file. */
  readonly findings: readonly Finding[];
}

/**
 * Reads one DMN file.
 * @param file its path in the package
 * @param isOpen whether the model needs no name and no input data, as in the original package format
 * @param allowsDialects if false, a file that was made for Camunda is read by the standard all the same
 */
export function readDmn(
  file: string,
  content: Uint8Array,
  allowsDialects = true,
  maxExpressionLength = Infinity,
  isOpen = false,
): DmnResult {
  const { document, findings } = readXml({ path: file, content });
  if (document === null) return { model: null, findings };
  const report = new Report(document);
  const dialect = allowsDialects ? dialectOf(document.root) : 'standard';
  const model = readDefinitions(document, report, dialect, maxExpressionLength, isOpen);
  return { model, findings: report.findings };
}

function readDefinitions(
  { file, root }: XmlDocument,
  report: Report,
  dialect: DmnDialect,
  maxExpressionLength: number,
  isOpen: boolean,
): DmnModel | null {
  if (!isDmnNamespace(root.namespace) || root.localName !== 'definitions') {
    const message = `the root element is ${shown(root.name)} of the namespace ${shown(root.namespace)}; it must be definitions of DMN 1.1 to 1.5, as of ${NEWEST_DMN_NAMESPACE}`;
    report.error('SUTRA.DMN.ROOT_INVALID', root, message);
    return null;
  }
  checkStructure(root, report);
  const context = new ReadContext(root, report, dialect, maxExpressionLength);
  const typeLanguage = findAttribute(root, 'typeLanguage');
  if (typeLanguage !== null && typeLanguage.value.trim() !== '') context.checkLanguage(root, typeLanguage);
  const namespace = readNamespace(context, root);
  const references = new References(context, root, namespace);
  const read = <Read>(localName: string, reader: (element: XmlElement) => Read | null): readonly Read[] =>
    context.children(root, localName).flatMap((element) => reader(element) ?? []);
  const model: DmnModel = {
    file,
    dialect,
    id: attributeOf(root, 'id'),
    ...(isOpen && { isOpen }),
    name: (isOpen ? (optionalName(root) ?? file) : context.name(root)) ?? '',
    namespace,
    imports: readImports(context, root),
    items: readItems(context, root, 'itemDefinition'),
    inputs: read('inputData', (element) => readInputData(context, element)),
    decisions: read('decision', (element) => readDecision(context, references, element)),
    knowledgeModels: read('businessKnowledgeModel', (element) =>
      readKnowledgeModel(context, references, element),
    ),
    services: read('decisionService', (element) => readService(context, references, element)),
  };
  // Camunda finds elements by their ids, and their names are labels.
  if (dialect === 'standard') checkNames(context, model);
  return context.hasTooManyExpressions ? null : deepFreeze(model);
}

function readNamespace(context: ReadContext, root: XmlElement): string {
  const namespace = attributeOf(root, 'namespace')?.trim() ?? '';
  if (namespace === '') {
    const message =
      'definitions has no namespace attribute; give the model one, by which others can import it';
    context.report.error('SUTRA.DMN.ATTRIBUTE_MISSING', root, message);
  }
  return namespace;
}

function readImports(context: ReadContext, root: XmlElement): readonly ModelImport[] {
  return context.children(root, 'import').flatMap((element) => {
    const importType = attributeOf(element, 'importType')?.trim() ?? '';
    if (!isDmnNamespace(importType)) {
      const message = `${label(element)} is of the type ${shown(importType)}, which is no decision model, and is not read; take it away`;
      context.report.warning('SUTRA.DMN.IMPORT_UNREAD', element, message);
      return [];
    }
    const namespace = attributeOf(element, 'namespace')?.trim() ?? '';
    if (namespace === '') {
      const message = `${label(element)} has no namespace; write that of the imported model`;
      context.report.error('SUTRA.DMN.ATTRIBUTE_MISSING', element, message);
      return [];
    }
    return [{ name: optionalName(element) ?? '', namespace, place: context.placeOf(element) }];
  });
}

/** Elements and imports must have distinct names, because expressions refer to them by name. */
function checkNames(context: ReadContext, model: DmnModel): void {
  const { imports, inputs, decisions, knowledgeModels, services } = model;
  const named = [
    ...imports.filter(({ name }) => name !== ''),
    ...inputs,
    ...decisions,
    ...knowledgeModels,
    ...services,
  ];
  context.distinct(named.sort((one, other) => comparePlaces(one.place, other.place)));
}
