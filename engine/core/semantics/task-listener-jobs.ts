/** Builds the input of a task listener's job, and sends the jobs of `canceling` listeners, for which nothing waits. */
import type { ServiceTask } from '../../../definitions/model/model.ts';
import {
  CORRECTED_SETTINGS,
  DEFAULT_PRIORITY,
  LISTENER_HEADER,
  type TaskListenerEvent,
} from '../../../definitions/model/user-task.ts';
import type { JobDefinition } from '../../../definitions/model/vendor-model.ts';
import { codeHeaders } from '../data/code-work.ts';
import { evaluateHeaders } from '../data/evaluate.ts';
import { visibleContext } from '../data/scope-variables.ts';
import { sentValue } from '../messages/sent-value.ts';
import { markOfBody, markRequest } from '../secrets/requests.ts';
import type { LiveToken } from '../state/live-state.ts';
import type { TaskChange, Wait } from '../state/snapshot.ts';
import type { Step } from '../state/step.ts';
import { channelsAt, emitSend, newIdempotencyKey } from './send.ts';

export type TaskWait = Extract<Wait, { readonly kind: 'user-task' }>;

export function listenersAt(
  { scope, elementId }: LiveToken,
  event: TaskListenerEvent,
): readonly ServiceTask[] {
  const node = scope.graph.node(elementId);
  const all = node.kind === 'userTask' ? (node.listeners ?? []) : [];
  return all.filter((listener) => listener.event === event).map(({ job }) => job);
}

/** Whether the task's listeners stand for code that ran inside another engine. */
export function hasCodeListeners({ scope, elementId }: LiveToken): boolean {
  const node = scope.graph.node(elementId);
  return node.kind === 'userTask' && (node.listeners ?? []).some(({ job }) => job.job?.code !== undefined);
}

/** Lists the listeners to run for a change of a user task, in order (L5 in task-changes.ts). */
export function listenersFor(
  token: LiveToken,
  wait: TaskWait,
  { event, task }: Pick<TaskChange, 'event' | 'task'>,
): readonly ServiceTask[] {
  if (event === 'completing' || !hasCodeListeners(token)) return listenersAt(token, event);
  return [
    ...listenersAt(token, event === 'creating' ? event : 'updating'),
    ...(task.assignee === wait.task?.assignee ? [] : listenersAt(token, 'assigning')),
  ];
}

/** Returns a listener's job with the user task's data added: to the description of its code if it has one, or else as headers. */
export function listenerJob(
  { job }: ServiceTask,
  wait: TaskWait,
  change: Pick<TaskChange, 'event' | 'task'>,
): JobDefinition {
  if (job?.code === undefined)
    return {
      type: null,
      retries: null,
      ...job,
      headers: { ...job?.headers, ...listenerHeaders(wait, change) },
    };
  const { assignee = null, candidateUsers = [], candidateGroups = [], due, followUp, priority } = change.task;
  const task = {
    id: wait.taskId ?? null,
    assignee,
    candidateUsers,
    candidateGroups,
    dueDate: timeOf(due) ?? null,
    followUpDate: timeOf(followUp) ?? null,
    priority: priority ?? DEFAULT_PRIORITY,
  };
  return { ...job, code: { ...job.code, facts: { ...job.code.facts, task } } };
}

function timeOf(atMs?: number): string | undefined {
  return atMs === undefined ? atMs : new Date(atMs).toISOString();
}

/** Derives a user task's id, a UUID, from the time, the instance's id and the token, as the core has no randomness. */
export function taskIdAt({ context }: Step, token: LiveToken): string {
  const time = Math.floor(context.nowMs).toString(16).padStart(12, '0');
  const { instanceId } = context;
  const tail = ((Number.parseInt(instanceId.slice(28), 16) ^ token.id) >>> 0).toString(16).padStart(8, '0');
  return `${time.slice(0, 8)}-${time.slice(8)}${instanceId.slice(13, 28)}${tail}`;
}

/** Builds a listener job's headers. Lists are JSON, and unset values are left out. */
function listenerHeaders(
  wait: TaskWait,
  { event, task }: Pick<TaskChange, 'event' | 'task'>,
): Record<string, string> {
  const changed = Object.entries(CORRECTED_SETTINGS).filter(
    ([, setting]) => JSON.stringify(task[setting]) !== JSON.stringify(wait.task?.[setting]),
  );
  const assigns = task.assignee === undefined ? 'unassign' : 'assign';
  const actions = {
    creating: undefined,
    assigning: assigns,
    updating: 'update',
    completing: 'complete',
    canceling: undefined,
  };
  const values = {
    listenerEventType: event,
    userTaskId: wait.taskId,
    action: actions[event],
    assignee: task.assignee,
    candidateUsers: JSON.stringify(task.candidateUsers ?? []),
    candidateGroups: JSON.stringify(task.candidateGroups ?? []),
    changedAttributes: JSON.stringify(changed.map(([name]) => name)),
    dueDate: timeOf(task.due),
    followUpDate: timeOf(task.followUp),
    priority: String(task.priority ?? DEFAULT_PRIORITY),
  };
  return Object.fromEntries(
    Object.entries(values).flatMap(([name, value]) =>
      value === undefined ? [] : [[LISTENER_HEADER + name, value]],
    ),
  );
}

/** Sends a user task's `canceling` listener jobs; call it before withdrawing waits. They read only plain values, so it cannot fail. */
export function sendCancelingJobs(step: Step, token: LiveToken): void {
  const wait = token.waits.find(({ kind }) => kind === 'user-task');
  if (wait?.kind !== 'user-task' || wait.taskId === undefined) return;
  for (const listener of listenersAt(token, 'canceling'))
    sendLastJob(
      step,
      token,
      listener,
      listenerJob(listener, wait, { event: 'canceling', task: wait.task ?? {} }),
    );
}

/** Hands out the job of a listener without waiting for it. */
export function sendLastJob(step: Step, token: LiveToken, listener: ServiceTask, job: JobDefinition): void {
  const { scope } = token;
  const { id: elementId, implementation, headers } = listener;
  if (implementation.kind !== 'channel') return;
  const ofCode = job.code && codeHeaders(step, token, job.code, true);
  const own = headers.filter(({ name }) => name !== 'priority');
  const effect = {
    kind: 'send',
    deploymentId: scope.deploymentId,
    processId: scope.graph.process.id,
    elementId,
    channel: implementation.channel,
    idempotencyKey: newIdempotencyKey(step, token, 'canceling'),
    headers: { ...evaluateHeaders(step, token, own), ...job.headers, ...ofCode },
    contentType: 'application/json',
    body: sentValue(step, token, visibleContext(scope)),
    expectsAnswer: false,
    priority: 0,
    registeredName: null,
    deadlineMs: null,
    terminalWait: null,
  } as const;
  const { body } = effect;
  const channel = channelsAt(step, scope)?.definitionOf?.(effect.channel);
  const marked = markRequest(token, {
    input: body,
    mark: markOfBody(token, null),
    body,
    headers: [own, job.code],
    channel,
  });
  emitSend(step, scope, marked === null ? effect : { secrets: marked.secrets, ...effect }, undefined);
}
