/** JSON Schemas of the responses about erasure. */
import { KEPT_BECAUSE } from '../../../../base/operate/kept-reasons.ts';
import { MESSAGE_KINDS } from '../../views/erasure-view.ts';
import { count, flag, listOf, object, oneOf, orNull, text, uuid, type Schema } from './parts.ts';

const messages = listOf(object({ kind: oneOf(MESSAGE_KINDS), id: uuid }));

const reason = oneOf(Object.keys(KEPT_BECAUSE));

export const kept = {
  ...listOf(object({ kind: text, id: text, reason, columns: listOf(text), command: orNull(text) })),
  description:
    "These have one of the values and stay, because they may be somebody else's. `command` removes one.",
};

const instances = listOf(
  object({
    id: uuid,
    processId: orNull(text),
    businessKey: orNull(text),
    status: orNull(text),
    doubt: orNull(reason),
  }),
);

const erased = {
  erased: { ...flag, description: 'False in a dry run.' },
  operationId: {
    ...orNull(uuid),
    description: 'The operation that searches to the end, and keeps the list. Null: none is stored.',
  },
  'instances?': {
    ...instances,
    description:
      "Only in a dry run: the instances to be erased. `doubt` says why one may not be the person's alone.",
  },
  'keptInstances?': {
    ...instances,
    description: 'Only in a dry run: the instances that only `includeShared` would erase.',
  },
  rowCounts: {
    type: 'object',
    additionalProperties: count,
    description: 'The rows of the instances, by table. The names may change with a release.',
  },
  messages: { ...messages, description: 'What belonged to no instance, and is erased too.' },
  mentions: { ...messages, description: 'The messages, incidents and operations among `kept`.' },
  kept,
  warnings: {
    ...listOf(text),
    description: "Each names something that the erasure has not covered, or that may be somebody else's.",
  },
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
