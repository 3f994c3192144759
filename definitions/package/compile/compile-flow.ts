/**
 * Compiles a flow to a process model, with the same checks, codes and limits as a BPMN file.
 *
 * Bad input never throws: every mistake is a finding with its place in the YAML file. Mistakes in the notation are reported
 * first, because only a flow that could be read whole is compiled.
 */
import type { Finding } from '../../../base/engine-error.ts';
import { runAtOnce } from '../../../base/steps.ts';
import type { PackageFile } from '../../data/package-file.ts';
import { DecisionDirectory } from '../../dmn/decision-directory.ts';
import { rulesOf } from '../../model/rules.ts';
import { buildDocument } from '../../notations/flows/build/document.ts';
import { inFlowWords } from '../../notations/flows/flow-words.ts';
import type { Flow } from '../../notations/flows/flow.ts';
import { readFlow } from '../../notations/flows/read/read-flow.ts';
import { checkFlows } from './check-flows.ts';
import { type BpmnOptions, type BpmnResult, compileDocument } from './compile-bpmn.ts';

/** Flows have no settings of other engines, so they need no options for those. */
export type FlowOptions = Pick<
  BpmnOptions,
  'decisions' | 'templates' | 'calendars' | 'stopsAtNullConditions' | 'hasStableKeys' | 'auditsPackage'
> & {
  /** A package checks the flow's variables itself, when it knows its other files. */
  readonly isInPackage?: boolean;
};

export interface FlowResult extends BpmnResult {
  /** With `isInPackage`, this is the flow of the process, for `checkFlows`. */
  readonly flow?: Flow;
}

/** Compiles one file of `flows/`. */
export function compileFlow(file: PackageFile, options: FlowOptions = {}): FlowResult {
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
    templates,
    calendars,
    isInPackage = false,
    ...ofPackage
  }: FlowOptions = {},
): FlowResult {
  const findings = [...found];
  const document = buildDocument(flow, findings);
  const rules = rulesOf([], ofPackage);
  const compiled = compileDocument(document, findings, decisions, templates, null, rules, calendars);
  const [process] = compiled.processes;
  const reworded = compiled.findings.map(inFlowWords);
  if (process === undefined) return { ...compiled, findings: reworded };
  if (isInPackage) return { ...compiled, findings: reworded, flow };
  const alone = { channels: new Map(), schemas: new Map(), forms: new Map() };
  const checked = runAtOnce(checkFlows([flow], { ...alone, processes: new Map([[process.id, process]]) }));
  const processes = checked.some(({ severity }) => severity === 'error') ? [] : compiled.processes;
  return { ...compiled, processes, findings: [...reworded, ...checked] };
}
