/** Prepares a model for the editor. Unlike a deployed model, it may have errors. */
import type { EditableModel, ShownModel } from '../../../base/operate/editor.ts';
import { decodeXmlBytes } from '../../data/xml/decode-bytes.ts';
import type { XmlDocument, XmlElement } from '../../data/xml/document.ts';
import type { PackageFile } from '../../model/package-model.ts';
import { FLOW_NODES } from '../../notations/bpmn/elements.ts';
import { BPMN_NAMESPACE, Q_NAMESPACE } from '../../notations/bpmn/namespaces.ts';
import { readBpmnXml } from '../../notations/bpmn/read/bpmn-xml.ts';
import { Report } from '../../notations/bpmn/report.ts';
import { buildDocument } from '../../notations/flows/build/document.ts';
import { readFlow } from '../../notations/flows/read/read-flow.ts';
import type { DialectContext } from '../../vendors/dialect-context.ts';
import {
  isMadeForCamunda7,
  isMadeForCamunda8,
  isMadeForJbpm,
  isOfActivitiOrFlowable,
} from '../../vendors/made-for.ts';
import { hasOwnDefaults, markedDialects } from '../../vendors/stated-dialect.ts';
import { graphOf, idIn } from '../diagram/graph.ts';
import { layoutBpmn } from '../diagram/layout-bpmn.ts';
import { flowPicture } from '../diagram/picture.ts';
import { MAX_LAID_OUT_ELEMENTS } from '../diagram/process-diagram.ts';
import { readIdentity, type IdentityReading } from '../identity.ts';
import { isFlowPath, standardPath, withStandardPaths } from '../standard-names.ts';
import { encodeLike } from './encode-like.ts';

const DRAWABLE = new Set<string>([...FLOW_NODES, 'sequenceFlow']);

export function isBpmnPath(path: string): boolean {
  return /^bpmn\/.*\.bpmn$/.test(standardPath(path));
}

/** @param files all files of the model's package */
export function openModel(file: PackageFile, files: readonly PackageFile[]): EditableModel | ShownModel {
  const labels = readIdentity(withStandardPaths(files), undefined);
  if (isFlowPath(file.path)) return openFlow(file);
  const { document } = readBpmnXml(file);
  const decoded = decodeXmlBytes(file.content, file.path);
  if (document?.root.namespace !== BPMN_NAMESPACE || !decoded.ok)
    return shown('This file is not valid BPMN. Correct it in a text editor.');
  const xml = withDiagrams(decoded.text, document.root);
  const reason = otherModelerFor(document, labels);
  if (reason !== null) return { ...shown(reason), xml };
  if (xml === null) return shown('This file has no diagram, and none could be laid out.');
  const source = xml === decoded.text ? Buffer.from(file.content) : encodeLike(file.content, xml);
  return { kind: 'editable', xml, source: source.toString('base64'), undrawn: undrawnIn(source) };
}

function isDrawable({ namespace, localName }: XmlElement): boolean {
  return namespace === BPMN_NAMESPACE && DRAWABLE.has(localName);
}

function undrawnIn(content: Uint8Array): readonly string[] {
  const root = readBpmnXml({ path: '', content }).document?.root;
  const all = root === undefined ? [] : descendants(root);
  const drawn = new Set(all.map((element) => idIn(element, 'bpmnElement')));
  return all
    .filter(isDrawable)
    .map((element) => idIn(element))
    .filter((id) => !drawn.has(id));
}

export function shown(reason: string): ShownModel {
  return { kind: 'shown', reason, xml: null, picture: null };
}

function openFlow(file: PackageFile): ShownModel {
  const model = shown('This is a flow. Edit it in your text editor; the picture follows each save.');
  const { flow } = readFlow(file);
  if (flow === null) return model;
  const { root } = buildDocument(flow, []);
  return isTooLarge(root) ? model : { ...model, picture: flowPicture(flow, root) };
}

