/** Lists the steps and effects that a copy can reach. No condition is evaluated, because later results decide those. */
import type { RerunEffect } from '../../../base/operate/rerun-words.ts';
import {
  channelUsesOf,
  destinationOf,
  isUsedByProcess,
  sendsOf,
} from '../../../definitions/model/channel-uses.ts';
import { enclosingIdsOf } from '../../../definitions/model/compensation.ts';
import {
  isActivity,
  startPointsOf,
  type CallActivity,
  type FlowNode,
  type ProcessDefinition,
} from '../../../definitions/model/model.ts';
import { channelOfTask, type PackageModel } from '../../../definitions/model/package-model.ts';
import { outputMappingsOf } from '../../../definitions/model/variables/reads-and-writes.ts';
import { ANY_JOB_TYPE } from '../../../definitions/model/vendor-model.ts';
import { callTarget } from '../../core/calls/call-target.ts';
import { namedCallees } from '../../core/compensation/called-versions.ts';
import { summaryOf, tagOf } from '../../deployments/version-summary.ts';
import { isSentByInstances } from './causes.ts';
import { hasEvent, stepName, type Original } from './original.ts';

export interface Version {
  readonly model: PackageModel;
  readonly process: ProcessDefinition;
}

/** The part of one process that the copy runs. There are several if it begins inside a called flow. */
export interface Stretch extends Version {
  readonly firstIds: readonly string[];
  /** The copy begins inside the process that this step calls. */
  readonly call: CallActivity | null;
  readonly ahead: ReadonlySet<FlowNode>;
}

export type Callees = (processId: string, call: CallActivity, callerId: string) => readonly Version[];

/** Returns the nodes that tokens at the given nodes or flows can reach. Undo steps are left out, because they repeat nothing. */
export function nodesAhead(process: ProcessDefinition, firstIds: readonly string[]): ReadonlySet<FlowNode> {
  const nodesOf = (ids: readonly string[]): FlowNode[] =>
    ids
      .flatMap((id) => process.nodes.get(process.flows.get(id)?.targetId ?? id) ?? [])
      .filter((node) => !isActivity(node) || !node.isForCompensation);
  const around = nodesOf(nodesOf(firstIds).flatMap(({ id }) => enclosingIdsOf(process, id)));
  const ahead = new Set(nodesOf([...firstIds, ...around.flatMap(idsAfter), ...process.eventSubProcessIds]));
  for (const node of ahead) {
    const inside = node.kind === 'subProcess' ? node.children : [];
    for (const next of nodesOf([...inside, ...idsAfter(node)])) ahead.add(next);
  }
  // The effects are listed in the order of the model.
  return new Set([...process.nodes.values()].filter((node) => ahead.has(node)));
}

function idsAfter(node: FlowNode): readonly string[] {
  return [
    ...node.outgoing,
    ...(isActivity(node) ? node.boundaryEventIds : []),
    ...(node.kind === 'subProcess' ? node.eventSubProcessIds : []),
    ...(node.kind === 'intermediateThrowEvent' ? node.results : []).flatMap((result) =>
      result.kind === 'link' ? result.targetId : [],
    ),
  ];
}

interface Visit extends Version {
  readonly nodes: readonly FlowNode[];
  /** The nodes run in an instance that the copy starts. Null means that the original may have started one too. */
  readonly isRepeated?: false | null | undefined;
}

