import type { PassThroughTask } from '../../../definitions/model/model.ts';
import { sendReply } from '../semantics/replies.ts';
import type { Behaviour } from './behaviour.ts';

/** Abstract and manual tasks complete at once, because the engine has nothing to do or wait for. BPMN 2.0.2 §13.3.3. */
export const passThroughTask: Behaviour<PassThroughTask> = {
  enter: () => 'done',

  complete: sendReply,
};
