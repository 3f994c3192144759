/**
 * Holds the turns that wait for a batch, and selects those of the next batch.
 *
 * A *continuing* turn advances work that was accepted earlier: a completion, a due timer or an operator's command. A *new*
 * turn is a message from outside. Under overload, treating both alike would only pile up unfinished work, because
 * completions would wait behind an unlimited number of messages.
 *
 * W1 A batch takes continuing turns first. A quarter of its places is reserved for waiting new turns, unless the caller
 *    allows fewer (`Pacing`).
 * W2 While there are continuing turns, a batch takes at most as many new turns as continuing ones, or `minNew` if that is
 *    more. A large batch of new turns would delay completions and add to the backlog.
 * W3 Turns with the same key are taken in their order of arrival, whatever their kind. A key is in one batch at a time.
 * W4 The cost of a turn does not depend on how many are waiting. A turn whose key is in another batch is set aside once,
 *    in its lane, and returns with that lane.
 *
 * A *lane* holds the waiting turns of one key. A turn that was skipped is *aside*. If a lane's first turn is aside and its
 * key is in no batch, the lane is in the `freed` list of that turn's kind. A turn that is not aside is in `arrived`.
 */

import { DrainRate } from './drain-rate.ts';

export interface WaitingTurn {
  readonly shardKey: string;
  readonly isContinuing: boolean;
}

export interface Batch<Turn> {
  /** The turns must be applied in this order. */
  readonly turns: Turn[];
  /** `WaitingTurns` frees these lanes when the batch is released. */
  readonly lanes: Set<Lane<Turn>>;
}

/** New turns that a batch may have beside any number of continuing ones. A guess: an eighth of the largest batch. */
const minNew = 32;

/**
 * Continuing turns count as present for this long after the last was taken, which covers a worker's time from one completion to
 * its next. With a shorter time, new turns would fill a batch whenever all workers are between calls.
 */
const continuedMs = 250;

interface Entry<Turn> {
  readonly turn: Turn;
  readonly lane: Lane<Turn>;
  readonly since: number;
  isAside: boolean;
}

interface Lane<Turn> {
  readonly key: string;
  readonly waiting: Line<Entry<Turn>>;
  /** The batch that currently holds the lane's key. */
  batch: Batch<Turn> | null;
}

/** These lines hold the turns of one kind. The turns of `freed` came before all turns of `arrived`. */
interface Lines<Turn> {
  readonly arrived: Line<Entry<Turn>>;
  readonly freed: Line<Lane<Turn>>;
  count: number;
}

class Line<Item> {
  #first: Link<Item> | null = null;
  #last: Link<Item> | null = null;

  get first(): Item | null {
    return this.#first === null ? null : this.#first.item;
  }

  push(item: Item): void {
    const link = { item, next: null };
    if (this.#last === null) this.#first = link;
    else this.#last.next = link;
    this.#last = link;
  }

  shift(): Item | null {
    const link = this.#first;
    if (link === null) return null;
    this.#first = link.next;
    if (link.next === null) this.#last = null;
    // A link in the heap's old generation would keep all later turns alive until the next full garbage collection.
    link.next = null;
    return link.item;
  }
}

interface Link<Item> {
  readonly item: Item;
  next: Link<Item> | null;
}

export class WaitingTurns<Turn extends WaitingTurn> {
  readonly #lanes = new Map<string, Lane<Turn>>();
  readonly #continuing: Lines<Turn> = { arrived: new Line(), freed: new Line(), count: 0 };
  readonly #new: Lines<Turn> = { arrived: new Line(), freed: new Line(), count: 0 };
  readonly #newRate = new DrainRate();
  #continuedAt = -Infinity;

  get count(): number {
    return this.#continuing.count + this.#new.count;
  }

  get newCount(): number {
    return this.#new.count;
  }

