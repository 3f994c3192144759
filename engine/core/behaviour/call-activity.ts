import type { CallActivity } from '../../../definitions/model/model.ts';
import { startCalledProcess, takeResults } from '../semantics/call-process.ts';
import { sendReply } from '../semantics/replies.ts';
import type { Behaviour } from './behaviour.ts';

/** Runs another process inside this instance and takes its results over. BPMN 2.0.2 §13.3.5. */
export const callActivity: Behaviour<CallActivity> = {
  enter: startCalledProcess,

  collect: takeResults,

  complete: sendReply,
};
