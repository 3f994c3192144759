/** Each check throws if a copy must not start, and otherwise returns its warnings. No text has a value of the instance. */
import { EngineError } from '../../../base/engine-error.ts';
import { getOrAdd } from '../../../base/get-or-add.ts';
import { ownProperty } from '../../../definitions/data/values/value.ts';
import { enclosingIdsOf } from '../../../definitions/model/compensation.ts';
import {
  isActivity,
  type AliasDefinition,
  type CallActivity,
  type ProcessDefinition,
} from '../../../definitions/model/model.ts';
import {
  reachedFrom,
  writeGraphOf,
  type PlacedWrite,
  type Point,
  type WriteGraph,
} from '../../../definitions/model/variables/write-graph.ts';
import { readsOf } from '../../core/migration/missing-variables.ts';
import { graphOf } from '../../core/state/graph.ts';
import { printOf, type KeyPrint } from '../../store/erasure/instance-keys.ts';
import type { DryTurn } from '../../turns/turn-preview.ts';
import { calleeIds, formerModels, nodesAhead, type Stretch } from './effects.ts';
import { dataMissing, firstPosition, hasEvent, stepName, type Original } from './original.ts';

export function checkOutcomes(
  { history, hasWholeHistory, undeliveredIds, otherModels }: Original,
  isAllowed: boolean,
): readonly string[] {
  const unknownIds = new Set(history.unknownOutcomes.values());
  const doubts = [...unknownIds].map(
    (id) => `the original's call at ${id ?? ''} may or may not have had its effect`,
  );
  if (!hasWholeHistory)
    doubts.push("the original's history is damaged or too long, so its calls are not known");
  if (otherModels === null)
    doubts.push(
      'the versions that the original may have used are too many or cannot be read, so their effect: once is not known',
    );
  if (doubts.length > 0 && !isAllowed)
    throw new EngineError(
      'SUTRA.RERUN.OUTCOME_UNKNOWN',
      `${doubts.join('; ')}. Look that up at the service, and then give includeUnknown (--include-unknown)`,
    );
  const unanswered = [...history.calls.values()]
    .filter(({ keys, unnamedCount }) => keys.size > unnamedCount)
    .filter(({ elementId }) => !unknownIds.has(elementId))
    .map(
      ({ elementId }) => `the original got no result of ${elementId}, which may still have had its effect`,
    );
  const undelivered = undeliveredIds.map(
    (id) => `the original's send at ${id} has not been delivered, and may still be`,
  );
  return [...doubts, ...unanswered, ...undelivered];
}

/** One token cannot pass the join of parallel branches if it begins on one of them. */
function refuseDeadJoin({ process, ahead, firstIds }: Stretch): void {
  const ids = firstIds.flatMap((id) =>
    writeGraphOf(process).scopesAround(process.flows.get(id)?.targetId ?? id),
  );
  for (const { id: joinId, kind, incoming } of ahead) {
    if (kind !== 'parallelGateway' || incoming.length < 2) continue;
    const reach = graphOf(process).reachOf(joinId);
    if (ids.some((id) => id === joinId || (reach.get(id)?.size ?? Infinity) < incoming.length))
      throw new EngineError(
        'SUTRA.CORE.POSITION_INVALID',
        `the copy would wait for ever at ${joinId}; begin before the parallel branches or after them`,
      );
  }
}

/** Parallel branches that race have no join, so the copy can begin on one of them. */
function checkOtherBranches({ process, ahead }: Stretch, aroundIds: readonly string[]): readonly string[] {
  return [...process.nodes.values()].flatMap((fork) => {
    if (fork.kind !== 'parallelGateway' || ahead.has(fork) || !aroundIds.includes(fork.parentId)) return [];
    const others = fork.outgoing.filter(
      (flowId) => ![...nodesAhead(process, [flowId])].some(({ id }) => id === aroundIds[0]),
    );
    if (others.length === fork.outgoing.length) return [];
    return others.map(
      (id) =>
        `the copy does not run the parallel branch that begins at ${process.flows.get(id)?.targetId ?? id}`,
    );
  });
}

