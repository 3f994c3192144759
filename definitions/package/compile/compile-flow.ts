/**
 * Compiles a flow to a process model, with the same checks, codes and limits as a BPMN file.
 *
 * Bad input never throws: every mistake is a finding with its place in the YAML file. Mistakes in the notation are reported
 * first, because only a flow that could be read whole is compiled.
 */
import type { Finding } from '../../../base/engine-error.ts';
import type { PackageFile } from '../../data/package-file.ts';
import { DecisionDirectory } from '../../dmn/decision-directory.ts';
import { buildDocument } from '../../notations/flows/build/document.ts';
import { inFlowWords } from '../../notations/flows/flow-words.ts';
import type { Flow } from '../../notations/flows/flow.ts';
import { readFlow } from '../../notations/flows/read/read-flow.ts';
import { type BpmnOptions, type BpmnResult, compileDocument } from './compile-bpmn.ts';

/** Flows have no settings of other engines, so they need no options for those. */
export type FlowOptions = Pick<BpmnOptions, 'decisions' | 'edition' | 'templates'>;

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
  { decisions = DecisionDirectory.empty, edition, templates }: FlowOptions = {},
): BpmnResult {
  const findings = [...found];
  const document = buildDocument(flow, findings, edition);
  const compiled = compileDocument(document, findings, decisions, edition, templates);
  return { ...compiled, findings: compiled.findings.map(inFlowWords) };
}
