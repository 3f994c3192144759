/** Warns of the places where Camunda 7 fails, gets stuck or acts by chance, and this engine does not follow it. */
import type { Finding } from '../../../../base/engine-error.ts';
import { TYPE_TAG } from '../../../data/values/java-object.ts';
import { attributeOf } from '../../../data/xml/document.ts';
import { shown } from '../../../data/xml/shown.ts';
import { builtinsOf } from '../../../feel/dialect.ts';
import type { ElementMarks } from '../../../model/element-marks.ts';
import { isActivity, type FlowNode, type ProcessDefinition } from '../../../model/model.ts';
import { nodesOf, successorsOf, upstreamOf } from '../../../model/paths.ts';
import { camundaElements } from '../../vendor-settings.ts';
import { writtenIdOf } from '../../zeebe/listener-scope.ts';
import type { WrittenElements } from './element-marks.ts';
import { signalToOwnScope, signalToParallelPaths, unorderedSignal } from './signal-quirks.ts';
import {
  boundariesOf,
  branchesOf,
  branchNodesBefore,
  namesUsedBefore,
  interrupts,
  isFork,
  isJoin,
  isParallelLoop,
  eventsAround,
  handlerIdOf,
  handlersBeside,
  throws,
  catches,
  withDescendants,
} from './surroundings.ts';

interface ModelFile {
  readonly processes: readonly ProcessDefinition[];
  readonly written: WrittenElements;
}

/** Returns the text of a warning, which will follow the node's id, or null if the node needs none. */
type Quirk = (
  node: FlowNode,
  process: ProcessDefinition,
  model: ElementMarks,
  file: ModelFile,
) => string | null;

const QUIRKS: readonly Quirk[] = [
  abandonedJoin,
  nestedJoinInCycle,
  missingResult,
  unorderedHandler,
  repeatedOutputs,
  joinListeners,
  missingCallResult,
  stuckJoin,
  earlyLoopInput,
  concurrentCode,
  unorderedSignal,
  signalToOwnScope,
  signalToParallelPaths,
  interruptedEventListeners,
  repeatedScopeListeners,
];

export function quirkFindings(
  process: ProcessDefinition,
  model: ElementMarks,
  file: ModelFile,
): readonly Finding[] {
  return [...process.nodes.values()].flatMap((node) =>
    QUIRKS.flatMap((quirk) => quirk(node, process, model, file) ?? []).map((text) =>
      differenceAt(node, text),
    ),
  );
}

/** Flowable and Activiti share only Camunda 7's order of work, so they get warnings of their own. */
export function forkFindings(process: ProcessDefinition, { inlineIds }: ElementMarks): readonly Finding[] {
  const isInline = ({ id }: FlowNode): boolean => inlineIds.has(id);
  return [...process.nodes.values()].flatMap((node): readonly Finding[] => {
    if (throws(node, 'compensation', 'cancel')) return [differenceAt(node, COMPENSATION_OF_FORKS)];
    return runsTogether(process, node, (each) => isCode(each) && !isInline(each))
      ? [differenceAt(node, ASYNCHRONOUS_CODE_OF_FORKS)]
      : [];
  });
}

const COMPENSATION_OF_FORKS =
  'runs the compensation handlers one after another, and waits for them all; Flowable and Activiti start them together, and do not wait for a handler that waits';
const ASYNCHRONOUS_CODE_OF_FORKS =
  'hands out asynchronous code together, so one task does not see the variables that another sets; Flowable and Activiti run exclusive jobs one at a time. Remove async if they share a variable';

function differenceAt({ id, place }: FlowNode, text: string): Finding {
  const message = `${shown(writtenIdOf(id))} ${text}`;
  return { code: 'SUTRA.DIALECT.BEHAVIOUR_DIFFERS', severity: 'warning', message, place };
}

/** Camunda 7 checks an inclusive join only when a token arrives. */
function abandonedJoin(node: FlowNode, process: ProcessDefinition): string | null {
  if (node.kind !== 'inclusiveGateway' || !isJoin(node)) return null;
  const exit = exitBefore(process, node);
  if (exit === undefined) return null;
  return `goes on when the last token that it waits for takes another way at ${shown(writtenIdOf(exit.id))}; in Camunda 7 the join then waits for ever`;
}

function stuckJoin(node: FlowNode, process: ProcessDefinition): string | null {
  if (node.kind !== 'parallelGateway' || !isJoin(node)) return null;
  const addsToken = (each: FlowNode): boolean =>
    each !== node && (isFork(each) || each.kind === 'boundaryEvent');
  const hasOneToken =
    branchNodesBefore(process, node).length === 0 &&
    !nodesOf(process, [...upstreamOf(process, node.id)]).some(addsToken);
  if (!hasOneToken && exitBefore(process, node) === undefined) return null;
  return 'can wait for a token that has taken another way, and raises an incident once nothing else can happen; in Camunda 7 it waits for ever';
}

