/**
 * Triggers conditional events when their condition becomes true. BPMN 2.0.2 §10.5.5, conditional.
 *
 * Conditions are evaluated when no token can move, and only if a variable was written or the wait is new.
 */
import { redactSecrets } from '../../../base/redact-secrets.ts';
import { holdsYet, siteOf } from '../data/evaluate.ts';
import { staysOpen } from '../semantics/event-waits.ts';
import { conditionOccurs } from '../semantics/occurrences.ts';
import { ElementFailure } from '../state/element-failure.ts';
import type { LiveScope } from '../state/live-state.ts';
import type { WaitOf } from '../state/snapshot.ts';
import type { Step } from '../state/step.ts';

export class ConditionWatch {
  readonly #step: Step;
  #writeCount: number;
  #isFresh: boolean;
  /** The conditions of waits with this id or a higher one have not been evaluated yet. */
  #firstUnseenId: number;

  /** @param isFresh whether to evaluate all conditions, even if no variable has changed */
  constructor(step: Step, isFresh: boolean) {
    this.#step = step;
    this.#isFresh = isFresh;
    this.#writeCount = isFresh ? -1 : 0;
    this.#firstUnseenId = step.before.nextSequence;
  }

  /**
   * Lets all events occur whose condition has become true.
   * @returns whether one did
   */
  fire(): boolean {
    const step = this.#step;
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

  /** Whether a condition needs evaluating. `condition-changes.ts` does that for its processes, except after a repair or for a placed token. */
  #isDue(wait: WaitOf<'condition'>, hasWrites: boolean, isNew: boolean): boolean {
    if (!this.#step.scopeOf(wait).graph.rules.checksConditionsAtEachChange) return hasWrites || isNew;
    return this.#isFresh || (isNew && this.#step.placement !== null);
  }

  #evaluate(wait: WaitOf<'condition'>): boolean {
    const step = this.#step;
    const isTrue = conditionHolds(step, wait) ?? wait.wasTrue;
    if (!isTrue || wait.wasTrue) {
      if (isTrue !== wait.wasTrue) step.replaceWait({ ...wait, wasTrue: isTrue });
      return false;
    }
    meetCondition(step, wait);
    return true;
  }
}

export function meetCondition(step: Step, wait: WaitOf<'condition'>): void {
  step.history('conditionMet', wait.elementId);
  const { graph } = step.scopeOf(wait);
  if (staysOpen(graph.node(wait.elementId))) step.replaceWait({ ...wait, wasTrue: true });
  conditionOccurs(step, wait);
}

/**
 * A condition that cannot be evaluated gives null and fails the instance. It is evaluated again when that is retried.
 * @param scope the scope whose variables it reads, if that is not the one in which it waits
 */
export function conditionHolds(step: Step, wait: WaitOf<'condition'>, scope?: LiveScope): boolean | null {
  const { elementId } = wait;
  const holder = scope ?? step.holderOf(wait);
  const site = 'tokens' in holder ? siteOf(holder, elementId) : holder;
  const node = site.scope.graph.node(elementId);
  const trigger = 'triggers' in node ? node.triggers[wait.trigger ?? 0] : undefined;
  if (trigger?.kind !== 'conditional') return false;
  try {
    return holdsYet(step, site, trigger.condition, elementId);
  } catch (error) {
    if (!(error instanceof ElementFailure)) throw error;
    const { code, message } = error;
    step.history('failed', elementId, { code });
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
