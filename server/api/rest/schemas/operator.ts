/** JSON Schemas of the routes' responses. Tests validate every response against them, so an undocumented field fails. */
import { INTERRUPTED_CALL_STATES } from '../../../../engine/core/state/interrupted-call.ts';
import { DEAD_LETTER_KINDS } from '../../../../engine/store/dead-letters.ts';
import { DEPLOYMENT_STATES } from '../../../../engine/store/queries/deployments.ts';
import { INSTANCE_STATUSES } from '../../../../engine/store/queries/instances.ts';
import { TASK_STATES } from '../../../../engine/store/queries/tasks.ts';
import { DUE_KINDS } from '../../../../engine/turns/resume-preview.ts';
import { bufferedMessageSchemas } from './buffered-messages.ts';
import { decisionSchemas } from './decisions.ts';
import { deliverySchemas } from './deliveries.ts';
import { erasureSchemas } from './erasure.ts';
import { eventSchemas } from './events.ts';
import { exportSchemas } from './export.ts';
import { identitySchemas } from './identity.ts';
import { incidentSchemas } from './incidents.ts';
import { hiddenFields, historyEntry, instanceFields } from './instance-fields.ts';
import { notes } from './migration-notes.ts';
import { operationSchemas } from './operations.ts';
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
  searchedPage,
  stringMap,
  stepWarnings,
  text,
  unionTag,
  uuid,
  type Schema,
} from './parts.ts';
import { problemSchemas } from './problem.ts';
import { releaseSchemas } from './releases.ts';
import { requestSchemas } from './requests.ts';
import { revealSchemas } from './reveal.ts';
import { runSchemas } from './runs.ts';
import { serviceSchemas } from './services.ts';
import { startSchemas } from './starts.ts';
import { statisticsSchemas } from './statistics.ts';
import { teamSchemas } from './team.ts';
import { userTaskSchemas } from './user-tasks.ts';
import { workerSchemas } from './worker.ts';

const place = object({ 'file?': text, 'line?': count, 'column?': count, 'elementId?': text });

const findings = listOf(
  object({
    code: text,
    severity: oneOf(['error', 'warning']),
    message: text,
    place,
    'isAdvice?': { type: 'boolean', description: 'Lint does not count this warning for its exit code.' },
    'names?': {
      type: 'object',
      additionalProperties: text,
      description:
        'The kind and label of each element that the finding shows only by the id of a modelling tool.',
    },
  }),
);

const service: Readonly<Record<string, Schema>> = {
  ...problemSchemas,
  Live: object({ status: { const: 'live' } }),
  Ready: object({
    status: { const: 'ready' },
    database: oneOf(['postgresql', 'embedded']),
    'degraded?': {
      ...listOf(text),
      description: 'The transports that have a connection which is down, and `processes` if a process is.',
    },
    'processes?': { ...object({ ready: count, wanted: count }), description: 'Only with `--processes`.' },
  }),
  ConnectionList: object({
    connections: listOf(
      object({
        transport: text,
        tenant: text,
        module: text,
        channel: text,
        direction: oneOf(['inbound', 'outbound']),
        bind: text,
        state: oneOf(['connecting', 'up', 'paused', 'standby', 'down']),
        detail: { ...orNull(text), description: 'Why it is not up.' },
        since: instant,
        'waiting?': object(
          { count, oldestAt: instant },
          "The channel's messages that wait for room, if any.",
        ),
      }),
    ),
  }),
};

const deploymentFields: Readonly<Record<string, Schema>> = {
  id: text,
  tenant: text,
  module: text,
  version: text,
  state: oneOf(DEPLOYMENT_STATES),
  deployedAt: instant,
  drainedAt: {
    ...orNull(instant),
    description: 'Since when it starts no more instances; null: it is active.',
  },
  retiredAt: orNull(instant),
};

const deployments: Readonly<Record<string, Schema>> = {
  Deployment: object(deploymentFields),
  DeploymentPage: page('deployments', 'Deployment'),
  DeploymentDetail: object({
    ...deploymentFields,
    load: object({ liveInstances: count, callingInstances: count, openTasks: count, outboxRows: count }),
    startTimers: {
      ...listOf(
        object({
          processId: text,
          elementId: text,
          dueAt: instant,
          remaining: { ...orNull(count), description: 'How often it starts one more after `dueAt`.' },
          intervalMs: {
            ...orNull({ type: 'number' }),
            description: 'Null: never again. With a null `remaining`: without end.',
          },
        }),
      ),
      description: 'What it will start by itself, the soonest first; empty unless it is active.',
    },
    channels: orNull(listOf(schemaRef('Channel'))),
    processes: orNull(listOf(schemaRef('Process'))),
  }),
  Channel: object({
    name: text,
    transport: text,
    direction: oneOf(['inbound', 'outbound', 'both']),
    bind: text,
    ackMode: oneOf(['on-persist', 'on-complete']),
    codec: orNull(text),
    isBroadcast: flag,
    payloadCapBytes: orNull(count),
  }),
  Process: object({
    id: text,
    name: orNull(text),
    startChannels: listOf(text),
    startsById: { ...flag, description: 'POST /sutra/processes/{processId}/start can start it.' },
  }),
  FindingList: object({ findings }),
  DeploymentFiles: object({ files: listOf(object({ path: text, base64: text })) }),
  RepairDeploymentAnswer: object({
    deploymentId: text,
    revision: count,
    heldCount: count,
    warnings: findings,
  }),
  DeployAnswer: object({
    deploymentId: text,
    tenant: text,
    module: text,
    version: text,
    isNew: flag,
    'isDryRun?': flag,
    warnings: findings,
  }),
};