/** The history's summary does not tell which call of a flow has run its steps. */
function checkOtherCalls(original: Original, { process, call }: Stretch): readonly string[] {
  if (process.id === original.process.id && original.history.trails.has(process.id))
    return [
      `the original has called ${process.id} again, so the steps that the copy skips may have run only at another level`,
    ];
  if (call === null || hasEvent(original, 'entered', process.id, call.id)) return [];
  if (!calleeIds(original, call).some((id) => original.history.trails.has(id))) return [];
  return [
    `the original has not begun ${stepName(original, process, call.id)}, so the steps that the copy skips inside it may have run only for another call of that flow`,
  ];
}

/** Checks the steps that a copy skips by beginning at `from`. */
export function checkSkipped(original: Original, stretch: Stretch): readonly string[] {
  refuseDeadJoin(stretch);
  const {
    process,
    ahead,
    firstIds: [from = ''],
  } = stretch;
  const graph = writeGraphOf(process);
  const firstId = process.flows.get(from)?.targetId ?? from;
  const aroundIds = graph.scopesAround(firstId);
  const before = reachedFrom([graph.at(firstId).entry], 'previous');
  const enteredAt = (id: string): number => firstPosition(original, 'entered', process.id, id);
  const warnings = [...checkOtherBranches(stretch, aroundIds), ...checkOtherCalls(original, stretch)];
  for (const node of process.nodes.values()) {
    if (aroundIds.includes(node.id) || !isActivity(node) || node.isForCompensation) continue;
    const isBefore = before.has(graph.at(node.id).exit);
    // A path back, as for rework, leads to earlier steps too, but the copy may never take it.
    if (ahead.has(node) && !(isBefore && enteredAt(node.id) < enteredAt(firstId))) continue;
    const step = stepName(original, process, node.id);
    const isDone = hasEvent(original, 'completed', process.id, node.id);
    // A called flow that has not ended may have undone its first steps.
    const hasWorked = isDone || (node.kind === 'callActivity' && enteredAt(node.id) < Infinity);
    if (hasWorked && isUndone(original, process, node.id))
      throw new EngineError(
        'SUTRA.RERUN.WORK_UNDONE',
        `the copy would skip ${step}, whose work the original may have undone; begin there or earlier`,
      );
    const handlerId = graphOf(process).facts(node.id).compensationHandlerId;
    if (isDone && (handlerId !== null || (node.kind === 'callActivity' && node.leavesUndoSteps)))
      warnings.push(`the copy skips ${step}, and will not run its undo steps if it is compensated`);
    const isOnPath = isBefore || hasEvent(original, 'entered', process.id, node.id);
    if (node.kind === 'subProcess' || !isOnPath) continue;
    if (!isDone) warnings.push(`the copy skips ${step}, which the original has not completed either`);
    else if (node.kind === 'userTask')
      warnings.push(`the copy skips ${step}, so the person's decision for the original holds for it too`);
  }
  return warnings;
}

/** A repair may have moved or removed the undo steps, so each version that the original may have run counts. */
function isUndone(original: Original, active: ProcessDefinition, nodeId: string): boolean {
  if (original.history.firstCompensated === 0) return false;
  return [active, ...formerVersions(original, active.id)].some((process) =>
    [nodeId, ...enclosingIdsOf(process, nodeId)].some((id) => {
      const node = process.nodes.get(id);
      if (node === undefined) return false;
      if (node.kind === 'callActivity' && node.leavesUndoSteps && hasUndoneInside(original, node))
        return true;
      const handlerId = graphOf(process).facts(id).compensationHandlerId;
      return handlerId !== null && hasEvent(original, 'entered', process.id, handlerId);
    }),
  );
}

/** Whether a flow that the step calls, at any depth, has begun a step since the original began to compensate. */
function hasUndoneInside(original: Original, call: CallActivity): boolean {
  const { trails, firstCompensated } = original.history;
  const ids = new Set(calleeIds(original, call));
  for (const id of ids)
    for (const node of formerVersions(original, id).flatMap(({ nodes }) => [...nodes.values()]))
      if (node.kind === 'callActivity' && node.leavesUndoSteps)
        for (const each of calleeIds(original, node)) ids.add(each);
  return [...ids]
    .flatMap((id) => [...(trails.get(id)?.values() ?? [])])
    .some((trail) => (trail.get('entered')?.at(-1) ?? 0) > firstCompensated);
}

function formerVersions(original: Original, processId: string): readonly ProcessDefinition[] {
  return formerModels(original, processId).flatMap(({ processes }) => processes.get(processId) ?? []);
}