/** @param activeModels the active versions of the tenant, in which the copy's sends and signals may start instances */
export function effectsAhead(
  original: Original,
  stretches: readonly Stretch[],
  callees: Callees,
  activeModels: readonly PackageModel[],
): { readonly effects: readonly RerunEffect[]; readonly warnings: readonly string[] } {
  const effects = new Map<string, RerunEffect>();
  const warnings: string[] = [];
  const followed = new Set<string>();
  const former = formerWork(original, channelsLeft(original, stretches, callees));
  const queue = stretches.toReversed().map(({ model, process, ahead, call }): Visit => {
    const isCalledOnce = call !== null && !nodesAhead(process, idsAfter(call)).has(call);
    return { model, process, nodes: [...ahead].filter((node) => !isCalledOnce || node !== call) };
  });
  const follow = ({ model, process }: Version, isRepeated: Visit['isRepeated']): void => {
    const key = `${model.deploymentId} ${process.id} ${String(isRepeated)}`;
    if (followed.has(key)) return;
    followed.add(key);
    queue.push({ model, process, nodes: [...nodesAhead(process, process.children)], isRepeated });
  };
  for (const { nodes, isRepeated, ...version } of queue) {
    for (const node of nodes) {
      for (const found of effectsAt(original, former, version, node)) {
        const effect =
          isRepeated === undefined
            ? found
            : { ...found, isRepeated: found.isRepeated === false ? isRepeated : null };
        effects.set(JSON.stringify(effect), effect);
        for (const started of startedBy([effect.kind, effect.target], version.model, activeModels))
          follow(started, effect.isRepeated === false ? false : null);
      }
      if (node.kind !== 'callActivity') continue;
      const called = calleeIds(original, node).flatMap((id) => callees(id, node, version.model.deploymentId));
      if (namedCallees(node) === null || called.length === 0)
        warnings.push(
          `the process that ${node.id} will call is not known, so not all its effects are listed`,
        );
      for (const each of called) follow(each, isRepeated);
    }
  }
  // A channel that no package has any more may have been renamed.
  const isKnown = (name: string): boolean =>
    queue.some(({ model }) => model.channels.has(name)) ||
    (!original.history.sentChannels.has(name) && activeModels.some(({ channels }) => channels.has(name)));
  const hasLeftOnce = formerModels(original, original.process.id).some((model) =>
    hasEffectOnce(model, former.leftChannels),
  );
  const isSure = original.showsAllWork && !hasLeftOnce && [...former.sentChannels].every(isKnown);
  return {
    warnings,
    effects: [...effects.values()].map((each) =>
      isSure || each.isRepeated ? each : { ...each, isRepeated: null },
    ),
  };
}

/** A computed id stands for each process that the original has called. */
export function calleeIds({ history }: Original, call: CallActivity): readonly string[] {
  return namedCallees(call) ?? [...history.trails.keys()].filter((id) => id !== null);
}

/** Lists the original's channels that no step uses any more. A step on another channel may do that work. */
function channelsLeft(original: Original, roots: readonly Version[], callees: Callees): readonly string[] {
  const models = new Map(roots.map(({ process, model }) => [process, model]));
  const used = new Set<string | null>();
  for (const [{ nodes }, { deploymentId }] of models)
    for (const node of nodes.values()) {
      for (const [kind, name] of targetsOf(node)) if (kind === 'call' || kind === 'send') used.add(name);
      if (node.kind !== 'callActivity') continue;
      for (const id of calleeIds(original, node))
        for (const { process, model } of callees(id, node, deploymentId)) models.set(process, model);
    }
  if (used.has(null)) return [];
  return [...original.history.sentChannels].filter((name) => !used.has(name));
}

/** A message stays in its module, and a signal in its tenant. A computed name may be any. */
function startedBy(
  [kind, target]: Target,
  sender: PackageModel,
  models: readonly PackageModel[],
): readonly Version[] {
  if (kind === 'record' || kind === 'user-task') return [];
  const isNamed = (name: string): boolean => target === null || target === name;
  // The summary spares compiling a version that cannot be started.
  const mayTake = (model: PackageModel): boolean =>
    model.identity.module === sender.identity.module &&
    summaryOf(model).messageStarts.some(({ channel }) => isNamed(channel));
  return models
    .filter((model) => kind === 'signal' || mayTake(model))
    .flatMap((model) => [...model.processes.values()].map((process) => ({ model, process })))
    .filter(({ model, process }) =>
      startPointsOf(process).some(({ event }) =>
        kind === 'signal'
          ? event.kind === 'signal' && (event.computedName !== undefined || isNamed(event.name))
          : event.kind === 'message' && isNamed(event.source.channel) && isSentByInstances(model, event),
      ),
    );
}

interface FormerWork {
  readonly sentChannels: ReadonlySet<string>;
  readonly leftChannels: readonly string[];
  readonly hasThrownSignal: boolean;
  readonly startedModels: readonly PackageModel[];
}

/** Adds what the instances that the original has started may have sent, because a repair may have moved their steps. */
function formerWork(original: Original, leftChannels: readonly string[]): FormerWork {
  const { ownModels, otherModels, history, process: own } = original;
  const models = [...new Set([...ownModels, ...(otherModels ?? [])])];
  const sentChannels = new Set(history.sentChannels);
  let { hasThrownSignal } = history;
  const started = new Map<ProcessDefinition, PackageModel>();
  const follow = (target: Target, sender: PackageModel): void => {
    for (const { model, process } of startedBy(target, sender, models)) started.set(process, model);
  };
  if (hasThrownSignal) follow(['signal', null], original.model);
  for (const sender of formerModels(original, own.id))
    for (const name of sentChannels) follow(['send', name], sender);
  for (const [process, model] of started)
    for (const node of nodesAhead(process, process.children)) {
      for (const [kind, name] of targetsOf(node)) {
        hasThrownSignal ||= kind === 'signal';
        if (kind === 'call' || kind === 'send')
          for (const each of name === null ? model.channels.keys() : [name]) sentChannels.add(each);
        follow([kind, name], model);
      }
      if (node.kind !== 'callActivity') continue;
      for (const id of namedCallees(node) ?? model.processes.keys())
        for (const each of models) {
          const called = tagOf(each, 'process', id) === null ? undefined : each.processes.get(id);
          if (called) started.set(called, each);
        }
    }
  return { sentChannels, leftChannels, hasThrownSignal, startedModels: [...new Set(started.values())] };
}

