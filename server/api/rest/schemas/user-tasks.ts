/** The JSON Schemas of the responses about user tasks. */
import {
  count,
  flag,
  instant,
  listOf,
  object,
  oneOf,
  orNull,
  searchedPage,
  stepWarnings,
  text,
  uuid,
  type Schema,
} from './parts.ts';

export const keptAnswer: Schema = listOf(
  object({
    name: text,
    'label?': text,
    value: { description: 'A string, a number or a boolean that the completion has submitted.' },
    'choice?': { ...text, description: 'The label of the chosen option.' },
  }),
);

const task = {
  id: uuid,
  name: orNull(text),
  elementId: text,
  processId: {
    ...text,
    description: 'Of the process that has the task, which the instance may have called.',
  },
  instanceId: uuid,
  tokenId: count,
  deploymentId: text,
  tenant: text,
  module: text,
  assignee: orNull(text),
  candidateUsers: listOf(text),
  candidateGroups: listOf(text),
  dueAt: orNull(instant),
  followUpAt: orNull(instant),
  priority: { type: 'integer', description: 'Higher is more urgent.' },
  formKey: orNull(text),
  createdAt: instant,
  'summary?': object(
    {
      businessKey: orNull(text),
      facts: listOf(object({ name: text, 'label?': text, value: { description: 'A string or a number.' } })),
      'answer?': keptAnswer,
    },
    "Tells cases apart: the instance's key if the caller can see it, and the first three short values that the task sees.",
  ),
};

export const userTaskSchemas: Readonly<Record<string, Schema>> = {
  UserTask: object({
    ...task,
    'completedBy?': orNull(text),
    'completedAt?': instant,
    'warnings?': { ...listOf(text), description: 'An assignment warns of a name that is not known.' },
  }),
  People: object({ people: listOf(text) }),
  UserTaskPage: searchedPage('userTasks', 'UserTask', {
    ...stepWarnings,
    'count?': count,
    'isCountCut?': { ...flag, description: 'Counting has stopped early, so there may be more.' },
  }),
  UserTaskDetail: object({
    ...task,
    description: orNull(text),
    'excludedUsers?': listOf(text),
    variables: {
      type: 'object',
      description:
        'Those that the task sees. Only a caller who may complete it gets the hidden values that its form names.',
    },
    hiddenVariables: listOf(text),
    form: orNull(
      object({
        id: text,
        source: oneOf(['form', 'json-schema']),
        schema: { type: 'object', description: 'For form-js.' },
      }),
    ),
    'takesAnyVariables?': {
      type: 'boolean',
      description:
        "The task has no form, but an output or another engine's rules. Any other task without a form takes no variables.",
    },
    'labels?': {
      type: 'object',
      additionalProperties: text,
      description: 'The titles of the variables, by their dotted paths without the positions of rows.',
    },
    'earlierEntries?': object(
      { answers: listOf(text), data: listOf(text) },
      'The dotted paths of the fields that an earlier task may have filled in. Show the answers empty, and the data for revision.',
    ),
    'yesOrNoFields?': {
      ...listOf(text),
      description: 'The dotted paths of the checkboxes that a JSON Schema requires. Ask yes or no for them.',
    },
  }),
};