function firstPoints(graph: WriteGraph, ids: readonly string[]): readonly Point[] {
  return ids.map((id) => graph.at(graph.process.flows.get(id)?.targetId ?? id).entry);
}

function writesOf(graph: WriteGraph, name: string): readonly PlacedWrite[] {
  return graph.writesByName.get(name)?.flatMap(({ write }) => write ?? []) ?? [];
}

/** Lists the variables that the copy may read before it has written them, each with a step that does. */
function earlyReads({ process, ahead, firstIds }: Stretch): ReadonlyMap<string, string> {
  const [graph, , reads] = readsOf(process);
  const entered = firstIds.flatMap((id) => graph.scopesAround(id).slice(1));
  const unwritten = new Map<string, ReadonlySet<Point>>();
  const early = reads.filter(({ name, node, points }) => {
    const isInput = writesOf(graph, name).some(
      (write) => write.stage === 'input' && entered.includes(write.node.id),
    );
    if (isInput || !ahead.has(node)) return false;
    const open = getOrAdd(unwritten, name, () => {
      const reached = new Set(firstPoints(graph, firstIds));
      for (const point of reached)
        for (const next of point.next)
          if (next.write?.path[0] !== name || next.write.path.length > 1) reached.add(next);
      return reached;
    });
    return points.some((point) => open.has(point));
  });
  return new Map(early.toReversed().map(({ name, node }) => [name, node.id]));
}

/** @param caller the stretch that calls this one, whose own variables have gone with its end */
export function checkVariables(
  original: Original,
  stretch: Stretch,
  caller: Stretch | undefined,
): readonly string[] {
  const { process, ahead } = stretch;
  const [graph, old] = [writeGraphOf(process), writeGraphOf(original.process)];
  const isTransient = (name: string): boolean => original.process.variables.get(name)?.isTransient === true;
  const hasValue = (name: string): boolean => (ownProperty(original.variables, name) ?? null) !== null;
  const warnings = [...original.process.variables.keys()]
    .filter((name) => isTransient(name) && !hasValue(name))
    .map((name) => `the copy begins without ${name}, which is transient`);
  for (const [name, readerId] of earlyReads(stretch)) {
    const writes = writesOf(graph, name);
    const skipped = writes.find(({ node }) => !ahead.has(node));
    const kept = writesOf(old, name).filter((write) => old.holderOf(write, name) === process.id);
    const isGone = caller
      ? skipped !== undefined
      : !hasValue(name) && (isTransient(name) || (skipped !== undefined && kept.length === 0));
    if (isGone) {
      const remedy =
        skipped && isActivity(skipped.node)
          ? `begin at ${stepName(original, process, skipped.node.id)}, which sets it`
          : 'start the work anew';
      throw dataMissing(
        `${readerId} reads ${name}, which is not among the original's final variables; ${remedy}`,
      );
    }
    if (caller) continue;
    if (skipped && !hasValue(name))
      warnings.push(`${readerId} reads ${name}, which has no value in the original`);
    const later = kept.find(({ node }) => {
      const same = process.nodes.get(node.id);
      return (same === undefined || ahead.has(same)) && hasEvent(original, 'completed', process.id, node.id);
    });
    if (later && hasValue(name))
      warnings.push(
        `${readerId} may read the final value of ${name}, which ${later.node.id} has already changed in the original`,
      );
  }
  return warnings;
}

/** Checks the copy's first turn. The original's keys have gone, so the copy's are compared with their fingerprints. */
export function checkFirstTurn(
  { keys }: Original,
  aliases: readonly AliasDefinition[],
  { effects }: DryTurn,
): readonly string[] {
  const prints = keys
    .filter(({ processId }) => processId !== null)
    .map(({ data }) => JSON.parse(data) as KeyPrint);
  const registered = effects.filter((effect) => effect.kind === 'aliasSet');
  return aliases.flatMap(({ name }) => {
    const value = registered.find((alias) => alias.name === name)?.value;
    const hashes = prints.filter((key) => key.name === name).map(({ print }) => print.hash);
    const lack = `the final variables give no value for the correlation key ${name}, so no message could find the copy by it`;
    if (value === undefined && hashes.length > 0) throw dataMissing(lack);
    if (value === undefined) return lack;
    return hashes.length === 0 || hashes.includes(printOf(value).hash)
      ? []
      : `the correlation key ${name} has another value than in the original`;
  });
}
