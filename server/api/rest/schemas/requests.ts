/** JSON Schemas of the responses about people's requests. */
import { INSTANCE_STATUSES } from '../../../../engine/store/queries/instances.ts';
import { instant, listOf, object, oneOf, orNull, page, schemaRef, text, uuid, type Schema } from './parts.ts';

const processFields = {
  tenant: text,
  module: text,
  processId: text,
  name: { ...text, description: "The process's name." },
};

const form = orNull(
  object({
    id: text,
    source: oneOf(['form', 'json-schema']),
    schema: { type: 'object', description: 'For form-js.' },
  }),
);

const requestFields = {
  id: uuid,
  instanceId: { ...uuid, description: 'It differs from `id` once the instance has been run again.' },
  ...processFields,
  summary: listOf(
    object({
      name: text,
      'label?': text,
      value: { description: 'One of the first short strings and numbers that were entered.' },
      'choice?': { ...text, description: 'The label of the chosen option.' },
    }),
  ),
  status: oneOf(INSTANCE_STATUSES),
  steps: { ...listOf(text), description: "The diagram's labels of the steps at which the instance waits." },
  ends: { ...listOf(text), description: 'The names of the ends that it has reached, once it has ended.' },
  createdAt: instant,
  endedAt: orNull(instant),
};

export const requestSchemas: Readonly<Record<string, Schema>> = {
  RequestForm: object({
    ...processFields,
    startEventId: text,
    startName: orNull(text),
    candidateGroups: listOf(text),
    form,
    yesOrNoFields: listOf(text),
  }),
  RequestFormList: object({ requestForms: listOf(schemaRef('RequestForm')) }),
  OwnRequest: object(requestFields),
  OwnRequestPage: page('requests', 'OwnRequest'),
  OwnRequestDetail: object({
    ...requestFields,
    entered: { type: 'object', description: 'The submitted values. Sensitive ones are withheld.' },
    form,
  }),
};
