/**
 * Compiles a flow to a process model, with the same checks, codes and limits as a BPMN file.
 *
 * Bad input never throws: every mistake is a finding with its place in the YAML file. Mistakes in the notation are reported
 * first, because only a flow that could be read whole is compiled.
 */
import type { Finding } from '../../../base/engine-error.ts';
import { fieldsOfTask } from '../../checks/types/form-types.ts';
import type { PackageFile } from '../../data/package-file.ts';
import { DecisionDirectory } from '../../dmn/decision-directory.ts';
import type { Forms } from '../../model/user-task.ts';
import { buildDocument } from '../../notations/flows/build/document.ts';
import { checkVariables } from '../../notations/flows/checks/check-variables.ts';
import type { FieldsOf } from '../../notations/flows/checks/uses.ts';
import { inFlowWords } from '../../notations/flows/flow-words.ts';
import type { Flow } from '../../notations/flows/flow.ts';
import { readFlow } from '../../notations/flows/read/read-flow.ts';
import { type BpmnOptions, type BpmnResult, compileDocument } from './compile-bpmn.ts';

/** Flows have no settings of other engines, so they need no options for those. */
export type FlowOptions = Pick<BpmnOptions, 'decisions' | 'edition' | 'templates'> & {
  readonly forms?: Forms;
  /** A stored flow has passed the checks of its variables. */
  readonly isStored?: boolean;
};

/** Compiles one file of `flows/`. */
export function compileFlow(file: PackageFile, options: FlowOptions = {}): BpmnResult {
  const { flow, findings } = readFlow(file);
  return flow === null
    ? { processes: [], findings, expressions: [], channelRequests: [] }
    : compileFlowTree(flow, findings, options);
}

/** Compiles a flow that has been read. `found` has the findings of the reader. */
export function compileFlowTree(
  flow: Flow,
  found: readonly Finding[] = [],
  {
    decisions = DecisionDirectory.empty,
    edition,
    templates,
    forms = new Map(),
    isStored = false,
  }: FlowOptions = {},
): BpmnResult {
  const findings = [...found];
  const document = buildDocument(flow, findings, edition);
  const compiled = compileDocument(document, findings, decisions, edition, templates);
  const fieldsOf: FieldsOf = (task) => fieldsOfTask(task, forms).fields.map(({ path }) => path);
  const checked = isStored
    ? []
    : compiled.processes.flatMap((process) => checkVariables(flow, process, fieldsOf));
  const processes = checked.some(({ severity }) => severity === 'error') ? [] : compiled.processes;
  return { ...compiled, processes, findings: [...compiled.findings.map(inFlowWords), ...checked] };
}
