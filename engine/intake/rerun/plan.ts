/** Turns an ended instance into a start at a position of the active version. */
import { EngineError } from '../../../base/engine-error.ts';
import { nearestHint } from '../../../base/nearest-name.ts';
import { idNextTo, markedLike } from '../../../base/new-id.ts';
import type { RerunEffect } from '../../../base/operate/rerun-words.ts';
import { exactNameOf, isStepPath, parseStepName } from '../../../base/operate/step-names.ts';
import { ownProperty } from '../../../definitions/data/values/value.ts';
import {
  isActivity,
  startPointsOf,
  type ProcessDefinition,
  type StartPoint,
} from '../../../definitions/model/model.ts';
import type { PackageModel } from '../../../definitions/model/package-model.ts';
import { startedByNamesOf } from '../../../definitions/model/variables/started-by.ts';
import { CallTargets } from '../../commit/apply/call-targets.ts';
import { findSteps, fixedBindingOf } from '../../core/calls/find-steps.ts';
import { TIMER_ALIAS } from '../../core/data/aliases.ts';
import type { LiveDeployment } from '../../deployments/routing.ts';
import { tagOf } from '../../deployments/version-summary.ts';
import { countedOn } from '../../turns/message-targets.ts';
import type { StartTarget } from '../../turns/turn.ts';
import { startOf, startTarget } from '../process-starts.ts';
import { checkCopy, checkSender, refuseUnknownLink } from './causes.ts';
import { checkOutcomes, checkSkipped, checkVariables } from './checks.ts';
import { effectsAhead, nodesAhead, type Callees, type Stretch, type Version } from './effects.ts';
import { dataMissing, marksOfCopy, type Original } from './original.ts';

export interface RerunRequest {
  readonly from?: string | undefined;
  readonly includeOnce?: boolean | undefined;
  readonly includeUnknown?: boolean | undefined;
  readonly includeCopies?: boolean | undefined;
  readonly includeTriggered?: boolean | undefined;
  readonly includeUntil?: Date | null | undefined;
  readonly reason: string | null;
}

export interface RerunPlan {
  readonly target: StartTarget;
  /** This is null if the process starts without a trigger. */
  readonly start: StartPoint | null;
  readonly effects: readonly RerunEffect[];
  readonly warnings: readonly string[];
}

/** @param live the live deployments of the tenant. @throws EngineError if the copy must not start */
export function planRerun(
  original: Original,
  active: Version,
  live: readonly LiveDeployment[],
  { from, includeOnce, includeUnknown, includeCopies, includeTriggered, includeUntil = null }: RerunRequest,
): RerunPlan {
  const causes = [
    ...checkCopy(original, includeCopies === true),
    ...checkSender(original, includeTriggered === true),
  ];
  const start = startLike(original, active.process);
  const elementIds = from === undefined ? firstIdsOf(active.process, start) : [from];
  const models = new Map(live.map(({ id, model }) => [id, model]));
  const callees = calleesAmong(models, live);
  const stretches = stretchesOf(active, elementIds, models, callees);
  const activeModels = live.filter(({ state }) => state === 'active').map(({ model }) => model);
  const { effects, warnings: unlisted } = effectsAhead(original, stretches, callees, activeModels);
  const warnings = [
    ...causes,
    ...checkOutcomes(original, includeUnknown === true),
    ...stretches.flatMap((stretch) => (from === undefined ? [] : checkSkipped(original, stretch))),
    ...stretches.flatMap((stretch, depth) => checkVariables(original, stretch, stretches[depth - 1])),
    ...unlisted,
  ];
  const once = effects.filter(({ isOnce, isRepeated }) => isOnce && isRepeated !== false);
  if (once.length > 0 && includeOnce !== true)
    throw new EngineError(
      'SUTRA.RERUN.EFFECT_ONCE',
      `the copy could repeat work with effect: once at ${[...new Set(once.map(({ step }) => step))].join(', ')}; begin after it, or give includeOnce (--include-once)`,
    );
  refuseUnknownLink(original, includeUntil);
  const { id, deploymentId } = original.summary;
  const rerun = { original: { id, deploymentId }, from: from ?? null, keys: original.keys };
  return {
    target: { ...targetOf(original, active, start, elementIds), rerun },
    start,
    effects,
    warnings: [...new Set(warnings)],
  };
}

/** Finds the version that a turn would call, or all versions if an expression chooses among them. */
function calleesAmong(models: Map<string, PackageModel>, live: readonly LiveDeployment[]): Callees {
  const calls = new CallTargets(models, live, 0);
  return (processId, call, callerId) => {
    const binding = fixedBindingOf(call);
    const calledId = binding && calls.resolve(processId, binding, callerId)?.deploymentId;
    return live
      .filter(({ id, model }) => (binding ? id === calledId : tagOf(model, 'process', processId) !== null))
      .flatMap(({ model }) => versionIn(model, processId) ?? []);
  };
}

