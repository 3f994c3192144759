/** Checks that `queue` stands only on a wait that has the choice. */
import { shown } from '../../../data/xml/shown.ts';
import { messageTriggersOf, type FlowNode } from '../../../model/model.ts';
import type { NodeDraft } from '../graph.ts';
import { type CheckContext, report } from './context.ts';

export function checkQueue(check: CheckContext, draft: NodeDraft): void {
  const node = check.models.get(draft.id);
  if (node === undefined) return;
  for (const { source } of messageTriggersOf(node)) {
    const reason = source.queue === undefined ? null : whyIdle(node, check.graph.processId);
    if (reason === null) continue;
    const message = `queue has no meaning for the channel ${shown(source.channel)} here, because ${reason}; remove it`;
    report(check, 'SUTRA.Q.ATTRIBUTE_UNKNOWN', draft.element, message);
  }
}

function whyIdle(node: FlowNode, processId: string): string | null {
  if (node.kind === 'serviceTask' || node.kind === 'businessRuleTask') {
    return 'the answer to a call is never queued';
  }
  if (node.kind === 'startEvent' && node.parentId === processId) return 'the message starts an instance';
  if ((node.kind === 'startEvent' || node.kind === 'boundaryEvent') && !node.isInterrupting) {
    return 'an event that does not interrupt takes every message';
  }
  return null;
}