const aliasValues = listOf(object({ name: text, value: text }));

const partId: Schema = {
  ...orNull(count),
  description: 'The part of the instance that holds it: one instance of a parallel multi-instance activity.',
};
const waitPreview = object({
  kind: oneOf(['timer', 'message', 'call', 'user-task', 'signal', 'condition', 'ad-hoc', 'hold']),
  elementId: text,
  tokenId: orNull(count),
});

const waitFields: Readonly<Record<string, Schema>> = {
  id: count,
  tokenId: orNull(count),
  scopeId: { ...orNull(count), description: 'Of the start event of an event sub-process: where it waits.' },
  elementId: text,
  partId,
};

const warnings = {
  'warnings?': {
    ...listOf(text),
    description: 'Where the command may not have the effect that was meant, and what to do about it.',
  },
};

const dryRunFields = {
  status: { ...oneOf(INSTANCE_STATUSES), description: 'Of a dry run: what it would be.' },
  isDryRun: flag,
  'preview?': schemaRef('TurnPreview'),
};

const instances: Readonly<Record<string, Schema>> = {
  Instance: object({
    ...instanceFields,
    'waitsAt?': {
      ...listOf(listOf(object({ deploymentId: text, processId: text, elementId: text }))),
      description:
        'Up to ten innermost elements with a token, each after the call activities that lead to it.',
    },
  }),
  InstancePage: searchedPage('instances', 'Instance', stepWarnings),
  InstanceDetail: object({
    ...instanceFields,
    version: { ...orNull(text), description: 'Of its package. Null: this replica cannot read it.' },
    variables: orNull({ type: 'object', description: 'Of the process itself; null when they are withheld.' }),
    ...hiddenFields,
    'isCancelling?': {
      ...flag,
      description: 'It was cancelled, and ends when its undo steps are done and its calls are settled.',
    },
    'pause?': object(
      { reason: orNull(text), actor: orNull(text) },
      'Why it has been paused since `pausedAt`, and by whom. There is no actor while authentication is off.',
    ),
    areVariablesWithheld: { ...flag, description: 'The model cannot be read here, so none is shown.' },
    tokens: listOf(
      object({
        id: count,
        scopeId: count,
        elementId: text,
        state: oneOf(['waiting', 'joining', 'failed']),
        partId,
        loop: {
          ...orNull(object({ total: orNull(count), started: count, active: count, completed: count })),
          description: 'Of an activity that loops: how far it has come.',
        },
      }),
    ),
    scopes: listOf(
      object({
        id: count,
        parentId: orNull(count),
        elementId: text,
        kind: {
          ...orNull(oneOf(['frame', 'called', 'handler', 'restored'])),
          description: 'Null: the inside of a sub-process. `frame`: one run of the activity.',
        },
        index: { ...orNull(count), description: 'Of a run: which one, from 0.' },
        called: {
          ...orNull(object({ deploymentId: text, processId: text })),
          description: 'The process that a call activity runs there.',
        },
        partId,
        variables: orNull({ type: 'object' }),
        ...hiddenFields,
        'repeatedVariables?': {
          ...listOf(text),
          description: 'Left out to bound the answer: an earlier called process has the same large value.',
        },
      }),
    ),
    parts: object(
      { open: count, listed: count, next: orNull(count) },
      'How many instances of parallel multi-instance activities are open, and how many of them are shown here; ' +
        'the others come with `partsAfter` set to `next`.',
    ),
    waits: listOf(schemaRef('Wait')),
    'interruptedCalls?': listOf(
      object(
        {
          number: count,
          state: oneOf(INTERRUPTED_CALL_STATES),
          elementId: text,
          channel: text,
          idempotencyKey: text,
          awaitedUntil: orNull(instant),
          'isPastUndoing?': {
            ...flag,
            description: 'No undo steps can run for it, so it can only be let go.',
          },
          'hasSucceeded?': { ...flag, description: 'It has its incident because its work was done.' },
        },
        'A call that was interrupted while it was under way, or in doubt. It holds its flow until it has failed, has been undone or has been let go.',
      ),
    ),
    aliases: listOf(object({ name: text, value: text, isUnique: flag })),
    openTasks: listOf(schemaRef('Task')),
    deliveries: listOf(schemaRef('OpenDelivery')),
  }),
  Wait: {
    anyOf: [
      object({
        ...waitFields,
        kind: unionTag('timer'),
        dueAt: instant,
        purpose: oneOf(['event', 'call-timeout', 'call-retry', 'loop']),
        cycle: {
          ...orNull(object({ remaining: orNull(count), intervalMs: { type: 'number' } })),
          description: 'How often it fires again after `dueAt` (null: without end), and how long after.',
        },
      }),
      object({ ...waitFields, kind: unionTag('message'), channel: text, aliases: aliasValues }),
      object({
        ...waitFields,
        kind: unionTag('call'),
        channel: text,
        requestChannel: text,
        idempotencyKey: text,
        attempt: count,
        aliases: aliasValues,
        'isSuspended?': {
          const: true,
          description: 'Its task is out of attempts, and has suspended the instance.',
        },
        'hasKeptOutcome?': { const: true, description: 'Its outcome waits until the instance runs again.' },
        'isOverdue?': {
          const: true,
          description: 'Its timeout has passed, and its running attempt may finish.',
        },
        'incident?': {
          ...oneOf(['overdue', 'unanswered']),
          description:
            'It has an incident of the kind `outcome-unknown`, whose `callNumber` is the `id` of this wait.',
        },
        'acceptedWith?': {
          ...count,
          description: 'Its service has taken the request with this HTTP status, and has yet to respond.',
        },
      }),
      object({ ...waitFields, kind: unionTag('signal'), name: text }),
      object({ ...waitFields, kind: oneOf(['user-task', 'condition', 'ad-hoc']) }),
      object({
        ...waitFields,
        kind: unionTag('hold'),
        before: {
          ...oneOf(['request', 'end', 'block-end']),
          description:
            'The token waits before the request of its step, or before the end of its flow or iteration. At `block-end`, it waits for no call, but for the handlers of its block.',
        },
        callNumbers: {
          ...listOf(count),
          description: 'It goes on when these `interruptedCalls` are settled.',
        },
      }),
    ],
  },
  History: object({
    instanceId: uuid,
    entries: listOf(historyEntry),
    nextCursor: orNull(text),
  }),
  CommandAnswer: object({
    instanceId: uuid,
    status: oneOf(INSTANCE_STATUSES),
    'isDeleted?': {
      ...flag,
      description: 'Retention has deleted the instance. It counts as completed, however it ended.',
    },
    'isDryRun?': flag,
    'preview?': schemaRef('TurnPreview'),
    ...warnings,
    'retriedCount?': {
      ...count,
      description:
        'Of the retry of a running instance: the tasks and deliveries that it retries, at most 1,000.',
    },
    'leftCount?': {
      ...count,
      description: 'Of the retry of a running instance: the incidents that stay open.',
    },
  }),
  MoveAnswer: object({ instanceId: uuid, ...dryRunFields, ...warnings }),
  MigrateAnswer: object({
    instanceId: uuid,
    deploymentId: text,
    ...dryRunFields,
    ...warnings,
    ...notes,
  }),
  TurnPreview: object(
    {
      failure: orNull(object({ code: text, message: text, elementId: text })),
      tokens: listOf(object({ id: count, elementId: text, state: oneOf(['waiting', 'joining', 'failed']) })),
      waits: listOf(waitPreview),
      newWaits: { ...listOf(waitPreview), description: 'Those of `waits` that are not there now.' },
      endedWaits: {
        ...listOf(waitPreview),
        description:
          'What is waited for now and would not be any more: tasks, deliveries and timers go with it.',
      },
      sends: listOf(object({ elementId: text, channel: text })),
      signals: listOf(object({ elementId: text, name: text })),
      'due?': {
        ...listOf(
          object({
            kind: oneOf(DUE_KINDS),
            elementId: orNull(text),
            name: orNull(text),
            since: orNull(instant),
            'count?': { ...count, description: 'So many messages are queued for the wait.' },
          }),
        ),
        description:
          'Of a resume: what the instance would take at once, in order. The other fields describe it after the results, and before the rest.',
      },
      stores: { ...listOf(text), description: 'Data stores with records that would be written.' },
      deadJoins: { ...listOf(text), description: 'Parallel joins that would wait for ever.' },
      ...warnings,
      ...notes,
      changes: {
        ...listOf(object({ kind: text, elementId: orNull(text), name: orNull(text) })),
        description:
          'Everything else that would change, such as variables, aliases and timers. It has names, and no values.',
      },
    },
    'What the instance would be after the command, and what it would have done.',
  ),
};

