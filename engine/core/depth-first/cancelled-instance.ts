/**
 * The end listeners of an instance that a client cancels. The instance must end in that turn, so their tasks are only
 * handed out: nothing waits for them, and they cannot set variables.
 */
import { behaviourOf } from '../behaviour/behaviours.ts';
import { mapFinalOutputs } from '../data/data-mappings.ts';
import { sendCancelingJobs, sendLastJob } from '../semantics/task-listener-jobs.ts';
import { unlessItFails } from '../state/element-failure.ts';
import type { LiveScope, LiveToken } from '../state/live-state.ts';
import type { Step } from '../state/step.ts';
import type { LastWork } from '../state/stimulus.ts';
import { endListenersOfScope, hasBegun } from './elements.ts';
import { applyPostponed } from './postponed.ts';
import { endListenersAt } from './unwinding.ts';

/**
 * Runs the end listeners and output mappings of a cancelled scope. Call it before the scope's tokens are removed.
 * @throws NeedsParts
 */
export function runLastWork(step: Step, scope: LiveScope, wanted: LastWork): void {
  const tokens = [...scope.tokens].filter(({ ending }) => ending === null);
  for (const token of tokens) {
    if (token.loop?.isParted === true) step.requireParts();
    applyPostponed(step, token);
    for (const inner of token.childScopes ?? []) runLastWork(step, inner, wanted);
    const isBegun = hasBegun(step, token);
    sendCancelingJobs(step, token);
    if (wanted.listeners) {
      for (const id of endListenersAt(step, token)) runListener(step, token, id);
    }
    step.withdrawWaits(token);
    if (wanted.outputs && isBegun) mapFinalOutputs(step, token);
  }
  const [token] = tokens;
  if (token !== undefined && wanted.listeners)
    for (const id of endListenersOfScope(scope)) runListener(step, token, id);
}

function runListener(step: Step, token: LiveToken, id: string): void {
  const node = token.scope.graph.node(id);
  unlessItFails(() => {
    if (node.kind === 'scriptTask') behaviourOf(node).enter(step, token, node);
    else if (node.kind === 'serviceTask' && node.job !== undefined) sendLastJob(step, token, node, node.job);
  });
}
