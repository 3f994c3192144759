/** Applies people's commands to user tasks. The instance's row lock orders them, so only one of two claims wins. */
import { exclusionOf, MAX_CANDIDATES, type UserTaskFacts } from '../../definitions/model/user-task.ts';
import {
  haltedRefusal,
  historyOfVariables,
  refusal,
  run,
  tokenOf,
  waitAt,
  type StimulusOf,
} from './apply-stimulus.ts';
import { withUserTaskFacts } from './data/user-task-facts.ts';
import { attempt } from './execute.ts';
import { isHalted } from './halt.ts';
import { hidden } from './secrets/mark.ts';
import { markPath } from './secrets/scope-marks.ts';
import { changeTask } from './semantics/task-changes.ts';
import { listenersAt, listenersFor, type TaskWait } from './semantics/task-listener-jobs.ts';
import type { AdvanceResult } from './state/effect.ts';
import type { LiveToken } from './state/live-state.ts';
import type { TaskChange } from './state/snapshot.ts';
import type { Step } from './state/step.ts';
import type { UserTaskCommand } from './state/stimulus.ts';

export function completeUserTask(step: Step, command: StimulusOf<'completeUserTask'>): AdvanceResult {
  const wait = openTask(step, command);
  if (wait.kind !== 'user-task') return wait;
  if (isHalted(step.before)) return haltedRefusal(step.before);
  const token = tokenOf(step, wait);
  const node = token.scope.graph.node(wait.elementId);
  const refused = completerRefusal(
    wait,
    command,
    node.kind === 'userTask' && node.details?.completedBy !== undefined,
  );
  if (refused !== null) return refused;
  const author = authorOf(command);
  const output = node.kind === 'userTask' ? node.details?.output : undefined;
  const variables =
    output === undefined ? { ...command.variables, ...command.notes } : { [output]: command.variables };
  const secret = command.secret ?? wait.task?.titleHiddenBy ?? wait.task?.descriptionHiddenBy;
  if (secret !== undefined) {
    for (const name of Object.keys(variables)) markPath(token.scope, [name], hidden(secret));
    token.scope.writes.marks?.giveAway(secret);
  }
  const change = { event: 'completing', index: 0, task: wait.task ?? {}, variables } as const;
  if (author !== null && listenersAt(token, 'completing').length === 0)
    step.historyAt(token, 'userTaskCompleted', author);
  historyOfVariables(step, token.scope, node, variables);
  attempt(step, token, () => {
    changeTask(step, token, wait, { ...author, ...change }, command.summary);
  });
  return run(step);
}

/** Assigns a user task. This moves no token, so it also works on a failed instance unless a listener must run. */
export function assignUserTask(step: Step, command: StimulusOf<'assignUserTask'>): AdvanceResult {
  const wait = openTask(step, command);
  if (wait.kind !== 'user-task') return wait;
  const { assignee, user = null } = command;
  const { assignee: _, ...others } = settingsOf(step, wait);
  const token = tokenOf(step, wait);
  const task = assignee === null ? others : { assignee, ...others };
  return changeSettings(step, token, wait, command, { event: 'assigning', index: 0, task, user });
}

/** Changes a user task's settings. This also works on a failed instance unless a listener must run. */
export function updateUserTask(step: Step, command: StimulusOf<'updateUserTask'>): AdvanceResult {
  const wait = openTask(step, command);
  if (wait.kind !== 'user-task') return wait;
  const { settings, candidate, user = null } = command;
  const token = tokenOf(step, wait);
  const facts = { ...settingsOf(step, wait), ...settings };
  if (candidate !== undefined) {
    const { setting, name, isAdded } = candidate;
    const others = (facts[setting] ?? []).filter((each) => each !== name);
    if (isAdded && others.length >= MAX_CANDIDATES)
      return refusal('SUTRA.USER_TASK.SETTING_INVALID', `the task has ${MAX_CANDIDATES} ${setting} already`);
    facts[setting] = isAdded ? [...others, name] : others;
  }
  const task = Object.fromEntries(Object.entries(facts).filter(([, value]) => value !== null));
  return changeSettings(step, token, wait, command, { event: 'updating', index: 0, task, user });
}

/** A portal that has named nobody completes the task in its own name. */
function authorOf({ user, via }: UserTaskCommand): { user: string | null; via?: string } | null {
  if (via === undefined) return user === undefined ? null : { user };
  return typeof user === 'string' ? { user, via } : { user: via };
}

