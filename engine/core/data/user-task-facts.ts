/** Evaluates the settings of a user task when it is created. */
import type { Value } from '../../../definitions/data/values/value.ts';
import type { UserTask } from '../../../definitions/model/model.ts';
import {
  computedPeopleOf,
  isExcluded,
  USER_TASK_SETTINGS,
  type UserTaskFacts,
  type UserTaskSetting,
} from '../../../definitions/model/user-task.ts';
import { causeOf } from '../secrets/site-marks.ts';
import { ElementFailure } from '../state/element-failure.ts';
import type { Wait } from '../state/snapshot.ts';
import type { Step } from '../state/step.ts';
import { evaluate, kindOf, shorten, type Site } from './evaluate.ts';

type StrictType = readonly [wanted: string, accepts: (value: Value) => boolean];

const TEXT: StrictType = ['a string', (value) => typeof value === 'string'];
const TEXTS: StrictType = ['a list of strings', (value) => Array.isArray(value) && value.every(TEXT[1])];
const TIME: StrictType = [
  'a date and time',
  (value) =>
    value === null || kindOf(value) === 'date-time' || (typeof value === 'string' && /^$|\dT\d/.test(value)),
];

/** The values that a computed setting may have under the rule `checksResultTypes`. */
const STRICT_TYPES: Readonly<Partial<Record<UserTaskSetting, StrictType>>> = {
  assignee: TEXT,
  candidateUsers: TEXTS,
  candidateGroups: TEXTS,
  due: TIME,
  followUp: TIME,
  priority: ['a number from 0 to 100', (value) => typeof value === 'number' && value >= 0 && value <= 100],
  formKey: TEXT,
};

function checkType(site: Site, setting: UserTaskSetting, value: Value): void {
  const [wanted, accepts] = STRICT_TYPES[setting] ?? ['', () => true];
  if (!accepts(value)) invalid(site, setting, wanted, value);
}

function invalid({ elementId }: Site, setting: UserTaskSetting, wanted: string, value: Value): never {
  const message = `the ${setting} of ${elementId} must be ${wanted}; this ${kindOf(value)} is not`;
  throw new ElementFailure('SUTRA.USER_TASK.SETTING_INVALID', message);
}

/**
 * @param isLenient whether a setting that cannot be evaluated is left out, instead of failing the task
 * @throws ElementFailure
 */
export function userTaskFacts(
  step: Step,
  site: Site,
  { name, details }: UserTask,
  isLenient = false,
): UserTaskFacts {
  const facts: Record<string, unknown> = name === null ? {} : { title: name };
  if (details === undefined) return facts;
  if (details.formId !== null) facts['formKey'] = details.formId;
  for (const [setting, source] of details.settings) {
    const mayBeLeftOut = setting !== 'excludedUsers';
    try {
      const value = typeof source === 'string' ? source : evaluate(step, site, source);
      if (typeof source !== 'string' && site.scope.graph.rules.checksResultTypes)
        checkType(site, setting, value);
      const isEmptyAssignee = setting === 'assignee' && value === '' && typeof source !== 'string';
      if (isEmptyAssignee && site.scope.graph.rules.keepsEmptyAssignee) facts[setting] = value;
      const isBlank = value === null || (typeof value === 'string' && value.trim() === '');
      if (isBlank && mayBeLeftOut) continue;
      const { read, wanted } = USER_TASK_SETTINGS[setting];
      const fact = read(value, () => step.context.nowMs);
      if (fact === undefined) invalid(site, setting, wanted, value);
      facts[setting] = fact;
      const isText = (setting === 'title' || setting === 'description') && typeof source !== 'string';
      const secret = isText ? causeOf(site, source) : null;
      if (secret === null) continue;
      facts[`${setting}HiddenBy`] = secret;
      site.scope.writes.marks?.giveAway(secret);
    } catch (error) {
      if (!isLenient || !mayBeLeftOut || !(error instanceof ElementFailure)) throw error;
    }
  }
  return withAllowedAssignee(facts);
}

/** A task for nobody is in no inbox, so its instance would look healthy and wait for ever. @throws ElementFailure */
export function requirePeople({ scope }: Site, node: UserTask, task: UserTaskFacts): void {
  const { assignee, candidateUsers = [], candidateGroups } = task;
  const hasCandidate = candidateUsers.some((user) => !isExcluded(task, user));
  if (assignee || hasCandidate || candidateGroups?.length || scope.graph.rules.isOfOtherEngine) return;
  const expressions = computedPeopleOf(node);
  if (expressions.length === 0) return;
  const reason =
    candidateUsers.length > 0
      ? 'its candidates are all excluded'
      : 'its assignee and candidates are all empty';
  const cause = `the user task ${node.id} is for nobody, because ${reason} (${expressions.map(shorten).join('; ')})`;
  throw new ElementFailure('SUTRA.USER_TASK.FOR_NOBODY', cause);
}

/** Checks an assignee that the model or a listener has chosen. @throws ElementFailure */
export function withAllowedAssignee(task: UserTaskFacts): UserTaskFacts {
  if (task.assignee === undefined || !isExcluded(task, task.assignee)) return task;
  const message = `the assignee ${JSON.stringify(task.assignee)} is one of the task's excluded users`;
  throw new ElementFailure('SUTRA.USER_TASK.SETTING_INVALID', message);
}

/** Evaluates the missing settings of a user task that release 0.1.0 created. Any other wait is returned unchanged. */
export function withUserTaskFacts(step: Step, wait: Wait): Wait {
  if (wait.kind !== 'user-task' || wait.task !== undefined) return wait;
  const token = step.tokens.get(wait.tokenId ?? -1);
  const node = token?.scope.graph.node(wait.elementId);
  if (token === undefined || node?.kind !== 'userTask') return wait;
  return { ...wait, task: userTaskFacts(step, token, node, true) };
}
