/**
 * Converts between flows and BPMN for `sutra convert`, without touching files.
 *
 * Only a model without errors is converted, and the result is read back to check it. The names of decisions are not checked,
 * because decisions are in other files of the package.
 */
import type { Finding } from '../../../base/engine-error.ts';
import { asAdvice } from '../../advice.ts';
import type { PackageFile } from '../../data/package-file.ts';
import type { XmlDocument, XmlElement } from '../../data/xml/document.ts';
import { shown } from '../../data/xml/shown.ts';
import { AnyDecision } from '../../dmn/decision-directory.ts';
import type { ProcessDefinition } from '../../model/model.ts';
import { PRIORITY_OF_HEADER } from '../../model/task-priority.ts';
import { SEMANTICS_NAMESPACE } from '../../notations/bpmn/namespaces.ts';
import { readBpmnXml } from '../../notations/bpmn/read/bpmn-xml.ts';
import { buildDocument } from '../../notations/flows/build/document.ts';
import type { FlowCode } from '../../notations/flows/codes.ts';
import { readBpmn } from '../../notations/flows/convert/read-bpmn/read-bpmn.ts';
import { writeBpmn } from '../../notations/flows/convert/write-bpmn.ts';
import { writeYaml } from '../../notations/flows/convert/write-yaml.ts';
import { partsOf, stepsOf } from '../../notations/flows/flow-parts.ts';
import type { Flow } from '../../notations/flows/flow.ts';
import { readFlow } from '../../notations/flows/read/read-flow.ts';
import { timerDialectOf } from '../../vendors/made-for.ts';
import { translateDialects, type TranslateOptions } from '../../vendors/translate.ts';
import { withoutAddedNames } from '../diagram/label-marks.ts';
import { layoutFlowBpmn } from '../diagram/layout-bpmn.ts';
import { isModelerId } from '../diagram/picture.ts';
import { compileDocument } from './compile-bpmn.ts';
import { compileFlowTree } from './compile-flow.ts';

const ANY_DECISIONS = new AnyDecision();
/** XML 1.0 cannot write these characters, not even as references. */
const NOT_XML = /[^\t\n\r\u0020-\uD7FF\uE000-\uFFFD\u{10000}-\u{10FFFF}]/u;

export interface BpmnConversion {
  /** This is null exactly when a finding is an error. */
  readonly text: string | null;
  readonly findings: readonly Finding[];
}

/** Converts a flow to the text of a BPMN file, without a diagram. */
export function flowToBpmn(file: PackageFile): BpmnConversion {
  const { flow, findings: read } = readFlow(file);
  if (flow === null) return { text: null, findings: read };
  const { findings } = compileFlowTree(flow, read, { decisions: ANY_DECISIONS });
  if (hasError(findings)) return { text: null, findings };
  const { root } = buildDocument(flow, []);
  const unwritable = unwritableIn(root);
  if (unwritable === null) return { text: writeBpmn(root), findings };
  const message = `${shown(unwritable)} has a character that XML cannot carry; take it out`;
  return { text: null, findings: [...findings, notConvertible(flow, message)] };
}

/** Converts a flow to the text of a BPMN file with labels and a diagram. */
export function flowToDrawnBpmn(file: PackageFile): BpmnConversion {
  const { text, findings } = flowToBpmn(file);
  const { flow } = readFlow(file);
  if (text === null || flow === null) return { text, findings };
  const drawn = layoutFlowBpmn(flow, text);
  if (drawn !== null) return { text: drawn, findings: [...findings, ...idsThatModelersDrop(flow)] };
  const message =
    'no diagram could be drawn, because the BPMN file is over a limit of XML files; sutra lint names it';
  return {
    text,
    findings: [...findings, { code: NOTE, severity: 'warning', message, place: { file: file.path } }],
  };
}

function idsThatModelersDrop(flow: Flow): readonly Finding[] {
  const parts = [
    flow,
    ...flow.starts,
    ...(flow.handlers ?? []),
    ...stepsOf(flow).flatMap((step) => [step, ...partsOf(step)]),
  ];
  return parts.flatMap(({ id }): readonly Finding[] => {
    if (id === null || isModelerId(id.text)) return [];
    const message = `the Camunda Modeler and bpmn-js drop an element with the id ${shown(id.text)}; give it an id in ASCII`;
    return [{ code: NOTE, severity: 'warning', isAdvice: true, message, place: id.place() }];
  });
}

export interface FlowText {
  /** This is the id of the process. */
  readonly id: string;
  readonly text: string;
}

export interface FlowConversion {
  /** There is one flow for each executable process, and none if a finding is an error. */
  readonly flows: readonly FlowText[];
  readonly findings: readonly Finding[];
}

/**
 * Converts the processes of a BPMN file, which may be in another engine's dialect, to the texts of flows.
 */
