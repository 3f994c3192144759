/**
 * Checks the options of a client's methods. Programs pass wider objects, so an unknown member gets only a warning. It is an
 * error only if it misspells an option whose loss would run the work in another place, at another time, or another number of times.
 */
import type { Task } from '../task.ts';
import { logToConsole, warnOnce } from '../warn-once.ts';
import type { EnqueueOptions, Place, Replace } from './client-types.ts';

const KEYED = ['signal', 'idempotencyKey'];
const PLACED = [...KEYED, 'tenant', 'module'];
const JOB = ['delay', 'runAt', 'debounce', 'replace', 'retry', 'maxAttempts', 'timeout', 'priority'];
const LISTED = ['signal', 'tenant', 'module', 'processId', 'limit', 'cursor'];
const OPTIONS = {
  send: [...KEYED, 'headers'],
  sendAndWait: [...KEYED, 'headers', 'timeout'],
  start: [...PLACED, 'businessKey'],
  createRun: PLACED,
  enqueue: [...PLACED, 'runId', 'after', ...JOB],
  sendMany: ['signal'],
  enqueueMany: ['signal'],
  'a message of a list': ['body', 'idempotencyKey', 'headers'],
  'a job of a list': ['input', 'idempotencyKey', 'tenant', 'module', ...JOB],
  sendSignal: [...KEYED, 'tenant'],
  inTransaction: ['schema'],
  'in a transaction, send': ['idempotencyKey', 'tenant', 'module', 'headers'],
  'in a transaction, enqueue': ['idempotencyKey', 'tenant', 'module', ...JOB],
  'in a transaction, a message of a list': ['body', 'idempotencyKey', 'tenant', 'module', 'headers'],
  findInstances: [...LISTED, 'status', 'ends', 'endedAfter'],
  exportInstances: [...LISTED, 'endedAfter', 'acceptLoss'],
  listInstances: [
    ...LISTED,
    'elementId',
    'status',
    'stuck',
    'paused',
    'failureCode',
    'failureElement',
    'deploymentId',
    'createdAfter',
    'createdBefore',
    'ends',
    'endedAfter',
    'key',
    'aliasName',
    'aliasValue',
    'ids',
    'idSuffix',
    'variable',
    'value',
    'valueFrom',
    'valueTo',
    'waits',
    'partial',
  ],
  listUserTasks: [
    ...LISTED,
    'instanceId',
    'elementId',
    'assignee',
    'assigned',
    'candidateUser',
    'candidateGroup',
    'mine',
    'dueBefore',
    'dueAfter',
    'order',
  ],
  getUserTask: ['signal'],
  completeUserTask: ['signal', 'user', 'rows'],
  cancelInstance: ['signal', 'reason', 'abandon', 'compensate'],
  pauseInstance: ['signal', 'reason'],
  resumeInstance: ['signal', 'reason', 'dryRun'],
  revealInstance: ['signal', 'partsAfter'],
  cancelJob: ['signal'],
  moveWaitingJob: [...PLACED, 'delay', 'runAt'],
  cancelWaitingJob: PLACED,
  setSchedule: [
    'signal',
    'tenant',
    'module',
    'cron',
    'timeZone',
    'overlap',
    'channel',
    'input',
    'retry',
    'timeout',
    'priority',
  ],
  listSchedules: ['signal', 'tenant', 'module', 'name', 'channel', 'cursor'],
  deleteSchedule: ['signal', 'tenant', 'module'],
  pauseSchedule: ['signal', 'tenant', 'module'],
  resumeSchedule: ['signal', 'tenant', 'module'],
  runSchedule: ['signal', 'tenant', 'module', 'at', 'acknowledgeDuplicateRisk'],
  getRun: ['signal', 'cursor'],
  decide: ['signal', 'tenant', 'module'],
  getInstance: ['signal'],
  getInstanceByKey: ['signal', 'tenant', 'module', 'processId'],
  follow: ['signal', 'after'],
  getStep: ['signal'],
  finishRun: ['signal'],
  waitForInstance: ['signal', 'timeout'],
  waitForResult: ['signal', 'timeout'],
} as const;

