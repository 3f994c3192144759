/** A task that renders a template. */
import { ownProperty, type Value } from '../../../definitions/data/values/value.ts';
import type { Rendering, ServiceTask } from '../../../definitions/model/model.ts';
import { ALL_VARIABLES, RENDERED_TEXT } from '../../../definitions/model/variables/template-names.ts';
import { evaluate, evaluateOver, resolve, tryAhead } from '../data/evaluate.ts';
import { assign, visibleContext } from '../data/scope-variables.ts';
import { receiverOfAnswer, takeAnswer } from '../data/take-answer.ts';
import { sentValue } from '../messages/sent-value.ts';
import { markReceiver } from '../secrets/arrivals.ts';
import { markOfTemplate } from '../secrets/expression-marks.ts';
import { CLEAN } from '../secrets/mark.ts';
import { markPath } from '../secrets/scope-marks.ts';
import { readerWithParams } from '../secrets/site-marks.ts';
import type { LiveToken } from '../state/live-state.ts';
import type { Step } from '../state/step.ts';
import { replyBody, sendReply } from './replies.ts';
import { sendMessage } from './send.ts';

/** Renders a template. Any send or reply happens at once, before another branch can overwrite the variable with the result. */
export function render(
  step: Step,
  token: LiveToken,
  node: ServiceTask,
  { template, gives, send, isReply }: Rendering,
): void {
  const params = Object.fromEntries(
    node.params.map(({ name, expression }) => [name, evaluate(step, token, expression)]),
  );
  const find = (name: string): Value | undefined => {
    if (Object.hasOwn(params, name)) return ownProperty(params, name);
    return resolve(token, name) ?? (name === ALL_VARIABLES ? visibleContext(token.scope) : undefined);
  };
  const result = evaluateOver(step, token, template, (name) => {
    const value = find(name);
    return value === undefined ? value : sentValue(step, token, value);
  });
  const { scope } = token;
  const mark =
    scope.writes.marks === null
      ? CLEAN
      : markOfTemplate(template, readerWithParams(token, node.params, params));
  if (gives === 'text') {
    markPath(scope, [RENDERED_TEXT], mark);
    assign(scope, RENDERED_TEXT, result);
  }
  if (gives === 'variables' || node.outputVariable !== null) {
    markReceiver(scope, receiverOfAnswer(node, { payload: result }), result, mark);
    takeAnswer(step, token, node, result);
  }
  if (send !== null && isReply) tryAhead(step, token, node.reply);
  // A retry would send the message again, so a reply that breaks its schema must fail before it.
  if (send !== null && isReply && node.reply?.schemaName !== undefined) replyBody(step, token, node.reply);
  if (send !== null) sendMessage(step, token, send);
  if (isReply) sendReply(step, token, node);
}
