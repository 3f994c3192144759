/**
 * A flow to a checked, immutable process model, the way a BPMN file goes: the checks, codes and limits are the same.
 *
 * C1 It never throws for bad input; every fault is a finding with its place in the YAML file.
 * C2 Faults of the notation come first: only a flow that could be read as a whole is compiled.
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

/** Compiles what was read; `found` is what reading has found. */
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
