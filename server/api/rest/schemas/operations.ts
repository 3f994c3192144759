/** JSON Schemas of the responses about operations on sets, about the removal of tenants, about a split, and about the hold. */
import { ITEM_OUTCOMES } from '../../../../engine/store/operations/items.ts';
import { OPERATION_STATES } from '../../../../engine/store/operations/operations.ts';
import { SPLIT_STATES } from '../../../../engine/store/split/splits.ts';
import { kept } from './erasure.ts';
import { noteFields, notes } from './migration-notes.ts';
import {
  anyJson,
  count,
  flag,
  instant,
  listOf,
  object,
  oneOf,
  optional,
  orNull,
  page,
  text,
  uuid,
  type Schema,
} from './parts.ts';

const ACTIONS = ['retry', 'cancel', 'migrate', 'move', 'rerun', 'pause', 'resume'];

const summary = {
  id: uuid,
  action: oneOf([...ACTIONS, 'erase', 'remove-tenant']),
  state: oneOf(OPERATION_STATES),
  matched: count,
  succeeded: count,
  failed: count,
  isSelecting: {
    ...flag,
    description:
      'It still looks for instances, so `matched` may grow. An erasure still searches, and a removal still deletes.',
  },
  'isOpen?': {
    ...flag,
    description: 'Only of an erasure: it has not been closed, so it has `kept` and `warnings`.',
  },
  pausedBy: orNull(object({ code: text, meaning: text }, 'Why it has paused itself.')),
  filter: { type: 'object' },
  deploymentId: orNull(text),
  moves: orNull(listOf(object({ from: text, 'tokenId?': orNull(count), to: text }))),
  'abandon?': flag,
  'from?': text,
  reason: orNull(text),
  actor: { ...orNull(text), description: 'Who began it, or resumed it last.' },
  createdAt: instant,
  updatedAt: instant,
};

const checkReasons = listOf(
  object(
    { code: orNull(text), elementId: orNull(text), count, instanceId: uuid, message: text },
    'So many instances have this code at this element. The message is that of the one which is named.',
  ),
);

const operation = {
  ...summary,
  reasons: listOf(object({ code: text, count, meaning: text })),
  'kept?': kept,
  'warnings?': listOf(text),
};

export const operationSchemas: Readonly<Record<string, Schema>> = {
  SplitStatus: object({
    split: orNull(
      object({
        id: uuid,
        state: { enum: SPLIT_STATES },
        moving: listOf(text),
        begunAt: instant,
        endedAt: orNull(instant),
        description: text,
      }),
    ),
  }),
  Hold: object(
    {
      isHeld: flag,
      'since?': instant,
      'overdue?': object({
        timers: count,
        timerStarts: count,
        schedules: count,
        deliveries: count,
        expiredLocks: count,
        sentBySql: count,
        operations: count,
      }),
      'timers?': listOf(object({ instanceId: uuid, processId: text, elementId: text, dueAt: instant })),
      'repeats?': object(
        {
          count,
          items: listOf(
            object({
              kind: { enum: ['task', 'delivery'] },
              id: uuid,
              instanceId: uuid,
              elementId: text,
              channel: text,
              idempotencyKey: text,
              keyExpiresAt: orNull(instant),
            }),
          ),
        },
        'Waiting work that may have been done after the backup, and would be done again: with `effect: once`, or from `keyExpiresAt` on. `items` has the 100 most urgent.',
      ),
    },
    'Only a held engine gives the optional fields. The counts of `overdue` end at 10,000, and `timers` has the 100 that have been due longest.',
  ),
  TenantRemoval: object({
    tenant: text,
    isDryRun: flag,
    server: { ...text, description: 'The database, as the engine reaches it.' },
    operationId: {
      ...orNull(uuid),
      description:
        'The operation that deletes the rows. Null in a dry run, unless the tenant has been removed.',
    },
    'counts?': {
      type: 'object',
      additionalProperties: orNull(count),
      description: 'Only in a dry run: what the tenant has, by kind. Null: counting took too long.',
    },
    stays: {
      ...listOf(text),
      description: 'Each names something that is not deleted, and until when it stays.',
    },
  }),
  TenantAdmission: object({
    tenant: text,
    warnings: { ...listOf(text), description: 'They name those whose grants for the name hold again.' },
  }),
  OperationSummary: object(summary),
  OperationPage: page('operations', 'OperationSummary'),
  Operation: object({
    ...operation,
    'isDryRun?': { ...flag, description: 'Only in the answer that begins it: false.' },
    'isCut?': { ...flag, description: 'Only in the answer that begins it: more may match.' },
  }),
  // A generated Java client reads every successful answer of a route as the first one.
  OperationDryRun: object(
    {
      ...optional(operation),
      action: oneOf(ACTIONS),
      isDryRun: flag,
      matched: count,
      isCut: { ...flag, description: 'Counting took too long; more may match.' },
      'check?': object({
        checked: {
          ...count,
          description: 'Busy instances are left out, and so is the rest after ten seconds.',
        },
        refused: count,
        reasons: checkReasons,
        'effects?': {
          ...checkReasons,
          description: 'Only of a rerun: so many copies can reach each effect.',
        },
        warnings: {
          ...checkReasons,
          description: 'These instances would be changed, but then be failed or get a warning.',
        },
        'notes?': listOf(object({ instanceId: uuid, count, ...noteFields })),
      }),
    },
    'The answer to a dry run. If `isDryRun` is false, the operation has begun, and the answer has its fields too.',
  ),
  OperationItem: object({
    instanceId: uuid,
    outcome: oneOf(ITEM_OUTCOMES),
    status: {
      ...orNull(text),
      description: 'Of the instance, or of a rerun’s copy, right after the action. Null: it was not changed.',
    },
    code: orNull(text),
    refusal: orNull(object({ message: text, 'reasons?': listOf(anyJson) })),
    'warnings?': listOf(text),
    ...notes,
  }),
  OperationItemPage: page('items', 'OperationItem'),
};