/** Finds a node between a fork and the join at which a token can leave for a path that never reaches the join. */
function exitBefore(process: ProcessDefinition, node: FlowNode): FlowNode | undefined {
  const choices = branchNodesBefore(process, node).filter(
    (each) => each.outgoing.length > 1 || boundariesOf(process, each).length > 0,
  );
  if (choices.length === 0) return undefined;
  const upstream = upstreamOf(process, node.id);
  const leadsAway = (next: FlowNode): boolean =>
    !upstream.has(next.id) &&
    ![next, ...branchesOf(process, next).flat()].some((each) => throws(each, 'terminate', 'error'));
  const canLeave = (each: FlowNode): boolean =>
    boundariesOf(process, each).filter(interrupts).some(leadsAway) ||
    (each.kind !== 'parallelGateway' && nodesOf(process, successorsOf(process, each)).some(leadsAway));
  return choices.find((each) => each !== node && upstream.has(each.id) && canLeave(each));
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

function missingResult(
  node: FlowNode,
  process: ProcessDefinition,
  { finalOutputs }: ElementMarks,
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
function repeatedOutputs(node: FlowNode, process: ProcessDefinition, model: ElementMarks): string | null {
  if (!model.finalOutputs.has(node.id) || model.wrappedIds.has(node.id) || !hasHandlersInside(process, node))
    return null;
  return 'sets its outputs once; if it is never compensated, Camunda 7 sets them again when the scope around it ends';
}

function joinListeners(
  node: FlowNode,
  _: ProcessDefinition,
  { endListenerIds }: ElementMarks,
): string | null {
  return isJoin(node) && endListenerIds.has(node.id)
    ? 'runs its end listeners once; Camunda 7 runs them for each token that it joins'
    : null;
}

/** Camunda 7 counts a token as inside a start or end event for longer, and runs the end listeners when it interrupts the token. */
function interruptedEventListeners(
  node: FlowNode,
  process: ProcessDefinition,
  _: ElementMarks,
  { written }: ModelFile,
): string | null {
  const element = written.get(node.id);
  if (element === undefined || (node.kind !== 'startEvent' && node.kind !== 'endEvent')) return null;
  const listened = camundaElements(element, 'executionListener').map((each) => attributeOf(each, 'event'));
  if (!listened.includes('end')) return null;
  const mayThrow = throws(node, 'error')
    ? nodesOf(process, [...upstreamOf(process, node.id)]).some(isFork)
    : listened.includes('start');
  const event = eventsAround(process, node)
    .filter(interrupts)
    .find((each) => catches(each, 'conditional') || (mayThrow && catches(each, 'error')));
  if (event === undefined) return null;
  return `has end listeners; if ${shown(event.id)} interrupts this event, Camunda 7 can run them once more, or in another order. Move them to an activity`;
}

function repeatedScopeListeners(
  node: FlowNode,
  process: ProcessDefinition,
  { endListenerIds }: ElementMarks,
): string | null {
  if (node.kind !== 'startEvent' || node.parentId === process.id || !endListenerIds.has(node.parentId))
    return null;
  const start = handlersBeside(process, node).find(
    (each) => catches(each, 'compensation') || (interrupts(each) && catches(each, 'conditional')),
  );
  if (start === undefined) return null;
  return `begins ${shown(node.parentId)}, whose end listeners run once; Camunda 7 can also run them when ${shown(start.id)} occurs`;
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

/** Camunda 7 evaluates the inputs of most looping activities outside the run, where the item and the counter do not exist. */
function earlyLoopInput(node: FlowNode, _: ProcessDefinition, { loopInputIds }: ElementMarks): string | null {
  if (!loopInputIds.has(node.id) || !isActivity(node) || node.loop?.kind !== 'multiInstance') return null;
  const { itemVariable } = node.loop;
  const name = node.data.inputs
    .flatMap(({ from }) => (from.kind === 'expression' ? from.expression.names : []))
    .find((each) => each === itemVariable || each === 'loopCounter');
  if (name === undefined) return null;
  return `gives its input parameters the ${shown(name)} of each run; Camunda 7 looks for that variable outside the loop, and fails if there is none`;
}

/** Camunda 7's asynchronous jobs are exclusive by default: those of one instance run one at a time. */
function concurrentCode(
  node: FlowNode,
  process: ProcessDefinition,
  { inlineIds }: ElementMarks,
): string | null {
  if (!runsTogether(process, node, (each) => isCode(each) && !inlineIds.has(each.id))) return null;
  return 'hands out asynchronous code together, so one task does not see the variables that another sets; Camunda 7 runs exclusive jobs one at a time. Remove asyncBefore if they share a variable';
}

function isCode(node: FlowNode): boolean {
  return node.kind === 'serviceTask' && (node.job?.code?.facts.kind ?? 'other') !== 'other';
}

/** Whether the node is a parallel loop around a wanted task, or a fork with such tasks on two branches. */
function runsTogether(
  process: ProcessDefinition,
  node: FlowNode,
  isWanted: (task: FlowNode) => boolean,
): boolean {
  const hasWanted = (each: FlowNode): boolean => withDescendants(process, each).some(isWanted);
  const branches = isFork(node) ? branchesOf(process, node).filter((branch) => branch.some(hasWanted)) : [];
  return branches.length > 1 || (isParallelLoop(node) && hasWanted(node));
}
