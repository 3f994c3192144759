/** The fields that an instance has in several answers: in a list, on its own and in an export. */
import { INCIDENT_KINDS } from '../../../../engine/store/queries/incidents.ts';
import { INSTANCE_STATUSES } from '../../../../engine/store/queries/instances.ts';
import { count, instant, listOf, object, oneOf, orNull, text, uuid, type Schema } from './parts.ts';

export const instanceFields: Readonly<Record<string, Schema>> = {
  id: uuid,
  deploymentId: text,
  tenant: text,
  module: text,
  processId: text,
  businessKey: {
    ...orNull(text),
    description: 'The variable `businessKey` at the start, or else the first alias.',
  },
  elementIds: {
    ...orNull(listOf(text)),
    description:
      'Where its tokens are. Null: release 0.1.0 wrote it last, and the engine has yet to read it.',
  },
  status: oneOf(INSTANCE_STATUSES),
  turn: count,
  createdAt: instant,
  updatedAt: instant,
  endedAt: orNull(instant),
  ends: {
    ...orNull(listOf(text)),
    description:
      'The ids of the ends that it has reached, its outcome first. An end of a called process reads `process/id`. Null: it has not ended, or its ends are not known.',
  },
  'pausedAt?': {
    ...instant,
    description: 'An operator has paused it at this time. Its status stays as it is.',
  },
  'rerunOf?': { ...uuid, description: 'It is a copy that runs this instance again.' },
  'rerunAs?': { ...uuid, description: 'This copy has run it again.' },
  'rerunFrom?': { ...text, description: 'That copy began at this step.' },
  failure: orNull(object({ code: text, message: orNull(text), elementId: orNull(text) })),
  incident: {
    ...orNull(object({ kind: oneOf(INCIDENT_KINDS), code: text, elementId: orNull(text) })),
    description: 'Its oldest open incident. A running instance that has one is stuck.',
  },
};

export const hiddenFields = {
  hiddenVariables: {
    ...listOf(text),
    description: 'The variables that are sensitive or came from a secret. Their values are not shown.',
  },
  'hiddenBy?': {
    type: 'object',
    additionalProperties: text,
    description:
      'For each hidden variable, the sensitive name from which it came, "[REDACTED]" for a redactor, or "*" if that is unknown. Absent in an instance without secrets.',
  },
  'unlistedBy?': {
    ...text,
    description:
      'There may be further variables, whose names came from this secret. With "*", no variable is listed.',
  },
};

export const historyEntry: Schema = object({
  at: instant,
  turn: orNull(count),
  event: text,
  elementId: orNull(text),
  'calledProcessId?': {
    ...text,
    description: 'The called process that has the element, where a turn recorded it.',
  },
  detail: { type: 'object' },
});
