/** JSON Schemas of the responses about erasure. */
import { MESSAGE_TABLES } from '../../../../engine/store/erasure/tables.ts';
import { count, flag, listOf, object, oneOf, text, uuid, type Schema } from './parts.ts';

const messages = listOf(object({ kind: oneOf(MESSAGE_TABLES.map(({ kind }) => kind)), id: uuid }));

const erased = {
  erased: { ...flag, description: 'False in a dry run.' },
  rowCounts: {
    type: 'object',
    additionalProperties: count,
    description: 'The rows of the instances, by table. The names may change with a release.',
  },
  messages: { ...messages, description: 'What belonged to no instance, and is erased too.' },
  mentions: { ...messages, description: "What was kept, because it may be somebody else's." },
};

export const erasureSchemas: Readonly<Record<string, Schema>> = {
  InstanceErasure: object({ instanceId: uuid, ...erased }),
  SubjectErasure: object({
    tenant: text,
    matched: count,
    erasedCount: count,
    instanceIds: listOf(uuid),
    ...erased,
  }),
};
