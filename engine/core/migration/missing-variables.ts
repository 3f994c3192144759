/**
 * Finds the variables that later elements read and that an instance cannot have: it lacks them now, and nothing between its
 * tokens and the read can write them. Typically a new version sets one in a step that the instance has passed.
 */
import { getOrAdd } from '../../../base/get-or-add.ts';
import type { CompiledExpression } from '../../../definitions/feel.ts';
import { checkExpression } from '../../../definitions/feel/check/check-expression.ts';
import { isActivity, type FlowNode, type ProcessDefinition } from '../../../definitions/model/model.ts';
import { placedExpressionsOf } from '../../../definitions/model/variables/placed-expressions.ts';
import { readsAndWrites } from '../../../definitions/model/variables/reads-and-writes.ts';
import {
  reachedFrom,
  writeGraphOf,
  type Point,
  type WriteGraph,
} from '../../../definitions/model/variables/write-graph.ts';
import { processScopeOf } from '../data/scope-variables.ts';
import type { Graph } from '../state/graph.ts';
import type { LiveScope, LiveToken } from '../state/live-state.ts';
import type { CompensationRecord } from '../state/snapshot.ts';
import type { Step } from '../state/step.ts';

export interface MissingVariable {
  /** This is the scope of the process, which may be a called one. */
  readonly scope: LiveScope;
  readonly name: string;
  /** This element is the first that reads the variable. */
  readonly elementId: string;
}

interface Read {
  readonly name: string;
  readonly node: FlowNode;
  readonly points: readonly Point[];
}

/** `lackable` leaves out the reads of names that an instance always has, if only as null. */
type Reads = readonly [graph: WriteGraph, lackable: readonly Read[], all: readonly Read[]];

/** The engine gives expressions these names, which no element writes. */
const GIVEN_NAMES = /^(?:payload|header|event|loopCounter|activationCount|(?:number|nr)Of\w*Instances)$/;

/** An operation migrates thousands of instances between the same two models. */
const analysed = new WeakMap<ProcessDefinition, Reads>();

/** Lists what the migration makes an instance lack. A variable that it lacks in its present model too is optional there. */
export function newlyMissingVariables(before: Step, after: Step): readonly MissingVariable[] {
  const missing = missingVariables(after);
  const keyOf = ({ scope, name }: MissingVariable): string => `${scope.id} ${name}`;
  const optional = new Set(missing.length === 0 ? [] : missingVariables(before).map(keyOf));
  return missing.filter((each) => !optional.has(keyOf(each)));
}

function missingVariables(step: Step): readonly MissingVariable[] {
  const byProcess = new Map<LiveScope, LiveScope[]>();
  for (const scope of step.scopes.values()) getOrAdd(byProcess, processScopeOf(scope), () => []).push(scope);
  return [...byProcess].flatMap(([process, scopes]) => missingIn(step, process, scopes));
}

function missingIn(step: Step, scope: LiveScope, scopes: readonly LiveScope[]): readonly MissingVariable[] {
  const { process } = scope.graph;
  const [graph, reads] = readsOf(process);
  const records = scopes.flatMap(({ id }) => step.compensations.inScope(id)).flatMap(ownRecordsIn);
  const present = new Set([...scopes, ...records].flatMap(({ variables = {} }) => Object.keys(variables)));
  const tokens = scopes.flatMap((each) => [...each.tokens]);
  const ahead = reachedFrom(
    tokens.flatMap((token) => pointOf(graph, token) ?? []),
    'next',
  );
  const written = new Map<string | undefined, ReadonlySet<Point>>();
  const afterWriteOf = (name: string | undefined): ReadonlySet<Point> =>
    getOrAdd(written, name, () =>
      reachedFrom(graph.writesByName.get(name)?.filter((point) => ahead.has(point)) ?? [], 'next'),
    );
  // The graph leads to every compensation handler, also to that of an activity which this instance never runs.
  const mayRun = (node: FlowNode): boolean =>
    graph.scopesAround(node.id).every((id) => {
      const hostId = hostOfHandler(scope.graph, id);
      if (hostId === null || ahead.has(graph.at(hostId).ran)) return true;
      return (
        records.some(({ handlerId }) => handlerId === id) || tokens.some((each) => each.elementId === id)
      );
    });
  const missing = new Map<string, MissingVariable>();
  for (const { name, node, points } of reads) {
    if (present.has(name) || missing.has(name) || !points.some((point) => ahead.has(point))) continue;
    // If no element names the variable, one that writes variables of any name may be meant to set it.
    const writes = afterWriteOf(graph.writesByName.has(name) ? name : undefined);
    if (!points.some((point) => writes.has(point)) && mayRun(node))
      missing.set(name, { scope, name, elementId: node.id });
  }
  return [...missing.values()];
}

