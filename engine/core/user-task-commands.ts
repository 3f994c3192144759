/** What people do to user tasks. The instance's row lock orders the commands, so of two claims one wins. */
import { failedRefusal, historyOfVariables, refusal, run, waitAt } from './apply-stimulus.ts';
import { assignAll } from './data/scope-variables.ts';
import { withUserTaskFacts } from './data/user-task-facts.ts';
import { personDecides } from './semantics/occurrences.ts';
import type { AdvanceResult } from './state/effect.ts';
import type { Wait } from './state/snapshot.ts';
import type { Step } from './state/step.ts';
import type { Stimulus, UserTaskCommand } from './state/stimulus.ts';

type StimulusOf<Kind extends Stimulus['kind']> = Extract<Stimulus, { readonly kind: Kind }>;
type TaskWait = Extract<Wait, { readonly kind: 'user-task' }>;

export function completeUserTask(step: Step, command: StimulusOf<'completeUserTask'>): AdvanceResult {
  const wait = openTask(step, command);
  if (wait.kind !== 'user-task') return wait;
  if (step.before.status === 'failed') return failedRefusal(step.before);
  const { user, variables } = command;
  if (user !== undefined) step.history('userTaskCompleted', wait.elementId, { user });
  const token = personDecides(step, wait);
  historyOfVariables(step, token.scope, token.scope.graph.node(wait.elementId), variables);
  assignAll(token.scope, variables);
  return run(step);
}

/** Moves no token, so it also works while the instance has failed. */
export function assignUserTask(step: Step, command: StimulusOf<'assignUserTask'>): AdvanceResult {
  const wait = openTask(step, command);
  if (wait.kind !== 'user-task') return wait;
  const { assignee, user = null } = command;
  const { assignee: _, ...others } = wait.task ?? {};
  step.replaceWait({ ...wait, task: assignee === null ? others : { assignee, ...others } });
  step.history('userTaskAssigned', wait.elementId, { assignee, user });
  return step.finish();
}

/** Refused if there is nothing to do, which is the usual case. @throws NeedsParts */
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

/** The wait, or the refusal. */
function openTask(
  step: Step,
  { tokenId, unlessOtherThan, listedAssignee }: UserTaskCommand,
): TaskWait | AdvanceResult {
  const wait = waitAt(step, tokenId, 'user-task');
  if (wait?.kind !== 'user-task') {
    const text = `no user task of instance ${step.before.instanceId} is open at token ${tokenId}`;
    return refusal('SUTRA.CORE.WAIT_GONE', text);
  }
  const assignee = (wait.task === undefined ? listedAssignee : wait.task.assignee) ?? null;
  if (assignee === null || unlessOtherThan === undefined || assignee === unlessOtherThan) return wait;
  return refusal('SUTRA.USER_TASK.ALREADY_ASSIGNED', `the task is assigned to ${JSON.stringify(assignee)}`);
}
