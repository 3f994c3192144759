/**
 * Lets the messages of one partition take effect in their order, and still share commits. They go in rounds. A round is
 * one `PlaceInSequence` id: the engine takes its messages from the first on, up to one that it cannot take.
 *
 * P1 A round begins with the oldest message and has no gap. It begins when the last one is over.
 * P2 A message keeps its turn until it leaves or passes. So the first one holds up the others while it is tried again.
 * P3 A round is at most twice as long as what the last one got through, which bounds the attempts in vain.
 */
import { newId } from '../../base/new-id.ts';
import type { PlaceInSequence } from '../../engine/ports/transport.ts';

export interface PlaceInPartition {
  /** Resolves in the message's round, and at once while it has its turn. */
  turn(): Promise<PlaceInSequence>;
  /** It was not taken, and will ask for another turn. */
  pass(): void;
  /** It may be called again. */
  leave(): void;
}

interface Member {
  /** It is null until the message has asked for a turn. */
  begin: ((sequence: PlaceInSequence) => void) | null;
  turn: Promise<PlaceInSequence> | null;
}

export class PartitionOrder {
  /** Oldest first. */
  readonly #members = new Set<Member>();
  readonly #round = new Set<Member>();
  #maxLength = Infinity;
  #leftCount = 0;
  #isScheduled = false;

  join(): PlaceInPartition {
    const member: Member = { begin: null, turn: null };
    this.#members.add(member);
    return {
      turn: () => {
        this.#schedule();
        return (member.turn ??= new Promise((begin) => (member.begin = begin)));
      },
      pass: () => {
        member.turn = member.begin = null;
        this.#maxLength = 0;
        this.#round.delete(member);
        this.#schedule();
      },
      leave: () => {
        this.#members.delete(member);
        if (this.#round.delete(member)) this.#leftCount += 1;
        this.#schedule();
      },
    };
  }

  /** A moment later, so that the round has all messages for which one commit has made room. */
  #schedule(): void {
    if (this.#isScheduled || this.#round.size > 0) return;
    this.#isScheduled = true;
    setImmediate(() => {
      this.#isScheduled = false;
      this.#beginRound();
    });
  }

  #beginRound(): void {
    this.#maxLength = Math.max(1, this.#maxLength, 2 * this.#leftCount);
    this.#leftCount = 0;
    const id = newId();
    for (const member of this.#members) {
      if (member.begin === null || this.#round.size >= this.#maxLength) return;
      member.begin({ id, index: this.#round.size });
      this.#round.add(member);
    }
  }
}
