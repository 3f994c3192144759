import { isContext } from '../../../definitions/data/values/value.ts';
import type { ScriptTask } from '../../../definitions/model/model.ts';
import { evaluateCopy, evaluateVariables } from '../data/copied-values.ts';
import { assign, assignAll } from '../data/scope-variables.ts';
import { recordComputed } from '../data/step-records.ts';
import { withoutNullResult } from '../data/take-answer.ts';
import { markMerged, markPath } from '../secrets/scope-marks.ts';
import { markOf } from '../secrets/site-marks.ts';
import { sendReply } from '../semantics/replies.ts';
import type { Behaviour } from './behaviour.ts';

/**
 * A script task evaluates FEEL. Without an output variable, each entry of a context result becomes a variable, and any other
 * result is discarded. BPMN 2.0.2 §13.3.3, Script Task.
 */
export const scriptTask: Behaviour<ScriptTask> = {
  enter(step, token, node) {
    if (node.outputVariable !== null) {
      const value = evaluateCopy(step, token, node.script);
      markPath(token.scope, [node.outputVariable], markOf(token, node.script));
      const { rules, marks } = token.scope.graph;
      if (value !== null || !rules.dropsNullScriptResults || !marks.scriptResults.has(node.id))
        assign(token.scope, node.outputVariable, value);
      if (node.isAudited === true) recordComputed(step, token, node, [node.outputVariable]);
      return 'done';
    }
    const result = evaluateVariables(step, token, node.script);
    if (!isContext(result)) return 'done';
    markMerged(token.scope, result, markOf(token, node.script));
    assignAll(token.scope, withoutNullResult(token, result));
    if (node.isAudited === true) recordComputed(step, token, node, Object.keys(result));
    return 'done';
  },

  complete: sendReply,
};
