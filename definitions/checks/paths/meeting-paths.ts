/**
 * Reports concurrent paths that meet without a join, so that the following work is done twice. `lint/unjoined-branches.ts` reports
 * the exclusive gateways at which that is certain. Here the paths may meet at any node, and one run in which they do is enough.
 *
 * Boundary events on the way are not followed, because branches often share the handling of their failures.
 */
import type { Finding } from '../../../base/engine-error.ts';
import { getOrAdd } from '../../../base/get-or-add.ts';
import { asAdvice } from '../../advice.ts';
import { exitOf } from '../../model/exits.ts';
import type { FlowNode, ProcessDefinition, SequenceFlow } from '../../model/model.ts';
import { nodesOf, successorsOf } from '../../model/paths.ts';
import { readsIn } from '../../model/variables/accesses.ts';
import { Concurrency } from '../lint/concurrency.ts';
import { GAVE_UP, gaveUp, labelOf, warning, type ProcessCheck } from '../lint/lint-check.ts';
import { flowsOf, placeOf, reachableFrom, scopesOf, type ScopeGraph } from '../lint/scope-graph.ts';
import { checkUnjoinedBranches, endsItsScope, isDone, isRace } from '../lint/unjoined-branches.ts';
import { mayWait } from '../lint/waiting-nodes.ts';
import { isPayment } from './payments.ts';

/** A scope with more forks times nodes is not searched. This many take about half a second. */
const MAX_WORK = 1_000_000;
/** This bounds a search that is quadratic. No model that people draw comes near it. */
const MAX_MEETINGS = 100;

interface Fork {
  /** A token splits here. A boundary event that does not interrupt splits the token of its activity. */
  readonly node: FlowNode;
  /** Each branch gets a token, on one of its flows. */
  readonly branches: readonly (readonly SequenceFlow[])[];
}

/** Tells for each flow which branch can bring a token to it. */
type Branches = ReadonlyMap<string, number | 'several'>;

export const checkMeetingPaths: ProcessCheck = (process) => {
  const findings = scopesOf(process).flatMap(findingsIn);
  if (findings.length === 0) return [];
  const reported = new Set(checkUnjoinedBranches(process).map(({ place }) => place));
  return findings.filter(({ code, place }) => code === GAVE_UP || !reported.has(place));
};

function findingsIn(scope: ScopeGraph): readonly Finding[] {
  const forks = [...scope.nodes.values()]
    .map((node) => ({ node, branches: branchesAt(scope.process, node) }))
    .filter(({ branches }) => branches.length > 1);
  if (forks.length * scope.nodes.size > MAX_WORK) return [tooLarge(scope)];
  const findings = new Map<FlowNode, Finding | null>();
  let concurrency: Concurrency | null | undefined;
  const areConcurrent = (one: string, other: string): boolean =>
    (concurrency ??= Concurrency.of(scope))?.areConcurrent(one, other) ?? true;
  for (const fork of forks) {
    const branches = followBranches(scope.process, fork);
    if (isUndecided(scope.process, fork, branches)) {
      const repeatsWork = (node: FlowNode): boolean =>
        meetAt(node, fork, branches, areConcurrent) &&
        repeatedFrom(scope, fork, node, branches) !== undefined;
      // Flows without labels that stay apart may be a split without a gateway, which BPMN allows.
      const isProof = hasLabels(fork) || [...scope.nodes.values()].some(repeatsWork);
      findings.set(fork.node, isProof ? allTaken(fork.node) : asAdvice(allTaken(fork.node)));
    } else if (!isRace(scope)) {
      for (const node of scope.nodes.values()) {
        if (isJoin(node) || findings.has(node) || !meetAt(node, fork, branches, areConcurrent)) continue;
        if (findings.size >= MAX_MEETINGS)
          return [...findings.values(), tooLarge(scope)].filter((finding) => finding !== null);
        const repeated = repeatedFrom(scope, fork, node, branches);
        findings.set(node, repeated === undefined ? null : met(scope.process, fork, node, repeated));
      }
    }
  }
  return [...findings.values()].filter((finding) => finding !== null);
}

