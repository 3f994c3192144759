/** Runs ad hoc sub-processes, whose activities are launched by commands or by an expression. BPMN 2.0.2 §10.3.5, §13.3.5. */
import { isActivity, type AdHocVariant, type FlowNode } from '../../../definitions/model/model.ts';
import { decides, evaluate, siteOf } from '../data/evaluate.ts';
import { ElementFailure } from '../state/element-failure.ts';
import type { LiveScope, LiveToken } from '../state/live-state.ts';
import type { Step } from '../state/step.ts';
import { removeTokensOf } from './interrupt.ts';
import { MAX_RUNS } from './loops.ts';
import { endScope, isAdHoc } from './token-flow.ts';

/** Returns the settings and the scope of the ad hoc sub-process at which the token waits, or null if it is not at one. */
export function adHocAt(
  token: LiveToken,
): { readonly variant: AdHocVariant; readonly scope: LiveScope } | null {
  const node = token.scope.graph.node(token.elementId);
  const [scope] = token.childScopes ?? [];
  if (node.kind !== 'subProcess' || node.variant.kind !== 'adHoc') return null;
  return scope === undefined || !isAdHoc(scope) ? null : { variant: node.variant, scope };
}

/** The activities that are launched when the sub-process begins. @throws ElementFailure */
export function activeElements(step: Step, token: LiveToken, variant: AdHocVariant): readonly string[] {
  if (variant.activeElements === undefined) return [];
  const ids = evaluate(step, token, variant.activeElements);
  const isLaunchable = (id: unknown): id is string =>
    typeof id === 'string' && variant.launchableIds.includes(id);
  if (Array.isArray(ids) && ids.length <= MAX_RUNS && ids.every(isLaunchable)) return ids;
  throw new ElementFailure(
    'SUTRA.CORE.ACTIVITY_NOT_LAUNCHABLE',
    `the active elements of ${token.elementId} must be a list of at most ${MAX_RUNS} of these ids: ${variant.launchableIds.join(', ')}`,
  );
}

/**
 * Evaluates an ad hoc sub-process's completion condition after one of its activities has completed, or under
 * `testsAdHocAtPathEnds` one of its paths. If it holds, the token ends, and the other running activities are cancelled or awaited, as the model says.
 * @returns whether the token has ended
 * @throws ElementFailure
 */
export function leavesAdHoc(step: Step, token: LiveToken, node: FlowNode): boolean {
  const { scope } = token;
  const around = scope.owner === null || !isAdHoc(scope) ? null : adHocAt(scope.owner);
  const condition = around?.variant.completionCondition ?? null;
  if (around === null || condition === null) return false;
  if (!(scope.graph.rules.testsAdHocAtPathEnds ? endsPath(node) : isActivity(node))) return false;
  if (!decides(step, siteOf(scope, scope.elementId), condition, scope.elementId)) return false;
  step.removeToken(token);
  if (around.variant.cancelsRemaining) removeTokensOf(step, scope);
  if (scope.tokens.size === 0) endScope(step, scope, 'completed');
  return true;
}

/** A link continues its path without a flow, and an end event has results of its own to carry out. */
function endsPath(node: FlowNode): boolean {
  const isLink = node.kind === 'intermediateThrowEvent' && node.results.some(({ kind }) => kind === 'link');
  return node.outgoing.length === 0 && !isLink && node.kind !== 'endEvent';
}
