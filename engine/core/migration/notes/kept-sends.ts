/** Describes the undelivered messages that the new version would send in another way. They stay with the old deployment. */
import { destinationOf, sendsOf } from '../../../../definitions/model/channel-uses.ts';
import type { FlowNode } from '../../../../definitions/model/model.ts';
import { channelsAt } from '../../semantics/send.ts';
import { NeedsUndelivered } from '../../state/incomplete.ts';
import type { Step } from '../../state/step.ts';
import { requestSettingsOf } from '../pending-requests.ts';
import type { ProcessPair } from '../processes.ts';
import type { MigrationNote } from './note.ts';
import { isAlike } from './progress.ts';

/** @throws NeedsUndelivered */
export function notesOnSends(step: Step, next: Step, pair: ProcessPair): readonly MigrationNote[] {
  const { id: processId, nodes } = pair.from.process;
  const changed = [...nodes.values()].filter(
    (node) =>
      sendsOf(node).length > 0 && !isAlike(settingsOf(step, node), settingsOf(next, pair.node(node.id))),
  );
  if (changed.length === 0 || step.context.undelivered === undefined) return [];
  const pending = step.context.undelivered();
  if (pending === undefined) throw new NeedsUndelivered();
  return changed
    .filter(({ id }) => pending.some((each) => each.processId === processId && each.elementId === id))
    .map(({ id }) => ({
      kind: 'requestKept',
      processId,
      elementId: id,
      message: `the pending message of ${id} keeps its old form and address, although the new version has changed that send; keep its receiver working until it is delivered`,
      command: null,
    }));
}

function settingsOf(step: Step, node: FlowNode | undefined): readonly unknown[] {
  return (node ? sendsOf(node) : []).map((send) => {
    const channel = channelsAt(step, step.root)?.outgoingOf?.(destinationOf(send) ?? '');
    return [send, channel?.bind, requestSettingsOf(channel)];
  });
}
