/** Reports elements that were drawn and named, but lack the one entry that would make them do what their name says. */
import type { Finding } from '../../../base/engine-error.ts';
import { quoteText } from '../../../base/quote-text.ts';
import type { FlowNode } from '../../model/model.ts';
import { ASSIGNING_SETTINGS } from '../../model/user-task.ts';
import { labelOf, warning, type ProcessCheck } from '../lint/lint-check.ts';

/** Other engines' models often have a plain task for its listeners, and leave a user task for their application to assign. */
export const checkUnfinishedElements: ProcessCheck = ({ nodes, isForeign = false }) =>
  [...nodes.values()].flatMap((node) => [
    ...codelessCatches(node, isForeign),
    ...(isForeign ? [] : [...kindlessTask(node), ...unassignedTask(node)]),
  ]);

function kindlessTask(node: FlowNode): readonly Finding[] {
  if (node.kind !== 'task' || node.reply !== null || node.data.inputs.length + node.data.outputs.length > 0)
    return [];
  const message = `${labelOf(node)} has no kind, so an instance passes it at once and nothing is done; make it a service task or a user task, or a manual task if nothing should wait for it`;
  return [warning('SUTRA.LINT.TASK_WITHOUT_KIND', node.place, message)];
}

function unassignedTask(node: FlowNode): readonly Finding[] {
  if (node.kind !== 'userTask' || node.source !== null || node.listeners !== undefined) return [];
  if (node.details?.settings.some(([name]) => ASSIGNING_SETTINGS.includes(name)) === true) return [];
  const message = `${labelOf(node)} is for nobody, so no user sees it and only an operator can complete it; give it an assignee, candidateUsers or candidateGroups`;
  return [warning('SUTRA.LINT.TASK_FOR_NOBODY', node.place, message)];
}

/** A handler's own name is usually a label. It counts only if it is written like a code, as `OUT_OF_STOCK` is. */
const LOOKS_LIKE_CODE = /^[A-Z][A-Z\d_.]{3,}$/;

function codelessCatches(node: FlowNode, isForeign: boolean): readonly Finding[] {
  return ('triggers' in node ? node.triggers : []).flatMap((trigger) => {
    if (trigger.kind !== 'error' && trigger.kind !== 'escalation') return [];
    const code = trigger.kind === 'error' ? trigger.errorCode : trigger.escalationCode;
    const name =
      trigger.nameWithoutCode ?? (isForeign ? undefined : LOOKS_LIKE_CODE.exec(node.name ?? '')?.[0]);
    if (code !== null || name === undefined) return [];
    const { kind } = trigger;
    const message = `${labelOf(node)} catches every ${kind}, because ${quoteText(name)} is only a name; write the ${kind}Code that it should catch, or remove the name`;
    return warning('SUTRA.LINT.CODE_MISSING', node.place, message);
  });
}
