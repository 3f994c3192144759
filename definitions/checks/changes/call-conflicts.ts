/** Compares the `inputs` and the `result` of a new version's processes with the calls that will reach them from another deployment. */
import type { Steps } from '../../../base/steps.ts';
import { staticTypeOf } from '../../feel/check/static-type.ts';
import type { CallActivity, ProcessDefinition } from '../../model/model.ts';
import type { PackageModel } from '../../model/package-model.ts';
import { offersAllVariables } from '../../model/variables/reads-and-writes.ts';
import { mayBeNull, type InputDeclaration } from '../../model/variables/signature.ts';
import { calledIdsOf } from '../lint/called-processes.ts';
import { typeProblems } from '../types/check-signatures.ts';
import { PackageFacts } from '../types/package-facts.ts';
import { VariableTypes } from '../types/variable-types.ts';
import { isSame, schemaIn } from './channel-conflicts.ts';
import { isAccepted, mismatch, SchemaComparison, type Mismatch } from './compare-schemas.ts';
import type { Conflict, ConflictKind } from './conflict.ts';
import { ReceivedValue } from './received-values.ts';
import { documentOf, type Part } from './schema-shapes.ts';
import { schemaOfExpression, schemaOfType } from './sent-values.ts';

/** A process with the package that has it. */
interface Version {
  readonly model: PackageModel;
  readonly process: ProcessDefinition;
  readonly types: VariableTypes;
}

interface ChangedCall {
  readonly call: CallActivity;
  readonly caller: Version;
  readonly before: Version | null;
  readonly after: Version;
}

/** @param before the version that `after` replaces */
export function* conflictsOfCalls(
  callers: PackageModel,
  before: PackageModel | null,
  after: PackageModel,
): Steps<readonly Conflict[]> {
  const [callerOf, oldOf, newOf] = [versionsIn(callers), versionsIn(before), versionsIn(after)];
  const isSameModule = callers.identity.module === after.identity.module;
  const conflicts: Conflict[] = [];
  for (const { processId, call, name } of unpinnedCallsIn(callers)) {
    yield;
    // These rules are those of `CallBinding`.
    const hasOwn = callers.processes.has(name);
    if (hasOwn && !(isSameModule && call.binding === 'latest')) continue;
    const [caller, old, next] = [callerOf(processId), oldOf(name), newOf(name)];
    const add = (kind: ConflictKind, mismatches: readonly Mismatch[]): void => {
      if (mismatches.length > 0 || next === null)
        conflicts.push({
          kind,
          name,
          mismatches,
          processId,
          nodeId: call.id,
          place: next?.process.place ?? {},
        });
    };
    if (next === null && old !== null && !hasOwn) add('process-gone', []);
    if (next === null || caller === null) continue;
    const changed = { call, caller, before: old, after: next };
    add('inputs', ofInputs(changed));
    add('result', ofResult(changed));
  }
  return conflicts;
}

export function* unpinnedCallsIn({
  processes,
}: PackageModel): Iterable<{ processId: string; call: CallActivity; name: string }> {
  for (const { id: processId, nodes } of processes.values())
    for (const call of nodes.values())
      if (call.kind === 'callActivity' && typeof call.binding === 'string')
        for (const name of calledIdsOf(call)) yield { processId, call, name };
}

function versionsIn(model: PackageModel | null): (processId: string) => Version | null {
  if (model === null) return () => null;
  const typesOf = VariableTypes.ofPackage(new PackageFacts(model));
  return (processId) => {
    const process = model.processes.get(processId);
    return process === undefined ? null : { model, process, types: typesOf(process) };
  };
}

function ofInputs(changed: ChangedCall): readonly Mismatch[] {
  const { call, after } = changed;
  const { inputs } = after.process;
  if (inputs === undefined) return [];
  const extra = offersAllVariables(call) ? [] : (call.params ?? []).filter(({ name }) => !inputs.has(name));
  return [
    ...[...inputs.values()].flatMap((input) =>
      ofInput(changed, input).map((each) => ({ ...each, path: [input.name, ...each.path] })),
    ),
    ...extra.map(({ name }) => mismatch('extra', 'is no input', name)),
  ];
}

function ofInput(
  { call, caller: { types }, before, after }: ChangedCall,
  input: InputDeclaration,
): readonly Mismatch[] {
  const site = types.graph.beginOf(call);
  const param = call.params?.find(({ name }) => name === input.name);
  const variable = offersAllVariables(call) ? types.lookUp(input.name, site) : 'missing';
  if (param === undefined && variable === 'missing')
    return input.isOptional ? [] : [mismatch('invalid', 'is required, and missing')];
  // Without an earlier version nothing has changed, so only a type that is certainly wrong is reported.
  if (before === null)
    return (param === undefined ? [] : typeProblems(call, param, input, types)).map((problem) =>
      mismatch('invalid', `is refused, because ${problem}`),
    );
  const offered = typeof variable === 'string' ? {} : schemaOfType(variable.type);
  const given = documentOf(param === undefined ? offered : schemaOfExpression(param.expression, types, site));
  const oldInput = before.process.inputs?.get(input.name);
  const old = oldInput === undefined ? null : schemaOfInput(before.model, oldInput);
  const wanted = schemaOfInput(after.model, input);
  if (isSame(old, wanted) || (old === null && param === undefined && input.isOptional)) return [];
  const found = new SchemaComparison().compare(old === null ? [given] : [old, given], wanted);
  return found.filter((each) => !isAccepted(each));
}

export function schemaOfInput(model: PackageModel, input: InputDeclaration): Part {
  const { type } = input;
  const declared =
    type.kind === 'schema'
      ? (schemaIn(model, type.schemaName, null) ?? documentOf({}))
      : documentOf(schemaOfType(staticTypeOf(type)));
  return mayBeNull(input)
    ? { ...declared, schema: { anyOf: [declared.schema, { type: 'null' }] } }
    : declared;
}

function ofResult({ call, caller, before, after }: ChangedCall): readonly Mismatch[] {
  const [old, next] = [before?.types.result() ?? null, after.types.result()];
  if (call.results?.length === 0 || (old === null && next === null)) return [];
  if (next === null) return [mismatch('invalid', 'is no longer declared')];
  const value = new ReceivedValue(
    caller.model,
    (origin) => origin.kind === 'called' && origin.call === call && origin.expression === null,
  );
  const given = [documentOf(schemaOfType(next.type))];
  const comparison = new SchemaComparison();
  const lacking = comparison.compare(given, documentOf(value.schemaOfReads()));
  const changes = (old === null ? [] : comparison.compare(given, documentOf(schemaOfType(old.type)))).filter(
    (each) => each.kind !== 'extra' && (isAccepted(each) ? value.isRead(each.path) : value.isUsed(each.path)),
  );
  return changes.length > 0 ? changes : lacking;
}
