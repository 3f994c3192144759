/** `q:userTask`: who does a user task, by when, and with which form. */
import { parseExactJsonText } from '../../../data/values/exact-json.ts';
import type { Context } from '../../../data/values/value.ts';
import { attributeOf, findAttribute, type XmlElement } from '../../../data/xml/document.ts';
import { shown } from '../../../data/xml/shown.ts';
import { hasBehaviour } from '../../../edition.ts';
import { compileExpression, type CompiledExpression } from '../../../feel.ts';
import {
  isSettingExpression,
  settingProblem,
  USER_TASK_SETTING_NAMES,
  type UserTaskDetails,
  type UserTaskSetting,
} from '../../../model/user-task.ts';
import { semanticsOf } from '../vendor-semantics.ts';
import { bpmnChildren, qChild, type ReadContext } from './context.ts';

/** Reads a user task's settings, to be spread into its node. The result is empty if the task has none. */
export function readUserTaskDetails(
  context: ReadContext,
  task: XmlElement,
): { readonly details?: UserTaskDetails } {
  const element = qChild(task, 'userTask');
  const inline = semanticsOf(task, 'inlineForm');
  const documentation = bpmnChildren(task, 'documentation')[0]?.text.trim() ?? '';
  if (element === null && inline === null && documentation === '') return {};
  const settings = USER_TASK_SETTING_NAMES.flatMap((name) => {
    const setting = element === null ? null : readSetting(context, element, name);
    return setting === null ? [] : [[name, setting] as const];
  });
  const schema = inline === null ? null : parseExactJsonText(attributeOf(inline, 'schema') ?? '');
  const described = settings.find(([name]) => name === 'description')?.[1];
  const isFixed = typeof described === 'string';
  const description = isFixed ? described.trim() : documentation;
  const completedBy = element === null ? null : attributeOf(element, 'completedBy');
  if (completedBy !== null) context.report.markNewKey('completed-by', 5);
  const details: UserTaskDetails = {
    settings: settings.filter(([name]) => !isFixed || name !== 'description'),
    formId: element === null ? null : attributeOf(element, 'form'),
    ...(completedBy !== null && { completedBy }),
    inlineForm: schema?.ok === true ? (schema.value as Context) : null,
    description: description === '' ? null : description,
    isLenient: !hasBehaviour(context, 'user-task-settings'),
  };
  return { details };
}

function readSetting(
  context: ReadContext,
  element: XmlElement,
  name: UserTaskSetting,
): string | CompiledExpression | null {
  const attribute = findAttribute(element, name);
  if (attribute === null) return null;
  const { value } = attribute;
  // In older editions the expression bypasses the static checks, which could refuse a stored package. It is known to compile.
  if (isSettingExpression(value))
    return hasBehaviour(context, 'user-task-settings')
      ? context.expressions.attribute(element, name)
      : compileExpression(value, 'camunda');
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
