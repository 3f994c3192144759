import type { SubProcess } from '../../../definitions/model/model.ts';
import { activeElements } from '../semantics/ad-hoc.ts';
import { armNewScope, waitForPerson } from '../semantics/event-waits.ts';
import { beginScopeAt } from '../semantics/place-tokens.ts';
import type { LiveToken } from '../state/live-state.ts';
import type { Step } from '../state/step.ts';
import type { Behaviour } from './behaviour.ts';

/**
 * A sub-process opens a scope, puts tokens on its start elements, and completes when no token is left inside. An ad hoc
 * sub-process waits for commands that launch its activities or complete it. BPMN 2.0.2 §13.3.4, §13.3.5.
 */
export const subProcess: Behaviour<SubProcess> = {
  enter(step, token, node) {
    const position = step.placement?.takeInside(token);
    // A sub-process with no element to start completes at once.
    if (node.start.length === 0 && node.variant.kind !== 'adHoc' && position === undefined) return 'done';
    const start = position === undefined ? startOf(step, token, node) : [];
    const { declared } = token.scope.graph.scopeFacts(node.id);
    const scope = step.newScope(token, Object.fromEntries(declared.map((name) => [name, null])));
    if (scope.graph.process.atomicIds?.has(node.id) === true) step.openRecords().begin(scope);
    if (node.variant.kind === 'adHoc') waitForPerson(step, token, 'ad-hoc');
    if (position === undefined) armNewScope(step, scope, start);
    else beginScopeAt(step, scope, position);
    for (const id of start) step.newToken(scope, id, 'entering', null);
    return 'waits';
  },
};

function startOf(step: Step, token: LiveToken, { variant, start }: SubProcess): readonly string[] {
  return variant.kind === 'adHoc' ? activeElements(step, token, variant) : start;
}
