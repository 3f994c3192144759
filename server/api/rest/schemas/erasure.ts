/** JSON Schemas of the responses about erasure. */
import { MESSAGE_KINDS } from '../../views/erasure-view.ts';
import { count, flag, listOf, object, oneOf, orNull, text, uuid, type Schema } from './parts.ts';

const messages = listOf(object({ kind: oneOf(MESSAGE_KINDS), id: uuid }));

const erased = {
  erased: { ...flag, description: 'False in a dry run.' },
  rowCounts: {
    type: 'object',
    additionalProperties: count,
    description: 'The rows of the instances, by table. The names may change with a release.',
  },
  messages: { ...messages, description: 'What belonged to no instance, and is erased too.' },
  mentions: { ...messages, description: 'The messages, incidents and operations among `kept`.' },
  kept: {
    ...listOf(object({ kind: text, id: text, columns: listOf(text), command: orNull(text) })),
    description:
      "These have one of the values and stay, because they may be somebody else's. `command` removes one.",
  },
  warnings: { ...listOf(text), description: 'Each names something that the erasure has not covered.' },
};

export const erasureSchemas: Readonly<Record<string, Schema>> = {
  InstanceErasure: object({ instanceId: uuid, ...erased }),
  RunErasure: object({
    runId: uuid,
    erased: erased.erased,
    rowCounts: erased.rowCounts,
    warnings: erased.warnings,
  }),
  MentionErasure: object({ kind: text, id: text, erased: erased.erased }),
  SubjectErasure: object({
    tenant: text,
    matched: count,
    erasedCount: count,
    instanceIds: listOf(uuid),
    ...erased,
  }),
};
