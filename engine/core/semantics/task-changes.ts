/**
 * Creates, assigns, updates and completes a user task, each time after running its listeners.
 *
 * L1 The listeners of an event run one after the other, each as a call of the task's token. The task takes no command meanwhile.
 * L2 Corrections count once the last listener is done. A listener that denies the change leaves the task as it was.
 * L3 The assignee in the model gets the task after its creation, which is an assignment like any other.
 * L4 A listener that stands for the model's code sets the variables that it returns. A completion's variables are set before it runs.
 * L5 Such code sees the model's assignee from the start, and treats an assignment as an update. Its `assigning` listeners
 *    follow those of any change that gives the task another assignee.
 */
import { isContext, ownProperty, type Context, type Value } from '../../../definitions/data/values/value.ts';
import {
  CORRECTED_SETTINGS,
  LISTENER_RESULT,
  USER_TASK_SETTING_NAMES,
  USER_TASK_SETTINGS,
  type UserTaskFacts,
} from '../../../definitions/model/user-task.ts';
import { callTarget } from '../calls/call-target.ts';
import { assignAll } from '../data/scope-variables.ts';
import { withAllowedAssignee } from '../data/user-task-facts.ts';
import { assignOnArrival } from '../depth-first/inline-work.ts';
import { withoutLocals } from '../local-variables.ts';
import { WITHHELD_TEXT } from '../secrets/masking.ts';
import { ElementFailure } from '../state/element-failure.ts';
import type { LiveToken } from '../state/live-state.ts';
import type { TaskChange } from '../state/snapshot.ts';
import type { Step } from '../state/step.ts';
import { startCall } from './call.ts';
import {
  hasCodeListeners,
  listenerJob,
  listenersFor,
  taskIdAt,
  type TaskWait,
} from './task-listener-jobs.ts';

/** Runs the listeners of a task that has just got its wait. @throws ElementFailure */
export function createWithListeners(step: Step, token: LiveToken): void {
  const wait = token.waits.find(({ kind }) => kind === 'user-task');
  if (wait?.kind !== 'user-task') return;
  const { assignee, ...task } = wait.task ?? {};
  const facts = hasCodeListeners(token)
    ? { task: wait.task ?? {} }
    : { task, ...(assignee !== undefined && { assignee }) };
  const change = { event: 'creating', index: 0, ...facts } as const;
  changeTask(step, token, { ...wait, task, taskId: taskIdAt(step, token) }, change);
}

/**
 * Starts the job of the listener at the change's index, or makes the change if there is none. @throws ElementFailure
 * @param summary of a completion. It is dropped if a listener runs, because the snapshot does not hold it.
 */
export function changeTask(
  step: Step,
  token: LiveToken,
  wait: TaskWait,
  change: TaskChange,
  summary?: Context,
): void {
  const listener = listenersFor(token, wait, change)[change.index];
  const target = listener === undefined ? null : callTarget(listener);
  if (listener === undefined || target === null) {
    makeChange(step, token, settled(wait), change, summary);
    return;
  }
  const job = listenerJob(listener, wait, change);
  const { variables = {}, ...others } = change;
  if (job.code !== undefined) assignAll(token.scope, variables);
  const pending: TaskChange = job.code === undefined ? change : others;
  step.replaceWait({ ...wait, change: pending });
  startCall(step, token, { ...listener, job }, target, null, pending.variables);
}

