/**
 * The order of work in a depth-first process. The agenda is a stack, so a branch runs to its next wait before another begins.
 *
 * G1 A token that waits for inline work (code that the model expects to run on the engine's thread, and a worker runs here) stays on the stack.
 *    Nothing below it runs, and the snapshot keeps the stack meanwhile.
 * G2 A token has at most one item. The token is `waiting` until that item is taken, so anything may still interrupt it.
 * G3 Until a stimulus has led to the first new element, the items that it causes run in the order in which they were added.
 * G4 A result or message that arrives during inline work goes to the bottom, together with its variables. Otherwise it would
 *    change what that work has read. Timers and an operator's repairs go to the top, so that stuck work cannot block them.
 * G5 Such an input is never lost. If its element is interrupted first, `depth-first/postponed.ts` applies it.
 */
import type { AgendaItem } from './snapshot.ts';

function hasInput({ action, variables }: AgendaItem): boolean {
  return action === 'signal' || variables !== undefined;
}

export class Agenda {
  /** The next item is the last. Items that `#current` no longer lists are skipped. */
  #stack: AgendaItem[];
  readonly #current = new Map<number, AgendaItem>();
  #added: AgendaItem[] = [];
  #urgent: AgendaItem[] = [];
  #isPostponing = false;
  /** Whether a worker has finished inline code in this turn, so that the branch which held the others back continues. */
  #hasResumed = false;
  /** Whether the stimulus has led to a new element yet. Until then items run in the order added, afterwards newest first (G3). */
  isUnderWay = false;
  /** These items hold an input that an earlier turn has accepted and not yet applied, oldest first. */
  readonly postponed: Set<AgendaItem>;

  constructor(stored: readonly AgendaItem[] = []) {
    this.#stack = [...stored];
    for (const item of stored) this.#current.set(item.id, item);
    this.postponed = new Set(stored.filter(hasInput).reverse());
  }

  itemOf(id: number): AgendaItem | undefined {
    return this.#current.get(id);
  }

  add(item: AgendaItem): void {
    this.#current.set(item.id, item);
    this.#added.push(item);
  }

  /** Urgent items run in the order in which they were added, and before anything else that the same element causes. */
  addUrgent(item: AgendaItem): void {
    this.#current.set(item.id, item);
    this.#urgent.push(item);
  }

  addLast(item: AgendaItem): void {
    this.#current.set(item.id, item);
    this.#stack.unshift(item);
  }

  remove(id: number): void {
    this.#current.delete(id);
  }

  /** Unblocks the agenda if it was waiting for a worker to run this token's inline code. */
  release(tokenId: number): void {
    if (this.#current.get(tokenId)?.action !== 'holding') return;
    this.remove(tokenId);
    this.#hasResumed = true;
    this.isUnderWay = true;
  }

  /** Sends this stimulus's items to the bottom of the stack if a worker's inline code blocks the agenda (G4). Returns whether it does. */
  postpone(): boolean {
    this.#isPostponing = !this.#hasResumed && this.#top()?.action === 'holding';
    return this.#isPostponing;
  }

  /** Removes and returns the next item. Returns undefined if there is none, or while the agenda waits for a worker's inline code. */
  take(): AgendaItem | undefined {
    this.#settle();
    const item = this.#top();
    if (item === undefined || item.action === 'holding') return undefined;
    this.#stack.pop();
    this.remove(item.id);
    return item;
  }

  stored(): readonly AgendaItem[] {
    this.#settle();
    return this.#stack.filter((item) => this.#isCurrent(item));
  }

  #top(): AgendaItem | undefined {
    for (let item = this.#stack.at(-1); item !== undefined; item = this.#stack.at(-1)) {
      if (this.#isCurrent(item)) return item;
      this.#stack.pop();
    }
    return undefined;
  }

  /** Whether the item has not been replaced or removed. Signal items always count, because one wait may have several pending. */
  #isCurrent(item: AgendaItem): boolean {
    return item.action === 'signal' || this.#current.get(item.id) === item;
  }

  #settle(): void {
    const items = (this.isUnderWay ? this.#added : this.#added.reverse()).concat(this.#urgent.reverse());
    if (this.#isPostponing) this.#stack = items.concat(this.#stack);
    else for (const item of items) this.#stack.push(item);
    this.#added = [];
    this.#urgent = [];
    this.#isPostponing = false;
  }
}
