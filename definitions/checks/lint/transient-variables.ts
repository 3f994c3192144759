/**
 * Reports expressions that read a transient variable after it has been dropped.
 *
 * A read is reported only if no turn that reaches it can have written the variable (turn-graph.ts). A name that is local anywhere
 * is skipped, because it may be another variable.
 */
import type { Finding } from '../../../base/engine-error.ts';
import { quoteText } from '../../../base/quote-text.ts';
import { sendsOf } from '../../model/channel-uses.ts';
import type { FlowNode, ProcessDefinition } from '../../model/model.ts';
import { expressionsIn, namesWrittenBy, readsAndWrites } from '../../model/variables/reads-and-writes.ts';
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
    const isLost = ({ moment, names: read }: Read): boolean =>
      read.includes(name) &&
      turns.some(({ moments }) => moments.has(moment)) &&
      !fresh.some(({ moments }) => moments.has(moment));
    return [...process.nodes.values()]
      .filter((node) => [...readsOf(process, node), ...settingReadsOf(node)].some(isLost))
      .map((node) => findingAt(node, name));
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

/** Lists the reads of a user task's settings, a template's send and a loop's condition. */
function settingReadsOf(node: FlowNode): readonly Read[] {
  const namesIn = (part: unknown): readonly string[] => expressionsIn(part).flatMap(({ names }) => names);
  if (node.kind === 'userTask') return [{ moment: entering(node.id), names: namesIn(node.details) }];
  const loop = 'loop' in node && node.loop?.kind === 'standard' ? node.loop : null;
  return [
    { moment: done(node.id), names: namesIn(sendsOf(node)) },
    { moment: loop?.isTestedBefore === true ? entering(node.id) : done(node.id), names: namesIn(loop) },
  ];
}
