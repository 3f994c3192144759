/**
 * Limits that follow the size of the JavaScript heap (`--max-old-space-size`). A small heap refuses the input that would
 * end the process, and a large one takes it. docs/reference/limits.md lists them.
 *
 * The shares were found by sending the costliest bodies that fit them to an engine with a heap of 512 MB.
 */
import { getHeapStatistics } from 'node:v8';

export interface HeapLimits {
  /** Objects and lists in one JSON text. A number that needs a decimal counts twice. */
  readonly jsonNodeCount: number;
  /** Different keys in one JSON text. Each costs V8 some microseconds, so a million would stall the process. */
  readonly jsonKeyCount: number;
  /** The variables of one instance, as `memorySize` estimates them. Also the other instances and the records of one turn. */
  readonly instanceBytes: number;
  /** The values that one commit of several turns holds, and those that are cached between commits. Also estimated. */
  readonly batchBytes: number;
  /** The bodies of the requests that are being worked on, and the instances that are being shown, as text. */
  readonly requestBytes: number;
  /** The request bodies that are arriving, or wait for their turn. */
  readonly waitingBytes: number;
  /** The models and schemas of a new package, weighted by their format. */
  readonly packageBytes: number;
  /** Characters of all expressions in one model of a new package. Each takes up to 10 microseconds to compile. */
  readonly expressionLength: number;
}

/** The young generation, which V8 counts as heap, and the engine's own objects. Both matter only in a small heap. */
const RESERVED_BYTES = 80 * 1024 * 1024;

export function heapLimitsOf(heapBytes: number): HeapLimits {
  return {
    jsonNodeCount: Math.floor(heapBytes / 512),
    jsonKeyCount: Math.floor(heapBytes / 4_096),
    instanceBytes: Math.floor(heapBytes / 6),
    batchBytes: Math.floor(heapBytes / 16),
    requestBytes: Math.floor(Math.max(0, heapBytes - RESERVED_BYTES) / 48),
    waitingBytes: Math.floor(heapBytes / 2),
    packageBytes: Math.floor(heapBytes / 64),
    expressionLength: Math.floor(heapBytes / 2_048),
  };
}

export const heapLimits: HeapLimits = heapLimitsOf(getHeapStatistics().heap_size_limit);
