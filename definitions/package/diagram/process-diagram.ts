/** The diagram of a deployed process: the one that its author drew, or else an automatic layout. */
import type { PackageFile } from '../../data/package-file.ts';
import { decodeXmlBytes } from '../../data/xml/decode-bytes.ts';
import { attributeOf, type XmlElement } from '../../data/xml/document.ts';
import type { FlowNode, ProcessDefinition } from '../../model/model.ts';
import { BPMN_NAMESPACE } from '../../notations/bpmn/namespaces.ts';
import { readBpmnXml } from '../../notations/bpmn/read/bpmn-xml.ts';
import { buildDocument } from '../../notations/flows/build/document.ts';
import { writeBpmn } from '../../notations/flows/convert/write-bpmn.ts';
import { readFlow } from '../../notations/flows/read/read-flow.ts';
import { isFlow } from '../layout.ts';
import { layoutBpmn } from './layout-bpmn.ts';

/** The layout runs on the engine's thread, and its time grows faster than the number of elements. */
export const MAX_LAID_OUT_NODES = 300;

export interface ProcessDiagram {
  /** This is a BPMN file with diagram interchange. It is null if the process has no diagram and none could be laid out. */
  readonly xml: string | null;
  readonly isLaidOut: boolean;
}

const NO_DIAGRAM: ProcessDiagram = { xml: null, isLaidOut: false };

/** @param files the files of the process's package */
export async function diagramOf(
  process: ProcessDefinition,
  files: readonly PackageFile[],
): Promise<ProcessDiagram> {
  const file = files.find(({ path }) => path === process.place.file);
  const root = file === undefined ? undefined : rootOf(file, process);
  if (file === undefined || root === undefined) return NO_DIAGRAM;
  if (hasShapeOf(root, process)) {
    const decoded = decodeXmlBytes(file.content, file.path);
    return decoded.ok ? { xml: decoded.text, isLaidOut: false } : NO_DIAGRAM;
  }
  if (process.nodes.size > MAX_LAID_OUT_NODES) return NO_DIAGRAM;
  const own = root.children.filter((child) => attributeOf(child, 'id') === process.id);
  const xml = await layoutBpmn(writeBpmn(drawnPartOf({ ...root, children: own }, process)));
  return { xml, isLaidOut: xml !== null };
}

function rootOf(file: PackageFile, { edition }: ProcessDefinition): XmlElement | undefined {
  if (!isFlow(file)) return readBpmnXml(file).document?.root;
  const { flow } = readFlow(file);
  return flow === null ? undefined : buildDocument(flow, [], edition).root;
}

function hasShapeOf(element: XmlElement, process: ProcessDefinition): boolean {
  return element.localName === 'BPMNShape'
    ? process.nodes.has(attributeOf(element, 'bpmnElement') ?? '')
    : element.children.some((child) => hasShapeOf(child, process));
}

/** The layout does not draw these elements. `writeBpmn` lists a node's sequence flows itself. */
const NOT_DRAWN =
  /^(?:extensionElements|documentation|incoming|outgoing|laneSet|textAnnotation|group|data.*)$/;

function drawnPartOf(element: XmlElement, process: ProcessDefinition): XmlElement {
  const isDrawn = ({ namespace, localName }: XmlElement): boolean =>
    namespace === BPMN_NAMESPACE && !NOT_DRAWN.test(localName);
  const attributes = element.attributes.filter(({ namespace }) => namespace === '');
  const node = process.nodes.get(attributeOf(element, 'id') ?? '');
  const label = node === undefined || attributeOf(element, 'name') !== null ? null : labelOf(node);
  if (label !== null) attributes.push({ name: 'name', namespace: '', localName: 'name', value: label });
  const children = element.children.filter(isDrawn).map((child) => drawnPartOf(child, process));
  return { ...element, attributes, children };
}

/** A task without a name would be an empty box, so it is labelled with its channel or its id. */
export function labelOf(node: FlowNode): string | null {
  if (node.name !== null || !/task$|^callActivity$/i.test(node.kind)) return node.name;
  return node.kind === 'serviceTask' && node.implementation.kind === 'channel'
    ? node.implementation.channel
    : node.id;
}
