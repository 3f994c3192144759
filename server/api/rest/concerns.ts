/** Declares the ids, tenants and free text of each resource of our own API. Each route's row names one of these. */
import { isNamedCode } from '../../../engine/core/secrets/named-codes.ts';
import type { Concerns, FreeText } from '../http/concerns.ts';

export { nothing } from '../http/concerns.ts';

const INSTANCE_TEXT = ['businessKey', 'failure.message'];
const TASK_TEXT = ['lastError', 'progress'];
const HISTORY_TEXT = [
  'message',
  'errorMessage',
  'lastError',
  'reason',
  'businessKey',
  'dedupKey',
  'signal',
  'payload',
];

export const instances: Concerns = {
  ids: ['query.deploymentId'],
  places: ['query', 'answer.instances'],
  plainParameters: ['status', 'stuck', 'paused', 'processId', 'elementId'],
  freeText: { rows: ['answer.instances'], instanceId: 'id', fields: INSTANCE_TEXT },
};

/** The concerns of routes that read or change the instance whose id is in their path. */
export const instance: Concerns = {
  guarded: { id: 'instance' },
  ids: ['params.id', 'answer.id', 'answer.instanceId', 'answer.deploymentId'],
  freeText: {
    rows: ['answer'],
    instanceId: 'instanceId',
    fields: ['preview.failure.message'],
  },
};

const INSTANCE_DETAIL_TEXT: FreeText = {
  rows: ['answer'],
  instanceId: 'id',
  fields: [
    ...INSTANCE_TEXT,
    ...TASK_TEXT.map((field) => `openTasks.${field}`),
    'deliveries.lastError',
    'pause.reason',
    'aliases.value',
    'waits.aliases.value',
    // A model may compute the name of a signal or a message. The channel of a call is written in the model.
    'waits.name',
    { path: 'waits.channel', when: (wait) => wait['kind'] === 'message' },
  ],
};

export const instanceDetail: Concerns = { ...instance, freeText: INSTANCE_DETAIL_TEXT };

export const instanceByKey: Concerns = {
  ids: ['answer.id', 'answer.deploymentId'],
  places: ['query'],
  plainParameters: ['processId'],
  freeText: INSTANCE_DETAIL_TEXT,
};

/** Its handler checks the scope, and nothing is hidden from its answer. */
export const revealedInstance: Concerns = { ids: ['params.id', 'answer.instanceId'] };

export const history: Concerns = {
  ...instance,
  freeText: {
    rows: ['answer'],
    instanceId: 'instanceId',
    fields: HISTORY_TEXT.map((field) => `entries.detail.${field}`),
  },
};

export const exported: Concerns = {
  places: ['query', 'answer.instances'],
  plainParameters: ['processId', 'acceptLoss'],
  freeText: {
    rows: ['answer.instances', 'answer.part'],
    instanceId: 'id',
    fields: ['businessKey', ...HISTORY_TEXT.map((field) => `history.detail.${field}`)],
  },
};

/** The route's handler withholds old values itself, page by page. */
export const events: Concerns = { ids: ['params.id', 'answerHeaders.sutra-instance-id'] };

export const attempts: Concerns = {
  ...instance,
  freeText: {
    rows: ['answer'],
    instanceId: 'instanceId',
    fields: [
      'attempts.errorMessage',
      { path: 'attempts.code', when: ({ code }) => !isNamedCode(String(code), []) },
    ],
  },
};

/** The concerns of the routes for starts, signals, conditions and decisions. Their bodies are users' data, and are not read. */
export const starts: Concerns = {
  ids: ['answer.instanceId', 'answer.deploymentId'],
  places: ['query', 'answer.started'],
};

/** A worker needs the values that operators are not shown, so nothing is hidden from its calls. */
export const work: Concerns = {
  ids: ['params.id', 'body.tasks.id', 'answer.instanceId', 'answer.tasks.id'],
  workerField: 'workerId',
};

export const tasks: Concerns = {
  guarded: { id: 'task' },
  ids: [
    'params.id',
    'query.instanceId',
    'query.deploymentId',
    'answer.id',
    'answer.instanceId',
    'answer.deploymentId',
  ],
  places: ['query', 'answer.tasks'],
  plainParameters: ['channel', 'state', 'processId', 'elementId'],
  freeText: {
    rows: ['answer', 'answer.tasks'],
    instanceId: 'instanceId',
    fields: [...TASK_TEXT, 'lastErrorDetails', 'executions.error', 'headers', 'body', 'bodyBase64'],
  },
};

export const userTasks: Concerns = {
  ids: ['params.id', 'query.instanceId', 'answer.id', 'answer.instanceId', 'answer.deploymentId'],
  places: ['query', 'answer.userTasks'],
  plainParameters: ['processId', 'elementId'],
};