const taskFields: Readonly<Record<string, Schema>> = {
  id: uuid,
  deploymentId: text,
  tenant: text,
  module: text,
  version: text,
  processId: text,
  channel: text,
  instanceId: uuid,
  elementId: text,
  idempotencyKey: text,
  attempts: count,
  lockOwner: orNull(text),
  lockedAt: orNull(instant),
  lockExpiresAt: orNull(instant),
  visibleAt: instant,
  isDelayed: {
    ...flag,
    description: "By the database's clock: it is open and unlocked, and `visibleAt` is ahead.",
  },
  retries: count,
  isHeld: flag,
  priority: { type: 'integer' },
  deadline: orNull(instant),
  state: oneOf(TASK_STATES),
  contract: {
    ...object({
      effect: oneOf(['unknown', 'idempotent', 'once']),
      timeout: orNull(text),
      lostLock: oneOf(['free', 'spends']),
      badResult: oneOf(['refuse', 'terminal']),
      onTerminal: oneOf(['wait', 'suspend']),
      backoff: orNull(object(backoffFields(text))),
    }),
    description: 'As it was when the task was parked.',
  },
  lastError: orNull(text),
  progress: { description: 'What the worker of the latest lock said last: any JSON value.' },
  progressAt: orNull(instant),
  failedAt: orNull(instant),
  createdAt: instant,
};