  /**
   * Returns how long the oldest new turn has waited, or 0 if none waits. A turn that waits for its key is not counted, because a
   * single busy instance is no overload.
   */
  newWaitMs(nowMs: number): number {
    const first = this.#new.arrived.first;
    return first === null ? 0 : nowMs - first.since;
  }

  /** Estimates how long a new turn would wait if it came now, from the queue's length and its drain rate. */
  nextNewWaitMs(nowMs: number): number {
    return Math.max(this.newWaitMs(nowMs), this.#newRate.waitMs(this.#new.count));
  }

  push(turn: Turn, nowMs: number): void {
    const key = turn.shardKey;
    let lane = this.#lanes.get(key);
    if (lane === undefined) {
      lane = { key, waiting: new Line(), batch: null };
      this.#lanes.set(key, lane);
    }
    const entry = { turn, lane, since: nowMs, isAside: false };
    const lines = this.#linesOf(entry);
    lane.waiting.push(entry);
    lines.arrived.push(entry);
    lines.count += 1;
  }

  /** Takes up to `max` turns whose keys are in no other batch, at most `maxNew` of them new. It holds the keys until `release`. */
  take(max: number, nowMs: number, maxNew = Infinity): Batch<Turn> {
    const batch: Batch<Turn> = { turns: [], lanes: new Set() };
    const isContinued = this.#continuing.count > 0 || nowMs - this.#continuedAt < continuedMs;
    const newBefore = this.#new.count;
    this.#pick(this.#continuing, batch, max - Math.min(newBefore, maxNew, Math.ceil(max / 4)));
    const continuing = batch.turns.length;
    const newRoom = Math.min(maxNew, isContinued ? Math.max(minNew, continuing) : max);
    this.#pick(this.#new, batch, Math.min(max, continuing + newRoom));
    this.#newRate.left(newBefore - this.#new.count, this.#new.count > 0, nowMs);
    // Continuing turns fill the places that no new turn could take.
    const before = batch.turns.length;
    this.#pick(this.#continuing, batch, max);
    if (continuing > 0 || batch.turns.length > before) this.#continuedAt = nowMs;
    return batch;
  }

  /** The batch is over: its keys may be taken again. */
  release({ lanes }: Batch<Turn>): void {
    for (const lane of lanes) {
      lane.batch = null;
      const { first } = lane.waiting;
      if (first === null) this.#lanes.delete(lane.key);
      else if (first.isAside) this.#linesOf(first).freed.push(lane);
    }
  }

  #linesOf({ turn }: Entry<Turn>): Lines<Turn> {
    return turn.isContinuing ? this.#continuing : this.#new;
  }

  /** Adds turns of one kind until the batch has `max` turns. */
  #pick({ arrived, freed }: Lines<Turn>, batch: Batch<Turn>, max: number): void {
    while (batch.turns.length < max) {
      const lane = freed.shift();
      if (lane !== null) {
        this.#takeAside(lane, batch, max);
        continue;
      }
      const entry = arrived.shift();
      if (entry === null) return;
      const { lane: own } = entry;
      if (own.waiting.first === entry && (own.batch ?? batch) === batch) this.#takeFirst(own, batch);
      else entry.isAside = true;
    }
  }

  /** Takes the skipped turns of one kind from the lane's head. They came before all other waiting turns, and share one batch. */
  #takeAside(lane: Lane<Turn>, batch: Batch<Turn>, max: number): void {
    const isContinuing = lane.waiting.first?.turn.isContinuing;
    for (;;) {
      const { first } = lane.waiting;
      if (first === null || !first.isAside || first.turn.isContinuing !== isContinuing) return;
      if (batch.turns.length >= max) return;
      this.#takeFirst(lane, batch);
    }
  }

  #takeFirst(lane: Lane<Turn>, batch: Batch<Turn>): void {
    const entry = lane.waiting.shift();
    if (entry === null) return;
    this.#linesOf(entry).count -= 1;
    batch.turns.push(entry.turn);
    batch.lanes.add(lane);
    lane.batch = batch;
  }
}