/** One `q:` element would change the rules by which another engine's model runs, so such a model is only shown. */
function otherModelerFor(document: XmlDocument, { allowed }: IdentityReading): string | null {
  const { root } = document;
  const report: DialectContext['report'] = new Report(document);
  if (hasOwnDefaults(root, allowed.dialect, report)) {
    const unstated =
      'This model has the marks of two engines. Set dialect in package.yaml to say whose it is.';
    // If conditions in `${…}` are the only marks, the author can correct them here.
    const hasOtherMarks = markedDialects(withoutConditions(root)).length > 0;
    return report.errorCount > 0 && hasOtherMarks ? unstated : null;
  }
  const advice = (engine: string, modeler: string): string =>
    `This is a model of ${engine}. Edit it in ${modeler}; the picture follows each save.`;
  if (isMadeForCamunda8(root, false)) return advice('Camunda 8', 'the Camunda Modeler');
  if (isMadeForJbpm(root, false)) return advice('jBPM', 'the BPMN editor of Apache KIE');
  if (!isMadeForCamunda7(root, false)) return null;
  return isOfActivitiOrFlowable(root)
    ? advice('Flowable or Activiti', 'Flowable Design or the Activiti Modeler')
    : advice('Camunda 7', 'the Camunda Modeler');
}

function withoutConditions(element: XmlElement): XmlElement {
  const children = element.children.filter(({ localName }) => localName !== 'conditionExpression');
  return { ...element, children: children.map(withoutConditions) };
}

/** Lays out each process that has steps of which none is drawn, after the author's diagrams. Returns null if the file then has no diagram. */
function withDiagrams(text: string, root: XmlElement): string | null {
  const drawn = new Set(descendants(root).map((element) => idIn(element, 'bpmnElement')));
  drawn.delete('');
  const isDrawn = (element: XmlElement): boolean => drawn.has(idIn(element));
  const process = root.children.find(
    (each) =>
      each.localName === 'process' &&
      idIn(each) !== '' &&
      (drawn.size === 0 || each.children.some(isDrawable)) &&
      !descendants(each).some(isDrawn),
  );
  if (process === undefined || isTooLarge(root)) return drawn.size > 0 ? text : null;
  const graph = graphOf(process, { nodeLabel: () => '', edgeLabel: () => '', mainBranch: () => 0 });
  const laidOut = layoutBpmn(text, root, idIn(process), graph, drawn.size === 0 ? 'first' : 'last');
  // Blanking the declaration makes the text UTF-8, and moves no offset.
  const content = Buffer.from(
    laidOut.replace(/^<\?xml\s[^>]*>/, (declaration) => ' '.repeat(declaration.length)),
  );
  const next = readBpmnXml({ path: '', content }).document?.root;
  return next === undefined ? null : withDiagrams(laidOut, next);
}

function isTooLarge(root: XmlElement): boolean {
  const parts = descendants(root).filter((each) => each.namespace === BPMN_NAMESPACE && idIn(each) !== '');
  return parts.length > MAX_LAID_OUT_ELEMENTS;
}

function descendants(element: XmlElement): readonly XmlElement[] {
  return [element, ...element.children.flatMap(descendants)];
}

/** Makes an XML id from a file's name. The `noun` goes before a name that cannot begin one. */
export function idOfFile(path: string, noun: string): string {
  return standardPath(path)
    .replace(/^.*\/|\.\w+$/g, '')
    .replace(/[^\w-]+/g, '-')
    .replace(/^(?![a-z_])/i, `${noun}-`);
}

/** Returns a file with an empty process, whose id comes from the file's name. */
export function emptyModel(path: string): PackageFile {
  const id = idOfFile(path, 'process');
  const text = `<?xml version="1.0" encoding="UTF-8"?>
<bpmn:definitions xmlns:bpmn="${BPMN_NAMESPACE}" xmlns:bpmndi="http://www.omg.org/spec/BPMN/20100524/DI" xmlns:q="${Q_NAMESPACE}" id="${id}-definitions" targetNamespace="urn:sutra:${id}">
  <bpmn:process id="${id}" isExecutable="true" />
  <bpmndi:BPMNDiagram id="${id}-diagram">
    <bpmndi:BPMNPlane id="${id}-plane" bpmnElement="${id}" />
  </bpmndi:BPMNDiagram>
</bpmn:definitions>
`;
  return { path, content: Buffer.from(text) };
}
