/** Checks events: what sequence flows may join them, and which of them exclude each other. BPMN 2.0.2 §10.5. */
import { shown } from '../../../data/xml/shown.ts';
import type { CatchDefinition } from '../../../model/model.ts';
import type { BpmnCode } from '../codes.ts';
import type { NodeDraft } from '../graph.ts';
import { eventKindsOf, label } from '../read/context.ts';
import { type CheckContext, report } from './context.ts';

/** Checks that the event's kind allows its incoming and outgoing sequence flows. BPMN 2.0.2 §10.5.2-10.5.5. */
export function checkEventNode(check: CheckContext, draft: NodeDraft): void {
  const { element, kind, incoming, outgoing } = draft;
  if (kind === 'startEvent' && incoming.length > 0) {
    const message = `a sequence flow leads into ${label(element)}; lead it to the node after it`;
    report(check, 'SUTRA.BPMN.START_EVENT_INCOMING', element, message);
  }
  if (kind === 'endEvent' && outgoing.length > 0) {
    const message = `a sequence flow leaves ${label(element)}; use an intermediate event`;
    report(check, 'SUTRA.BPMN.END_EVENT_OUTGOING', element, message);
  }
  if (kind === 'boundaryEvent' && incoming.length > 0) {
    const message = `a sequence flow leads into ${label(element)}; lead it to the activity`;
    report(check, 'SUTRA.BPMN.BOUNDARY_EVENT_INCOMING', element, message);
  }
  if (kind === 'endEvent' && has(check, draft, 'cancel')) {
    checkCancelIsCaught(check, draft);
  }
  if (kind === 'boundaryEvent' && outgoing.length > 0 && has(check, draft, 'compensate')) {
    const message = `a sequence flow leaves ${label(element)}, which catches compensation; only an association leads from it`;
    report(check, 'SUTRA.BPMN.COMPENSATION_FLOW_INVALID', element, message);
  }
  if (kind === 'intermediateCatchEvent' && incoming.length > 0 && has(check, draft, 'link')) {
    const message = `a sequence flow leads into ${label(element)}, which is reached by its link; remove it`;
    report(check, 'SUTRA.BPMN.LINK_FLOW_INVALID', element, message);
  }
  if (kind === 'intermediateThrowEvent' && outgoing.length > 0 && has(check, draft, 'link')) {
    const message = `a sequence flow leaves ${label(element)}, which goes on at its link; remove it`;
    report(check, 'SUTRA.BPMN.LINK_FLOW_INVALID', element, message);
  }
}

/** Reports a cancel end event whose transaction has no cancel boundary event at which to continue. BPMN 2.0.2 §10.3.5. */
function checkCancelIsCaught(check: CheckContext, { element, parentId }: NodeDraft): void {
  const { nodes } = check.graph;
  const transaction = nodes.get(parentId);
  const isCaught = transaction?.boundaryEventIds.some((id) => {
    const event = nodes.get(id);
    return event !== undefined && has(check, event, 'cancel');
  });
  // A cancel end event outside a transaction has already been reported.
  if (transaction?.kind === 'transaction' && isCaught !== true) {
    const message = `${label(element)} cancels ${label(transaction.element)}, which has no cancel boundary event; attach one`;
    report(check, 'SUTRA.BPMN.CANCEL_UNCAUGHT', element, message);
  }
}

function has({ context }: CheckContext, { element }: NodeDraft, kind: string): boolean {
  return eventKindsOf(context, element).includes(kind);
}

/** Reports a link that more than one event catches. Several events may throw it. BPMN 2.0.2 §10.5.5. */
export function checkLinks(check: CheckContext): void {
  for (const [first, ...others] of check.graph.links.values()) {
    for (const { element } of others) {
      const message = `${label(element)} catches the same link as ${label(first?.element ?? element)}; keep one`;
      report(check, 'SUTRA.BPMN.LINK_DUPLICATE', element, message);
    }
  }
}

/**
 * Reports events of one activity or scope that catch the same trigger, since it is unclear which should fire. `host` describes
 * them in the message, such as `boundary event of task "a"`. BPMN 2.0.2 §10.5.6.
 */
export function duplicateCatches(check: CheckContext, ids: readonly string[], host: string): void {
  const seen = new Set<string>();
  for (const id of ids) {
    const model = check.models.get(id);
    const draft = check.graph.nodes.get(id);
    if (draft === undefined || (model?.kind !== 'boundaryEvent' && model?.kind !== 'startEvent')) {
      continue;
    }
    const own = model.triggers.flatMap((trigger) => caughtBy(trigger) ?? []);
    for (const { code, key, caught } of own) {
      if (seen.has(key)) {
        const message = `${label(draft.element)} catches ${caught}, as another ${host} does`;
        // Camunda 7 sorts the handlers of errors, and takes the first that fits.
        if (check.context.isCamunda7 && code === 'SUTRA.BPMN.ERROR_CATCH_DUPLICATE')
          check.context.report.warning(
            code,
            draft.element,
            `${message}; as in Camunda 7, the first in the file takes it`,
          );
        else report(check, code, draft.element, message);
      }
    }
    own.forEach(({ key }) => seen.add(key));
  }
}

interface Caught {
  readonly code: BpmnCode;
  /** Two events have the same key if they catch the same trigger. */
  readonly key: string;
  readonly caught: string;
}

function caughtBy(trigger: CatchDefinition): Caught | null {
  const code = 'SUTRA.BPMN.CATCH_DUPLICATE';
  switch (trigger.kind) {
    case 'error': {
      const { kind, errorCode } = trigger;
      const caught = errorCode === null ? 'every error' : `the error ${shown(errorCode)}`;
      return { code: 'SUTRA.BPMN.ERROR_CATCH_DUPLICATE', key: JSON.stringify([kind, errorCode]), caught };
    }
    case 'escalation': {
      const { kind, escalationCode } = trigger;
      const caught = escalationCode === null ? 'every escalation' : `the escalation ${shown(escalationCode)}`;
      return { code, key: JSON.stringify([kind, escalationCode]), caught };
    }
    case 'cancel':
      return { code, key: trigger.kind, caught: 'the cancellation' };
    case 'compensation':
      return { code, key: trigger.kind, caught: 'compensation' };
    default:
      return null;
  }
}
