import type { UserTask } from '../../../definitions/model/model.ts';
import { requirePeople, userTaskFacts } from '../data/user-task-facts.ts';
import { waitForMessage, waitForPerson } from '../semantics/event-waits.ts';
import { sendReply } from '../semantics/replies.ts';
import { createWithListeners } from '../semantics/task-changes.ts';
import type { Behaviour } from './behaviour.ts';

/** A user task ends when a person completes it, or when a message for its `q:source` arrives. BPMN 2.0.2 §13.3.3. */
export const userTask: Behaviour<UserTask> = {
  enter(step, token, node) {
    const task = userTaskFacts(step, token, node);
    requirePeople(token, node, task);
    waitForPerson(step, token, 'user-task', task);
    if (node.source !== null) waitForMessage(step, token, node.id, node.source, node.aliases);
    if (node.listeners !== undefined) createWithListeners(step, token);
    return 'waits';
  },

  complete: sendReply,
};
