/**
 * Decides which event an instance takes next. The waits of other engines' models have no part in this.
 *
 * O1 Of all that the instance can take now, it takes the oldest: a message by its acceptance, a timer by its due time. A message
 *    wins a tie.
 * O2 While an exclusive handler runs, its block takes no other message or timer. The events of outer blocks still occur.
 * O3 A failed instance takes only its deadlines, and a paused one takes nothing.
 */
import { firstOf, matchingWaits } from '../data/correlation.ts';
import { isExclusiveRun } from '../semantics/replies.ts';
import { deadlinesOf } from '../state/deadlines.ts';
import type { LiveScope } from '../state/live-state.ts';
import type { Failure, Wait, WaitOf } from '../state/snapshot.ts';
import type { Step } from '../state/step.ts';
import { isOlder, type MessageQueue } from './mailbox.ts';

export class Order {
  readonly #step: Step;
  /** This maps the scope of each busy block to the scope of its running handler. */
  readonly #runs = new Map<LiveScope, LiveScope>();
  /** Only these waits can take their events, or all if it is null. */
  readonly #running: ReadonlySet<Wait> | null;

  constructor(step: Step, failure: Failure | null) {
    this.#step = step;
    for (const scope of step.scopes.values())
      if (scope.parent !== null && isExclusiveRun(scope)) this.#runs.set(scope.parent, scope);
    if (step.pause !== undefined) this.#running = new Set();
    else this.#running = failure === null ? null : (deadlinesOf(step, failure) ?? new Set());
  }

  canTake(wait: Wait): boolean {
    return this.#running?.has(wait) !== false && !this.isBlocked(wait);
  }

  /** Whether the wait belongs to a block whose handler is running (O2). */
  isBlocked(wait: Wait): boolean {
    if (this.#runs.size === 0) return false;
    const holder = this.#step.holderOf(wait);
    if (!('tokens' in holder) && [...(holder.childScopes ?? [])].some((block) => this.#runs.has(block)))
      return true;
    let inner: LiveScope | null = null;
    for (let scope: LiveScope | null = this.#step.scopeOf(wait); scope !== null; scope = scope.parent) {
      if (this.#runs.has(scope) && this.#runs.get(scope) !== inner) return true;
      inner = scope;
    }
    return false;
  }

  /** Returns the open wait that the messages would go to, whether or not it can take them now. */
  waitFor(queue: MessageQueue): WaitOf<'message'> | undefined {
    const { waitIdsBelow = Infinity } = queue;
    const waits = matchingWaits(this.#step, queue)
      .filter((each) => each.kind === 'message')
      .filter(({ id }) => id < waitIdsBelow);
    const wait = firstOf(this.#step, waits);
    return wait !== undefined && isOrdered(this.#step, wait) ? wait : undefined;
  }

  /** Returns the queue with the oldest message that the instance can take. */
  firstQueue(): MessageQueue | undefined {
    const queues = this.#step.queues.toSorted((one, other) => (isOlder(one.head, other.head) ? -1 : 1));
    return queues.find((queue) => {
      const wait = this.waitFor(queue);
      return wait !== undefined && this.canTake(wait);
    });
  }

  /** Returns the earliest timer that the instance can take, although it may not be due. */
  firstTimer(): WaitOf<'timer'> | undefined {
    let first: WaitOf<'timer'> | undefined;
    for (const wait of this.#step.waits.values()) {
      if (wait.kind !== 'timer' || (first !== undefined && first.dueAtMs <= wait.dueAtMs)) continue;
      if (isOrdered(this.#step, wait) && this.canTake(wait)) first = wait;
    }
    return first;
  }
}

/** The outcomes of calls have their own rules, and so do their timeouts. */
export function isOrdered(step: Step, wait: Wait): boolean {
  const isEvent = wait.kind === 'message' || (wait.kind === 'timer' && wait.purpose === 'event');
  return isEvent && !step.scopeOf(wait).graph.rules.isOfOtherEngine;
}
