import type { ReceiveTask } from '../../../definitions/model/model.ts';
import { waitForMessage } from '../semantics/event-waits.ts';
import { sendReply } from '../semantics/replies.ts';
import type { Behaviour } from './behaviour.ts';

/** A receive task completes when its message arrives. BPMN 2.0.2 §13.3.3, Receive Task. */
export const receiveTask: Behaviour<ReceiveTask> = {
  enter(step, token, node) {
    waitForMessage(step, token, node.id, node.source, node.aliases);
    return 'waits';
  },

  complete: sendReply,
};
