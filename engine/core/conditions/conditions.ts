/**
 * Triggers conditional events when their condition becomes true. BPMN 2.0.2 §10.5.5, conditional.
 *
 * Conditions are evaluated when no token can move, and only if a variable was written or the wait is new. Under
 * `checksConditionsAtEachUpdate` they are evaluated after each flow node, and an event occurs each time that its condition holds.
 */
import { redactSecrets } from '../../../base/redact-secrets.ts';
import type { ChangeFilter } from '../../../definitions/model/element-marks.ts';
import { staysOpen } from '../../../definitions/model/paths.ts';
import { holdsYet, siteOf } from '../data/evaluate.ts';
import { processScopeOf } from '../data/scope-variables.ts';
import { siteOfEvent } from '../semantics/event-waits.ts';
import { conditionOccurs } from '../semantics/occurrences.ts';
import { ElementFailure } from '../state/element-failure.ts';
import { isWithin, type LiveScope, type VariableChange } from '../state/live-state.ts';
import type { WaitOf } from '../state/snapshot.ts';
import type { Step } from '../state/step.ts';

export class ConditionWatch {
  readonly #step: Step;
  #writeCount: number;
  #isFresh: boolean;
  /** The conditions of waits with this id or a higher one have not been evaluated yet. */
  #firstUnseenId: number;
  /** The same for `fireUpdated`. */
  #firstNewId: number;

  /** @param isFresh whether to evaluate all conditions, even if no variable has changed */
  constructor(step: Step, isFresh: boolean) {
    this.#step = step;
    this.#isFresh = isFresh;
    this.#writeCount = isFresh ? -1 : 0;
    this.#firstUnseenId = step.before.nextSequence;
    this.#firstNewId = step.before.nextSequence;
  }

  /**
   * Lets all events occur whose condition has become true.
   * @returns whether one did
   */
  fire(): boolean {
    const step = this.#step;
    if (step.root.writes.updates !== null && this.fireUpdated()) return true;
    const { count } = step.root.writes;
    const hasWrites = count !== this.#writeCount;
    const firstUnseenId = this.#firstUnseenId;
    const waits: WaitOf<'condition'>[] = [];
    for (const wait of step.waits.values()) {
      if (wait.kind === 'condition' && this.#isDue(wait, hasWrites, wait.id >= firstUnseenId))
        waits.push(wait);
    }
    this.#writeCount = count;
    this.#isFresh = false;
    this.#firstUnseenId = step.nextSequence;
    let hasFired = false;
    for (const wait of waits) if (step.waits.has(wait.id) && this.#evaluate(wait)) hasFired = true;
    return hasFired;
  }

  /**
   * Evaluates, outer scopes first, each condition that is new or reads an updated variable. Each is evaluated once for all updates.
   * @returns whether an event occurred
   */
  fireUpdated(): boolean {
    const step = this.#step;
    const updates = step.root.writes.updates ?? [];
    step.root.writes.updates = null;
    const firstNewId = this.#firstNewId;
    this.#firstNewId = step.nextSequence;
    let hasFired = false;
    for (const wait of conditionWaitsOf(step)) {
      if (!step.waits.has(wait.id) || !step.scopeOf(wait).graph.rules.checksConditionsAtEachUpdate) continue;
      const { scope } = siteOfEvent(step.holderOf(wait), wait.elementId);
      const filter = scope.graph.marks.conditions.get(wait.elementId);
      const isUpdated = updates.some((update) => concerns(update, filter, scope));
      if ((isUpdated || wait.id >= firstNewId) && this.#evaluate(wait, isUpdated)) hasFired = true;
    }
    return hasFired;
  }

  /** Whether a condition needs evaluating. The rules that do so as tokens move leave only repairs and placed tokens. */
  #isDue(wait: WaitOf<'condition'>, hasWrites: boolean, isNew: boolean): boolean {
    const { rules } = this.#step.scopeOf(wait).graph;
    if (rules.checksConditionsAtEachUpdate) return this.#isFresh;
    if (!rules.checksConditionsAtEachChange) return hasWrites || isNew;
    return this.#isFresh || (isNew && this.#step.placement !== null);
  }

  /** @param occursAgain whether the event also occurs if its condition was true before */
  #evaluate(wait: WaitOf<'condition'>, occursAgain = false): boolean {
    const step = this.#step;
    const isTrue = conditionHolds(step, wait) ?? wait.wasTrue;
    if (!isTrue || (wait.wasTrue && !occursAgain)) {
      if (isTrue !== wait.wasTrue) step.replaceWait({ ...wait, wasTrue: isTrue });
      return false;
    }
    meetCondition(step, wait);
    return true;
  }
}

/** Lists the waits of conditional events, those of outer scopes first. */
export function conditionWaitsOf(step: Step): readonly WaitOf<'condition'>[] {
  step.budget.spend(step.waits.size);
  return [...step.waits.values()]
    .filter((wait) => wait.kind === 'condition')
    .sort((one, other) => depthOf(step, one) - depthOf(step, other));
}

function depthOf(step: Step, wait: WaitOf<'condition'>): number {
  let depth = wait.tokenId === null ? 0 : 1;
  for (let scope = step.scopeOf(wait).parent; scope !== null; scope = scope.parent) depth += 1;
  return depth;
}

/** Whether a change passes a conditional event's filter, and can be seen from the scope in which that event reads. */
export function concerns(change: VariableChange, filter: ChangeFilter | undefined, from: LiveScope): boolean {
  const { scope, name, kind } = change;
  const passes = (filter?.names?.includes(name) ?? true) && (filter?.kinds?.includes(kind) ?? true);
  return passes && isWithin(from, scope) && processScopeOf(from) === processScopeOf(scope);
}

export function meetCondition(step: Step, wait: WaitOf<'condition'>): void {
  step.historyOf(step.scopeOf(wait), 'conditionMet', wait.elementId);
  const { graph } = step.scopeOf(wait);
  if (staysOpen(graph.node(wait.elementId))) step.replaceWait({ ...wait, wasTrue: true });
  conditionOccurs(step, wait);
}

/**
 * A condition that cannot be evaluated gives null and fails the instance. It is evaluated again when that is retried. Under
 * `checksConditionsAtEachUpdate` it is false instead, unless the turn has reached its limit.
 * @param scope the scope whose variables it reads, if that is not the one in which it waits
 */
export function conditionHolds(step: Step, wait: WaitOf<'condition'>, scope?: LiveScope): boolean | null {
  const { elementId } = wait;
  const site = scope === undefined ? siteOfEvent(step.holderOf(wait), elementId) : siteOf(scope, elementId);
  const node = site.scope.graph.node(elementId);
  const trigger = 'triggers' in node ? node.triggers[wait.trigger ?? 0] : undefined;
  if (trigger?.kind !== 'conditional') return false;
  try {
    return holdsYet(step, site, trigger.condition, elementId);
  } catch (error) {
    if (!(error instanceof ElementFailure)) throw error;
    const { code, message } = error;
    if (site.scope.graph.rules.checksConditionsAtEachUpdate && code !== 'SUTRA.CORE.COST_LIMIT') return false;
    step.historyOf(site.scope, 'failed', elementId, { code });
    step.failures.push({
      code,
      message: redactSecrets(message),
      elementId,
      tokenId: null,
      atMs: step.context.nowMs,
    });
    return null;
  }
}
