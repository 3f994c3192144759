/** The names that a process declares or mentions. */
import { getOrAdd } from '../../../base/get-or-add.ts';
import type { ProcessDefinition } from '../../../definitions/model/model.ts';
import { expressionsIn, readsAndWrites } from '../../../definitions/model/variables/reads-and-writes.ts';
import { decisionInputsOf } from '../../../definitions/model/variables/variable-reads.ts';

const mentions = new WeakMap<ProcessDefinition, ReadonlySet<string>>();

/** Lists the variables that the process declares, reads or writes by name. */
export function mentionedNamesOf(process: ProcessDefinition): ReadonlySet<string> {
  return getOrAdd(mentions, process, () => {
    const nodes = [...process.nodes.values()];
    const uses = nodes.map(readsAndWrites);
    const expressions = [
      ...uses.flatMap((each) => each.expressions),
      ...expressionsIn([process.flows, process.result]),
    ];
    return new Set([
      ...process.variables.keys(),
      ...(process.visibility?.keys() ?? []),
      ...nodes.flatMap((node) => (node.kind === 'subProcess' ? [...node.variables.keys()] : [])),
      ...expressions.flatMap(({ names }) => names),
      ...uses.flatMap(({ writes }) => writes.flatMap(({ path }) => path.slice(0, 1))),
      ...nodes.flatMap(decisionInputsOf),
    ]);
  });
}
