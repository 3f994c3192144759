/**
 * Limits that follow the size of the JavaScript heap (`--max-old-space-size`). A small heap refuses the input that would
 * end the process, and a large one takes it. docs/reference/limits.md lists them.
 *
 * By default they refuse only what would not fit by itself. `sutra.limits.strict` lowers them, so that several of the
 * largest inputs fit at once and none holds the thread for long. Its shares were found by sending the costliest bodies
 * that fit them to an engine with a heap of 512 MB.
 */
import { totalmem } from 'node:os';
import { getHeapStatistics, setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';

export interface HeapLimits {
  /** The limit on the memory of one JSON document: its values, as `jsonSize` estimates them, and its distinct keys. */
  readonly jsonBytes: number;
  /** This replaces `jsonBytes` for any JSON but a message's body, because its values may be held twice: as a request and as its result. */
  readonly copiedJsonBytes: number;
  /** The limit on distinct keys in a JSON document. Each costs V8 microseconds, so a million stall the process for seconds. */
  readonly jsonKeyCount: number;
  readonly csvCellCount: number;
  /** The limit on one instance's variables, by `memorySize`. It also limits the other instances and the records of a turn. */
  readonly instanceBytes: number;
  /** A turn may always hold this much beside its first instance, however large that instance is. */
  readonly spareBytes: number;
  /** The limit on the estimated size of the values in one batch of turns, and of the values cached between commits. */
  readonly batchBytes: number;
  /** The limit on the text of the request bodies that are being handled, and of the instances that are being shown. */
  readonly requestBytes: number;
  /** The limit on the request bodies that are still arriving or waiting to be handled. */
  readonly waitingBytes: number;
  /** The limit on the models and schemas of a new package, weighted by their format. */
  readonly packageBytes: number;
  /** The limit on the compiled models of all live deployments. */
  readonly deploymentBytes: number;
  /** The limit on the characters of a new model's expressions. Each takes up to 150 bytes, and 10 microseconds to compile. */
  readonly expressionLength: number;
  /** The time that a message's schema check may take, and as much again for each MiB. */
  readonly schemaCheckMs: number;
}

const MIB = 1024 * 1024;

/** The limits were measured with the young generation of Node 20. That of Node 24 has up to 192 MiB, but no large value stays there. */
const YOUNG_BYTES = 48 * MIB;

/** The young generation, which V8 counts as heap, and the engine's own objects. Both matter only in a small heap. */
const RESERVED_BYTES = YOUNG_BYTES + 32 * MIB;

/**
 * Returns V8's limit as if the young generation had at most `YOUNG_BYTES`. V8 does not report the size of a generation, so it is
 * read from Node's options. Without them, V8 chooses both sizes, and the young one is a small part.
 * @param options Node's options, of which the last with one name counts
 */
export function usableHeapBytes(limitBytes: number, options: string, memoryBytes: number): number {
  const valueOf = (name: string): number =>
    Number(
      [...options.replaceAll('_', '-').matchAll(new RegExp(`--${name}[= ]"?([\\d.]+)`, 'g'))].at(-1)?.[1] ??
        0,
    );
  const oldBytes =
    (valueOf('max-old-space-size-percentage') / 100) * memoryBytes ||
    valueOf('max-old-space-size') * MIB ||
    limitBytes - 3 * valueOf('max-semi-space-size') * MIB;
  return Math.min(limitBytes, Math.floor(oldBytes) + YOUNG_BYTES);
}

export function heapLimitsOf(heapBytes: number, isStrict = false): HeapLimits {
  const usable = Math.max(0, heapBytes - RESERVED_BYTES);
  const strict: HeapLimits = {
    jsonBytes: Math.floor(heapBytes / 8),
    copiedJsonBytes: Math.floor(heapBytes / 8),
    jsonKeyCount: Math.floor(heapBytes / 4_096),
    csvCellCount: Math.floor(heapBytes / 512),
    instanceBytes: Math.floor(heapBytes / 6),
    spareBytes: Math.floor(heapBytes / 6),
    batchBytes: Math.floor(heapBytes / 16),
    requestBytes: Math.floor(usable / 48),
    waitingBytes: Math.floor(heapBytes / 2),
    packageBytes: Math.floor(heapBytes / 64),
    deploymentBytes: Math.floor(usable * 0.7),
    expressionLength: Math.floor(heapBytes / 2_048),
    schemaCheckMs: 250,
  };
  if (isStrict) return strict;
  // Release 0.1.0 ran out of memory at about these sizes. They leave room for a few strings of 10 MiB.
  const free = usable - 32 * 1024 * 1024;
  return {
    ...strict,
    jsonBytes: Math.floor(Math.max(free * 0.6, strict.jsonBytes)),
    copiedJsonBytes: Math.floor(Math.max(free * 0.36, strict.jsonBytes)),
    jsonKeyCount: Infinity,
    instanceBytes: Math.floor(Math.max(free * 0.6, strict.instanceBytes)),
    packageBytes: Infinity,
    expressionLength: Math.floor(heapBytes / 512),
    schemaCheckMs: 2_000,
  };
}

const LIMIT_BYTES = getHeapStatistics().heap_size_limit;
const HEAP_BYTES = usableHeapBytes(
  LIMIT_BYTES,
  [process.env['NODE_OPTIONS'], ...process.execArgv].join(' '),
  Math.min(totalmem(), process.constrainedMemory() || Infinity),
);

export const heapLimits: HeapLimits = heapLimitsOf(HEAP_BYTES);

/** The strict limits apply permanently and to the whole process, because all its engines share one heap. */
export function useStrictLimits(): void {
  Object.assign(heapLimits, heapLimitsOf(HEAP_BYTES, true));
}

/**
 * Guards work whose memory cannot be estimated. The returned function says whether the heap has grown much since this call and is
 * nearly full. Garbage counts too, but V8 collects it before it takes half of the free space.
 */
export function watchHeap(): () => boolean {
  let lowest = Infinity;
  return () => {
    const used = getHeapStatistics().used_heap_size;
    lowest = Math.min(lowest, used);
    return used > lowest + HEAP_BYTES / 8 && used > 0.85 * (HEAP_BYTES - RESERVED_BYTES);
  };
}

/**
 * `makeRoom` checks the heap each time that it has counted this many bytes. It checks more often under a large young generation,
 * from which V8 moves several values to the old generation at once.
 */
export const HUGE_VALUE_BYTES = HEAP_BYTES / (LIMIT_BYTES > HEAP_BYTES ? 32 : 8);

/** `makeRoom` ignores smaller values, because they are too frequent to check the heap for. The size is a guess. */
const COUNTED_BYTES = 128 * 1024;

let uncheckedBytes = 0;

/**
 * Collects garbage before a huge value is made, if both would not fit. V8 does not always do so in time. A collection that is
 * under way keeps everything that was alive when it began, such as the last request's value, and if the new value then takes
 * the heap over its limit, V8 ends the process without a second try.
 *
 * Values that are huge only together, such as the rows of a long history, are added up.
 */
export function makeRoom(bytes: number): void {
  if (bytes < COUNTED_BYTES) return;
  uncheckedBytes += bytes;
  if (uncheckedBytes < HUGE_VALUE_BYTES) return;
  uncheckedBytes = 0;
  isHeapAbove(0.85 * (HEAP_BYTES - RESERVED_BYTES) - bytes);
}

/** Tells whether more than `bytes` of the heap are in use. If it seems so, it calls `release`, collects garbage and looks again. */
export function isHeapAbove(bytes: number, release?: () => void): boolean {
  if (getHeapStatistics().used_heap_size <= bytes) return false;
  release?.();
  collectGarbage ??= globalThis.gc ?? exposeCollector();
  collectGarbage();
  return getHeapStatistics().used_heap_size > bytes;
}

let collectGarbage: (() => unknown) | undefined;

/** Node offers the collector only to contexts that are made while this flag is set. The host's own contexts do not get it. */
function exposeCollector(): () => void {
  setFlagsFromString('--expose-gc');
  const collect = runInNewContext('gc') as () => void;
  setFlagsFromString('--no-expose-gc');
  return collect;
}
