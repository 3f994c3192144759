/** JSON Schemas of the responses to workers, and to operators' commands on tasks. */
import {
  anyJson,
  count,
  flag,
  instant,
  listOf,
  object,
  oneOf,
  orNull,
  schemaRef,
  stringMap,
  text,
  uuid,
  type Schema,
} from './parts.ts';

const taskPlace: Readonly<Record<string, Schema>> = { taskId: uuid, channel: text, instanceId: uuid };

const RECEIPT_STATUSES = ['completed', 'failed', 'ignored', 'rejected'];

/** @param usual the status when the instance has received the outcome */
function outcomeAnswer(usual: string): Schema {
  return object({
    ...taskPlace,
    status: oneOf([usual, 'FAILED', 'IGNORED', 'REJECTED']),
    outcome: oneOf(['ACCEPTED', 'DUPLICATE']),
    'receipt?': schemaRef('Receipt'),
  });
}

/** The answer has one entry for each task, in the order of the request. */
function taskResults(answer: string): Schema {
  return object({ tasks: listOf({ anyOf: [schemaRef(answer), schemaRef('RefusedTask')] }) });
}

const batchAnswers = listOf(
  object({
    status: count,
    headers: stringMap,
    body: text,
    'bodyBase64?': {
      ...text,
      description: 'The exact bytes of a reply that `body` cannot hold, such as an image.',
    },
  }),
);

export const workerSchemas: Readonly<Record<string, Schema>> = {
  StreamFrameHead: { type: 'object', properties: { type: text }, required: ['type'] },
  QueryAnswer: object({ result: anyJson }),
  Upload: object({ receivedBytes: { type: ['integer', 'null'] } }),
  FetchedTasks: object({
    'locks?': {
      ...listOf(object({ id: uuid, lockToken: text, lockDuration: text })),
      description: 'With the header `Prefer: locks-first`, this is the first line of an answer over 64 KiB.',
    },
    tasks: listOf(schemaRef('LockedTask')),
  }),
  LockedTask: object({
    id: uuid,
    channel: text,
    tenant: text,
    module: text,
    version: text,
    deploymentId: text,
    processId: text,
    elementId: text,
    instanceId: uuid,
    idempotencyKey: text,
    headers: stringMap,
    contentType: text,
    'body?': { description: 'A JSON value or a text; absent when bodyBase64 is there.' },
    'bodyBase64?': text,
    attempts: { type: 'integer', minimum: 1 },
    retries: count,
    priority: { type: 'integer' },
    lockToken: { ...text, description: 'The secret proof of this lock.' },
    lockedAt: instant,
    lockExpiresAt: instant,
    createdAt: instant,
    'deadline?': {
      ...instant,
      description:
        'Absent: the call has none, or lets a running attempt finish. No lock outlives it, unless the task is `undoable`.',
    },
    'undoable?': {
      const: true,
      description:
        'The call is guarded, so its outcome matters. Report how the work ended, even after a request to stop.',
    },
    'needsResult?': {
      const: true,
      description: "The call keeps its result, and gets the task's own body if you complete it without one.",
    },
    effect: oneOf(['unknown', 'idempotent', 'once']),
    'attemptDeadline?': { ...instant, description: 'No extension of this lock passes it.' },
  }),
  CompleteAnswer: outcomeAnswer('COMPLETED'),
  BpmnErrorAnswer: outcomeAnswer('BPMN_ERROR'),
  Receipt: object({
    taskId: uuid,
    generation: { type: 'integer', minimum: 1 },
    completionId: orNull(text),
    acceptedAt: instant,
    status: oneOf(RECEIPT_STATUSES),
    'outputHash?': {
      ...orNull(text),
      description: 'SHA-256 in hex. Null if rejected, absent if unavailable.',
    },
    'reasonCode?': text,
    'unavailable?': { const: true, description: 'The instance is blocked, so the report was not compared.' },
  }),
  Attempts: object({
    instanceId: uuid,
    attempts: listOf(
      object({
        taskId: uuid,
        channel: text,
        generation: { type: 'integer', minimum: 1 },
        status: oneOf([...RECEIPT_STATUSES, 'lost']),
        workerId: text,
        completionId: orNull(text),
        reasonCode: orNull(text),
        code: orNull(text),
        outcome: orNull(text),
        errorMessage: orNull(text),
        endedAt: instant,
      }),
    ),
    isCut: { ...flag, description: 'There are earlier ones.' },
  }),
  Block: object({ instanceId: uuid, reason: text, actor: orNull(text), createdAt: instant }),
  RenewAnswer: object({ ...taskPlace, status: { const: 'REPLACED' } }),
  ResolveAnswer: object({ ...taskPlace, status: { const: 'RESOLVED' } }),
  FailureAnswer: object({
    taskId: uuid,
    channel: text,
    instanceId: uuid,
    retries: count,
    status: oneOf(['PENDING', 'TERMINAL', 'IGNORED', 'REJECTED']),
    'truncated?': flag,
    'receipt?': schemaRef('Receipt'),
  }),
  LockAnswer: object({ ...taskPlace, lockExpiresAt: instant }),
  UnlockAnswer: object({ ...taskPlace, status: { const: 'PENDING' } }),
  Topics: object({
    topics: listOf(
      object({
        channel: text,
        open: { ...count, description: 'Fetchable now. Of this and the next three, 10000 means: or more.' },
        locked: count,
        delayed: { ...count, description: 'Their retry time is ahead.' },
        terminal: count,
        oldestAgeSeconds: {
          ...orNull({ type: 'number', minimum: 0 }),
          description: 'For how long the longest waiting of the open ones has been fetchable.',
        },
        waitingFetches: { ...count, description: 'Of the replica that answers.' },
      }),
    ),
  }),
  CompleteTasksAnswer: taskResults('CompleteAnswer'),
  FailTasksAnswer: taskResults('FailureAnswer'),
  SendMessagesAnswer: object({
    tenant: text,
    module: text,
    answers: batchAnswers,
  }),
  EnqueueJobsAnswer: object({ answers: batchAnswers }),
  RefusedTask: object({
    taskId: { ...orNull(uuid), description: 'Null: the request does not name the task by a UUID.' },
    error: { ...schemaRef('Problem'), description: 'What the call for this task alone would have answered.' },
  }),
  RearmAnswer: object({
    taskId: uuid,
    channel: text,
    instanceId: uuid,
    retries: count,
    status: { const: 'PENDING' },
  }),
  DiscardAnswer: object({ taskId: uuid, channel: text, instanceId: uuid, status: { const: 'DISCARDED' } }),
};
