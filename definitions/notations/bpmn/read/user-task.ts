/** `q:userTask`: who does a user task, by when, and with which form. */
import { parseExactJsonText } from '../../../data/values/exact-json.ts';
import type { Context } from '../../../data/values/value.ts';
import { attributeOf, findAttribute, type XmlElement } from '../../../data/xml/document.ts';
import { shown } from '../../../data/xml/shown.ts';
import type { CompiledExpression } from '../../../feel.ts';
import {
  isSettingExpression,
  settingProblem,
  USER_TASK_SETTING_NAMES,
  type LiteralSetting,
  type UserTaskDetails,
  type UserTaskSetting,
} from '../../../model/user-task.ts';
import { semanticsOf } from '../vendor-semantics.ts';
import { bpmnChildren, qChild, type ReadContext } from './context.ts';
import { readOutputVariable, rejectQ } from './q.ts';

/** Reads a user task's settings, to be spread into its node. The result is empty if the task has none. */
export function readUserTaskDetails(
  context: ReadContext,
  task: XmlElement,
): { readonly details?: UserTaskDetails } {
  const element = qChild(task, 'userTask');
  const inline = semanticsOf(task, 'inlineForm');
  const documentation = bpmnChildren(task, 'documentation')[0]?.text.trim() ?? '';
  const output = readOutput(context, task, element);
  if (element === null && output === null && inline === null && documentation === '') return {};
  const settings = USER_TASK_SETTING_NAMES.flatMap((name) => {
    const setting = element === null ? null : readSetting(context, element, name);
    return setting === null ? [] : [[name, setting] as const];
  });
  const schema = inline === null ? null : parseExactJsonText(attributeOf(inline, 'schema') ?? '');
  const described = settings.find(([name]) => name === 'description')?.[1];
  const isFixed = typeof described === 'string';
  const description = isFixed ? described.trim() : documentation;
  const completedBy = element === null ? null : attributeOf(element, 'completedBy');
  if (element !== null) checkExcludedUsers(context, task, element);
  const details: UserTaskDetails = {
    settings: settings.filter(([name]) => !isFixed || name !== 'description'),
    literals: element === null ? [] : literalsOf(context, element),
    formId: element === null ? null : attributeOf(element, 'form'),
    ...(semanticsOf(task, 'latestForm') !== null && { takesLatestForm: true }),
    ...(completedBy !== null && { completedBy }),
    ...(output !== null && { output }),
    inlineForm: schema?.ok === true ? (schema.value as Context) : null,
    description: description === '' ? null : description,
  };
  return { details };
}

function literalsOf({ report }: ReadContext, element: XmlElement): readonly LiteralSetting[] {
  return USER_TASK_SETTING_NAMES.flatMap((setting) => {
    const attribute = findAttribute(element, setting);
    if (attribute === null || isSettingExpression(attribute.value)) return [];
    return { setting, text: attribute.value.trim(), place: report.placeInAttribute(element, attribute, 0) };
  });
}

function readOutput(context: ReadContext, task: XmlElement, settings: XmlElement | null): string | null {
  const output = readOutputVariable(task);
  if (output === null) return null;
  if (qChild(task, 'source') !== null)
    rejectQ(context, task, ['output'], 'the message of its q:source would complete it without that output');
  const user = settings && findAttribute(settings, 'completedBy');
  if (settings !== null && user?.value === output) {
    const message = `${shown(output)} cannot take both the task's output and its user; give each its own variable`;
    context.report.attributeError('SUTRA.Q.VALUE_INVALID', settings, user, message);
  }
  return output;
}

function checkExcludedUsers(context: ReadContext, task: XmlElement, settings: XmlElement): void {
  if (findAttribute(settings, 'excludedUsers') === null) return;
  rejectQ(context, task, ['source'], 'the task has excludedUsers, and a message names no user');
}

function readSetting(
  context: ReadContext,
  element: XmlElement,
  name: UserTaskSetting,
): string | CompiledExpression | null {
  const attribute = findAttribute(element, name);
  if (attribute === null) return null;
  const { value } = attribute;
  if (isSettingExpression(value)) return context.expressions.attribute(element, name);
  const problem = settingProblem(name, value);
  if (problem !== null)
    context.report.attributeError(
      'SUTRA.Q.VALUE_INVALID',
      element,
      attribute,
      `${name} ${shown(value)} ${problem}, or FEEL after =`,
    );
  return value;
}
