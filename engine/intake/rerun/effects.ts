/** Lists the steps and effects that a copy can reach. No condition is evaluated, because later results decide those. */
import type { RerunEffect } from '../../../base/operate/rerun-words.ts';
import { destinationOf, sendsOf } from '../../../definitions/model/channel-uses.ts';
import { enclosingIdsOf } from '../../../definitions/model/compensation.ts';
import {
  isActivity,
  type CallActivity,
  type FlowNode,
  type ProcessDefinition,
} from '../../../definitions/model/model.ts';
import { channelOfTask, type PackageModel } from '../../../definitions/model/package-model.ts';
import { ANY_JOB_TYPE } from '../../../definitions/model/vendor-model.ts';
import { callTarget } from '../../core/calls/call-target.ts';
import { namedCallees } from '../../core/compensation/called-versions.ts';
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

export function effectsAhead(
  original: Original,
  stretches: readonly Stretch[],
  callees: Callees,
): { readonly effects: readonly RerunEffect[]; readonly warnings: readonly string[] } {
  const effects = new Map<string, RerunEffect>();
  const warnings: string[] = [];
  const followed = new Set<ProcessDefinition>();
  const queue = stretches.toReversed().map(({ model, process, ahead, call }) => {
    const isCalledOnce = call !== null && !nodesAhead(process, idsAfter(call)).has(call);
    return { model, process, nodes: [...ahead].filter((node) => !isCalledOnce || node !== call) };
  });
  for (const { nodes, ...version } of queue) {
    for (const node of nodes) {
      for (const effect of effectsAt(original, version, node)) effects.set(JSON.stringify(effect), effect);
      if (node.kind !== 'callActivity') continue;
      const named = namedCallees(node);
      const ids = named ?? [...original.history.trails.keys()].filter((id) => id !== null);
      const called = ids.flatMap((id) => callees(id, node, version.model.deploymentId));
      if (named === null || called.length === 0)
        warnings.push(
          `the process that ${node.id} will call is not known, so not all its effects are listed`,
        );
      for (const { model, process } of called.filter((each) => !followed.has(each.process))) {
        followed.add(process);
        queue.push({ model, process, nodes: [...nodesAhead(process, process.children)] });
      }
    }
  }
  // A channel that no package has any more may have been renamed, and a copy's own original may have done more than it.
  const isKnown = (name: string): boolean => queue.some(({ model }) => model.channels.has(name));
  const { hasWholeHistory, summary, history } = original;
  const isSure = hasWholeHistory && summary.rerunOf === null && [...history.sentChannels].every(isKnown);
  return {
    warnings,
    effects: [...effects.values()].map((each) =>
      isSure || each.isRepeated ? each : { ...each, isRepeated: null },
    ),
  };
}

function effectsAt(original: Original, { model, process }: Version, node: FlowNode): readonly RerunEffect[] {
  const step = stepName(original, process, node.id);
  const hasRun = hasEvent(original, 'entered', process.id, node.id);
  const { sentChannels } = original.history;
  const isAllKnown = original.hasWholeHistory && original.summary.rerunOf === null;
  const repeatable = [...sentChannels, ...(isAllKnown ? [] : model.channels.keys())];
  const channelsOf = ([kind, name]: Target): readonly string[] => {
    if (kind !== 'call' && kind !== 'send') return [];
    return name === null ? repeatable : [name];
  };
  // A new key repeats the original's work even if the repair has dropped `effect: once`, or has changed the step's channel.
  const former = original.model.processes.get(process.id)?.nodes.get(node.id);
  const formerChannels = former ? targetsOf(former).flatMap(channelsOf) : [];
  return targetsOf(node).map(([kind, target]) => {
    const channels = channelsOf([kind, target]);
    const isOnce =
      hasEffectOnce(model, channels) || hasEffectOnce(original.model, [...channels, ...formerChannels]);
    // Another step has used the channel, and may be this one under an earlier name.
    const isUnsure = !hasRun && channels.some((name) => sentChannels.has(name));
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
  if (node.kind === 'userTask') targets.push(['user-task', null]);
  if (node.kind === 'endEvent' || node.kind === 'intermediateThrowEvent')
    for (const result of node.results) if (result.kind === 'signal') targets.push(['signal', result.name]);
  const outputs = isActivity(node) ? node.data.outputs : 'outputs' in node ? node.outputs : [];
  for (const { to } of outputs) if (to.kind === 'store') targets.push(['record', to.store.store]);
  return targets;
}