export function versionIn(model: PackageModel | undefined, processId: string): Version | undefined {
  const process = model?.processes.get(processId);
  return model && process && { model, process };
}

/** Finds the active version's trigger that stands for the one which started the original. */
function startLike({ history, process: old }: Original, process: ProcessDefinition): StartPoint | null {
  const former = startPointsOf(old).find(({ nodeId }) => nodeId === history.startId);
  const all = startPointsOf(process);
  if (process.start.length > 0 && (former === undefined || all.length === 0)) return null;
  const channelOf = (point?: StartPoint): string | null =>
    point?.event.kind === 'message' ? point.event.source.channel : null;
  const merges = ({ event }: StartPoint): boolean => event.kind === 'message' && event.source.mergesPayload;
  // A flow numbers its starts, so their channels say more than their ids.
  const alike = all.filter((point) => channelOf(point) === channelOf(former));
  const choices = [all, alike, alike.filter(({ nodeId }) => nodeId === history.startId)];
  const start = choices.find(({ length }) => length === 1)?.[0];
  if (start === undefined)
    throw dataMissing(`it is not known which start of ${process.id} is the original's`);
  if (former && merges(former) !== merges(start))
    throw dataMissing(`${start.nodeId} now keeps its message in other variables than the original has`);
  return start;
}

/** The copy begins after a trigger, whose mappings would otherwise overwrite the variables from a message that is not there. */
function firstIdsOf(process: ProcessDefinition, start: StartPoint | null): readonly string[] {
  const node = start && process.nodes.get(start.nodeId);
  if (!node) return process.start;
  if (node.kind === 'startEvent' && node.outgoing.length === 0) return [node.id];
  if (node.outgoing.length === 0 || node.outgoing.some((id) => process.flows.get(id)?.condition))
    throw dataMissing(
      `the copy cannot begin at ${node.id} without its message; name a step with from (--from)`,
    );
  return node.outgoing;
}

/** @throws EngineError for a name that means no step, because nothing could be checked */
function stretchesOf(
  active: Version,
  firstIds: readonly string[],
  models: ReadonlyMap<string, PackageModel>,
  callees: Callees,
): readonly Stretch[] {
  const [name = ''] = firstIds;
  const { id, nodes, flows } = active.process;
  if (!isStepPath(name) && (nodes.has(name) || flows.has(name)))
    return [{ ...active, firstIds, call: null, ahead: nodesAhead(active.process, firstIds) }];
  const withId = ({ model, process }: Version) => ({ deploymentId: model.deploymentId, process });
  const {
    positions: [position = []],
  } = findSteps(parseStepName(name), [withId(active)], (...call) => callees(...call).map(withId));
  if (position.length === 0 || !isStepPath(name)) {
    const steps = [...nodes.values()].filter(isActivity).map((node) => node.id);
    const hint = position.length > 0 ? `; the nearest is ${exactNameOf(position)}` : nearestHint(name, steps);
    throw new EngineError(
      'SUTRA.CORE.POSITION_INVALID',
      `the process ${id} has no step ${JSON.stringify(name)}${hint}`,
    );
  }
  return position.flatMap(({ deploymentId, processId, elementId }, depth) => {
    const version = versionIn(models.get(deploymentId), processId);
    if (version === undefined) return [];
    const node = version.process.nodes.get(elementId);
    const call = depth < position.length - 1 && node?.kind === 'callActivity' ? node : null;
    return { ...version, firstIds: [elementId], call, ahead: nodesAhead(version.process, [elementId]) };
  });
}

function targetOf(
  original: Original,
  { model, process }: Version,
  start: StartPoint | null,
  elementIds: readonly string[],
): StartTarget {
  const { variables, summary } = original;
  const source = start?.event.kind === 'message' ? start.event.source : null;
  const payload =
    source?.mergesPayload === false ? (ownProperty(variables, source.variable) ?? null) : variables;
  const skipsOverlap = start?.event.kind === 'timer' && start.event.skipsOverlap === true;
  const [requester] = startedByNamesOf(original.process).map((name) => ownProperty(variables, name));
  const marks = marksOfCopy(original, model);
  const fresh = startTarget(
    { ...summary, deploymentId: model.deploymentId },
    {
      ...startOf(null, { variables, position: { elementIds } }),
      ...(start && { skippedStart: { nodeId: start.nodeId, trigger: start.trigger, payload } }),
      ...(skipsOverlap && { startKey: { name: TIMER_ALIAS, value: process.id } }),
      ...(typeof requester === 'string' && { startedBy: requester }),
      ...(marks && { marks }),
    },
  );
  // A rerun that is repeated after a restore then sends the same keys (caused-starts.ts).
  const instanceId = idNextTo(summary.id, ['rerun', ...elementIds]);
  const target = process.rules.hasStableKeys
    ? { ...fresh, instanceId, sortId: fresh.instanceId }
    : { ...fresh, instanceId: markedLike(summary.id, fresh.instanceId) };
  const channel = source && model.channels.get(source.channel);
  return channel ? countedOn(channel, target) : target;
}
