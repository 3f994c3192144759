/** Reports the handlers that can take over from a request over HTTP while it is in doubt, so that no person is asked. */
import { getOrAdd } from '../../../base/get-or-add.ts';
import { quoteText } from '../../../base/quote-text.ts';
import { enclosingIdsOf } from '../../model/compensation.ts';
import { endedScopeOf } from '../../model/exits.ts';
import { isActivity, type FlowNode, type ProcessDefinition, type ServiceTask } from '../../model/model.ts';
import type { ChannelDefinition } from '../../model/package-model.ts';
import { nodesOf, successorsOf } from '../../model/paths.ts';
import { undoableCallsOf } from '../../model/undoable-calls.ts';
import { EXHAUSTED, TERMINAL, TIMEOUT, isCall } from '../lint/engine-errors.ts';
import { labelOf, warning, type LintCheck } from '../lint/lint-check.ts';
import { repeatsInDoubt } from './doubtful-requests.ts';
import { nodesAfter } from './later-nodes.ts';

export const checkDoubtHandlers: LintCheck = ({ processes, channels }) =>
  [...processes.values()].flatMap((process) => {
    const undoable = undoableCallsOf(process);
    return [...process.nodes.values()].filter(isCall).flatMap((call) => {
      const channel = channels.get(channelOf(call) ?? '');
      if (channel === undefined || channel.connector?.isOfModel === true) return [];
      const risk = riskOf(process, call, channel, undoable.has(call.id));
      if (risk === null) return [];
      const message = `After a timeout or a 5xx, the request on channel ${quoteText(channel.name)} may have had its effect, and ${risk}`;
      return warning('SUTRA.LINT.DOUBT_REACHES_HANDLER', call.place, message);
    });
  });

function riskOf(
  process: ProcessDefinition,
  call: ServiceTask,
  channel: ChannelDefinition,
  isUndoable: boolean,
): string | null {
  const isOnce = channel.effect === 'once';
  if (!isOnce && !repeatsInDoubt(channel)) return null;
  const handlers = handlersAround(process, call);
  const beside = handlers.find(
    (each) => isTimerBeside(each) && channelsAfter(process, each).has(channel.name),
  );
  if (beside !== undefined)
    return `${labelOf(beside)} calls that channel while the call still waits, which raises an incident; let that handler cancel the call, or give other work its own channel`;
  // With `effect: once` the first doubt raises an incident. A saga remembers the doubt, and asks a person when it needs the outcome.
  if (isOnce || isUndoable) return null;
  const taking = handlers.find((handler) => catchesDoubt(handler, call, channel));
  if (taking === undefined) return null;
  return `${labelOf(taking)} then goes on without a person; unless its steps allow for that, remove the handler or give the call undo steps`;
}

/** Lists the boundary events, and the start events of event sub-processes, from the call outwards. */
function handlersAround(process: ProcessDefinition, call: ServiceTask): readonly FlowNode[] {
  const around = nodesOf(process, [call.id, ...enclosingIdsOf(process, call.id)]);
  const eventIds = around.flatMap((node) => {
    const parent = process.nodes.get(node.parentId);
    const siblings = nodesOf(process, (parent?.kind === 'subProcess' ? parent : process).eventSubProcessIds);
    const insideIds = siblings.flatMap((each) =>
      each !== node && each.kind === 'subProcess' ? each.children : [],
    );
    const starts = nodesOf(process, insideIds).filter(({ kind }) => kind === 'startEvent');
    return [...(isActivity(node) ? node.boundaryEventIds : []), ...starts.map(({ id }) => id)];
  });
  return nodesOf(process, eventIds);
}

function catchesDoubt(handler: FlowNode, call: ServiceTask, { service }: ChannelDefinition): boolean {
  if (!('triggers' in handler)) return false;
  const hasAttempts =
    call.taskRetry !== undefined || (service !== undefined && call.boundaryEventIds.includes(handler.id));
  const codes = [
    ...(hasAttempts ? [TERMINAL, EXHAUSTED] : []),
    ...(call.timeoutMs === null ? [] : [TIMEOUT, null]),
  ];
  return handler.triggers.some((trigger) => trigger.kind === 'error' && codes.includes(trigger.errorCode));
}

/** Whether the handler is a timer that does not interrupt. */
function isTimerBeside(handler: FlowNode): boolean {
  if (handler.kind !== 'boundaryEvent' && handler.kind !== 'startEvent') return false;
  return !handler.isInterrupting && handler.triggers.some(({ kind }) => kind === 'timer');
}

const calledChannels = new WeakMap<FlowNode, ReadonlySet<string>>();

/** Returns the channels that can be called because the handler has begun. */
function channelsAfter(process: ProcessDefinition, handler: FlowNode): ReadonlySet<string> {
  const channelsIn = (node: FlowNode): readonly string[] =>
    node.kind === 'subProcess'
      ? nodesOf(process, node.children).flatMap(channelsIn)
      : [channelOf(node) ?? []].flat();
  return getOrAdd(calledChannels, handler, () => new Set(stepsAfter(process, handler).flatMap(channelsIn)));
}

function stepsAfter(process: ProcessDefinition, handler: FlowNode): readonly FlowNode[] {
  const own = new Set([handler]);
  for (const node of own) for (const next of nodesOf(process, successorsOf(process, node))) own.add(next);
  const endsProcess = [...own].every(
    (node) => node.outgoing.length > 0 || endedScopeOf(process, node) === process.id,
  );
  // Beside a handler that does not interrupt, the steps around it go on only when the call has ended.
  if (endsProcess || isTimerBeside(handler)) return [...own];
  const aroundIds = enclosingIdsOf(process, handler.id);
  // The next run of a loop over a list is other work, and no repetition.
  const isNextItem = (node: FlowNode): boolean =>
    aroundIds.includes(node.id) && isActivity(node) && node.loop?.kind === 'multiInstance';
  return nodesAfter(process, handler).filter((node) => !isNextItem(node));
}

function channelOf(node: FlowNode): string | null {
  return isCall(node) && node.implementation.kind === 'channel' ? node.implementation.channel : null;
}
