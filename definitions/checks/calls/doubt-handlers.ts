/** Reports the handlers that can take over from a request over HTTP while it is in doubt, so that no person is asked. */
import { quoteText } from '../../../base/quote-text.ts';
import { hasBehaviour, keptMeaning } from '../../edition.ts';
import { enclosingIdsOf } from '../../model/compensation.ts';
import {
  isActivity,
  isEventSubProcess,
  type FlowNode,
  type ProcessDefinition,
  type ServiceTask,
} from '../../model/model.ts';
import type { ChannelDefinition } from '../../model/package-model.ts';
import { nodesOf } from '../../model/paths.ts';
import { undoableCallsOf } from '../../model/undoable-calls.ts';
import { EXHAUSTED, TERMINAL, TIMEOUT, isCall } from '../lint/engine-errors.ts';
import { labelOf, warning, type LintCheck } from '../lint/lint-check.ts';
import { repeatsInDoubt } from './doubtful-requests.ts';
import { nodesAfter } from './later-nodes.ts';

export const checkDoubtHandlers: LintCheck = ({ processes, channels }) =>
  [...processes.values()].flatMap((process) =>
    [...process.nodes.values()].filter(isCall).flatMap((call) => {
      const channel = channels.get(channelOf(call) ?? '');
      if (channel === undefined || !repeatsInDoubt(channel) || channel.connector?.isOfModel === true)
        return [];
      const handlers = handlersAround(process, call);
      const ofErrors = handlers.filter((handler) => catchesDoubt(handler, call, channel));
      const doubt = `a timeout or a 5xx, the request on channel ${quoteText(channel.name)} may have had its effect`;
      if (!hasBehaviour(process, 'doubt-of-requests')) {
        const repeating = [...ofErrors, ...handlers.filter(isDeadline)].find((handler) =>
          callsAgain(process, handler, channel.name),
        );
        if (repeating === undefined) return [];
        const effect = `after ${doubt}, and ${labelOf(repeating)} can send it again under a new idempotency key; give the channel effect: once to have a person decide`;
        return { ...keptMeaning(effect, 6), place: call.place };
      }
      // A saga remembers the doubt, and asks a person when it needs the outcome.
      if (ofErrors[0] === undefined || undoableCallsOf(process).has(call.id)) return [];
      const message = `After ${doubt}, and ${labelOf(ofErrors[0])} then goes on without a person; unless its steps allow for that, remove the handler or give the call undo steps`;
      return warning('SUTRA.LINT.DOUBT_REACHES_HANDLER', call.place, message);
    }),
  );

/** Lists the boundary events, and the start events of event sub-processes, from the call outwards. */
function handlersAround(process: ProcessDefinition, call: ServiceTask): readonly FlowNode[] {
  const around = nodesOf(process, [call.id, ...enclosingIdsOf(process, call.id)]);
  const eventIds = around.flatMap((node) => {
    const parent = process.nodes.get(node.parentId);
    const siblings = nodesOf(process, (parent?.kind === 'subProcess' ? parent : process).children);
    const insideIds = siblings.flatMap((each) =>
      each !== node && each.kind === 'subProcess' && isEventSubProcess(each) ? each.children : [],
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

function isDeadline(handler: FlowNode): boolean {
  if (handler.kind !== 'boundaryEvent' && handler.kind !== 'startEvent') return false;
  return handler.isInterrupting && handler.triggers.some(({ kind }) => kind === 'timer');
}

/** The next run of a loop over a list is other work, and no repetition. */
function callsAgain(process: ProcessDefinition, handler: FlowNode, channel: string): boolean {
  const aroundIds = enclosingIdsOf(process, handler.id);
  const isNextItem = (node: FlowNode): boolean =>
    aroundIds.includes(node.id) && isActivity(node) && node.loop?.kind === 'multiInstance';
  const calls = (node: FlowNode): boolean =>
    node.kind === 'subProcess' ? nodesOf(process, node.children).some(calls) : channelOf(node) === channel;
  return nodesAfter(process, handler).some((node) => !isNextItem(node) && calls(node));
}

function channelOf(node: FlowNode): string | null {
  return isCall(node) && node.implementation.kind === 'channel' ? node.implementation.channel : null;
}
