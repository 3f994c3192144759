/**
 * Reports expressions that read a transient variable after it has been dropped.
 *
 * A read is reported only if no turn that reaches it can have written the variable (turn-graph.ts). A name that is local anywhere
 * is skipped, because it may be another variable.
 */
import type { Finding } from '../../../base/engine-error.ts';
import { quoteText } from '../../../base/quote-text.ts';
import type { FlowNode, ProcessDefinition } from '../../model/model.ts';
import { namesWrittenBy, readsAndWrites } from '../../model/variables/reads-and-writes.ts';
import { labelOf, warning, type ProcessCheck } from './lint-check.ts';
import { flowsOf } from './scope-graph.ts';
import { done, entering, TurnGraph, type Moment, type TurnStart } from './turn-graph.ts';

export const checkTransientVariables: ProcessCheck = (process) => {
  const names = [...process.variables.values()].flatMap(({ name, isTransient }) =>
    isTransient && !isLocalAnywhere(process, name) ? [name] : [],
  );
  if (names.length === 0) return [];
  const graph = new TurnGraph(process);
  const turns = graph.starts.map((start) => ({ start, moments: graph.momentsFrom(start) }));
  return names.flatMap((name) => {
    const fresh = turns.filter((turn) => mayWrite(process, name, turn));
    return [...process.nodes.values()].flatMap((node) =>
      readsOf(process, node).some(
        ({ moment, names: read }) =>
          read.includes(name) &&
          turns.some(({ moments }) => moments.has(moment)) &&
          !fresh.some(({ moments }) => moments.has(moment)),
      )
        ? [findingAt(node, name)]
        : [],
    );
  });
};

function findingAt(node: FlowNode, name: string): Finding {
  const message = `${labelOf(node)} reads ${quoteText(name)}, which is transient and always gone by then: the instance has waited since it was written; read it before the wait, or do not make it transient`;
  return warning('SUTRA.LINT.TRANSIENT_LOST', node.place, message);
}

interface Turn {
  readonly start: TurnStart;
  readonly moments: ReadonlySet<Moment>;
}

function mayWrite(process: ProcessDefinition, name: string, { start, moments }: Turn): boolean {
  if (start.isGiven) return true;
  return [...process.nodes.values()].some((node) => {
    const { before, after, isOpen } = namesWrittenBy(node);
    return (
      (moments.has(done(node.id)) && (isOpen || after.includes(name))) ||
      (moments.has(entering(node.id)) && before.includes(name))
    );
  });
}

function isLocalAnywhere({ nodes }: ProcessDefinition, name: string): boolean {
  return [...nodes.values()].some(
    (node) =>
      readsAndWrites(node).locals.includes(name) || (node.kind === 'subProcess' && node.variables.has(name)),
  );
}

interface Read {
  readonly moment: Moment;
  readonly names: readonly string[];
}

function readsOf(process: ProcessDefinition, node: FlowNode): readonly Read[] {
  const { atBegin, atEnd, decisionInputs } = readsAndWrites(node);
  const conditions = flowsOf(process, node.outgoing).flatMap(({ condition }) => condition ?? []);
  return [
    { moment: entering(node.id), names: [...atBegin.flatMap(({ names }) => names), ...decisionInputs] },
    { moment: done(node.id), names: [...conditions, ...atEnd].flatMap(({ names }) => names) },
  ];
}
