/** The JSON Schemas of an export's pages. */
import { hiddenFields, historyEntry, instanceFields } from './instance-fields.ts';
import { flag, instant, listOf, object, oneOf, orNull, schemaRef, text, uuid, type Schema } from './parts.ts';
import { keptAnswer } from './user-tasks.ts';

const { elementIds, failure, incident, ...endedFields } = instanceFields;

const records = {
  userTasks: listOf(schemaRef('ExportedUserTask')),
  history: listOf(historyEntry),
};

export const exportSchemas: Readonly<Record<string, Schema>> = {
  ExportedUserTask: object({
    id: uuid,
    processId: text,
    elementId: text,
    name: orNull(text),
    assignee: orNull(text),
    outcome: oneOf(['completed', 'canceled']),
    completedBy: orNull(text),
    createdAt: instant,
    endedAt: instant,
    answer: keptAnswer,
  }),
  ExportedInstance: object({
    ...endedFields,
    version: { ...orNull(text), description: 'Of its package. Null: this replica cannot read it.' },
    variables: orNull({ type: 'object', description: 'Of the process itself; null when they are withheld.' }),
    ...hiddenFields,
    areVariablesWithheld: { ...flag, description: 'The model cannot be read here, so none is shown.' },
    ...records,
  }),
  ExportPage: object({
    instances: listOf(schemaRef('ExportedInstance')),
    'part?': object(
      { id: uuid, ...records },
      'A piece of an instance that is larger than a page. The instance follows its last part, with empty lists, unless it is deleted meanwhile.',
    ),
    lost: {
      ...listOf(object({ tenant: text, module: text, processId: text, lastEndedAt: instant })),
      description: 'Retention has deleted instances of these processes that the export would have had.',
    },
    cursor: { ...text, description: 'Save it with the instances of this page. The next run begins from it.' },
    nextCursor: {
      ...orNull(text),
      description: 'It leads to the next page of this run. A page may be empty, and only null ends the run.',
    },
  }),
};