function tooLarge(scope: ScopeGraph): Finding {
  const message =
    'There are too many branches here for lint to follow, so it may miss paths that meet without a join';
  return gaveUp(placeOf(scope), message);
}

function branchesAt(process: ProcessDefinition, node: FlowNode): Fork['branches'] {
  const flows = flowsOf(process, node.outgoing);
  const host = hostOf(process, node);
  if (host !== undefined) return [flowsOf(process, host.outgoing), flows];
  if (node.kind === 'exclusiveGateway' || node.kind === 'eventBasedGateway') return [];
  const defaultId = 'defaultFlowId' in node ? node.defaultFlowId : null;
  const plain = flows.filter(({ id, condition }) => condition === null && id !== defaultId);
  const chosen = flows.filter(({ condition }) => condition !== null);
  if (node.kind === 'inclusiveGateway' && areIndependent(chosen))
    return [...plain, ...chosen].map((flow) => [flow]);
  return [...plain.map((flow) => [flow]), ...(chosen.length > 0 ? [chosen] : [])];
}

/** Returns the activity that goes on beside this boundary event. */
function hostOf({ nodes }: ProcessDefinition, node: FlowNode): FlowNode | undefined {
  return node.kind === 'boundaryEvent' && !node.isInterrupting ? nodes.get(node.attachedToId) : undefined;
}

/** Conditions on the same value are taken to exclude each other. */
function areIndependent(flows: readonly SequenceFlow[]): boolean {
  const reads = flows.flatMap((flow) => readsIn(flow.condition).map(({ path }) => ({ flow, path })));
  const readers = new Map<string, Set<SequenceFlow>>();
  for (const { flow, path } of reads) getOrAdd(readers, path.join('.'), () => new Set()).add(flow);
  return reads.every(({ flow, path }) =>
    path.every((_, index) => {
      const found = readers.get(path.slice(0, index + 1).join('.'));
      return found === undefined || (found.size === 1 && found.has(flow));
    }),
  );
}

function isJoin({ kind, incoming }: FlowNode): boolean {
  return incoming.length > 1 && ['parallelGateway', 'inclusiveGateway', 'complexGateway'].includes(kind);
}

function isShared({ incoming }: FlowNode, branches: Branches): boolean {
  const found = new Set(incoming.flatMap((id) => branches.get(id) ?? []));
  return found.size > 1 || found.has('several');
}

/** `Concurrency` lets each token pass an inclusive join, so a second search stops at those that join these branches. */
function followBranches(process: ProcessDefinition, fork: Fork): Branches {
  const follow = (stopsAt: (node: FlowNode) => boolean): Branches => {
    const found = new Map<string, number | 'several'>();
    const pending = fork.branches.flatMap((flows, index) =>
      flows.map((flow): [SequenceFlow, number | 'several'] => [flow, index]),
    );
    for (const [{ id, targetId }, branch] of pending) {
      const known = found.get(id);
      if (known === branch || known === 'several') continue;
      const merged = known === undefined ? branch : 'several';
      found.set(id, merged);
      const target = process.nodes.get(targetId);
      if (target === undefined || target === (hostOf(process, fork.node) ?? fork.node) || stopsAt(target))
        continue;
      const sources = target.outgoing.length > 0 ? [target] : nodesOf(process, successorsOf(process, target));
      for (const { outgoing } of sources)
        for (const flow of flowsOf(process, outgoing)) pending.push([flow, merged]);
    }
    return found;
  };
  const all = follow(() => false);
  return follow((node) => isJoin(node) && node.kind !== 'parallelGateway' && isShared(node, all));
}

