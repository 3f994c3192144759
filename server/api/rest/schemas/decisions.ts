/** JSON Schemas of the responses about decisions. */
import {
  anyJson,
  count,
  flag,
  instant,
  listOf,
  object,
  orNull,
  schemaRef,
  text,
  uuid,
  type Schema,
} from './parts.ts';

const cells = listOf(orNull(text));

const table = object({
  hitPolicy: text,
  aggregation: orNull(text),
  inputs: listOf(object({ label: orNull(text), expression: text })),
  outputs: listOf(object({ label: orNull(text), name: orNull(text) })),
  ruleCount: count,
  rules: {
    ...listOf(object({ number: count, inputs: cells, outputs: cells })),
    description: 'Of a table with more than 200 rules, only those that matched.',
  },
});

const step = object({
  name: text,
  expression: orNull(text),
  inputs: { ...listOf(object({ value: anyJson })), description: 'One for each input column of the table.' },
  matches: listOf(object({ rule: count, value: anyJson })),
  table: orNull(table),
  value: anyJson,
});

export const decisionSchemas: Readonly<Record<string, Schema>> = {
  MadeDecision: object({
    at: instant,
    turn: count,
    elementId: text,
    decision: text,
    deploymentId: text,
    version: orNull(text),
    hasResult: flag,
    withheld: {
      ...orNull(text),
      description: 'The sensitive variable because of which it has no steps and no value.',
    },
    isOmitted: {
      ...flag,
      description: 'The values were not kept, as when they were too large.',
    },
    inputs: listOf(object({ name: text, value: anyJson })),
    steps: {
      ...listOf(step),
      description: 'The tables and decisions that it went through, in the order of their results.',
    },
    value: anyJson,
  }),
  EvaluatedDecision: object({ decision: text, deploymentId: text, version: text, value: anyJson }),
  DecisionPage: object({
    instanceId: uuid,
    decisions: listOf(schemaRef('MadeDecision')),
    nextCursor: orNull(text),
  }),
};