const tasks: Readonly<Record<string, Schema>> = {
  Task: object(taskFields),
  TaskPage: page('tasks', 'Task', stepWarnings),
  TaskDetail: object({
    ...taskFields,
    headers: stringMap,
    contentType: text,
    'body?': { description: 'A JSON value or a text; absent when bodyBase64 is there.' },
    'bodyBase64?': text,
    lastErrorDetails: orNull(text),
  }),
};

const deadLetterFields = {
  id: uuid,
  kind: oneOf(DEAD_LETTER_KINDS),
  tenant: text,
  module: text,
  channel: { ...orNull(text), description: 'Of a message.' },
  messageKey: { ...orNull(text), description: 'By what repetitions of the message are known.' },
  signalName: { ...orNull(text), description: 'Of a signal.' },
  deploymentId: { ...orNull(text), description: 'Whose start event a signal or a timer was for.' },
  processId: orNull(text),
  startEventId: orNull(text),
  contentType: orNull(text),
  bodyBytes: count,
  code: { ...text, description: 'Why it was refused the last time.' },
  message: text,
  attempts: { ...count, description: 'How often it was refused.' },
  createdAt: instant,
  updatedAt: {
    ...instant,
    description: 'When it was refused the last time; its retention counts from then.',
  },
};

const deadLetters: Readonly<Record<string, Schema>> = {
  DeadLetter: object(deadLetterFields),
  DeadLetterPage: page('deadLetters', 'DeadLetter'),
  DeadLetterDetail: object({
    ...deadLetterFields,
    headers: { type: 'object', additionalProperties: text },
    'body?': { description: 'A JSON value, or text; of a signal its payload.' },
    'bodyBase64?': { ...text, description: 'What is neither.' },
  }),
  ReplayDeadLetterAnswer: object({
    deadLetterId: uuid,
    instanceId: uuid,
    duplicate: { ...flag, description: 'The message had been taken before: nothing was done.' },
    status: { const: 'REPLAYED' },
  }),
  DiscardDeadLetterAnswer: object({ deadLetterId: uuid, status: { const: 'DISCARDED' } }),
};

const recordName: Readonly<Record<string, Schema>> = { tenant: text, store: text, key: text };

const dataStores: Readonly<Record<string, Schema>> = {
  RecordSummary: object({ ...recordName, sizeBytes: count, createdAt: instant, updatedAt: instant }),
  RecordPage: page('records', 'RecordSummary'),
  DataRecord: object({ ...recordName, value: anyJson, createdAt: instant, updatedAt: instant }),
  RemovedRecord: object(recordName),
};

export const answerSchemas: Readonly<Record<string, Schema>> = {
  ...service,
  ...deployments,
  ...instances,
  ...startSchemas,
  ...requestSchemas,
  ...tasks,
  ...workerSchemas,
  ...releaseSchemas,
  ...serviceSchemas,
  ...operationSchemas,
  ...decisionSchemas,
  ...teamSchemas,
  ...userTaskSchemas,
  ...deliverySchemas,
  ...deadLetters,
  ...bufferedMessageSchemas,
  ...incidentSchemas,
  ...eventSchemas,
  ...exportSchemas,
  ...dataStores,
  ...erasureSchemas,
  ...revealSchemas,
  ...identitySchemas,
  ...statisticsSchemas,
  ...runSchemas,
};
