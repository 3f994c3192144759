import type { SendTask } from '../../../definitions/model/model.ts';
import { sendReply } from '../semantics/replies.ts';
import { sendMessage } from '../semantics/send.ts';
import type { Behaviour } from './behaviour.ts';

/** A send task queues its message and completes at once. BPMN 2.0.2 §13.3.3, Send Task. */
export const sendTask: Behaviour<SendTask> = {
  enter(step, token, node) {
    sendMessage(step, token, node.send);
    return 'done';
  },

  complete: sendReply,
};
