/** Bounds the request bodies that are decoded at one time. A body that waits is a buffer, outside the heap. */
import { EngineError } from '../../../base/engine-error.ts';
import { heapLimits } from '../../../base/heap-limits.ts';
import { MemoryGate } from '../../../base/memory-gate.ts';

/** Smaller bodies never wait: `sutra.intake.max-in-flight` bounds their number. */
export const UNCOUNTED_BODY_BYTES = 1_024;

/** One for the process, as the heap is. */
const gate = new MemoryGate(heapLimits.requestBytes);

/** Resolves with the function that gives the room back. @throws EngineError SUTRA.INTAKE.CAPACITY */
export function admitBody(bytes: number): Promise<() => void> {
  const limit = heapLimits.waitingBytes;
  if (gate.waitingBytes < limit) return gate.enter(bytes);
  const message = `${gate.waitingBytes} bytes of request bodies wait for memory; the limit is ${limit}.`;
  throw new EngineError('SUTRA.INTAKE.CAPACITY', message, { attributes: { ceiling: 'heap', limit } });
}
