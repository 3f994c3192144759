/**
 * Lets a stream work over a slow line. A WebSocket shows only whole frames, so a large body goes as `part` frames, each of which the
 * worker confirms. Both sides then see that the transfer moves, and the engine knows which tasks are still on their way.
 *
 * P1 A task counts as travelling until the worker confirms the last part before the task's own frame.
 * P2 The engine extends the lock and the timeout of a travelling task while confirmations come, because the worker cannot.
 * P3 Confirmations may be lost with the stream, so only a frame that was never written proves that no handler has seen its tasks.
 *    That frame, and all after it, are therefore held back until at most one part before it is unconfirmed. This may cost a round
 *    trip, so it is left out while the line has proved quick.
 */
import { clearInterval, setInterval } from 'node:timers';
import type { LockedTask } from '../../../../channels/pull/dispatch/claim-plan.ts';

/** A part takes 10 s at 52 kbit/s. Smaller parts would cost fast lines more frames. */
const PART_BYTES = 65_536;
/** A transfer has stalled if no part is confirmed for this long. The SDKs wait as long for the next part. */
const STALL_MS = 15_000;
/** A worker first extends a lock a third of its duration after the task has arrived, so the engine leaves it more than that. */
const EXTENSIONS_PER_LOCK = 4;
const MIN_INTERVAL_MS = 100;
/** The worker hears that its own frames arrive once this many bytes have come, at most once a second. */
const RECEIVING_BYTES = 16_384;
const RECEIVING_INTERVAL_MS = 1_000;
/** A line counts as quick if its last tasks have travelled for less than this. The time is a guess. */
const QUICK_MS = 500;

type Head = Readonly<Record<string, unknown>>;
type Body = string | Uint8Array;
type Write = (head: Head, body?: Body) => void;

interface HeldFrame {
  readonly head: Head;
  readonly body: Body | undefined;
  readonly tasks: readonly LockedTask[];
  /** The frame waits until this part is confirmed. */
  readonly awaitedPart: number;
}

interface Travelling {
  readonly afterPart: number;
  readonly since: number;
  readonly tasks: readonly LockedTask[];
  readonly timer: NodeJS.Timeout;
}

export class StreamParts {
  readonly #write: Write;
  readonly #extend: (task: LockedTask) => Promise<unknown>;
  readonly #travelling: Travelling[] = [];
  readonly #held: HeldFrame[] = [];
  #heldBytes = 0;
  #isQuick = false;
  #sentId = 0;
  #confirmedId = 0;
  #movedAt = 0;
  #bytesSincePart = 0;
  #receivedBytes = 0;
  #reportedAt = performance.now();

  constructor(write: Write, extend: (task: LockedTask) => Promise<unknown>) {
    this.#write = write;
    this.#extend = extend;
  }

  get heldBytes(): number {
    return this.#heldBytes;
  }

  /** @param tasks the tasks that the worker gets with this frame */
  send(head: Head, body: Body | undefined, tasks: readonly LockedTask[]): void {
    this.#writeInTurn(head, body === undefined ? body : this.#sendBeginning(body), tasks);
    if (tasks.length > 0 && this.#confirmedId < this.#sentId) this.#keepLocks(tasks);
  }

  #writeInTurn(head: Head, body: Body | undefined, tasks: readonly LockedTask[]): void {
    const awaitedPart = tasks.length === 0 || this.#isQuick ? 0 : this.#sentId - 1;
    if (this.#held.length === 0 && awaitedPart <= this.#confirmedId) this.#write(head, body);
    else {
      this.#held.push({ head, body, tasks, awaitedPart });
      this.#heldBytes += body?.length ?? 0;
    }
  }

  /** Writes the held frames that wait for no part after this one, or else all of them. */
  flush(confirmedId = Infinity): void {
    const end = this.#held.findIndex(({ awaitedPart }) => awaitedPart > confirmedId);
    for (const { head, body } of this.#held.splice(0, end < 0 ? Infinity : end)) {
      this.#heldBytes -= body?.length ?? 0;
      this.#write(head, body);
    }
  }

  /** Drops the held frames of a stream that has closed, and returns their tasks (P3). */
  dropUnwritten(): readonly LockedTask[] {
    return this.#held.splice(0).flatMap(({ tasks }) => tasks);
  }

  /** Sends the beginning of a body as parts, and returns the rest for its own frame. Between small bodies a part is empty. */
  #sendBeginning(body: Body): Body {
    if (this.#bytesSincePart + body.length <= PART_BYTES) {
      this.#bytesSincePart += body.length;
      return body;
    }
    let rest = typeof body === 'string' ? Buffer.from(body) : body;
    if (this.#confirmedId === this.#sentId) this.#movedAt = performance.now();
    do {
      const end = rest.length > PART_BYTES ? startOfCharacter(rest, PART_BYTES) : 0;
      this.#sentId += 1;
      this.#writeInTurn({ type: 'part', id: this.#sentId }, rest.subarray(0, end), []);
      rest = rest.subarray(end);
    } while (rest.length > PART_BYTES);
    this.#bytesSincePart = rest.length;
    return rest;
  }

  #keepLocks(tasks: readonly LockedTask[]): void {
    const intervalMs = Math.min(STALL_MS, ...tasks.map(({ lockMs }) => lockMs / EXTENSIONS_PER_LOCK));
    let isExtending = false;
    const extend = (): void => {
      if (isExtending || performance.now() - this.#movedAt > STALL_MS) return;
      isExtending = true;
      // If a lock has ended, the worker gets a `cancel` as usual.
      void Promise.allSettled(tasks.map(this.#extend)).then(() => (isExtending = false));
    };
    const timer = setInterval(extend, Math.max(intervalMs, MIN_INTERVAL_MS));
    this.#travelling.push({ afterPart: this.#sentId, since: performance.now(), tasks, timer });
  }

  confirm(id: number): void {
    if (id <= this.#confirmedId || id > this.#sentId) return;
    this.#confirmedId = id;
    this.#movedAt = performance.now();
    this.flush(id);
    const arrivedCount = this.#travelling.findLastIndex(({ afterPart }) => afterPart <= id) + 1;
    for (const { timer, since } of this.#travelling.splice(0, arrivedCount)) {
      clearInterval(timer);
      this.#isQuick = this.#movedAt - since < QUICK_MS;
    }
  }

  /** Counts bytes from the worker, and tells it that they arrive. */
  received(byteCount: number): void {
    this.#receivedBytes += byteCount;
    if (this.#receivedBytes < RECEIVING_BYTES || performance.now() - this.#reportedAt < RECEIVING_INTERVAL_MS)
      return;
    this.#receivedBytes = 0;
    this.#reportedAt = performance.now();
    // Confirmations may be stuck behind the worker's large frames, and no frame may come between the parts of a body.
    this.flush();
    this.#write({ type: 'receiving' });
  }

  /** Stops keeping the locks of the travelling tasks, and returns these tasks. */
  abandon(): readonly LockedTask[] {
    for (const { timer } of this.#travelling) clearInterval(timer);
    return this.#travelling.splice(0).flatMap(({ tasks }) => tasks);
  }
}

/** Each frame must be valid UTF-8 by itself. The later bytes of a character begin with the bits 10. */
function startOfCharacter(bytes: Uint8Array, at: number): number {
  let start = at;
  while (start > at - 3 && ((bytes[start] ?? 0) & 0xc0) === 0x80) start -= 1;
  return start;
}
