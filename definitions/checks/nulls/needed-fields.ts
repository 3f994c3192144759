/** Finds the fields of each message or start without which a step fails. The search for a null notes each field that it reaches unguarded. */
import { getOrAdd } from '../../../base/get-or-add.ts';
import type { CompiledExpression } from '../../feel.ts';
import { childExpressions, type Expression } from '../../feel/ast.ts';
import type { FlowNode, ProcessDefinition, SourceDefinition } from '../../model/model.ts';
import { stopsAtFailures } from '../../model/rules.ts';
import { readsIn } from '../../model/variables/accesses.ts';
import type { Site } from '../../model/variables/write-graph.ts';
import { requestsOf } from '../names/requests.ts';
import { PackageFacts, type TypedParts } from '../types/package-facts.ts';
import { VariableTypes } from '../types/variable-types.ts';
import { conditionsOf } from './check-conditions.ts';
import { needsOf } from './check-values.ts';
import { guardsOf, type Guard } from './guards.ts';
import { VariableNulls } from './variable-nulls.ts';

type Path = readonly string[];

/** The node or process `id` fails without the field at `path`. */
export interface Need {
  readonly path: Path;
  readonly process: ProcessDefinition;
  readonly id: string;
}

/** A process stands for the variables with which it is started. */
export type Sent = SourceDefinition | ProcessDefinition | null;
export type NeededFields = ReadonlyMap<Sent, readonly Need[]>;

/** Returns null if the package is too large to search. */
export function neededFields(parts: TypedParts): NeededFields | null {
  const facts = new PackageFacts(parts);
  const typesOf = VariableTypes.ofPackage(facts);
  const needed = new Map<Sent, Need[]>();
  const heard: [Sent, Path][] = [];
  const nulls = new VariableNulls(facts, {
    listener: (source, { lack, path }) => {
      if (lack === 'null' && path.length > 0) heard.push([source, path]);
    },
  });
  for (const process of parts.processes.values())
    for (const id of searchProcess(nulls, typesOf(process)))
      for (const [source, path] of heard.splice(0))
        getOrAdd(needed, source, () => []).push({ path, process, id });
  return facts.isExhausted ? null : needed;
}

/** Yields the id of the process, and of each node, when its expressions have been searched. */
function* searchProcess(nulls: VariableNulls, types: VariableTypes): Generator<string> {
  const { graph } = types;
  const { process } = graph;
  const { rules } = process;
  const takesAny = process.inputs === undefined && types.facts.callsOf(process).length === 0;
  const searchOperations = (expression: CompiledExpression, site: Site): void => {
    if (!stopsAtFailures(rules)) return;
    for (const [tree, guards] of operationsIn(expression.tree, expression.text, []))
      // Even a copy fails if its variable is missing.
      if (
        tree.kind !== 'name' ||
        (takesAny && expression.names.includes(tree.name) && !graph.writesByName.has(tree.name))
      )
        nulls.causeOf({ ...expression, tree }, process, site, guards);
  };
  for (const { expression } of process.result ?? []) searchOperations(expression, types.end);
  yield process.id;
  for (const node of process.nodes.values()) {
    const scopeId = node.id;
    for (const [expression, site] of graph.sitesIn(node)) searchOperations(expression, site);
    for (const { expression, path = [], point = 'begun' } of needsOf(node, types))
      // The keys of a message are needed at `ran`, and have their own comparison.
      if (point !== 'ran')
        nulls.causeOfPart(expression, path, process, { points: [graph.at(scopeId)[point]], scopeId });
    for (const [expression, path] of taskKeysOf(node, types.facts.parts))
      nulls.causeOfPart(expression, path, process, graph.beginOf(node));
    if (rules.stopsAtNullConditions || rules.hasStrictConditions)
      for (const { condition, points, guards } of conditionsOf(node, graph, nulls.graphOf(process)))
        if (condition !== null) nulls.causeOf(condition, process, { points, scopeId }, guards);
    yield scopeId;
  }
}

/** Lists the values that give a task its concurrency or fairness key. A key with `if` is taken to handle a missing one. */
function* taskKeysOf(node: FlowNode, { channels }: TypedParts): Generator<[CompiledExpression, Path]> {
  for (const { channel, body } of requestsOf(node)) {
    const key = channels.get(channel)?.task?.fairnessKey;
    for (const { path } of key?.tree.kind === 'if' ? [] : readsIn(key)) {
      const value =
        body ?? ('params' in node ? node.params : [])?.find(({ name }) => name === path[1])?.expression;
      if (value !== undefined && path[0] === 'payload') yield [value, path.slice(body === null ? 2 : 1)];
    }
  }
}

const OPERATIONS = [
  'arithmetic',
  'negation',
  'comparison',
  'between',
  'in',
  'invocation',
  'for',
  'quantified',
];

/** Lists the operations that a null operand may fail, each with the guards around it. */
function* operationsIn(
  tree: Expression,
  text: string,
  guards: readonly Guard[],
): Generator<[Expression, readonly Guard[]]> {
  if (tree.kind === 'comparison' && [tree.left, tree.right].some(({ kind }) => kind === 'null')) return;
  if (tree.kind === 'name' || OPERATIONS.includes(tree.kind)) yield [tree, guards];
  for (const child of childExpressions(tree))
    for (const [inner, all] of operationsIn(child, text, [...guards, ...guardsAround(child, tree, text)]))
      // A name stands for a variable only outside a loop, filter or callee.
      if (
        inner.kind !== 'name' ||
        !(
          'iterations' in tree ||
          tree.kind === 'filter' ||
          (tree.kind === 'invocation' && child === tree.callee)
        )
      )
        // An operation in a loop needs the loop's variables, and `some` is null whenever its condition is.
        yield [
          'iterations' in tree
            ? { ...tree, kind: 'quantified', quantifier: 'some', condition: inner }
            : inner,
          all,
        ];
}

function guardsAround(child: Expression, parent: Expression, text: string): readonly Guard[] {
  if (parent.kind === 'if' && child !== parent.condition)
    return guardsOf(parent.condition, child === parent.consequent, { text, isDecided: true });
  return 'operands' in parent
    ? guardsOf(parent, parent.kind === 'conjunction', { text, isDecided: false })
    : [];
}