function meetAt(
  at: FlowNode,
  { node }: Fork,
  branches: Branches,
  areConcurrent: (flowId: string, otherId: string) => boolean,
): boolean {
  const { id, incoming } = at;
  // The activity still has its token when the path of its boundary event comes back to it.
  if (node.kind === 'boundaryEvent' && id === node.attachedToId)
    return incoming.some((flowId) => branches.get(flowId) === 1);
  const entered = isShared(at, branches) ? incoming.filter((flowId) => branches.has(flowId)) : [];
  return entered.some(
    (one) =>
      branches.get(one) !== 'several' &&
      entered.some((other) => branches.get(other) !== branches.get(one) && areConcurrent(one, other)),
  );
}

/** Returns the first work from the node on. In an intended race there is none, because every path ends the slower branch. */
function repeatedFrom(
  scope: ScopeGraph,
  { node: fork }: Fork,
  at: FlowNode,
  branches: Branches,
): FlowNode | undefined {
  const { process } = scope;
  const isLast = (node: FlowNode): boolean => successorsOf(process, node).length === 0;
  const later = nodesOf(process, [...reachableFrom(scope, [at.id])]);
  const ends = later.filter(isLast);
  // Models often terminate only to stop their reminders, and every `end` of a flow terminates.
  const endsRace = (node: FlowNode): boolean => endsItsScope(node) && exitOf(node) === undefined;
  const isReminder = fork.kind === 'boundaryEvent' && fork.triggers.some(({ kind }) => kind === 'timer');
  const beforeJoins = reachableFrom(scope, [at.id], (each) => nodesOf(process, [each]).some(isJoin));
  const work = nodesOf(process, [...beforeJoins]).filter(isDone);
  if (isReminder || ends.length === 0 || !ends.every(endsRace)) return work[0];
  // While the winner waits, the slower branch can still follow it.
  if (!later.some(mayWait)) return undefined;
  // A gateway shows that a race is meant, and branches that have a join meet elsewhere only to fail.
  return at.kind.endsWith('Gateway') || areJoined(process, branches) ? work.find(isPayment) : work[0];
}

function areJoined({ nodes }: ProcessDefinition, branches: Branches): boolean {
  return [...nodes.values()].some((each) => isJoin(each) && isShared(each, branches));
}

function met(
  process: ProcessDefinition,
  { node, branches }: Fork,
  at: FlowNode,
  repeated: FlowNode,
): Finding {
  const host = hostOf(process, node);
  const join = branches.flat().some(({ condition }) => condition !== null) ? 'an inclusive' : 'a parallel';
  const message =
    host === undefined
      ? `Branches that ${labelOf(node)} has made parallel meet at ${labelOf(at)}, which lets each token pass, so ${labelOf(repeated)} can run once for each branch; join them with ${join} gateway first`
      : `${labelOf(node)} does not interrupt ${labelOf(host)}, and its path joins the main path at ${labelOf(at)}, so ${labelOf(repeated)} can run twice; lead that path to an end event of its own, or let the event interrupt`;
  return warning('SUTRA.LINT.PATHS_NOT_JOINED', at.place, message);
}

/**
 * Whether the flows out of a user task look like the person's alternatives, although the token takes them all. Other engines' models
 * often split without a gateway, so there only labels show that intent.
 */
function isUndecided(process: ProcessDefinition, fork: Fork, followed: Branches): boolean {
  const { node, branches } = fork;
  if (node.kind !== 'userTask') return false;
  const plain = branches.flat().filter(({ condition }) => condition === null);
  if (!hasLabels(fork) && (plain.length < 2 || process.isForeign === true)) return false;
  return !areJoined(process, followed);
}

function hasLabels({ branches }: Fork): boolean {
  return branches.flat().every(({ name }) => (name ?? '') !== '');
}

function allTaken(task: FlowNode): Finding {
  const message = `Several sequence flows leave ${labelOf(task)}, and each one without a condition is taken whatever the person decides; lead them through an exclusive gateway with conditions, or through a parallel gateway if all should run`;
  return warning('SUTRA.LINT.ALL_FLOWS_TAKEN', task.place, message);
}
