/** JSON Schemas of the responses about runs, contracts and replays. */
import { TASK_EFFECTS } from '../../../../definitions/model/task-contract.ts';
import { LISTED_RUN_STATUSES, RUN_STATUSES, JOB_STATUSES } from '../../../../engine/store/queries/runs.ts';
import { UNCHANGED_OUTCOMES } from '../../../../engine/store/runs/debounce.ts';
import { AFTER_STATUSES } from '../../../../engine/store/runs/jobs.ts';
import { OVERLAPS } from '../../../../engine/store/runs/schedules.ts';
import {
  anyJson,
  backoffFields,
  count,
  flag,
  instant,
  listOf,
  object,
  oneOf,
  orNull,
  page,
  schemaRef,
  text,
  uuid,
  type Schema,
} from './parts.ts';

export const REPLAY_SAFETIES = ['ALLOWED', 'FORBIDDEN'] as const;

const duration: Schema = { type: 'string', format: 'duration' };
const nextCursor = orNull(text);

const warnings = listOf(object({ code: text, message: text }));

const keyOutcome = (...changes: string[]): Record<string, Schema> => ({
  outcome: oneOf([...changes, ...UNCHANGED_OUTCOMES]),
  job: orNull(object({ id: uuid, runId: uuid })),
});

const added = {
  duplicate: flag,
  idempotencyKey: text,
  'previous?': object(keyOutcome('REPLACED'), 'With `replace`: what became of the job that had the key.'),
  'warnings?': warnings,
};

const policy = {
  retryPolicy: orNull(object(backoffFields(duration))),
  timeout: orNull(duration),
  effect: orNull(oneOf(TASK_EFFECTS)),
  replaySafety: oneOf(REPLAY_SAFETIES),
};

const run = {
  id: uuid,
  name: text,
  tenant: text,
  module: text,
  status: oneOf(RUN_STATUSES),
  isFinished: flag,
  stepCount: count,
  createdAt: instant,
  updatedAt: instant,
  endedAt: orNull(instant),
};

const executions = listOf(
  object({
    attempt: count,
    channel: text,
    status: text,
    workerId: text,
    error: orNull(text),
    endedAt: instant,
  }),
);

export const runSchemas: Readonly<Record<string, Schema>> = {
  RunSummary: object(run),
  CreatedRun: object({ ...run, duplicate: flag }),
  Schedule: object({
    id: uuid,
    tenant: text,
    module: text,
    name: text,
    cron: text,
    timeZone: text,
    overlap: oneOf(OVERLAPS),
    channel: text,
    nextAt: orNull(instant),
    pausedAt: { ...orNull(instant), description: 'Null: it is not paused.' },
    lastAt: orNull(instant),
    lastOutcome: {
      ...orNull(text),
      description: 'ENQUEUED, SKIPPED, or the code with which the job was refused.',
    },
    lastRunId: {
      ...orNull(uuid),
      description: 'The last run that was added. With SKIPPED, its job was still open.',
    },
    skippedCount: {
      ...count,
      description:
        'How many times in a row were skipped or refused. It is 0 once the job that blocked them has ended.',
    },
    'warnings?': warnings,
    createdAt: instant,
    updatedAt: instant,
  }),
  SchedulePage: page('schedules', 'Schedule'),
  ScheduleRun: object({
    runId: uuid,
    duplicate: { ...flag, description: 'The time has run before, as this run.' },
  }),
  DeletedSchedule: object({ deleted: flag }),
  ListedRun: object({
    ...run,
    detailedStatus: {
      ...oneOf(LISTED_RUN_STATUSES),
      description:
        'WAITING if all open jobs wait for their time, SKIPPED if all jobs were skipped, and otherwise the status.',
    },
  }),
  RunPage: page('runs', 'ListedRun'),
  Run: object({ ...run, steps: listOf(schemaRef('Step')), nextCursor }),
  AddedJob: object({ id: uuid, runId: uuid, ...added }),
  AddedStep: object({ id: uuid, ...added }),
  ChangedJob: object({ ...keyOutcome('MOVED', 'CANCELLED'), duplicate: flag }),
  Step: object({
    id: uuid,
    channel: text,
    idempotencyKey: text,
    status: oneOf(JOB_STATUSES),
    after: orNull(object({ stepId: uuid, status: oneOf(AFTER_STATUSES) })),
    attempts: count,
    maxAttempts: count,
    dueAt: orNull(instant),
    policy: object(policy),
    policyVersion: {
      ...orNull(count),
      description: "Of the service's policy. 0: it had none. Null: added by 0.2.0.",
    },
    lastError: orNull(text),
    executions,
    'replacedBy?': object(
      { id: uuid, runId: uuid },
      'The later job with the same key of `debounce` or `replace`.',
    ),
    'result?': anyJson,
    'resultBase64?': text,
    'resultContentType?': text,
    createdAt: instant,
    endedAt: orNull(instant),
  }),
  Contract: object({
    tenant: text,
    module: text,
    channel: text,
    contractVersion: orNull(text),
    service: text,
    source: oneOf(['package', 'published']),
    digest: text,
    inputSchema: anyJson,
    outputSchema: anyJson,
    ...policy,
  }),
  ContractPage: page('contracts', 'Contract'),
  ContractTest: object({ runId: uuid, stepId: uuid }),
  ReplayPreview: object({
    taskId: uuid,
    instanceId: uuid,
    channel: text,
    handlerVersion: orNull(text),
    isReplayable: flag,
    reason: orNull(text),
    ...policy,
    attempts: count,
    lastError: orNull(text),
    executions,
    upgrades: listOf(
      object({
        channel: text,
        contractVersion: text,
        handlerVersion: text,
        ...policy,
        isInputCompatible: flag,
        inputError: orNull(text),
        isSelectable: flag,
        changes: listOf(text),
      }),
    ),
  }),
  TaskReplayAnswer: object({
    taskId: uuid,
    channel: text,
    instanceId: uuid,
    maxAttempts: count,
    status: oneOf(['PENDING']),
  }),
};
