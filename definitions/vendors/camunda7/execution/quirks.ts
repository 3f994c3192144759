/** Warns of the places where Camunda 7 fails, gets stuck or acts by chance, and this engine does not follow it. */
import type { Finding } from '../../../../base/engine-error.ts';
import { TYPE_TAG } from '../../../data/values/camunda-object.ts';
import { shown } from '../../../data/xml/shown.ts';
import { builtinsOf } from '../../../feel/dialect.ts';
import type { DepthFirstModel } from '../../../model/depth-first.ts';
import { isActivity, type FlowNode, type ProcessDefinition } from '../../../model/model.ts';
import { successorsOf, upstreamOf } from '../../../model/paths.ts';
import { namesWrittenBy, readsAndWrites } from '../../../model/variables/reads-and-writes.ts';
import { newFinding } from '../../../new-findings.ts';
import { writtenIdOf } from '../../zeebe/listener-scope.ts';
import {
  boundariesOf,
  branchesOf,
  interrupts,
  isFork,
  isJoin,
  nodesOf,
  throws,
  catches,
  withDescendants,
  withAncestors,
} from './surroundings.ts';

/** Returns the text of a warning, which will follow the node's id, or null if the node needs none. */
type Quirk = (node: FlowNode, process: ProcessDefinition, model: DepthFirstModel) => string | null;

const QUIRKS: readonly Quirk[] = [
  abandonedJoin,
  nestedJoinInCycle,
  missingResult,
  unorderedHandler,
  repeatedOutputs,
  joinListeners,
  missingCallResult,
];

export function quirkFindings(process: ProcessDefinition, model: DepthFirstModel): readonly Finding[] {
  return [...process.nodes.values()].flatMap((node) =>
    QUIRKS.flatMap((quirk) => quirk(node, process, model) ?? []).map((text) =>
      newFinding(process, {
        code: 'SUTRA.DIALECT.BEHAVIOUR_DIFFERS',
        severity: 'warning',
        message: `${shown(writtenIdOf(node.id))} ${text}`,
        place: node.place,
      }),
    ),
  );
}

/** Camunda 7 checks an inclusive join only when a token arrives. */
function abandonedJoin(node: FlowNode, process: ProcessDefinition): string | null {
  if (node.kind !== 'inclusiveGateway' || !isJoin(node)) return null;
  const upstream = upstreamOf(process, node.id);
  const leadsAway = (next: FlowNode): boolean =>
    !upstream.has(next.id) &&
    ![next, ...branchesOf(process, next).flat()].some((each) => throws(each, 'terminate', 'error'));
  const canLeave = (each: FlowNode): boolean =>
    boundariesOf(process, each).filter(interrupts).some(leadsAway) ||
    (each.kind !== 'parallelGateway' && nodesOf(process, successorsOf(process, each)).some(leadsAway));
  const exit = nodesOf(process, [...upstream])
    .filter(isFork)
    .flatMap((fork) => branchesOf(process, fork))
    .filter((branch) => branch.some((each) => successorsOf(process, each).includes(node.id)))
    .flat()
    .find((each) => each !== node && upstream.has(each.id) && canLeave(each));
  if (exit === undefined) return null;
  return `goes on when the last token that it waits for takes another way at ${shown(writtenIdOf(exit.id))}; in Camunda 7 the join then waits for ever`;
}

/** In a cycle, an inner join of Camunda 7 also waits for the tokens on the outer fork's other branches. */
function nestedJoinInCycle(node: FlowNode, process: ProcessDefinition): string | null {
  if (node.kind !== 'inclusiveGateway' || !isJoin(node)) return null;
  const upstream = upstreamOf(process, node.id);
  if (!successorsOf(process, node).some((id) => upstream.has(id))) return null;
  const hasRivalBranch = (fork: FlowNode): boolean => {
    const branches = branchesOf(process, fork);
    return (
      branches.some((branch) => branch.includes(node)) &&
      branches.some((branch) => !branch.includes(node) && branch.some(({ id }) => upstream.has(id)))
    );
  };
  if (
    !nodesOf(process, [...upstream])
      .filter(isFork)
      .some(hasRivalBranch)
  )
    return null;
  return 'goes on when the other branches of its cycle have reached their join; in Camunda 7 the two joins can wait for each other for ever';
}

