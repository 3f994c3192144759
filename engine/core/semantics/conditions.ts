/**
 * Conditional events: they occur when their condition becomes true. BPMN 2.0.2 §10.5.5, conditional.
 *
 * Looked at when no token can move by itself, and only when a variable was written or a wait began since.
 */
import { redactSecrets } from '../../../base/redact-secrets.ts';
import { holds, siteOf } from '../data/evaluate.ts';
import { ElementFailure } from '../state/element-failure.ts';
import type { WaitOf } from '../state/snapshot.ts';
import type { Step } from '../state/step.ts';
import { staysOpen } from './event-waits.ts';
import { conditionOccurs } from './occurrences.ts';

export class ConditionWatch {
  readonly #step: Step;
  #writeCount: number;
  /** Waits from here on have never been looked at. */
  #firstUnseenId: number;

  /** @param isFresh look at all conditions, whatever has changed */
  constructor(step: Step, isFresh: boolean) {
    this.#step = step;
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
      if (wait.kind === 'condition' && (hasWrites || wait.id >= firstUnseenId)) waits.push(wait);
    }
    this.#writeCount = count;
    this.#firstUnseenId = step.nextSequence;
    let hasFired = false;
    for (const wait of waits) if (step.waits.has(wait.id) && this.#look(wait)) hasFired = true;
    return hasFired;
  }

  #look(wait: WaitOf<'condition'>): boolean {
    const step = this.#step;
    const isTrue = this.#evaluate(wait);
    if (!isTrue || wait.wasTrue) {
      if (isTrue !== wait.wasTrue) step.replaceWait({ ...wait, wasTrue: isTrue });
      return false;
    }
    step.history('conditionMet', wait.elementId);
    const { graph } = step.scopeOf(wait);
    if (staysOpen(graph.node(wait.elementId))) step.replaceWait({ ...wait, wasTrue: true });
    conditionOccurs(step, wait);
    return true;
  }

  /** A condition that cannot be evaluated fails the instance; it is looked at again when that is retried. */
  #evaluate(wait: WaitOf<'condition'>): boolean {
    const step = this.#step;
    const holder = step.holderOf(wait);
    const site = 'tokens' in holder ? siteOf(holder, wait.elementId) : holder;
    const node = site.scope.graph.node(wait.elementId);
    const trigger = 'triggers' in node ? node.triggers[wait.trigger ?? 0] : undefined;
    if (trigger?.kind !== 'conditional') return false;
    try {
      return holds(step, site, trigger.condition, wait.elementId);
    } catch (error) {
      if (!(error instanceof ElementFailure)) throw error;
      const { code, message } = error;
      step.history('failed', wait.elementId, { code });
      step.failures.push({
        code,
        message: redactSecrets(message),
        elementId: wait.elementId,
        tokenId: null,
        atMs: step.context.nowMs,
      });
      return wait.wasTrue;
    }
  }
}