export const people: Concerns = { places: ['query'] };

/** An assignment is an operator's command, and the schema of its answer allows a summary. */
export const assignedUserTask: Concerns = {
  ...userTasks,
  freeText: { rows: ['answer'], instanceId: 'instanceId', fields: ['summary.businessKey'] },
};

export const reassignment: Concerns = {
  tenants: ['body.tenant'],
  auditedFields: ['movedIds'],
  freeText: { rows: ['answer.notMoved'], instanceId: 'instanceId', fields: ['businessKey', 'message'] },
};

/** A request's view masks the entered values itself, and has no other text of the instance. */
export const requests: Concerns = {
  ids: ['params.id', 'answer.instanceId'],
  places: ['query', 'body', 'answer.requests', 'answer.requestForms'],
  plainParameters: ['processId'],
};

export const deliveries: Concerns = {
  guarded: { id: 'delivery' },
  ids: ['params.id', 'query.instanceId', 'answer.instanceId'],
  places: ['query', 'answer.deliveries'],
  plainParameters: ['state', 'failing', 'channel', 'elementId'],
  freeText: { rows: ['answer.deliveries'], instanceId: 'instanceId', fields: ['lastError'] },
};

export const failingChannels: Concerns = {
  places: ['answer.channels'],
  freeText: { rows: ['answer.channels'], instanceId: 'instanceId', fields: ['lastError'] },
};

export const incidents: Concerns = {
  ids: ['query.instanceId'],
  places: ['query', 'answer.incidents'],
  plainParameters: ['kind', 'processId', 'elementId'],
  freeText: { rows: ['answer.incidents'], instanceId: 'instanceId', fields: ['businessKey', 'message'] },
};

export const deadLetters: Concerns = {
  guarded: { id: 'deadLetter' },
  ids: ['params.id', 'answer.id', 'answer.instanceId', 'answer.deploymentId'],
  places: ['query', 'answer.deadLetters'],
  plainParameters: ['kind', 'channel'],
};

export const bufferedMessages: Concerns = {
  guarded: { id: 'bufferedMessage' },
  ids: ['params.id', 'answer.messageId'],
  places: ['query', 'answer.messages'],
  plainParameters: ['channel'],
};

export const operations: Concerns = {
  ids: [
    'params.id',
    'body.deploymentId',
    'body.filter.deploymentId',
    'answer.id',
    'answer.deploymentId',
    'answer.operations.id',
  ],
  places: ['body.filter'],
  tenants: ['answer.filter.tenant'],
  plainParameters: ['state'],
  freeText: {
    rows: ['answer.items'],
    instanceId: 'instanceId',
    fields: [
      'message',
      'notes.message',
      'refusal.message',
      'refusal.reasons.message',
      'refusal.reasons.reason',
    ],
  },
};

export const deployments: Concerns = {
  guarded: { id: 'deployment' },
  ids: ['params.id', 'answer.id', 'answer.deploymentId'],
};

export const callers: Concerns = { ...instances, guarded: { id: 'deployment' }, ids: ['params.id'] };

/** The concerns of the routes for runs, jobs, schedules and published contracts. */
export const jobs: Concerns = {
  ids: ['params.id', 'answer.id', 'answer.runId', 'answer.job.runId'],
  places: ['query', 'body', 'answer', 'answer.runs', 'answer.schedules'],
  plainParameters: ['status', 'channel'],
};

/** The concerns of the routes for registered workers and their releases. */
export const workers: Concerns = { ids: ['params.id', 'answer.id'], places: ['query', 'body', 'answer'] };

/** The concerns of the routes for services, data stores and statistics, whose query names a tenant and module. */
export const place: Concerns = { places: ['query', 'answer'] };

const PREVIEWED_KEYS = {
  rows: ['answer.instances', 'answer.keptInstances'],
  instanceId: 'id',
  fields: ['businessKey'],
} as const;

export const subject: Concerns = {
  ids: ['body.deploymentId'],
  tenants: ['body.keyId'],
  auditedFields: ['instanceIds', 'messages'],
  freeText: PREVIEWED_KEYS,
};

export const erasedInstance: Concerns = {
  ...instance,
  auditedFields: ['messages'],
  freeText: PREVIEWED_KEYS,
};

export const mention: Concerns = { tenants: ['body.tenant'] };

export const tenant: Concerns = { tenants: ['params.tenant'] };

export const tenantRemoval: Concerns = { ...tenant, isPerSide: true };

export const principals: Concerns = {
  ids: ['params.id', 'answer.id'],
  places: ['body.grants'],
  isPerSide: true,
};
