/** Warns of the calls, sends and called flows that an instance has done, and that only the new version has ahead of it. */
import { destinationOf, sendsOf } from '../../../definitions/model/channel-uses.ts';
import type { FlowNode, ProcessDefinition } from '../../../definitions/model/model.ts';
import { undoes, writeGraphOf, type Point } from '../../../definitions/model/variables/write-graph.ts';
import { channelOf } from '../calls/call-target.ts';
import { namedCallees } from '../compensation/called-versions.ts';
import { keyOf, ReachedProcesses, type Element } from '../compensation/reached-processes.ts';
import type { Graph } from '../state/graph.ts';
import type { Step } from '../state/step.ts';
import { firstEntry } from './history-summary.ts';
import { loopEdgesOf } from './loop-edges.ts';
import { pointOf } from './missing-variables.ts';
import { actsOutside, type Progress } from './notes/progress.ts';
import { historyOf, processIdsInHistory } from './read-history.ts';
import { distinct, keyWarning, type MigrationWarning } from './reasons.ts';

/** A step that acts outside the instance, in one version. */
interface Work extends Element {
  /** The channels or flows to which the step turns. */
  readonly target: string;
  readonly isAhead: boolean;
  /** The step is ahead only because a call of its flow is. */
  readonly isInLaterCall: boolean;
}

/** What lies ahead either until the instance ends, or without another round of any loop. */
type Horizon = 'instance' | 'round';

const REMEDY = 'if it must not, leave the instance on its version, or move it past that step';

/** @throws NeedsCalledDeployments, NeedsHistory */
export function repeatedWork(
  step: Step,
  next: Step,
  processes: readonly Progress[],
): readonly MigrationWarning[] {
  // Every step of a loop is ahead in both versions, so only the present round shows what has moved within it.
  const horizons: readonly Horizon[] = ['instance', 'round'];
  return distinct(
    horizons.flatMap((horizon) => movedAhead(step, workOf(step, horizon), workOf(next, horizon), processes)),
  );
}

function movedAhead(
  step: Step,
  old: ReadonlyMap<string, Work>,
  now: ReadonlyMap<string, Work>,
  processes: readonly Progress[],
): readonly MigrationWarning[] {
  const formerOf = ({ graph, node }: Work): Work | undefined => {
    const progress = processes.find((each) => each.graph === graph);
    return old.get(keyOf(graph, progress?.oldIdOf(node.id) ?? node.id));
  };
  const kept = new Set(
    [...now.values()].filter((work) => formerOf(work)?.target === work.target).map(formerOf),
  );
  const removed = [...old.values()].filter((work) => !kept.has(work) && !work.isAhead);
  return [...now.values()].flatMap((work) => {
    if (!work.isAhead) return [];
    const former = formerOf(work);
    const moved = former?.isAhead === false && !work.isInLaterCall ? [former] : [];
    // A new step may be a removed one that was rewritten, or that has moved to another flow.
    const replaced = kept.has(former) ? [] : removed.filter(({ target }) => target === work.target);
    const suspects = [...moved, ...replaced];
    // A version before the old one may have had the step.
    const done = [...suspects, ...(former ? [] : [work])].find((each) => hasRun(step, each));
    const earlier = done ?? suspects.find(() => processes[0]?.hasGaps());
    if (earlier === undefined) return [];
    const name = earlier.node.id === work.node.id ? 'it' : `its work, as ${work.node.id},`;
    const fact = `${earlier.node.id} ${done ? 'has' : 'may have'} already run, and the new version has ${name} ahead of the instance`;
    return keyWarning(work.graph, work.node.id, `${fact}, so it may run again; ${REMEDY}`);
  });
}

function workOf(step: Step, horizon: Horizon): ReadonlyMap<string, Work> {
  const processes = new ReachedProcesses(step, () => processIdsInHistory(step));
  const running = new Set([...step.tokens.values()].map(({ scope }) => scope.graph));
  const tests = new Map([...running].map((graph) => [graph.process.id, aheadTest(step, graph, horizon)]));
  const elements = processes.elements.filter(({ graph, node }) => actsOutside(graph, node));
  const ahead = new Set(elements.filter(({ graph, node }) => tests.get(graph.process.id)?.(node.id)));
  const called = new Set([...ahead].flatMap((element) => [...processes.inside(element).keys()]));
  return new Map(
    elements.map((element) => {
      const { graph, node } = element;
      const key = keyOf(graph, node.id);
      // A further call of a running flow must not hide what has moved within the present one.
      const isInLaterCall = called.has(key) && !tests.has(graph.process.id);
      const isAhead = ahead.has(element) || isInLaterCall;
      return [key, { graph, node, target: targetOf(node), isAhead, isInLaterCall }];
    }),
  );
}

function aheadTest({ tokens }: Step, graph: Graph, horizon: Horizon): (id: string) => boolean {
  const own = [...tokens.values()].filter(({ scope }) => scope.graph === graph);
  return aheadOf(
    graph.process,
    own.flatMap((token) => pointOf(writeGraphOf(graph.process), token) ?? []),
    horizon,
  );
}

/** Undo steps are left out, because every token leads to them, and they lead on to every step that compensates. */
export function aheadOf(
  process: ProcessDefinition,
  starts: readonly Point[],
  horizon: Horizon,
): (id: string) => boolean {
  const points = writeGraphOf(process);
  const undoing = new Set([...process.nodes.values()].filter(undoes).map(({ id }) => points.at(id).entry));
  const reached = new Set(starts);
  const loopEdges = horizon === 'round' ? loopEdgesOf(process) : null;
  for (const point of reached)
    for (const other of point.next)
      if (!undoing.has(other) && loopEdges?.get(point)?.includes(other) !== true) reached.add(other);
  return (id) => reached.has(points.at(id).entry);
}

function targetOf(node: FlowNode): string {
  if (node.kind === 'callActivity') return `flow ${String(namedCallees(node) ?? node.id)}`;
  const channels = [channelOf(node), ...sendsOf(node).map(destinationOf)].filter((name) => name !== null);
  return channels.length > 0 ? `channel ${channels.join()}` : `step ${node.id}`;
}

/** A step that has only begun counts too, because a call that was interrupted may have had its effect. */
function hasRun(step: Step, { graph: { process }, node }: Element): boolean {
  const history = historyOf(step);
  const isUnnamed = process.id === step.before.processId || history?.firstNamed === 0;
  return history !== null && firstEntry(history, process.id, isUnnamed, node.id, 'entered') < Infinity;
}
