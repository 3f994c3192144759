/**
 * Lets the messages of one partition take effect in their order and still share commits. Messages are submitted in rounds, each
 * with one `PlaceInSequence` id. The engine takes a round's messages in order until it meets one that it cannot take.
 *
 * - A round begins with the oldest message and has no gap. It begins when the previous round is over.
 * - A message keeps its turn until it leaves or passes, so the first message holds up the others while it is retried.
 * - A round has at most twice as many messages as the previous round completed, which bounds the wasted attempts.
 */
import { newId } from '../../base/new-id.ts';
import type { PlaceInSequence } from '../../engine/ports/transport.ts';

export interface PlaceInPartition {
  /** Resolves in the message's round, and at once while it has its turn. */
  turn(): Promise<PlaceInSequence>;
  /** Ends the turn of a message that the engine did not take. The message will ask for another turn. */
  pass(): void;
  /** Removes the message from the partition's order. Repeated calls are harmless. */
  leave(): void;
}

interface Member {
  /** Starts the message's turn. It is null until the message has asked for a turn. */
  begin: ((sequence: PlaceInSequence) => void) | null;
  turn: Promise<PlaceInSequence> | null;
}

export class PartitionOrder {
  /** The members are in order of arrival. */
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

  /** Starts the next round a moment later, so that it includes all messages for which one commit has made room. */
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