/** @param isRecorded whether the task has `completed-by` */
function completerRefusal(
  wait: TaskWait,
  command: UserTaskCommand,
  isRecorded: boolean,
): AdvanceResult | null {
  const { user = null, via, unlessOtherThan } = command;
  const excludesUsers = wait.task?.excludedUsers !== undefined;
  if (user === null && (excludesUsers || (isRecorded && via !== undefined))) {
    const reason = excludesUsers ? 'excludes some users' : 'records who completes it';
    const text = `the task ${wait.elementId} ${reason}, so its completion must name the user`;
    return refusal('SUTRA.USER_TASK.USER_REQUIRED', text);
  }
  const holder = unlessOtherThan ?? wait.task?.assignee ?? user;
  const advice =
    via === undefined && holder !== user
      ? `. The completion would count as that of ${JSON.stringify(user)}, because this principal lacks actsForUsers`
      : '';
  // An operator or a portal may act for another user. Neither of the two may be excluded.
  return excludedRefusal(wait, command, [user, via, unlessOtherThan], advice);
}

function excludedRefusal(
  { elementId, task }: TaskWait,
  { people = [] }: UserTaskCommand,
  names: readonly (string | null | undefined)[],
  advice = '',
): AdvanceResult | null {
  for (const name of names.filter((each) => typeof each === 'string')) {
    const person = people.find((each) => each.name === name) ?? {
      name,
      own: [name],
      spellings: [],
      others: [],
    };
    const exclusion = exclusionOf(task?.excludedUsers ?? [], person);
    if (exclusion === null) continue;
    // The excluded name is not quoted, because it may be a sensitive value.
    const doubt =
      exclusion === 'certain'
        ? ''
        : '. The engine cannot tell this user from an excluded one with the same or a similar name. If they are two people, ' +
          'give each a principal with a name that nobody else has had, and link it to their subject if they use OIDC';
    const text = `${JSON.stringify(name)} is excluded from the task ${elementId}, so somebody else must do it`;
    return refusal('SUTRA.USER_TASK.USER_EXCLUDED', text + doubt + advice);
  }
  return null;
}

function changeSettings(
  step: Step,
  token: LiveToken,
  wait: TaskWait,
  command: UserTaskCommand,
  change: TaskChange,
): AdvanceResult {
  const refused = excludedRefusal(wait, command, [change.task.assignee]);
  if (refused !== null) return refused;
  if (isHalted(step.before) && listenersFor(token, wait, change).length > 0)
    return haltedRefusal(step.before);
  attempt(step, token, () => {
    changeTask(step, token, wait, change);
  });
  return step.finish();
}

/** Fills in the settings of user tasks that release 0.1.0 created, or refuses if there are none, as usual. @throws NeedsParts */
export function describeUserTasks(step: Step): AdvanceResult {
  step.requireParts();
  let isChanged = false;
  for (const wait of [...step.waits.values()]) {
    const described = withUserTaskFacts(step, wait);
    if (described === wait) continue;
    step.replaceWait(described);
    isChanged = true;
  }
  return isChanged ? step.finish() : refusal('SUTRA.CORE.WAIT_GONE', 'no user task lacks its settings');
}

/** Returns a user task's settings. They are evaluated now if release 0.1.0 created the task, because the commit rewrites its row. */
function settingsOf(step: Step, wait: TaskWait): UserTaskFacts {
  const described = withUserTaskFacts(step, wait);
  return (described.kind === 'user-task' ? described.task : undefined) ?? {};
}

/** Returns the wait of the user task that a command names, or a refusal if the task is gone, busy or assigned to somebody else. */
function openTask(
  step: Step,
  { tokenId, unlessOtherThan, needsAssignee, listedAssignee }: UserTaskCommand,
): TaskWait | AdvanceResult {
  const wait = waitAt(step, tokenId, 'user-task');
  if (wait?.kind !== 'user-task') {
    const text = `no user task of instance ${step.before.instanceId} is open at token ${tokenId}`;
    return refusal('SUTRA.CORE.WAIT_GONE', text);
  }
  if (wait.change !== undefined)
    return refusal(
      'SUTRA.USER_TASK.LISTENER_RUNNING',
      `the task waits for a listener of the event ${wait.change.event}`,
    );
  const assignee = (wait.task === undefined ? listedAssignee : wait.task.assignee) ?? null;
  if (assignee === null && needsAssignee === true)
    return refusal('SUTRA.USER_TASK.NOT_ASSIGNED', 'the task has been given back to its candidates');
  if (assignee === null || unlessOtherThan === undefined || assignee === unlessOtherThan) return wait;
  return refusal('SUTRA.USER_TASK.ALREADY_ASSIGNED', `the task is assigned to ${JSON.stringify(assignee)}`);
}
