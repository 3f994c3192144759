/**
 * An operator cancels activities of one process and starts others, at any depth. `move.ts` keeps a token in its scope.
 *
 * - Either all instructions apply or none does. New tokens run only after the last instruction.
 * - A new token begins in the innermost sub-process around its element that is open when its instruction comes.
 * - An activity that a cancellation leaves empty is cancelled too. So is the process, if it is empty at the end.
 */
import {
  calledInstanceGone,
  endedRefusal,
  isEnded,
  refusal,
  run,
  type StimulusOf,
} from './apply-stimulus.ts';
import { keepOtherFailures } from './barrier.ts';
import { cancelToken, isOnlyOne, outermostWithOnly } from './cancel-call.ts';
import { cancel } from './cancel.ts';
import { EndedActivities } from './compensation/left-undo-steps.ts';
import { correctUndoSteps } from './compensation/undo-corrections.ts';
import { auditVariables } from './data/audit.ts';
import { assignAll } from './data/scope-variables.ts';
import { isMovable } from './move.ts';
import { placeTokens, refuse } from './semantics/place-tokens.ts';
import type { AdvanceResult } from './state/effect.ts';
import { ElementFailure } from './state/element-failure.ts';
import { isRun, type LiveScope, type LiveToken } from './state/live-state.ts';
import type { Step } from './state/step.ts';
import type { Modification } from './state/stimulus.ts';

/** Maps each scope to the ids of the elements at which it gets new tokens. */
type Starts = Map<LiveScope, string[]>;

/** @throws NeedsParts, NeedsRequests, NeedsCalledDeployments, NeedsUndelivered */
export function modify(step: Step, { callId, instructions, variables }: StimulusOf<'modify'>): AdvanceResult {
  const { before } = step;
  if (isEnded(before)) return endedRefusal(before);
  step.requireParts();
  const process = step.scopes.get(callId);
  if (process === undefined) return calledInstanceGone(step, callId);
  // Failures without a token, such as stuck joins, are cleared, because the modification may resolve them.
  step.failures.splice(0, Infinity, ...step.failures.filter(({ tokenId }) => tokenId !== null));
  const names = Object.keys(variables).join(', ');
  if (names !== '') {
    step.historyIn(
      process,
      'variablesSet',
      null,
      { names },
      auditVariables(process, process.graph.process, variables),
    );
    assignAll(process, variables);
    correctUndoSteps(step, process, variables);
  }
  const ended = new EndedActivities(step);
  try {
    const starts: Starts = new Map();
    for (const each of instructions) {
      const scope = each.action === 'start' ? scopeFor(step, process, each) : null;
      if (scope === null) cancelAt(step, process, each, starts, ended);
      else starts.set(scope, [...(starts.get(scope) ?? []), each.elementId]);
    }
    for (const [scope, elementIds] of starts)
      if (step.scopes.has(scope.id)) placeTokens(step, scope, { elementIds });
  } catch (error) {
    if (error instanceof ElementFailure) return refusal(error.code, error.message);
    throw error;
  }
  if (process.tokens.size === 0) {
    const caller = process.owner && outermostWithOnly(process.owner);
    if (caller === null) {
      ended.keep();
      return cancel(step, { kind: 'cancel', reason: 'a modification has left nothing in it' });
    }
    cancelToken(step, caller, ended);
  }
  ended.addToHistory();
  const result = run(step, before.status === 'failed' && !keepOtherFailures(step));
  if (step.placement?.isPending !== true) return result;
  // A token has not reached its element. That is refused, because a retry would enter the sub-process at its start event.
  return refusal(
    'SUTRA.CORE.POSITION_INVALID',
    `a sub-process around the elements cannot be entered: ${step.failures.at(-1)?.code ?? 'it was interrupted'}`,
  );
}

function cancelAt(
  step: Step,
  process: LiveScope,
  { elementId, tokenId }: Modification,
  starts: Starts,
  ended: EndedActivities,
): void {
  if (!process.graph.process.nodes.has(elementId))
    refuse(`the process ${process.graph.process.id} has no element ${JSON.stringify(elementId)}`);
  const there =
    tokenId === null
      ? [...step.tokens.values()].filter((token) => !isRun(token))
      : [tokenIn(step, process, tokenId)];
  if (tokenId !== null && there[0]?.elementId !== elementId)
    refuse(`token ${tokenId} is not at ${elementId}`);
  for (const found of there.filter(
    (token) => token.elementId === elementId && processOf(token.scope) === process,
  )) {
    if (!isMovable(found)) refuse(`${elementId} stands for compensation that is under way`);
    let token = found;
    while (
      token.scope !== process &&
      token.scope.owner !== null &&
      isOnlyOne(token) &&
      !starts.has(token.scope)
    )
      token = token.scope.owner;
    if (token.state !== 'gone') cancelToken(step, token, ended);
  }
}

/** Finds the scope for a new token: the innermost open sub-process around its element, unless the instruction names one. */
function scopeFor(step: Step, process: LiveScope, { elementId, tokenId }: Modification): LiveScope {
  if (tokenId === 0) return process;
  const { nodes, flows } = process.graph.process;
  const insides = [...step.scopes.values()].filter(
    (scope) => scope.kind === undefined && processOf(scope) === process,
  );
  const named = tokenId === null ? null : tokenIn(step, process, tokenId);
  const target = nodes.get(flows.get(elementId)?.targetId ?? elementId);
  for (
    let around = nodes.get(target?.parentId ?? '');
    around !== undefined;
    around = nodes.get(around.parentId)
  ) {
    const { id } = around;
    // An activity with local variables runs in a frame, under a second token.
    const isNamed = ({ owner }: LiveScope): boolean =>
      owner === named || (owner !== null && isRun(owner) && owner.scope.owner === named);
    const [only, other] = insides.filter(
      (scope) => scope.elementId === id && (named === null || isNamed(scope)),
    );
    if (other !== undefined)
      refuse(`${id} is open several times: name the one in which ${elementId} is to begin`);
    if (only !== undefined) return only;
  }
  return named === null ? process : refuse(`${JSON.stringify(elementId)} is not inside ${named.elementId}`);
}

function tokenIn(step: Step, process: LiveScope, tokenId: number): LiveToken {
  const token = step.tokens.get(tokenId);
  if (token !== undefined && processOf(token.scope) === process) return token;
  throw new ElementFailure('SUTRA.CORE.MOVE_TOKEN_MISSING', `the instance has no token ${tokenId}`);
}

function processOf(scope: LiveScope): LiveScope {
  return scope.kind === 'called' || scope.parent === null ? scope : processOf(scope.parent);
}
