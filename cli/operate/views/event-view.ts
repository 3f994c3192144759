/** Prints an event of a stream on one line. */
import { toPlainJson } from '../../../definitions/data/values/plain-json.ts';
import type { StreamEvent } from '../../../worker/index.ts';
import { onOneLine } from '../table.ts';

export function formatEvent(event: StreamEvent): string {
  const elementId = 'elementId' in event ? event.elementId : null;
  return onOneLine([event.at, elementId, sentenceOf(event)].filter(Boolean).join('  '));
}

function sentenceOf(event: StreamEvent): string {
  switch (event.type) {
    case 'started':
      return `instance of ${event.processId} started`;
    case 'stepStarted':
      return 'entered';
    case 'stepEnded':
      return event.outcome;
    case 'userTaskCreated':
      return `user task ${event.userTaskId ?? ''} created`;
    case 'userTaskAssigned':
      return 'user task assigned';
    case 'userTaskEnded':
      return `user task ${event.outcome}`;
    case 'published':
      return `attempt ${event.attempt} published ${toPlainJson(event.value)}`;
    case 'attemptSucceeded':
      return `attempt ${event.attempt} succeeded`;
    case 'attemptFailed':
      return `attempt ${event.attempt} ended without a result`;
    case 'incidentRaised':
      return `INCIDENT: ${event.code}`;
    case 'incidentResolved':
      return `incident resolved: ${event.code}`;
    case 'ended':
      return `instance ${event.status}`;
    default:
      // An event of a newer release is shown whole.
      return toPlainJson(event);
  }
}
