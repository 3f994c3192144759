/** The diagram of a deployed process: the one that its author drew, or else an automatic layout. */
import type { PackageFile } from '../../data/package-file.ts';
import { decodeXmlBytes } from '../../data/xml/decode-bytes.ts';
import { attributeOf, type XmlElement } from '../../data/xml/document.ts';
import type { ProcessDefinition } from '../../model/model.ts';
import { readBpmnXml } from '../../notations/bpmn/read/bpmn-xml.ts';
import { buildDocument } from '../../notations/flows/build/document.ts';
import { writeBpmn } from '../../notations/flows/convert/write-bpmn.ts';
import { readFlow } from '../../notations/flows/read/read-flow.ts';
import { isFlow } from '../layout.ts';
import { idIn } from './graph.ts';
import { layoutBpmn, layoutFlowBpmn } from './layout-bpmn.ts';
import { modelGraph } from './model-graph.ts';
import { flowPicture, modelPicture, type Picture } from './picture.ts';

/** The layout runs on the engine's thread, and its time grows faster than the number of nodes and sequence flows. */
export const MAX_LAID_OUT_ELEMENTS = 1_000;

export interface ProcessDiagram {
  /** This is a BPMN file with a diagram, which can be deployed. It is null if none could be laid out. */
  readonly xml: string | null;
  readonly isLaidOut: boolean;
  /** A process that its author drew has no picture. */
  readonly picture: Picture | null;
}

const NO_DIAGRAM: ProcessDiagram = { xml: null, isLaidOut: false, picture: null };

/** @param files the files of the process's package */
export function diagramOf(process: ProcessDefinition, files: readonly PackageFile[]): ProcessDiagram {
  const file = files.find(({ path }) => path === process.place.file);
  if (file === undefined) return NO_DIAGRAM;
  return isFlow(file) ? flowDiagram(process, file) : modelDiagram(process, file);
}

function flowDiagram(process: ProcessDefinition, file: PackageFile): ProcessDiagram {
  const flow = isTooLarge(process) ? null : readFlow(file).flow;
  if (flow === null) return NO_DIAGRAM;
  const { root } = buildDocument(flow, []);
  return { xml: layoutFlowBpmn(flow, writeBpmn(root)), isLaidOut: true, picture: flowPicture(flow, root) };
}

function modelDiagram(process: ProcessDefinition, file: PackageFile): ProcessDiagram {
  const root = readBpmnXml(file).document?.root;
  const decoded = decodeXmlBytes(file.content, file.path);
  if (root === undefined || !decoded.ok) return NO_DIAGRAM;
  if (hasShapeOf(root, process)) return { ...NO_DIAGRAM, xml: declaredAsUtf8(decoded.text) };
  const element = root.children.find((child) => idIn(child) === process.id);
  if (element === undefined || isTooLarge(process)) return NO_DIAGRAM;
  const graph = modelGraph(process, element);
  return {
    xml: declaredAsUtf8(layoutBpmn(decoded.text, root, process.id, graph)),
    isLaidOut: true,
    picture: modelPicture(graph),
  };
}

/** Clients save the text in UTF-8, where the file's own encoding would garble it. ASCII is the same in all but UTF-16. */
function declaredAsUtf8(text: string): string {
  return text.replace(
    /^(<\?xml[^>]*encoding\s*=\s*["'])(?!utf-8)([^"']*)/i,
    (whole, start: string, encoding: string) =>
      /^utf/i.test(encoding) || /\P{ASCII}/u.test(text) ? `${start}UTF-8` : whole,
  );
}

function isTooLarge({ nodes, flows }: ProcessDefinition): boolean {
  return nodes.size + flows.size > MAX_LAID_OUT_ELEMENTS;
}

function hasShapeOf(element: XmlElement, process: ProcessDefinition): boolean {
  return element.localName === 'BPMNShape'
    ? process.nodes.has(attributeOf(element, 'bpmnElement') ?? '')
    : element.children.some((child) => hasShapeOf(child, process));
}
