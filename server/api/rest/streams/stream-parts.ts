/**
 * Lets a stream work over a slow line. A WebSocket shows only whole frames, so a large body goes as `part` frames, each of which the
 * worker confirms. Both sides then see that the transfer moves, and the engine knows which tasks are still on their way.
 *
 * P1 A task counts as travelling until the worker confirms the last part before the task's own frame. So the worker has not seen it.
 * P2 The engine extends the lock of a travelling task while confirmations come, because the worker cannot.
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

type Write = (head: Readonly<Record<string, unknown>>, body?: Uint8Array) => void;

interface Travelling {
  readonly afterPart: number;
  readonly tasks: readonly LockedTask[];
  readonly timer: NodeJS.Timeout;
}

export class StreamParts {
  readonly #write: Write;
  readonly #extend: (task: LockedTask) => Promise<unknown>;
  readonly #travelling: Travelling[] = [];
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

  /** Sends the beginning of a body as parts, and returns the rest for its own frame. Between small bodies a part is empty. */
  sendBeginning(body: string | Uint8Array): string | Uint8Array {
    if (this.#bytesSincePart + body.length <= PART_BYTES) {
      this.#bytesSincePart += body.length;
      return body;
    }
    let rest = typeof body === 'string' ? Buffer.from(body) : body;
    if (this.#confirmedId === this.#sentId) this.#movedAt = performance.now();
    do {
      const end = rest.length > PART_BYTES ? startOfCharacter(rest, PART_BYTES) : 0;
      this.#sentId += 1;
      this.#write({ type: 'part', id: this.#sentId }, rest.subarray(0, end));
      rest = rest.subarray(end);
    } while (rest.length > PART_BYTES);
    this.#bytesSincePart = rest.length;
    return rest;
  }

  /** Call this right after the frame of the tasks is sent. */
  sent(tasks: readonly LockedTask[]): void {
    if (tasks.length === 0 || this.#confirmedId === this.#sentId) return;
    const intervalMs = Math.min(STALL_MS, ...tasks.map(({ lockMs }) => lockMs / EXTENSIONS_PER_LOCK));
    let isExtending = false;
    const extend = (): void => {
      if (isExtending || performance.now() - this.#movedAt > STALL_MS) return;
      isExtending = true;
      // If a lock has ended, the worker gets a `cancel` as usual.
      void Promise.allSettled(tasks.map(this.#extend)).then(() => (isExtending = false));
    };
    const timer = setInterval(extend, Math.max(intervalMs, MIN_INTERVAL_MS));
    this.#travelling.push({ afterPart: this.#sentId, tasks, timer });
  }

  confirm(id: number): void {
    if (id <= this.#confirmedId || id > this.#sentId) return;
    this.#confirmedId = id;
    this.#movedAt = performance.now();
    while ((this.#travelling[0]?.afterPart ?? Infinity) <= id) clearInterval(this.#travelling.shift()?.timer);
  }

  /** Counts bytes from the worker, and tells it that they arrive. */
  received(byteCount: number): void {
    this.#receivedBytes += byteCount;
    if (this.#receivedBytes < RECEIVING_BYTES || performance.now() - this.#reportedAt < RECEIVING_INTERVAL_MS)
      return;
    this.#receivedBytes = 0;
    this.#reportedAt = performance.now();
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
