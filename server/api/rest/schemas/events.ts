/** The JSON Schema of the events that a follower gets. */
import { INCIDENT_KINDS } from '../../../../engine/store/queries/incidents.ts';
import { anyJson, count, instant, object, oneOf, orNull, text, uuid, type Schema } from './parts.ts';

export const eventSchemas: Readonly<Record<string, Schema>> = {
  StreamEvent: object(
    {
      id: { ...text, description: 'Send it as `Last-Event-ID` to resume after this event.' },
      type: oneOf([
        'started',
        'stepStarted',
        'stepEnded',
        'userTaskCreated',
        'userTaskAssigned',
        'userTaskEnded',
        'published',
        'attemptSucceeded',
        'attemptFailed',
        'incidentRaised',
        'incidentResolved',
        'ended',
      ]),
      'at?': instant,
      'processId?': text,
      'elementId?': orNull(text),
      'loopCounter?': count,
      'outcome?': oneOf(['completed', 'interrupted']),
      'userTaskId?': orNull(uuid),
      'taskId?': uuid,
      'attempt?': count,
      'value?': anyJson,
      'incidentId?': uuid,
      'kind?': oneOf(INCIDENT_KINDS),
      'code?': text,
      'status?': text,
    },
    'The type says which other fields an event has.',
  ),
};