function makeChange(
  step: Step,
  token: LiveToken,
  earlier: TaskWait,
  change: TaskChange,
  summary?: Context,
): void {
  const { event, task, user, via, assignee } = change;
  const variables = withoutLocals(earlier, change.variables ?? {});
  const wait = { ...earlier, task };
  step.replaceWait(wait);
  if (event === 'updating') {
    const changed = USER_TASK_SETTING_NAMES.filter(
      (name) => JSON.stringify(task[name]) !== JSON.stringify(earlier.task?.[name]),
    );
    step.historyOf(token.scope, 'userTaskUpdated', wait.elementId, {
      names: changed.join(', '),
      user: user ?? null,
    });
  } else if (event === 'assigning') {
    step.historyOf(token.scope, 'userTaskAssigned', wait.elementId, {
      assignee: task.assignee ?? null,
      user: user ?? null,
    });
  } else if (event === 'completing') {
    // If no listener has run, `completeUserTask` has already written this history entry, before the entry for the variables.
    if (user !== undefined && change.index > 0)
      step.historyAt(token, 'userTaskCompleted', { user, ...(via !== undefined && { via }) });
    if (user !== undefined)
      step.effects.push({
        kind: 'userTaskDone',
        tokenId: token.id,
        user,
        title: task.titleHiddenBy === undefined ? (task.title ?? null) : WITHHELD_TEXT,
        ...(summary && { summary }),
      });
    step.satisfyWait(wait);
    step.complete(token);
    const node = token.scope.graph.node(wait.elementId);
    const name = node.kind === 'userTask' ? node.details?.completedBy : undefined;
    // The name comes last, so that a submitted variable cannot pass for it.
    assignOnArrival(step, token, name === undefined ? variables : { ...variables, [name]: user ?? null });
  } else if (assignee !== undefined) {
    changeTask(step, token, wait, { event: 'assigning', index: 0, task: { ...task, assignee } });
  }
}

/** Applies the result of a user task listener's job, which may correct the task or deny the change. @throws ElementFailure */
export function takeListenerResult(step: Step, token: LiveToken, payload: Value): void {
  const wait = token.waits.find(({ kind }) => kind === 'user-task');
  if (wait?.kind !== 'user-task' || wait.change === undefined) return;
  const { change } = wait;
  const result = contextAt(payload, LISTENER_RESULT);
  if (hasCodeListeners(token) && isContext(payload)) {
    checkResult(ownProperty(payload, LISTENER_RESULT) ?? {});
    const variables = Object.entries(payload).filter(([name]) => !name.startsWith(LISTENER_RESULT));
    assignAll(token.scope, Object.fromEntries(variables));
  }
  if (result['denied'] !== true) {
    const task = corrected(change.task, contextAt(result, 'corrections'));
    changeTask(step, token, wait, { ...change, index: change.index + 1, task });
  } else if (change.event === 'creating') {
    throw new ElementFailure(
      'SUTRA.USER_TASK.SETTING_INVALID',
      `a listener cannot deny the creation of ${wait.elementId}`,
    );
  } else {
    step.replaceWait(settled(wait));
  }
}

/** Validates a listener's result that arrives as a variable, because no API has checked it. @throws ElementFailure */
function checkResult(result: Value): void {
  const hasOnly = (value: Value, keys: readonly string[]): boolean =>
    isContext(value) && Object.keys(value).every((key) => keys.includes(key));
  const settings = Object.keys(CORRECTED_SETTINGS);
  const corrections = isContext(result) ? (ownProperty(result, 'corrections') ?? {}) : null;
  if (hasOnly(result, ['denied', 'corrections']) && hasOnly(corrections, settings)) return;
  const message = `${LISTENER_RESULT} must be a JSON object with denied, or with corrections of ${settings.join(', ')}`;
  throw new ElementFailure('SUTRA.USER_TASK.SETTING_INVALID', message);
}

/** Applies a listener's corrections to a user task. Null keeps a setting, and an empty string clears it. @throws ElementFailure */
export function corrected(task: UserTaskFacts, corrections: Context): UserTaskFacts {
  const facts = new Map<string, unknown>(Object.entries(task));
  for (const [name, setting] of Object.entries(CORRECTED_SETTINGS)) {
    const value = ownProperty(corrections, name) ?? null;
    if (value === '') facts.delete(setting);
    if (value === null || value === '') continue;
    const { read, wanted } = USER_TASK_SETTINGS[setting];
    // Passing NaN as the current time makes a duration invalid here, because a correction must give an absolute date.
    const fact = read(value, () => NaN);
    if (fact === undefined) {
      const kind = name.endsWith('Date') ? 'a date and time' : wanted;
      throw new ElementFailure('SUTRA.USER_TASK.SETTING_INVALID', `the corrected ${name} must be ${kind}`);
    }
    facts.set(setting, fact);
  }
  return withAllowedAssignee(Object.fromEntries(facts));
}

function settled({ change: _, ...wait }: TaskWait): TaskWait {
  return wait;
}

function contextAt(value: Value, key: string): Context {
  const inner = isContext(value) ? ownProperty(value, key) : null;
  return isContext(inner) ? inner : {};
}
