/** Evaluates the settings of a user task when it is created. */
import type { Value } from '../../../definitions/data/values/value.ts';
import type { UserTask } from '../../../definitions/model/model.ts';
import {
  USER_TASK_SETTINGS,
  type UserTaskFacts,
  type UserTaskSetting,
} from '../../../definitions/model/user-task.ts';
import { ElementFailure } from '../state/element-failure.ts';
import type { Wait } from '../state/snapshot.ts';
import type { Step } from '../state/step.ts';
import { evaluate, kindOf, type Site } from './evaluate.ts';

/** The kinds of value that a computed setting must have under the rule `checksResultTypes`. */
const STRICT_KINDS: Readonly<Partial<Record<UserTaskSetting, readonly string[]>>> = {
  assignee: ['string'],
  candidateUsers: ['list of strings'],
  candidateGroups: ['list of strings'],
  due: ['date-time', 'string', 'null'],
  followUp: ['date-time', 'string', 'null'],
  priority: ['number'],
  formKey: ['string'],
};

function checkKind({ elementId }: Site, setting: UserTaskSetting, value: Value): void {
  const hasStrings = Array.isArray(value) && value.every((item) => typeof item === 'string');
  const [kind, kinds] = [hasStrings ? 'list of strings' : kindOf(value), STRICT_KINDS[setting]];
  if (kinds === undefined || kinds.includes(kind)) return;
  const message = `the ${setting} of ${elementId} must be a ${kinds.join(' or ')}, and is ${value === null ? 'null' : `a ${kind}`}`;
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
  isLenient = details?.isLenient === true,
): UserTaskFacts {
  const facts: Record<string, unknown> = name === null ? {} : { title: name };
  if (details === undefined) return facts;
  if (details.formId !== null) facts['formKey'] = details.formId;
  for (const [setting, source] of details.settings) {
    try {
      const value = typeof source === 'string' ? source : evaluate(step, site, source);
      if (typeof source !== 'string' && site.scope.graph.rules.checksResultTypes)
        checkKind(site, setting, value);
      const isEmptyAssignee = setting === 'assignee' && value === '' && typeof source !== 'string';
      if (isEmptyAssignee && site.scope.graph.rules.keepsEmptyAssignee) facts[setting] = value;
      if (value === null || (typeof value === 'string' && value.trim() === '')) continue;
      const { read, wanted } = USER_TASK_SETTINGS[setting];
      const fact = read(value, () => step.context.nowMs);
      const message = `the ${setting} of ${site.elementId} must be ${wanted}; this ${kindOf(value)} is not`;
      if (fact === undefined) throw new ElementFailure('SUTRA.USER_TASK.SETTING_INVALID', message);
      facts[setting] = fact;
    } catch (error) {
      if (!isLenient || !(error instanceof ElementFailure)) throw error;
    }
  }
  return facts;
}

/** Evaluates the missing settings of a user task that release 0.1.0 created. Any other wait is returned unchanged. */
export function withUserTaskFacts(step: Step, wait: Wait): Wait {
  if (wait.kind !== 'user-task' || wait.task !== undefined) return wait;
  const token = step.tokens.get(wait.tokenId ?? -1);
  const node = token?.scope.graph.node(wait.elementId);
  if (token === undefined || node?.kind !== 'userTask') return wait;
  return { ...wait, task: userTaskFacts(step, token, node, true) };
}
