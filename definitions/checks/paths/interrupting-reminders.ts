/** Reports a timer that is named as a reminder, but cancels the wait of which it reminds. Only the name tells it from a deadline. */
import type { Finding } from '../../../base/engine-error.ts';
import type { FlowNode } from '../../model/model.ts';
import { nodesOf, successorsOf } from '../../model/paths.ts';
import { labelOf, warning } from '../lint/lint-check.ts';
import { takesMessage } from '../lint/waiting-nodes.ts';
import type { ProcessPaths } from './process-paths.ts';

const REMINDER = /remind|nudge|erinner/i;

export function* checkInterruptingReminders(paths: ProcessPaths): Generator<Finding> {
  const { process, graph } = paths;
  const isNamed = ({ id, name }: FlowNode): boolean => REMINDER.test(`${id} ${name ?? ''}`);
  const asks = (node: FlowNode): boolean => node.kind === 'userTask' || takesMessage(node);
  for (const event of process.nodes.values()) {
    if (
      event.kind !== 'boundaryEvent' ||
      !event.isInterrupting ||
      !event.triggers.some(({ kind }) => kind === 'timer')
    )
      continue;
    if (![event, ...nodesOf(process, successorsOf(process, event))].some(isNamed)) continue;
    const wait = [...paths.withInner(nodesOf(process, [event.attachedToId]))].find(asks);
    // The path may lead back, or to a second wait of the same kind.
    const later = paths.nodesAt(paths.walk([graph.at(event.id).exit], (point) => paths.after(point)));
    if (
      wait === undefined ||
      later.some((node) => asks(node) && (node.kind === 'userTask') === (wait.kind === 'userTask'))
    )
      continue;
    // A last reminder may well end a wait for a message.
    if (wait.kind !== 'userTask' && later.every(({ incoming }) => incoming.length < 2)) continue;
    const message = `${labelOf(event)} reminds, but it interrupts ${labelOf(wait)}, so nobody can answer afterwards; write cancelActivity="false", and end its path after the reminder`;
    yield warning('SUTRA.LINT.REMINDER_INTERRUPTS', event.place, message);
  }
}
