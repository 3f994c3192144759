/** Limits the memory of request bodies that are being received or decoded. An undecoded body is a buffer outside the heap. */
import { EngineError } from '../../../base/engine-error.ts';
import { heapLimits } from '../../../base/heap-limits.ts';
import { MemoryGate } from '../../../base/memory-gate.ts';

/** Smaller bodies never wait: `sutra.intake.max-in-flight` bounds their number. */
export const UNCOUNTED_BODY_BYTES = 1_024;

/** All servers of a process share one gate, because they share one heap. */
const gate = new MemoryGate(heapLimits.requestBytes);

/** A body up to this size is always received, so that a few slow uploads cannot keep ordinary requests out. */
const ALWAYS_RECEIVED_BYTES = 65_536;

let arrivingBytes = 0;

/** Counts a body while it arrives. Its announced length is not reserved, because to announce one costs a client nothing. */
export class ArrivingBody {
  #bytes = 0;

  /** Returns null if there is room for the body to grow to `bytes`, and otherwise the refusal. A body that is alone always has room. */
  grow(bytes: number): EngineError | null {
    if (bytes <= ALWAYS_RECEIVED_BYTES) return null;
    arrivingBytes += bytes - this.#bytes;
    this.#bytes = bytes;
    const total = arrivingBytes + gate.waitingBytes;
    return total > heapLimits.waitingBytes && total > bytes ? noRoom(total) : null;
  }

  end(): void {
    arrivingBytes -= this.#bytes;
    this.#bytes = 0;
  }
}

/** Waits for memory to decode a body, and returns the function that releases it. @throws EngineError SUTRA.INTAKE.CAPACITY */
export function admitBody(bytes: number): Promise<() => void> {
  if (gate.waitingBytes < heapLimits.waitingBytes) return gate.enter(bytes);
  throw noRoom(gate.waitingBytes);
}

function noRoom(bytes: number): EngineError {
  const limit = heapLimits.waitingBytes;
  const message = `${bytes} bytes of request bodies are arriving or wait for memory; the limit is ${limit}.`;
  return new EngineError('SUTRA.INTAKE.CAPACITY', message, { attributes: { ceiling: 'heap', limit } });
}
