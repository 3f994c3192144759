import type { ServiceTask } from '../../../definitions/model/model.ts';
import { callTarget } from '../calls/call-target.ts';
import { requireAnswer } from '../data/kept-message.ts';
import { errorOfAnswer } from '../data/take-answer.ts';
import { throwBpmnError } from '../semantics/bpmn-error.ts';
import { startCall } from '../semantics/call.ts';
import { runCoverageTask } from '../semantics/coverage.ts';
import { render } from '../semantics/render.ts';
import { sendReply } from '../semantics/replies.ts';
import type { Behaviour } from './behaviour.ts';

/** Calls a channel or a registered function and waits for the answer, renders a template, or only maps data. §13.3.3. */
export const serviceTask: Behaviour<ServiceTask> = {
  enter(step, token, node) {
    if (node.implementation.kind === 'template') render(step, token, node, node.implementation);
    if (node.implementation.kind === 'coverage') runCoverageTask(step, token, node.implementation);
    const target = callTarget(node);
    if (target === null) return 'done';
    startCall(step, token, node, target);
    return 'waits';
  },

  /** Throws a BPMN error if the response meets a `throws` condition. The task's outputs are then not mapped. */
  collect(step, token, node) {
    requireAnswer(token, node);
    const thrown = errorOfAnswer(step, token, node);
    if (thrown === undefined) return;
    throwBpmnError(step, token, {
      code: thrown.errorCode,
      message: `the answer to ${node.id} is one for which it throws`,
      uncaughtAs: 'SUTRA.BPMN_ERROR.UNCAUGHT',
    });
  },

  complete(step, token, node) {
    if (node.implementation.kind !== 'template' || !node.implementation.isReply) sendReply(step, token, node);
  },
};
