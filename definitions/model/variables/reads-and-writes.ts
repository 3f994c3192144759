/**
 * `readsAndWrites` is the one description of what a node does with variables. Lint, the generated types and the traces
 * of secrets all build on it, so a new way to set a variable is added once.
 */
import type { Place } from '../../../base/engine-error.ts';
import { getOrAdd } from '../../../base/get-or-add.ts';
import type { CompiledExpression } from '../../feel.ts';
import {
  isActivity,
  startPointsOf,
  type CallActivity,
  type DataMapping,
  type FlowNode,
  type ProcessDefinition,
} from '../model.ts';
import { decisionInputsOf, expressionsIn, readsAll, timedExpressionsOf } from './variable-reads.ts';
import { localsOf, writesOf, type Write } from './variable-writes.ts';

export { expressionsIn };
export { originOf, type Origin, type Write } from './variable-writes.ts';

export interface ReadsAndWrites {
  /** These are all of the node's expressions. Those that have a fixed time are in `atBegin` or `atEnd` too. */
  readonly expressions: readonly CompiledExpression[];
  readonly atBegin: readonly CompiledExpression[];
  readonly atEnd: readonly CompiledExpression[];
  /** The node's decision takes these variables by their names. */
  readonly decisionInputs: readonly string[];
  /** The node passes all visible variables on, or shows them to a person. */
  readonly readsAll: boolean;
  /** These variables exist only inside the activity: its data, and those of its loop. */
  readonly locals: readonly string[];
  /** The writes are listed in the order in which they happen. */
  readonly writes: readonly Write[];
}

/** This compiles the node's decision to find its inputs, so the loading of a stored package must not call it. */
export function readsAndWrites(node: FlowNode): ReadsAndWrites {
  return {
    expressions: expressionsIn(node),
    decisionInputs: decisionInputsOf(node),
    readsAll: readsAll(node),
    locals: localsOf(node),
    writes: writesOf(node),
    ...timedExpressionsOf(node),
  };
}

export function outputMappingsOf(node: FlowNode): readonly DataMapping[] {
  if (isActivity(node)) return node.data.outputs;
  return 'outputs' in node ? node.outputs : [];
}

export interface WrittenNames {
  /** These are set before the node's own work: its locals, and the targets of its inputs. */
  readonly before: readonly string[];
  readonly after: readonly string[];
  /** When it is done, the node may write variables of any name. */
  readonly isOpen: boolean;
}

/** The names are cached, because several checks ask about every node once for each variable. */
const writtenNames = new WeakMap<FlowNode, WrittenNames>();

/** Sums up a node's writes for checks that go by names alone. */
export function namesWrittenBy(node: FlowNode): WrittenNames {
  return getOrAdd(writtenNames, node, () => {
    const [locals, writes] = [localsOf(node), writesOf(node)];
    const variableOf = ({ path }: Write): readonly string[] => path.slice(0, 1);
    return {
      before: [...locals, ...writes.filter(({ stage }) => stage === 'input').flatMap(variableOf)],
      after: writes.filter(({ stage }) => stage !== 'input').flatMap(variableOf),
      isOpen: writes.some(({ path }) => path.length === 0),
    };
  });
}

export function expressionsOf({
  nodes,
  flows,
  result,
}: Pick<ProcessDefinition, 'nodes' | 'flows' | 'result'>): readonly CompiledExpression[] {
  return [
    ...[...nodes.values()].flatMap((node) => readsAndWrites(node).expressions),
    ...[...flows.values()].flatMap(({ condition }) => condition ?? []),
    ...expressionsIn(result),
  ];
}

export interface PlacedExpressions {
  readonly expressions: readonly CompiledExpression[];
  readonly place: Place;
}

/** Lists the expressions of each node and each sequence flow, for checks that point to them. */
export function placedExpressionsOf({ nodes, flows }: ProcessDefinition): readonly PlacedExpressions[] {
  return [
    ...[...nodes.values()].map((node) => ({ expressions: expressionsIn(node), place: node.place })),
    ...[...flows.values()].map(({ condition, place }) => ({
      expressions: condition ? [condition] : [],
      place,
    })),
  ];
}

/** Tells whether the process declares a variable of this name, or writes one by name. */
export function hasOwnVariable({ nodes, variables, inputs }: ProcessDefinition, name: string): boolean {
  const isWritten = [...nodes.values()]
    .map(namesWrittenBy)
    .some(({ before, after }) => before.includes(name) || after.includes(name));
  return isWritten || variables.has(name) || inputs?.has(name) === true;
}

/** A variable also counts as read if a property inside it is written, or if a loop collects it. */
export function namesReadIn(process: ProcessDefinition): ReadonlySet<string> {
  const indirect = [...process.nodes.values()].flatMap((node) => {
    const { decisionInputs, writes } = readsAndWrites(node);
    const changed = writes.flatMap(({ path }) => (path.length > 1 ? path.slice(0, 1) : []));
    const collected = writes.flatMap(({ origin }) =>
      origin.kind === 'collected' ? (origin.variable ?? []) : [],
    );
    return [...decisionInputs, ...changed, ...collected];
  });
  return new Set([...expressionsOf(process).flatMap(({ names }) => names), ...indirect]);
}

/** A caller who starts a process by its id, or by a condition, gives it any variables, unless it has `inputs`. */
export function takesAnyVariables(process: ProcessDefinition): boolean {
  if (process.inputs !== undefined) return false;
  return process.start.length > 0 || startPointsOf(process).some(({ event }) => event.kind === 'conditional');
}

/**
 * Tells whether a process with `inputs` picks them from the variables that the call sees. Camunda's calls and those with data inputs
 * rely on that. Any other call must name each input.
 */
export function offersAllVariables({ params, paramsUnderAll, isInstance, data }: CallActivity): boolean {
  return paramsUnderAll !== undefined || (params === null && (isInstance === true || data.inputs.length > 0));
}
