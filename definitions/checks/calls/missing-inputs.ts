/** Compares each call of a flow that declares no `inputs` with the variables that this flow reads. */
import { getOrAdd } from '../../../base/get-or-add.ts';
import { nearestName } from '../../../base/nearest-name.ts';
import { quoteText } from '../../../base/quote-text.ts';
import { childExpressions, type Expression } from '../../feel/ast.ts';
import type { CallActivity, FlowNode, ProcessDefinition } from '../../model/model.ts';
import { accessesOf } from '../../model/variables/accesses.ts';
import { expressionsIn, expressionsOf, namesReadIn } from '../../model/variables/reads-and-writes.ts';
import { labelOf, warning, type LintCheck } from '../lint/lint-check.ts';
import { unset } from '../types/known.ts';
import { PackageFacts } from '../types/package-facts.ts';
import { VariableTypes } from '../types/variable-types.ts';

/** The engine gives these names a value where they are read. */
const ENGINE_NAMES = /^(?:header|event|loopCounter|numberOf\w*Instances)$/;

export const checkMissingInputs: LintCheck = (model) => {
  const facts = PackageFacts.forCheck(model, 'an input that a flow lacks');
  const typesOf = VariableTypes.ofPackage(facts);
  return [...model.processes.values()]
    .filter(({ inputs, place }) => inputs === undefined && /\.ya?ml$/i.test(place.file ?? ''))
    .flatMap((called) =>
      facts.callsOf(called).flatMap(([caller, call]) => {
        const types = facts.isExhausted ? null : typesOf(caller).inside(call);
        return (types === null ? [] : problemsOf(call, types)).map((message) =>
          warning('SUTRA.LINT.INPUT_MISSING', call.place, message),
        );
      }),
    );
};

function problemsOf(call: CallActivity, types: VariableTypes): readonly string[] {
  const { process } = types.graph;
  const readers = new Map<string, FlowNode>();
  for (const node of process.nodes.values()) {
    for (const name of unsetReadsOf(node, types)) getOrAdd(readers, name, () => node);
  }
  if (readers.size === 0) return [];
  const read = namesReadIn(process);
  const unread = (call.params ?? []).map(({ name }) => name).filter((name) => !read.has(name));
  const optional = optionalNamesOf(process);
  return [...readers].flatMap(([name, reader]) => {
    const near = nearestName(name, unread);
    if (near === null && optional.has(name)) return [];
    const instead = near ?? (readers.size === 1 && unread.length === 1 ? unread[0] : undefined);
    const otherwise = call.params === null ? 'set it before this step' : 'add it to the input';
    const remedy =
      instead === undefined ? otherwise : `${otherwise}, or rename the unread input ${quoteText(instead)}`;
    return `${labelOf(call)} does not pass ${quoteText(name)}, so it is null where the flow ${quoteText(process.id)} reads it in ${quoteText(reader.id)}; ${remedy}`;
  });
}

/** Lists the variables that the node reads, and that neither the caller nor an earlier step can have set. */
function* unsetReadsOf(node: FlowNode, types: VariableTypes): Generator<string> {
  const { beforeRuns, atBegin, atEnd, afterRuns } = accessesOf(types.graph.process, node);
  const { begun, worked } = types.graph.at(node.id);
  const written = new Set<string | undefined>();
  for (const [point, accesses] of [
    [begun, [...beforeRuns, ...atBegin]],
    [worked, [...atEnd, ...afterRuns]],
  ] as const) {
    for (const {
      kind,
      path: [name],
      isDoubtful,
    } of accesses) {
      // After a write without a name, any variable may be set.
      if (name === undefined) return;
      if (kind !== 'write' && isDoubtful !== true && !written.has(name) && !ENGINE_NAMES.test(name)) {
        const value = types.lookUp(name, { points: [point], scopeId: node.id });
        if (value === 'missing' || value === unset) yield name;
      }
      if (kind !== 'read') written.add(name);
    }
  }
}

/** A flow can do without a variable that it compares with null or a boolean, or for which it waits. */
function optionalNamesOf(process: ProcessDefinition): ReadonlySet<string> {
  const testedIn = (node: Expression): readonly string[] => {
    const parts = childExpressions(node);
    const isTest =
      node.kind === 'comparison' && parts.some(({ kind }) => kind === 'null' || kind === 'boolean');
    return parts.flatMap((part) => (isTest && part.kind === 'name' ? [part.name] : testedIn(part)));
  };
  const waits = [...process.nodes.values()].flatMap((node) =>
    'triggers' in node ? node.triggers.filter(({ kind }) => kind === 'conditional') : [],
  );
  return new Set([
    ...expressionsOf(process).flatMap(({ tree }) => testedIn(tree)),
    ...expressionsIn(waits).flatMap(({ names }) => names),
  ]);
}
