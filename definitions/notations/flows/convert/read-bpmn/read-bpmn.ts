/**
 * Converts a BPMN process to a flow, by reversing the mapping in docs/reference/flows.md.
 *
 * C1 Everything that a flow cannot express is refused. All such parts are reported together, each with its position and a remedy.
 * C2 A converted process runs as before, and its steps keep their ids. Joins, sequence flows, and the starts and ends of blocks
 *    get the ids that the flow generates, which is noted.
 * C3 The file has already been compiled, so this reader does not report the file's own errors.
 */
import type { Finding } from '../../../../../base/engine-error.ts';
import { attributeOf, type XmlDocument, type XmlElement } from '../../../../data/xml/document.ts';
import { shown } from '../../../../data/xml/shown.ts';
import { filled } from '../../../../data/xml/source-text.ts';
import { DecisionDirectory } from '../../../../dmn/decision-directory.ts';
import { rulesOf } from '../../../../model/rules.ts';
import { isDocumentation, StructureCheck } from '../../../bpmn/check/structure.ts';
import { Expressions } from '../../../bpmn/expressions.ts';
import { buildGraph } from '../../../bpmn/graph.ts';
import { BPMN_NAMESPACE, Q_NAMESPACE } from '../../../bpmn/namespaces.ts';
import { bpmnChildren, qChildren, type ReadContext } from '../../../bpmn/read/context.ts';
import { Report } from '../../../bpmn/report.ts';
import { TemplateDirectory } from '../../../templates/template-directory.ts';
import type { FlowCode } from '../../codes.ts';
import { rethrowsOf } from '../../exits.ts';
import type { Flow, FlowVariable } from '../../flow.ts';
import { readVariableFlags } from '../../variable-flags.ts';
import { noteChanges } from './notes.ts';
import { checkPathEnds } from './path-ends.ts';
import { readFlowSignature } from './q.ts';
import { readProcessSteps } from './scope.ts';
import { attribute, commonOptionsIn, refuse, required, type BpmnSource } from './source.ts';

export interface BpmnReading {
  /** One flow for each executable process that could be converted. */
  readonly flows: readonly Flow[];
  /** Errors name the parts that a flow cannot express. Warnings name the differences between the flow and the process. */
  readonly findings: readonly Finding[];
}

/**
 * Reads the executable processes of a document that compiles.
 * @param isStrict the `strict-conditions` of the package that gets the flows
 */
export function readBpmn(document: XmlDocument, isStrict = true): BpmnReading {
  const findings = new Report<FlowCode>(document);
  const context = contextOf(document);
  const processes = bpmnChildren(document.root, 'process').filter((process) => !isDocumentation(process));
  const flows = processes.flatMap((process) => {
    const graph = buildGraph(context, process, attributeOf(process, 'id') ?? '');
    const source: BpmnSource = { context, graph, findings, isStrict };
    const findingCount = findings.errorCount;
    const flow = readProcess(source, process);
    if (flow === null || findings.errorCount > findingCount) return [];
    noteChanges(source, process, flow);
    return [flow];
  });
  for (const collaboration of bpmnChildren(document.root, 'collaboration')) {
    const message = 'the collaboration is left out: a flow has neither pools nor message flows';
    findings.warning('SUTRA.FLOWS.CONVERSION_NOTE', collaboration, message);
  }
  return { flows, findings: [...findings.findings, ...flows.flatMap(checkPathEnds)] };
}

/** Creates a context for building the graph. Its findings are discarded, because compiling the file has reported them. */
function contextOf(document: XmlDocument): ReadContext {
  const report = new Report(document);
  const roots = document.root.children.flatMap((element) => {
    const id = element.namespace === BPMN_NAMESPACE ? attributeOf(element, 'id') : null;
    return id === null ? [] : [[id, element] as const];
  });
  return {
    document,
    report,
    structure: new StructureCheck(document, report),
    expressions: new Expressions(document, report),
    roots: new Map(roots),
    decisions: DecisionDirectory.empty,
    templates: TemplateDirectory.unknown,
    rules: rulesOf(),
    isOriginalFormat: false,
  };
}

function readProcess(source: BpmnSource, process: XmlElement): Flow | null {
  const read = readProcessSteps(source, process);
  for (const [{ id, handlerId }, handler] of read === null ? [] : rethrowsOf(read)) {
    if (handler?.id.text === handlerId) continue;
    const message = `in a flow, ${shown(id.text)} could throw only the error of the innermost handler around it; move it, or give it an errorRef`;
    refuse(source, source.graph.nodes.get(id.text)?.element ?? process, message);
  }
  return read === null
    ? null
    : {
        id: required(source, process, 'id'),
        name: filled(attribute(source, process, 'name')),
        place: () => source.context.document.placeOf(process),
        ...commonOptionsIn(source, process),
        ...readFlowSignature(source, process),
        variables: readVariables(source, process),
        ...read,
      };
}

function readVariables(source: BpmnSource, process: XmlElement): readonly FlowVariable[] {
  return qChildren(process, 'variables').flatMap(({ children }) =>
    children
      .filter(({ namespace, localName }) => namespace === Q_NAMESPACE && localName === 'variable')
      .map((variable) => ({
        name: required(source, variable, 'name'),
        type: attribute(source, variable, 'type'),
        ...(attributeOf(variable, 'shows') !== null && { shows: required(source, variable, 'shows') }),
        ...readVariableFlags((flag) => {
          const written = attributeOf(variable, flag.attribute);
          return written === null ? null : written === 'true';
        }),
      })),
  );
}
