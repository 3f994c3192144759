/** `q:request`: who may start a process, and with which form. */
import { attributeOf, findAttribute, type XmlElement } from '../../../data/xml/document.ts';
import type { CatchDefinition, StartEvent } from '../../../model/model.ts';
import { isSettingExpression, USER_TASK_SETTINGS } from '../../../model/user-task.ts';
import { qChild, type ReadContext } from './context.ts';
import { rejectQ } from './q.ts';

/** Reads the settings, to be spread into the start event's node. */
export function readRequest(
  context: ReadContext,
  start: XmlElement,
  triggers: readonly CatchDefinition[],
  startsProcess: boolean,
): Pick<StartEvent, 'request'> {
  const element = qChild(start, 'request');
  if (element === null) return {};
  if (!startsProcess || triggers.length > 1 || triggers.some(({ kind }) => kind !== 'message')) {
    rejectQ(
      context,
      start,
      ['request'],
      'a person can start only a process, at a start with one message or no trigger',
    );
    return {};
  }
  const formId = attributeOf(element, 'form');
  return {
    request: {
      formId,
      candidateGroups: readGroups(context, element),
      startedBy: attributeOf(element, 'startedBy'),
    },
  };
}

function readGroups({ report }: ReadContext, element: XmlElement): readonly string[] {
  const attribute = findAttribute(element, 'candidateGroups');
  if (attribute === null) return [];
  const { read, wanted } = USER_TASK_SETTINGS.candidateGroups;
  const groups = attribute.value.split(',').some(isSettingExpression)
    ? undefined
    : read(attribute.value, () => 0);
  if (groups !== undefined) return groups;
  const message = `the candidate groups of a start must be ${wanted}; no expression can run before the start`;
  report.attributeError('SUTRA.Q.VALUE_INVALID', element, attribute, message);
  return [];
}