/** Lists the versions under which the work of a process may have been done before. */
export function formerModels(
  { ownModels, otherModels, history, process }: Original,
  processId: string,
): readonly PackageModel[] {
  const ids = [...history.trails.keys(), ...(processId === process.id ? [] : [processId])];
  const others = (otherModels ?? []).filter((model) =>
    ids.some((id) => id !== null && tagOf(model, 'process', id) !== null),
  );
  return [...ownModels, ...others];
}

function effectsAt(
  original: Original,
  { sentChannels, hasThrownSignal, startedModels, leftChannels }: FormerWork,
  { model, process }: Version,
  node: FlowNode,
): readonly RerunEffect[] {
  const step = stepName(original, process, node.id);
  const hasRun = hasEvent(original, 'entered', process.id, node.id);
  const repeatable = [...sentChannels, ...(original.showsAllWork ? [] : model.channels.keys())];
  const channelsOf = ([kind, name]: Target): readonly string[] => {
    if (kind !== 'call' && kind !== 'send') return [];
    return name === null ? repeatable : [name];
  };
  // A new key repeats the original's work even if the repair has dropped `effect: once`, or has changed the step's channel.
  const channelsIn = (former: PackageModel): readonly string[] => {
    const nodes = former.processes.get(process.id)?.nodes;
    const same = nodes?.get(node.id);
    if (same && targetsOf(same).length > 0) return targetsOf(same).flatMap(channelsOf);
    if (node.kind === 'userTask') return [];
    // The work may have moved here from another flow.
    if (nodes === undefined) return leftChannels;
    // The step and its channel may both have been renamed.
    return [...sentChannels].filter((name) => !model.channels.has(name) || leftChannels.includes(name));
  };
  // A channel with `effect: once` that the original's version has not used may have replaced one that is left.
  const isReplacement = (name: string): boolean =>
    leftChannels.length > 0 &&
    hasEffectOnce(model, [name]) &&
    !isUsedByProcess(channelUsesOf(original.model), name);
  return targetsOf(node).map(([kind, target]) => {
    const channels = channelsOf([kind, target]);
    const isOnce =
      hasEffectOnce(model, channels) ||
      [...formerModels(original, process.id), ...startedModels]
        .filter((former) => hasEffectOnce(former, [...former.channels.keys()]))
        .some((former) => hasEffectOnce(former, [...channels, ...channelsIn(former)]));
    // Another step has used the channel or thrown a signal, and may be this one under an earlier name.
    const isUnsure =
      !hasRun &&
      (kind === 'signal'
        ? hasThrownSignal
        : channels.some((name) => sentChannels.has(name) || isReplacement(name)));
    return { kind, step, target, isOnce, isRepeated: isUnsure ? null : hasRun };
  });
}

function hasEffectOnce(model: PackageModel, channelNames: readonly string[]): boolean {
  return channelNames
    .map((name) => channelOfTask(model, name))
    .some((channel) => (channel?.effect ?? channel?.task?.contract?.terms.effect) === 'once');
}

type Target = readonly [kind: RerunEffect['kind'], name: string | null];

function targetsOf(node: FlowNode): readonly Target[] {
  const targets = sendsOf(node).map((send): Target => ['send', destinationOf(send)]);
  const call = 'implementation' in node ? callTarget(node) : null;
  if (call !== null) targets.push(['call', call.channel === ANY_JOB_TYPE ? null : call.channel]);
  if (node.kind === 'userTask')
    targets.push(['user-task', null], ...(node.listeners ?? []).flatMap(({ job }) => targetsOf(job)));
  if (node.kind === 'endEvent' || node.kind === 'intermediateThrowEvent')
    for (const result of node.results)
      if (result.kind === 'signal') targets.push(['signal', result.computedName ? null : result.name]);
  const outputs = outputMappingsOf(node);
  for (const { to } of outputs) if (to.kind === 'store') targets.push(['record', to.store.store]);
  return targets;
}