/** Returns where a token goes on, or null if the tokens inside its sub-process tell that. */
export function pointOf(graph: WriteGraph, { elementId, state, childScopes }: LiveToken): Point | null {
  if ([...(childScopes ?? [])].some(({ kind }) => kind === undefined || kind === 'frame')) return null;
  return state === 'waiting' ? graph.at(elementId).worked : graph.at(elementId).entry;
}

/** The variables and handlers in the record of a called flow are those of another process. */
function ownRecordsIn(record: CompensationRecord): readonly CompensationRecord[] {
  return record.called === undefined ? [record, ...(record.records ?? []).flatMap(ownRecordsIn)] : [];
}

export function hostOfHandler(graph: Graph, id: string): string | null {
  const { nodes } = graph.process;
  const node = nodes.get(id);
  if (node === undefined || !isActivity(node) || !node.isForCompensation) return null;
  return [...nodes.keys()].find((hostId) => graph.facts(hostId).compensationHandlerId === id) ?? null;
}

/** Lists where the process reads its variables. */
export function readsOf(process: ProcessDefinition): Reads {
  return getOrAdd(analysed, process, () => analyse(process));
}

function analyse(process: ProcessDefinition): Reads {
  const graph = writeGraphOf(process);
  const reads = [...process.nodes.values()].flatMap((node): readonly Read[] => {
    const { decisionInputs } = readsAndWrites(node);
    // The names in these may be properties of an answer that no variable takes.
    const ofAnswer = 'throws' in node && node.dropsAnswer === true ? node.throws.map(({ when }) => when) : [];
    return [
      ...decisionInputs.map((name) => ({ name, node, points: [graph.at(node.id).begun] })),
      ...placedExpressionsOf(graph, node).flatMap(({ expression, points }) =>
        variablesIn(expression, graph)
          .filter((name) => !ofAnswer.includes(expression) || graph.writesByName.has(name))
          .map((name) => ({ name, node, points })),
      ),
    ];
  });
  // A declared variable that nothing writes is null in every instance.
  const isAlwaysThere = ({ name, node }: Read): boolean =>
    !graph.writesByName.has(name) &&
    (process.flows.has(name) || graph.scopesAround(node.id).some((id) => graph.at(id).locals.has(name)));
  return [graph, reads.filter((read) => !GIVEN_NAMES.test(read.name) && !isAlwaysThere(read)), reads];
}

/** A name in a filter may be a property of the list's elements, so it counts only if the model writes such a variable. */
function variablesIn(
  { tree, dialect, text, names }: CompiledExpression,
  graph: WriteGraph,
): readonly string[] {
  const { findings } = checkExpression(tree, { names: new Map(), unknownNames: 'warning', dialect });
  const unknown = findings.flatMap(({ code, from, to }) =>
    code === 'SUTRA.FEEL.NAME_UNKNOWN' ? text.slice(from, to).replaceAll('`', '') : [],
  );
  return names.filter((name) => unknown.includes(name) || graph.writesByName.has(name));
}
