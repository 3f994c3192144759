/** Before edition 5, a flow's `flow` or `decide` step without `output` writes every name of its result. This reports an overwritten one. */
import { quoteText } from '../../../base/quote-text.ts';
import { hasBehaviour, keptMeaning } from '../../edition.ts';
import { staticTypeOf } from '../../feel/check/static-type.ts';
import type { FlowNode, ProcessDefinition } from '../../model/model.ts';
import type { PackageModel } from '../../model/package-model.ts';
import { allAccessesOf } from '../../model/variables/accesses.ts';
import { namesWrittenBy } from '../../model/variables/reads-and-writes.ts';
import type { LintCheck } from './lint-check.ts';

export const checkMergedResults: LintCheck = (model) =>
  [...model.processes.values()]
    .filter(
      (process) => /\.ya?ml$/i.test(process.place.file ?? '') && !hasBehaviour(process, 'flows-as-programs'),
    )
    .flatMap((process) => {
      // The nodes of a flow are in the order of its file.
      const nodes = [...process.nodes.values()];
      return nodes.flatMap((node, index) => {
        const name = resultNamesOf(model, node).find(
          (each) =>
            nodes.slice(0, index).some((earlier) => namesWrittenBy(earlier).after.includes(each)) &&
            isReadFirst(process, nodes.slice(index + 1), each),
        );
        const effect = `this step has no output, so its result overwrites the variable ${quoteText(name ?? '')}`;
        return name === undefined ? [] : [{ ...keptMeaning(effect), place: node.place }];
      });
    });

function resultNamesOf({ processes }: PackageModel, node: FlowNode): readonly string[] {
  if (!namesWrittenBy(node).isOpen) return [];
  if (node.kind === 'businessRuleTask' && node.implementation.kind === 'decision') {
    const { decision } = node.implementation;
    const type = decision === null ? null : staticTypeOf(decision.resultType);
    return type?.kind === 'context' ? [...type.entries.keys()] : [];
  }
  if (node.kind !== 'callActivity' || node.called.kind !== 'process') return [];
  const called = processes.get(node.called.processId);
  if (called === undefined) return [];
  // A called flow that updates a variable from its own value is meant to change it.
  const accesses = [...called.nodes.values()].flatMap((each) => allAccessesOf(called, each));
  return accesses.flatMap(({ kind, path }) => (kind === 'write' && path.length === 1 ? path : []));
}

function isReadFirst(process: ProcessDefinition, nodes: readonly FlowNode[], name: string): boolean {
  const first = nodes.flatMap((node) => allAccessesOf(process, node)).find(({ path }) => path[0] === name);
  return first !== undefined && first.kind !== 'write';
}
