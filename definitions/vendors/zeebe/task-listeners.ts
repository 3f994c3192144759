/** Translates Camunda 8's task listeners. They run in engine/core/semantics/task-changes.ts. */
import { attributeOf, type XmlElement } from '../../data/xml/document.ts';
import { shown } from '../../data/xml/shown.ts';
import type { Written } from '../../data/xml/source-text.ts';
import { TASK_LISTENER_EVENTS, type TaskListenerEvent } from '../../model/user-task.ts';
import { bpmnChildren } from '../../notations/bpmn/read/context.ts';
import { type DialectContext, labelOf, textAt, warnOfDifference } from '../dialect-context.ts';
import { ElementDraft } from '../element-draft.ts';
import { refuseListener } from '../listener-tasks.ts';
import { ownAttribute, ownChildren, zeebeElement } from '../vendor-settings.ts';
import { constantText } from './expressions.ts';
import { bindJob } from './jobs.ts';

/** The events had these names before Camunda 8.8. */
const EARLIER_NAMES: ReadonlyMap<string, TaskListenerEvent> = new Map([
  ['create', 'creating'],
  ['assignment', 'assigning'],
  ['update', 'updating'],
  ['complete', 'completing'],
  ['cancel', 'canceling'],
]);

const ANSWERED_EARLY =
  'runs after the request was answered, so the client is not told if it denies the change';
const DIFFERENCES: Readonly<Record<TaskListenerEvent, string | null>> = {
  creating: null,
  assigning: ANSWERED_EARLY,
  updating: ANSWERED_EARLY,
  completing: ANSWERED_EARLY,
  canceling: "gets its job with the channel's retries, and the process does not wait for it",
};

export function mapTaskListeners(
  context: DialectContext,
  draft: ElementDraft,
  around: readonly XmlElement[],
): void {
  const list = context.listeners === 'ignore' ? null : zeebeElement(draft.base, 'taskListeners');
  for (const listener of list === null ? [] : ownChildren(list, 'taskListener')) {
    const at = textAt(context, listener, '');
    const written = attributeOf(listener, 'eventType') ?? '';
    const event = TASK_LISTENER_EVENTS.find((each) => each === written) ?? EARLIER_NAMES.get(written);
    const obstacle =
      event === 'canceling' ? cancelObstacleOf(context, listener, [...around, draft.base]) : null;
    if (event === undefined || obstacle !== null) {
      refuseListener(context, draft.base, listener, obstacle ?? `its event is ${shown(written)}`);
      continue;
    }
    const job = new ElementDraft(context.make.bpmn('serviceTask', at), []);
    bindJob(context, job, listener, draft.base);
    addTaskListener(context, draft, event, job, at);
    const difference = DIFFERENCES[event];
    if (difference !== null)
      warnOfDifference(context, at, `this listener of ${labelOf(draft.base)} ${difference}`);
  }
}

export function addTaskListener(
  { make }: DialectContext,
  task: ElementDraft,
  event: TaskListenerEvent,
  job: ElementDraft,
  at: Written,
): void {
  task.addExtension(
    make.semantics('taskListener', at, { event: { ...at, text: event } }, [job.build(make, at)]),
  );
}

/** Returns why a cancel listener cannot run, or null. A cancellation must not fail, and does not read a parallel loop's instances. */
export function cancelObstacleOf(
  context: DialectContext,
  listener: XmlElement,
  holders: readonly XmlElement[],
): string | null {
  const type = ownAttribute(context, listener, 'type');
  if (type !== null && constantText(type) === null) return 'a canceling listener needs a fixed type';
  const loops = holders.flatMap((holder) => bpmnChildren(holder, 'multiInstanceLoopCharacteristics'));
  return loops.some((loop) => attributeOf(loop, 'isSequential') !== 'true')
    ? 'a task in a parallel multi-instance activity cannot have a listener for its cancellation'
    : null;
}