/** The variables that the model uses before the node begins. They exist by then, so they are no result of its work. */
function namesUsedBefore(process: ProcessDefinition, node: FlowNode): readonly string[] {
  const earlier = withAncestors(process, node).flatMap(({ id }) =>
    nodesOf(process, [...upstreamOf(process, id)]),
  );
  return earlier.flatMap((each) => {
    const { expressions, atBegin } = readsAndWrites(each);
    const { before, after } = namesWrittenBy(each);
    const conditions = each.incoming.flatMap((id) => process.flows.get(id)?.condition ?? []);
    const read = [...(each === node ? atBegin : expressions), ...conditions].flatMap(({ names }) => names);
    return [...read, ...before, ...after];
  });
}

function missingResult(
  node: FlowNode,
  process: ProcessDefinition,
  { finalOutputs }: DepthFirstModel,
): string | null {
  const names = finalOutputs.get(node.id);
  if (names === undefined || !isActivity(node) || !boundariesOf(process, node).some(interrupts)) return null;
  const known = [...names, ...namesUsedBefore(process, node)];
  const name = node.data.outputs
    .flatMap(({ from }) => (from.kind === 'expression' ? from.expression.names : []))
    .find((each) => mayBeMissing(each, known));
  if (name === undefined) return null;
  return `leaves an output unset if a boundary event interrupts it before ${shown(name)} exists; Camunda 7 then fails to take the event`;
}

function handlerIdOf(process: ProcessDefinition, node: FlowNode): string | null {
  const triggers = boundariesOf(process, node).flatMap((event) =>
    'triggers' in event ? event.triggers : [],
  );
  return triggers.find((trigger) => trigger.kind === 'compensation')?.handlerId ?? null;
}

/** A sub-process that throws compensation right before its end leaves no handler behind. */
function hasHandlersInside(process: ProcessDefinition, node: FlowNode): boolean {
  const isLastThrow = (each: FlowNode): boolean =>
    writtenIdOf(each.parentId) === writtenIdOf(node.id) &&
    throws(each, 'compensation') &&
    nodesOf(process, successorsOf(process, each)).every(({ kind }) => kind === 'endEvent');
  if (withDescendants(process, node).some(isLastThrow)) return false;
  return withDescendants(process, node)
    .slice(1)
    .some((each) => catches(each, 'compensation'));
}

/** Camunda 7 orders the handlers by the millisecond in which their activities completed. */
function unorderedHandler(node: FlowNode, process: ProcessDefinition): string | null {
  const handlerId = handlerIdOf(process, node);
  if (handlerId === null) return null;
  const isInstant = process.nodes.get(writtenIdOf(node.id))?.kind === 'scriptTask';
  const isRival = (other: FlowNode): boolean =>
    other !== node &&
    other.parentId === node.parentId &&
    (handlerIdOf(process, other) !== null || hasHandlersInside(process, other));
  if (!hasHandlersInside(process, node) && !(isInstant && [...process.nodes.values()].some(isRival)))
    return null;
  return `can complete in the same millisecond as another compensated activity; Camunda 7 then runs ${shown(handlerId)} and the other handler in any order, and here the later activity is undone first`;
}

/** Camunda 7 keeps a copy of such a sub-process for its handlers, and runs the mappings of that copy too. */
function repeatedOutputs(node: FlowNode, process: ProcessDefinition, model: DepthFirstModel): string | null {
  if (!model.finalOutputs.has(node.id) || model.wrappedIds.has(node.id) || !hasHandlersInside(process, node))
    return null;
  return 'sets its outputs once; if it is never compensated, Camunda 7 sets them again when the scope around it ends';
}

function joinListeners(
  node: FlowNode,
  _: ProcessDefinition,
  { endListenerIds }: DepthFirstModel,
): string | null {
  return isJoin(node) && endListenerIds.has(node.id)
    ? 'runs its end listeners once; Camunda 7 runs them for each token that it joins'
    : null;
}

function missingCallResult(node: FlowNode, process: ProcessDefinition): string | null {
  if (
    node.kind !== 'callActivity' ||
    !boundariesOf(process, node).some((event) => catches(event, 'error', 'escalation'))
  )
    return null;
  const known = [...namesUsedBefore(process, node), ...(node.params ?? []).map(({ name }) => name)];
  const result = node.results?.find(
    ({ expression }) =>
      expression !== null &&
      expression.tree.kind !== 'name' &&
      expression.names.some((name) => mayBeMissing(name, known)),
  );
  if (result === undefined) return null;
  return `leaves ${shown(result.variable)} unset if an error or escalation comes before it can be computed; Camunda 7 then fails to throw the event`;
}

/** A translated expression also names functions and notes of types, which need not exist as variables. */
function mayBeMissing(name: string, known: readonly string[]): boolean {
  return (
    !known.includes(name) && name !== 'execution' && !name.endsWith(TYPE_TAG) && !builtinsOf.camunda.has(name)
  );
}
