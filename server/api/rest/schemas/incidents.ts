/** JSON Schemas of the responses about incidents. */
import { INCIDENT_KINDS } from '../../../../engine/store/queries/incidents.ts';
import {
  count,
  flag,
  instant,
  listOf,
  object,
  oneOf,
  orNull,
  page,
  schemaRef,
  stepWarnings,
  text,
  uuid,
  type Schema,
} from './parts.ts';

export const incidentSchemas: Readonly<Record<string, Schema>> = {
  Incident: object({
    id: uuid,
    kind: oneOf(INCIDENT_KINDS),
    tenant: text,
    module: text,
    processId: {
      ...orNull(text),
      description: 'Of a failed instance its own; of a task or a delivery the one that sent it.',
    },
    instanceId: { ...orNull(uuid), description: 'Null: of a dead letter.' },
    businessKey: orNull(text),
    elementId: orNull(text),
    subjectId: { ...orNull(uuid), description: 'The task, the delivery or the dead letter.' },
    'callNumber?': {
      ...count,
      description: 'The number of the interrupted call, by which it is resolved.',
    },
    code: text,
    message: text,
    createdAt: instant,
  }),
  IncidentPage: page('incidents', 'Incident', stepWarnings),
  IncidentGroup: object({
    kind: oneOf(INCIDENT_KINDS),
    code: text,
    processId: orNull(text),
    elementId: orNull(text),
    count,
  }),
  IncidentSummary: object({
    groups: listOf(schemaRef('IncidentGroup')),
    incidentCount: { ...count, description: 'Of all that the filters find.' },
    isCut: { ...flag, description: 'There are more groups than these.' },
    ...stepWarnings,
  }),
};
