/** Translates Camunda 7's task listeners into tasks for a worker. They run in engine/core/semantics/task-changes.ts. */
import { attributeOf, type XmlElement } from '../../data/xml/document.ts';
import { shown } from '../../data/xml/shown.ts';
import { trimmed, writtenText } from '../../data/xml/source-text.ts';
import type { TaskListenerEvent } from '../../model/user-task.ts';
import { type DialectContext, labelOf, textAt, warnOfDifference } from '../dialect-context.ts';
import { ElementDraft } from '../element-draft.ts';
import { becomesTask, refuseBlank, refuseListener } from '../listener-tasks.ts';
import { bindUnbound } from '../unbound-work.ts';
import { camundaElements, ownAttribute, ownChildren } from '../vendor-settings.ts';
import { addTaskListener, cancelObstacleOf } from '../zeebe/task-listeners.ts';
import { codeOfExpression, codeOfResource, codeOfScript, type WrittenCode } from './code-work.ts';
import { bindCode } from './tasks.ts';

const EVENTS: ReadonlyMap<string, TaskListenerEvent> = new Map([
  ['create', 'creating'],
  ['assignment', 'assigning'],
  ['update', 'updating'],
  ['complete', 'completing'],
  ['delete', 'canceling'],
]);

const ANSWERED_EARLY =
  'runs after the request was answered; until it is done, the task is listed as it was and takes no other request';
const DIFFERENCES: Readonly<Record<TaskListenerEvent, string>> = {
  creating:
    'runs while the task is already listed, without its assignee; until it is done, the task takes no request',
  assigning: ANSWERED_EARLY,
  updating: `${ANSWERED_EARLY}. A change of variables does not run it`,
  completing: ANSWERED_EARLY,
  canceling: 'cannot set variables, and the process does not wait for it',
};

export function mapCodeListeners(
  context: DialectContext,
  draft: ElementDraft,
  around: readonly XmlElement[],
): void {
  const counts = new Map<string, number>();
  for (const listener of camundaElements(draft.base, 'taskListener')) {
    if (!becomesTask(context, listener)) continue;
    const written = attributeOf(listener, 'event') ?? '';
    const event = EVENTS.get(written);
    const obstacle =
      event === 'canceling' ? cancelObstacleOf(context, listener, [...around, draft.base]) : null;
    if (event === undefined || obstacle !== null) {
      refuseListener(context, draft.base, listener, obstacle ?? `its event is ${shown(written)}`);
      continue;
    }
    counts.set(written, (counts.get(written) ?? 0) + 1);
    const id = textAt(context, listener, `${draft.id}.${written}.${counts.get(written) ?? 1}`);
    const job = new ElementDraft(context.make.bpmn('serviceTask', id, { id }), []);
    const facts = { event: written, element: draft.id, listener: id.text };
    bindWork({ ...context, listener: facts, activityId: draft.id }, job, listener);
    addTaskListener(context, draft, event, job, id);
    warnOfDifference(context, id, `this listener of ${labelOf(draft.base)} ${DIFFERENCES[event]}`);
  }
}

/** Binds a task listener to a worker, even if its expression or script could be translated. */
function bindWork(context: DialectContext, job: ElementDraft, listener: XmlElement): void {
  const bind = (what: string, code: () => WrittenCode): void => {
    bindUnbound(context, job, { what, at: textAt(context, listener, ''), channel: null, code });
  };
  const expression = ownAttribute(context, listener, 'expression');
  const [script] = ownChildren(listener, 'script');
  if (expression !== null)
    bind(`expression ${shown(expression.text)}`, () => codeOfExpression(context, expression));
  else if (script === undefined) {
    if (!bindCode(context, job, listener, ownAttribute)) refuseBlank(context, job, listener);
  } else {
    const format = attributeOf(script, 'scriptFormat') ?? '';
    const resource = ownAttribute(context, script, 'resource');
    const text = trimmed(writtenText(context.document, script));
    bind(`the script in ${shown(resource?.text ?? format)}`, () =>
      resource === null ? codeOfScript(context, format, text) : codeOfResource(format, resource),
    );
  }
}
