/** Finds the message waits that an instance may still open, also in the flows that it calls. */
import { fixedBindingOf } from '../calls/find-steps.ts';
import { namedCallees } from '../compensation/called-versions.ts';
import { takesType } from '../data/correlation.ts';
import { graphOf } from '../state/graph.ts';
import type { DeployedGraph, LiveToken } from '../state/live-state.ts';
import type { Step } from '../state/step.ts';
import type { Address } from './mailbox.ts';
import { receiversOf, type Receiver, type Region } from './process-receivers.ts';

/** Lists the receivers whose waits are not open, or not for the last time. */
export function receiversAhead(step: Step): readonly Receiver[] {
  const regions = new Map<Region, DeployedGraph>();
  for (const token of step.tokens.values()) regions.set(regionAhead(token), token.scope);
  for (const scope of step.scopes.values()) {
    const isOwnScope = scope.kind === undefined || scope.kind === 'called';
    if (!isOwnScope) continue;
    const { graph, parent, kind, elementId } = scope;
    const { handlers } = parent === null || kind === 'called' ? graph.root : graph.scopeFacts(elementId);
    for (const { start } of handlers) regions.set(receiversOf(graph).after(start.id), scope);
  }
  return withCalledReceivers(step, regions);
}

/** Lists all receivers of the processes that run in the instance, or that they may call. */
export function allReceivers(step: Step): readonly Receiver[] {
  const regions = new Map<Region, DeployedGraph>();
  for (const scope of step.scopes.values()) regions.set(receiversOf(scope.graph).whole, scope);
  return withCalledReceivers(step, regions);
}

/** A failed or held token may enter its node again, and so does a loop that has runs left. */
function regionAhead({ scope, elementId, state, phase, loop, waits }: LiveToken): Region {
  const mayEnter =
    (state === 'failed' && phase === 'entering') ||
    (loop !== null && (loop.total === null || loop.started < loop.total || loop.isParted)) ||
    waits.some((wait) => wait.kind === 'ad-hoc' || (wait.kind === 'hold' && wait.before === 'request'));
  return mayEnter ? receiversOf(scope.graph).from(elementId) : receiversOf(scope.graph).after(elementId);
}

/** A call counts with the version that it would run now. A process that an expression chooses is unknown. */
function withCalledReceivers({ context }: Step, regions: Map<Region, DeployedGraph>): readonly Receiver[] {
  for (const [{ calls }, { deploymentId }] of regions) {
    for (const call of calls) {
      for (const processId of namedCallees(call) ?? []) {
        const found = context.calls?.resolve(processId, fixedBindingOf(call) ?? 'caller', deploymentId);
        if (!found) continue;
        const graph = graphOf(found.process);
        regions.set(receiversOf(graph).whole, { graph, deploymentId: found.deploymentId });
      }
    }
  }
  return [...new Set([...regions.keys()].flatMap(({ receivers }) => receivers))];
}

/** Whether the receiver could take the message, if its keys have the values that the message has. */
export function fits({ source, aliases }: Receiver, address: Address): boolean {
  if (source.channel !== address.channel || !takesType(source, address)) return false;
  return address.key !== null || aliases.some(({ name }) => address.aliases.some((key) => key.name === name));
}
