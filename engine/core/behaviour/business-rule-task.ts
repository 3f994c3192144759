import type { ServiceTask } from '../../../definitions/model/model.ts';
import { asStored } from '../data/copied-values.ts';
import { calledDecision, decide } from '../data/decide.ts';
import { takeAnswer } from '../data/take-answer.ts';
import type { Behaviour } from './behaviour.ts';
import { serviceTask } from './service-task.ts';

/**
 * Evaluates a decision at once, or else behaves like a service task. The decision's result is stored like a call's response,
 * except that null is ignored if there is no output variable. BPMN 2.0.2 §13.3.3, Business Rule Task.
 */
export const businessRuleTask: Behaviour<ServiceTask> = {
  ...serviceTask,

  enter(step, token, node) {
    const { implementation } = node;
    if (implementation.kind !== 'decision') return serviceTask.enter(step, token, node);
    const { decision, call } = implementation;
    const form = call?.form ?? null;
    const resolved =
      call === undefined
        ? { decision, deploymentId: token.scope.deploymentId }
        : calledDecision(step, token, call, decision);
    // A result in the form of rows is discarded if the task has no result variable.
    const isKept = node.outputVariable !== null;
    const result = asStored(token.scope, decide(step, token, node, resolved, isKept ? form : null));
    if (isKept || (result !== null && form === null)) takeAnswer(step, token, node, result);
    return 'done';
  },
};