type Method = keyof typeof OPTIONS;

/**
 * These methods refuse every unknown option, because a lost filter or rule would select other things than were meant.
 * So do the methods for lists, where an option in the wrong place would be lost for every item.
 */
const STRICT: readonly Method[] = [
  'setSchedule',
  'listSchedules',
  'deleteSchedule',
  'pauseSchedule',
  'resumeSchedule',
  'runSchedule',
  'inTransaction',
  'findInstances',
  'exportInstances',
  'getInstanceByKey',
  'listInstances',
  'listUserTasks',
  'cancelInstance',
  'pauseInstance',
  'resumeInstance',
  'moveWaitingJob',
  'cancelWaitingJob',
  'follow',
  'sendMany',
  'enqueueMany',
  'a message of a list',
  'a job of a list',
  'in a transaction, a message of a list',
];

/** A handler passes its task on for its place, key and priority, and needs no warning about the rest. */
const TASK_MEMBERS: readonly string[] = [
  'id',
  'channel',
  'tenant',
  'module',
  'version',
  'deploymentId',
  'processId',
  'elementId',
  'instanceId',
  'idempotencyKey',
  'headers',
  'contentType',
  'body',
  'attempts',
  'retries',
  'priority',
  'createdAt',
  'deadline',
  'effect',
  'attemptDeadline',
] satisfies (keyof Task)[];

/** Work is still done rightly without these options. */
const DISPENSABLE: readonly string[] = ['signal', 'timeout', 'priority'];

/** @throws TypeError */
export function checkOptions(method: Method, options: object): void {
  const known: readonly string[] = OPTIONS[method];
  const given = Object.entries(options).flatMap(([name, value]) => (value === undefined ? [] : [name]));
  for (const name of given.filter((each) => !known.includes(each))) {
    const problem = `${method} has no option ${JSON.stringify(name)}; it has ${known.join(', ')}`;
    const isLost = (option: string): boolean =>
      isNearMiss(name, option) && !given.includes(option) && !DISPENSABLE.includes(option);
    // Only the methods that make work have a key.
    if (STRICT.includes(method) || (known.includes('idempotencyKey') && known.some(isLost)))
      throw new TypeError(problem);
    if (!(isTask(options) && TASK_MEMBERS.includes(name)))
      warnOnce(logToConsole, `${problem}. The option has no effect.`);
  }
}

/** Picks the fields of a job, and leaves out those that are null. */
export function jobFields(options: EnqueueOptions): object {
  const { idempotencyKey, after, delay, runAt, retry, debounce, replace, maxAttempts, timeout, priority } =
    options;
  return {
    idempotencyKey,
    after: after ?? undefined,
    delay: delay ?? undefined,
    runAt: runAt ?? undefined,
    retry: retry ?? undefined,
    debounce: debounce ?? undefined,
    replace: replace ?? undefined,
    maxAttempts,
    timeout,
    priority,
  };
}

/** Returns the option that gives the job an application's key, if it has one. */
export function keyedBy({ debounce, replace }: EnqueueOptions): Replace | undefined {
  return debounce ?? replace ?? undefined;
}

/** A call's own tenant and module override those of its client. */
export function placeOf(options: Place, ofClient: Place): Record<keyof Place, string | undefined> {
  return { tenant: options.tenant ?? ofClient.tenant, module: options.module ?? ofClient.module };
}

function isNearMiss(name: string, option: string): boolean {
  if (option === 'idempotencyKey') return /^idem.*key$/.test(plain(name));
  if (option === 'delay') return /^delay(?:ms|seconds)?$/.test(plain(name));
  return plain(name) === plain(option);
}

function isTask(options: object): boolean {
  return 'deploymentId' in options && 'attempts' in options;
}

function plain(name: string): string {
  return name.toLowerCase().replaceAll(/[_-]/g, '');
}
