/** Refuses the calls and starts in a package that cannot fit the `inputs` or the `result` of their process. The core checks the rest. */
import type { Finding, Place } from '../../../base/engine-error.ts';
import { quoteText } from '../../../base/quote-text.ts';
import type { Steps } from '../../../base/steps.ts';
import { repliesOf } from '../../model/channel-uses.ts';
import {
  startPointsOf,
  type CallActivity,
  type CatchDefinition,
  type ParamDefinition,
  type ProcessDefinition,
} from '../../model/model.ts';
import { offersAllVariables } from '../../model/variables/reads-and-writes.ts';
import { mayBeNull, nameProblems, type InputDeclaration } from '../../model/variables/signature.ts';
import { calledIdsOf } from '../lint/called-processes.ts';
import { gaveUp } from '../lint/lint-check.ts';
import { Comparison } from './check-inputs.ts';
import { PackageFacts, type TypedParts } from './package-facts.ts';
import { VariableTypes } from './variable-types.ts';

/** @param folders all folders of schemas, also if one has an error and `parts` therefore has none */
export function* checkSignatures(
  parts: TypedParts,
  folders: TypedParts['schemas'],
): Steps<readonly Finding[]> {
  const facts = new PackageFacts(parts);
  const typesOf = VariableTypes.ofPackage(facts);
  const findings: Finding[] = [];
  for (const process of parts.processes.values()) {
    for (const { name, type, place } of process.inputs?.values() ?? []) {
      if (type.kind === 'schema')
        findings.push(...checkSchema(`The input ${quoteText(name)}`, type.schemaName, place, folders));
    }
    for (const { schemaName, place } of repliesOf(process))
      if (schemaName !== undefined) findings.push(...checkSchema('This reply', schemaName, place, folders));
    for (const { event, place } of startPointsOf(process))
      findings.push(...mismatches('This start', process, startProblems(process, event), place));
    for (const call of process.nodes.values()) {
      if (call.kind !== 'callActivity' || typeof call.binding !== 'string') continue;
      yield;
      for (const called of calledIdsOf(call).flatMap((id) => parts.processes.get(id) ?? [])) {
        const problems = callProblems(call, called, () => typesOf(process));
        findings.push(...mismatches(quoteText(call.id), called, problems, call.place));
      }
    }
  }
  const message =
    'The processes are too large for lint to follow all their types, so it may miss an input of the wrong type';
  return facts.isExhausted ? [...findings, gaveUp({}, message)] : findings;
}

function mismatches(
  subject: string,
  { id }: ProcessDefinition,
  problems: readonly string[],
  place: Place,
): readonly Finding[] {
  return problems.map((problem) => ({
    code: 'SUTRA.PACKAGE.SIGNATURE_MISMATCH',
    severity: 'error',
    message: `${subject} does not fit the process ${quoteText(id)}: ${problem}.`,
    place,
  }));
}

function checkSchema(
  subject: string,
  schemaName: string,
  place: Place,
  folders: TypedParts['schemas'],
): readonly Finding[] {
  const folder = folders.get(schemaName);
  if (folder !== undefined && (folder.size <= 1 || folder.has('default'))) return [];
  const found = folder === undefined ? 'none' : 'several and no default.json';
  const message = `${subject} needs one JSON Schema, but ${quoteText(`schemas/${schemaName}`)} has ${found}.`;
  return [{ code: 'SUTRA.PACKAGE.SCHEMA_UNKNOWN', severity: 'error', message, place }];
}

function startProblems({ inputs }: ProcessDefinition, event: CatchDefinition): readonly string[] {
  if (inputs === undefined) return [];
  if (event.kind === 'timer') return nameProblems(inputs, []);
  if (event.kind !== 'message')
    return [
      'a signal or a condition goes to many processes, so none can refuse its variables; start another process, and let that call this one',
    ];
  const { mergesPayload, variable } = event.source;
  const remedy = `the message gives only ${quoteText(variable)}, so name its variable after the input, or merge its fields`;
  const problems = mergesPayload ? [] : nameProblems(inputs, [variable]);
  return problems.length === 0 ? [] : [[...problems, remedy].join('; ')];
}

function callProblems(
  call: CallActivity,
  { inputs, result }: ProcessDefinition,
  typesOfCaller: () => VariableTypes,
): readonly string[] {
  const ofResult = (call.results ?? [])
    .filter(({ needsResult }) => needsResult === true && result === undefined)
    .map(
      ({ variable }) => `it has no result for the output ${quoteText(variable)}; give it inputs and a result`,
    );
  if (inputs === undefined || offersAllVariables(call)) return ofResult;
  const params = call.params ?? [];
  const names = params.map(({ name }) => name);
  const ofTypes = params.flatMap((param) => {
    const input = inputs.get(param.name);
    return input === undefined ? [] : typeProblems(call, param, input, typesOfCaller());
  });
  return [...nameProblems(inputs, names), ...ofTypes, ...ofResult];
}

export function typeProblems(
  call: CallActivity,
  { name, expression }: ParamDefinition,
  input: InputDeclaration,
  types: VariableTypes,
): readonly string[] {
  const wanted = types.facts.payloads.ofDeclared(input);
  if (expression.tree.kind === 'null' && !mayBeNull(input))
    return [`the input ${quoteText(name)} is null, and is not optional`];
  if (wanted.kind === 'any') return [];
  const given = types.evaluate(expression, types.graph.beginOf(call));
  const comparison = new Comparison(types, given.mayBeReplaced, input.type.kind === 'schema');
  comparison.compare(given.type, wanted, [name], expression.tree);
  return comparison.mismatches;
}
