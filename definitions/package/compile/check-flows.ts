/** Checks the keys and variables of flows, with the names that the forms, schemas, decisions and other flows of their package give. */
import type { Finding } from '../../../base/engine-error.ts';
import type { Steps } from '../../../base/steps.ts';
import { PayloadTypes } from '../../checks/expressions/payload-types.ts';
import { variablesOf } from '../../checks/expressions/process-variables.ts';
import { ENGINE_NAMES } from '../../checks/names/unset-variables.ts';
import { fieldsOfTask } from '../../checks/types/form-types.ts';
import { PackageFacts, type TypedParts } from '../../checks/types/package-facts.ts';
import { VariableTypes } from '../../checks/types/variable-types.ts';
import { shown } from '../../data/xml/shown.ts';
import { enclosingIdsOf } from '../../model/compensation.ts';
import type { FlowNode, ProcessDefinition } from '../../model/model.ts';
import { namesReadIn } from '../../model/variables/reads-and-writes.ts';
import { checkVariables } from '../../notations/flows/checks/check-variables.ts';
import { checkTexts, type FlowNames } from '../../notations/flows/checks/forgotten-expressions.ts';
import { checkMisleadingKeys } from '../../notations/flows/checks/misleading-keys.ts';
import type { FieldsOf } from '../../notations/flows/checks/uses.ts';
import { compensationOf } from '../../notations/flows/compensation.ts';
import type { Flow } from '../../notations/flows/flow.ts';

export function* checkFlows(flows: readonly Flow[], parts: TypedParts): Steps<readonly Finding[]> {
  if (flows.length === 0) return [];
  const fieldsOf = fieldsIn(parts);
  const findings: Finding[] = [];
  for (const flow of flows) {
    yield;
    const process = parts.processes.get(flow.id.text);
    if (process === undefined) continue;
    if (flow.texts?.length) findings.push(...checkTexts(flow, namesOf(process, parts)));
    findings.push(...checkUndoneCalls(flow, process, parts));
    findings.push(...checkVariables(flow, process, fieldsOf(process)));
    findings.push(...checkMisleadingKeys(flow, parts.processes));
  }
  return findings;
}

function namesOf(process: ProcessDefinition, parts: TypedParts): FlowNames {
  const { types, isComplete } = variablesOf(process, new PayloadTypes(parts));
  const read = namesReadIn(process);
  return { has: (name) => types.has(name) || read.has(name) || ENGINE_NAMES.test(name), isOpen: !isComplete };
}

/** Refuses `compensate: <id>` if that step has no undo steps, and only calls flows of the package that leave none. */
function checkUndoneCalls(
  flow: Flow,
  process: ProcessDefinition,
  { processes }: TypedParts,
): readonly Finding[] {
  const { callerIds, throws } = compensationOf(flow);
  const mayLeaveSteps = (node: FlowNode): boolean =>
    node.kind === 'callActivity' &&
    (node.leavesUndoSteps === true ||
      node.called.kind !== 'process' ||
      !processes.has(node.called.processId));
  const undoableIds = [...process.nodes.values()]
    .filter(mayLeaveSteps)
    .flatMap(({ id }) => [id, ...enclosingIdsOf(process, id)]);
  return [...throws.keys()].flatMap(({ target }): Finding[] => {
    if (target === null || !callerIds.has(target.text) || undoableIds.includes(target.text)) return [];
    const message = `compensate names ${shown(target.text)}, which has nothing to undo; the steps of a called flow are undone only if they have compensate and that flow has inputs.`;
    return [{ code: 'SUTRA.FLOWS.VALUE_INVALID', severity: 'error', message, place: target.place() }];
  });
}

function fieldsIn(parts: TypedParts): (process: ProcessDefinition) => FieldsOf {
  const typesOf = VariableTypes.ofPackage(new PackageFacts(parts));
  return (process) => (node) =>
    node.kind === 'userTask'
      ? fieldsOfTask(node, parts).fields.map(({ path }) => path)
      : mergedPathsOf(typesOf(process), node);
}

function mergedPathsOf(types: VariableTypes, node: FlowNode): readonly (readonly string[])[] {
  const merged = types.graph.at(node.id).writes.filter(({ path }) => path.length === 0);
  const paths = merged.flatMap((write) => types.fieldsOf(write).fields.map(({ path }) => path));
  // A called flow also returns its input, unchanged.
  const called = node.kind === 'callActivity' ? types.inside(node)?.graph : undefined;
  return called === undefined || called.process.result !== undefined
    ? paths
    : paths.filter(([name]) => called.writesByName.has(name));
}
