/** Lints a model that is being drawn, and lists what its fields can refer to. */
import type { Finding, Place } from '../../../base/engine-error.ts';
import type { ModelCheck, ModelFinding, OfferedDecision } from '../../../base/operate/editor.ts';
import { attributeOf, type XmlDocument, type XmlElement } from '../../data/xml/document.ts';
import { comparePlaces } from '../../data/xml/file-report.ts';
import { readXml } from '../../data/xml/read-xml.ts';
import type { PackageFile } from '../../model/package-model.ts';
import { Q_NAMESPACE } from '../../notations/bpmn/namespaces.ts';
import { readBpmnXml } from '../../notations/bpmn/read/bpmn-xml.ts';
import type { CompileOptions, PackageDraft } from '../package.ts';
import { lintFiles, type LintOptions } from '../report/lint.ts';
import { isFlowPath, standardPath } from '../standard-names.ts';
import { fileKindOf } from './file-kinds.ts';
import { knownVariables, NO_VARIABLES } from './known-variables.ts';
import { isBpmnPath } from './open-model.ts';
import { sampleOf } from './sample-message.ts';
import { cellAt } from './tables/cell-at.ts';

/** @param elementId the selected element, whose variables are wanted */
export function checkModel(
  file: PackageFile,
  saved: readonly PackageFile[],
  elementId: string,
  options: LintOptions & CompileOptions,
): ModelCheck {
  const drafts: PackageDraft[] = [];
  const files = [...saved.filter(({ path }) => path !== file.path), file];
  const found = lintFiles(files, { ...options, onDraft: (draft) => drafts.push(draft) });
  const document = isBpmnPath(file.path) ? readBpmnXml(file).document : null;
  const table = fileKindOf(file.path) === 'table' ? readXml(file).document : null;
  const isInFile = (place: Place): boolean => standardPath(place.file ?? '') === standardPath(file.path);
  // A change to a table, a form or a message can break the processes that use it, and lint reports that in their files.
  const mayUseFile = (place: Place): boolean => !hasProcess(file.path) && hasProcess(place.file ?? '');
  // An error in another file is listed too, because it keeps this one from being deployed.
  const findings = found
    .filter(({ place, severity }) => isInFile(place) || severity === 'error' || mayUseFile(place))
    .toSorted((one, other) => Number(mayUseFile(one.place)) - Number(mayUseFile(other.place)))
    .map((finding) => ({
      ...located(finding, isInFile(finding.place), document),
      ...(table && isInFile(finding.place) && { cell: cellAt(table, finding.place) }),
    }));
  const [draft] = drafts;
  if (draft === undefined)
    return { findings, channels: [], decisions: [], forms: [], processes: [], variables: NO_VARIABLES };
  const processes = [...draft.processes.values()];
  return {
    findings,
    channels: [...draft.channels.values()].map(({ name, transport, direction, schemaName }) => ({
      name,
      transport,
      direction,
      schema: schemaName,
      sample: sampleOf(draft.schemas.get(schemaName ?? '')),
    })),
    decisions: offeredDecisions(draft, files),
    forms: [...draft.forms.keys()],
    processes: processes.map(({ id, place }) => ({ id, isInFile: isInFile(place) })),
    variables: knownVariables(
      draft,
      processes.filter(({ place }) => isInFile(place)),
      elementId,
    ),
  };
}

function hasProcess(path: string): boolean {
  return isBpmnPath(path) || isFlowPath(path);
}

function offeredDecisions(
  { decisions: { models } }: PackageDraft,
  files: readonly PackageFile[],
): readonly OfferedDecision[] {
  return models.flatMap(({ file, decisions }) => {
    const path = files.find((each) => standardPath(each.path) === file)?.path ?? file;
    return decisions
      .filter(({ kind }) => kind !== 'knowledge-model')
      .map(({ id, name, inputs }) => ({ id: id ?? name, path, inputs: inputs.map((input) => input.name) }));
  });
}

function located(
  { code, severity, message, place }: Finding,
  isInFile: boolean,
  document: XmlDocument | null,
): ModelFinding {
  return {
    code,
    severity,
    message,
    file: place.file ?? null,
    line: place.line ?? null,
    elementId: isInFile ? (place.elementId ?? null) : null,
    fieldId: isInFile && document !== null ? fieldIdAt(document, place) : null,
  };
}

/** The id of a `q:` attribute has the name and index of each `q:` element around it. BPMN's own fields go by their names. */
function fieldIdAt(document: XmlDocument, place: Place): string | null {
  const isReached = (start: Place): boolean => comparePlaces(start, place) <= 0;
  const steps: string[] = [];
  let element = document.root;
  while (true) {
    const child: XmlElement | undefined = element.children.findLast((each) =>
      isReached(document.placeOf(each)),
    );
    if (child === undefined) break;
    const index = element.children.filter(({ name }) => name === child.name).indexOf(child);
    if (child.namespace === Q_NAMESPACE) steps.push(child.localName, String(index));
    element = child;
  }
  const attribute = element.attributes.findLast((each) =>
    isReached(document.placeOfAttribute(element, each)),
  );
  if (steps.length > 0) return [...steps, ...(attribute ? [attribute.localName] : [])].join('-');
  if (element.text.trim() !== '') return element.localName;
  return attribute?.localName ?? (attributeOf(element, 'id') === place.elementId ? null : element.localName);
}
