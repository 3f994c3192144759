import { isContext } from '../../../definitions/data/values/value.ts';
import type { ScriptTask } from '../../../definitions/model/model.ts';
import { evaluateCopy, evaluateVariables } from '../data/copied-values.ts';
import { assign, assignAll } from '../data/scope-variables.ts';
import { sendReply } from '../semantics/send.ts';
import type { Behaviour } from './behaviour.ts';

/**
 * Evaluates FEEL. Without an output variable a context becomes variables, and another result, which has
 * no name to go by, is not kept. BPMN 2.0.2 §13.3.3, Script Task.
 */
export const scriptTask: Behaviour<ScriptTask> = {
  enter(step, token, node) {
    if (node.outputVariable !== null) {
      assign(token.scope, node.outputVariable, evaluateCopy(step, token, node.script));
      return 'done';
    }
    const result = evaluateVariables(step, token, node.script);
    if (isContext(result)) assignAll(token.scope, result);
    return 'done';
  },

  complete: sendReply,
};