export function bpmnToFlows(file: PackageFile, allowed: TranslateOptions = {}): FlowConversion {
  const xml = readBpmnXml(file);
  if (xml.document === null) return { flows: [], findings: xml.findings };
  const {
    document,
    channelRequests,
    isOwn,
    rules,
    findings: found,
  } = translateDialects(withoutAddedNames(xml.document), allowed);
  const timerDialect = timerDialectOf(xml.document.root, isOwn);
  const compiled = compileDocument(document, found, ANY_DECISIONS, undefined, timerDialect);
  if (hasError(compiled.findings)) return { flows: [], findings: compiled.findings };
  const isStrict = allowed.stopsAtNullConditions ?? true;
  const { flows, findings: noted } = readBpmn(document, isStrict);
  const requested = new Map(channelRequests.map((request) => [request.name, request]));
  const needed = [...requested.values()].map(({ name, place }): Finding => {
    const hasPriority = channelRequests.some(
      (request) => request.name === name && request.hasPriority === true,
    );
    const how = hasPriority ? `, with task: { priority: "${PRIORITY_OF_HEADER}" }` : '';
    const message = `the flow uses the channel ${shown(name)} by its name; declare it in channels.yaml${how}`;
    return { code: NOTE, severity: 'warning', message, place };
  });
  const texts = flows.map((flow) => ({ flow, id: flow.id.text, text: writeYaml(flow) }));
  const flowErrors = texts.flatMap(({ flow, text }) => errorsOfFlow(flow, text));
  const findings = [
    ...compiled.findings,
    ...noted,
    ...needed,
    ...flowErrors,
    ...(rules.hasStrictConditions && !isStrict ? compiled.processes.flatMap(lostStrictness) : []),
    ...(rules.isOfOtherEngine ? compiled.processes.flatMap(lostSubmissions) : []),
    ...lostSemantics(document, document.root),
  ];
  return { flows: hasError(findings) ? [] : texts.map(({ id, text }) => ({ id, text })), findings };
}

const NOTE: FlowCode = 'SUTRA.FLOWS.CONVERSION_NOTE';
const NOT_CONVERTIBLE: FlowCode = 'SUTRA.FLOWS.NOT_CONVERTIBLE';

function lostStrictness({ nodes, flows, place }: ProcessDefinition): readonly Finding[] {
  const hasCondition =
    [...flows.values()].some(({ condition }) => condition !== null) ||
    [...nodes.values()].some(
      (node) =>
        'loop' in node && node.loop?.kind === 'multiInstance' && node.loop.completionCondition !== null,
    );
  const message = 'in the flow a condition that gives null is false; in this process it raises an incident';
  return hasCondition ? [{ code: NOTE, severity: 'warning', message, place }] : [];
}

/** Another engine's user task takes any variables, and that of a flow only the fields of its form. */
function lostSubmissions({ nodes }: ProcessDefinition): readonly Finding[] {
  const message =
    'in the flow this task takes no variables; give it a form or an output if a person enters any';
  return [...nodes.values()]
    .filter((node) => node.kind === 'userTask' && (node.details?.formId ?? null) === null)
    .map(({ place }) => asAdvice({ code: NOTE, severity: 'warning', message, place }));
}

/** Reports the features of other engines that a flow cannot express. The number of retries is left to the channel. */
function lostSemantics(document: XmlDocument, element: XmlElement): readonly Finding[] {
  if (element.namespace !== SEMANTICS_NAMESPACE) {
    return element.children.flatMap((child) => lostSemantics(document, child));
  }
  const place = document.placeOf(element);
  switch (element.localName) {
    case 'inlineForm': {
      const message = 'a flow cannot hold a form; save it in forms/, and name it in the task instead';
      return [{ code: NOT_CONVERTIBLE, severity: 'error', message, place }];
    }
    case 'latestForm': {
      const message =
        'the flow does not follow a form that is uploaded alone; keep the form in forms/ of its package';
      return [asAdvice({ code: NOTE, severity: 'warning', message, place })];
    }
    case 'jobRetries':
    case 'errorMessage': {
      const message = `the flow does not keep ${element.localName === 'jobRetries' ? 'these retries; set task: retries in channels.yaml' : 'this message'}`;
      return [{ code: NOTE, severity: 'warning', message, place }];
    }
    default:
      return [
        { code: NOT_CONVERTIBLE, severity: 'error', message: 'a flow cannot express this extension', place },
      ];
  }
}

/** Finds errors that only the flow has, such as an id that another step generates too. */
function errorsOfFlow(flow: Flow, text: string): readonly Finding[] {
  const { flow: read, findings } = readFlow({
    path: `${flow.id.text}.yaml`,
    content: new TextEncoder().encode(text),
  });
  const all =
    read === null ? findings : compileFlowTree(read, findings, { decisions: ANY_DECISIONS }).findings;
  return all
    .filter(({ severity }) => severity === 'error')
    .map(({ message, place }) => {
      const line = text.split('\n')[(place.line ?? 1) - 1]?.trim() ?? '';
      return notConvertible(flow, `as a flow, ${shown(line)} would be refused: ${message}`);
    });
}

function notConvertible(flow: Flow, message: string): Finding {
  const place = { ...flow.place(), elementId: flow.id.text };
  return { code: NOT_CONVERTIBLE, severity: 'error', message, place };
}

function hasError(findings: readonly Finding[]): boolean {
  return findings.some(({ severity }) => severity === 'error');
}

function unwritableIn({ text, attributes, children }: XmlElement): string | null {
  const own = [text, ...attributes.map(({ value }) => value)].find((each) => NOT_XML.test(each));
  if (own !== undefined) return own;
  for (const child of children) {
    const found = unwritableIn(child);
    if (found !== null) return found;
  }
  return null;
}
