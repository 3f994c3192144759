/**
 * Bounds the memory of a batch: hundreds of turns of large instances do not fit into the heap together.
 *
 * - A batch of several turns that grows too large is split.
 * - One turn cannot be split. Its first instance is not counted, so that an instance of any size can be repaired. If its
 *   other instances and its records are too large, it is refused. It is also refused if they, the first instance and its own
 *   data are too large together.
 */
import { EngineError } from '../../base/engine-error.ts';
import { heapLimits, makeRoom } from '../../base/heap-limits.ts';
import { jsonSize } from '../../definitions/data/values/exact-json.ts';
import { memorySize } from '../../definitions/data/values/memory-size.ts';
import { instanceSize, storedEffectsSize } from '../core/data/instance-size.ts';
import type { AdvanceResult } from '../core/state/effect.ts';
import type { Snapshot } from '../core/state/snapshot.ts';
import { outcomeOf } from '../ports/task-completion.ts';
import { MAX_ALIAS_HOLDERS } from '../store/instances/aliases.ts';
import type { TurnRequest } from '../turns/turn.ts';

const SMALL_BYTES = 16_384;

/** JSON of this length always fits into a batch. The worst case, `{},`, takes 21 times its length when it is decoded. */
const UNMEASURED_BYTES = heapLimits.batchBytes / 21;

/** The batch is rolled back. Several turns run again in two halves. */
export class BatchTooLarge extends Error {
  override readonly name = 'BatchTooLarge';
}

/** The answer to a turn that is too large alone. */
export function turnTooLarge(): EngineError {
  const limit = heapLimits.instanceBytes;
  return new EngineError(
    'SUTRA.INTAKE.TURN_TOO_LARGE',
    `The instances and records of this turn would take more than ${limit} bytes of memory, the limit for this heap. Nothing was changed.`,
    { attributes: { ceiling: 'heap', limit, retryable: false } },
  );
}

export function tooManyHolders(aliasName: string): EngineError {
  return new EngineError(
    'SUTRA.INTAKE.TURN_TOO_LARGE',
    `More than ${MAX_ALIAS_HOLDERS} instances hold this value of the alias ${aliasName}, and one message cannot reach them all. Nothing was changed.`,
    { attributes: { ceiling: 'alias-holders', limit: MAX_ALIAS_HOLDERS, retryable: false } },
  );
}

/** Counts bytes as `memorySize` estimates them. */
export class BatchSize {
  readonly #canSplit: boolean;
  readonly #turn: TurnRequest | undefined;
  #firstInstanceId: string | null = null;
  #firstBytes = 0;
  #bytes = 0;
  #ownBytes: number | null = null;

  /** @param turn the batch's first turn, if its own data is to be counted */
  constructor(turnCount: number, turn?: TurnRequest) {
    this.#canSplit = turnCount > 1;
    this.#turn = turn;
  }

  /** Counts the growth of a turn's instance, and its effects. @throws BatchTooLarge */
  addTurn(
    before: Snapshot | null,
    { snapshot, effects }: Extract<AdvanceResult, { kind: 'advanced' }>,
  ): void {
    if (this.#isUncounted(snapshot.instanceId)) return;
    const size = instanceSize(snapshot);
    // A small instance is not measured a second time.
    const growth = before === null || size < SMALL_BYTES ? size : Math.max(0, size - instanceSize(before));
    let bytes = growth + storedEffectsSize(effects);
    for (const effect of effects) if (effect.kind === 'send') bytes += memorySize(effect.body);
    this.add(bytes, null);
  }

  /**
   * Counts stored JSON by its length, which is cheap, while the batch is so small that any JSON of that length fits.
   * @returns false once the batch is larger: the caller must then `add` the size of the decoded values
   */
  takesUnmeasured(text: string): boolean {
    if (this.#bytes + text.length > UNMEASURED_BYTES) return false;
    this.#bytes += text.length;
    return true;
  }

  /** @param instanceId the instance that owns the data, if there is one @throws BatchTooLarge */
  add(bytes: number, instanceId: string | null): void {
    if (instanceId !== null && this.#isUncounted(instanceId)) this.#firstBytes += bytes;
    else this.#bytes += bytes;
    const { batchBytes, instanceBytes, spareBytes } = heapLimits;
    if (this.#bytes > (this.#canSplit ? batchBytes : instanceBytes)) throw new BatchTooLarge();
    if (this.#firstBytes + this.#bytes <= spareBytes) return;
    const others = this.#bytes + (this.#ownBytes ??= ownBytes(this.#turn));
    if (others > spareBytes && this.#firstBytes + others > instanceBytes) throw new BatchTooLarge();
  }

  /** Checks a long stored text before it is decoded, because its values might not fit into memory even once. @throws BatchTooLarge */
  expect(text: string, instanceId: string): void {
    if (text.length < UNMEASURED_BYTES) return;
    const bytes = jsonSize(text);
    this.add(bytes, instanceId);
    this.add(-bytes, instanceId);
  }

  /** Collects garbage if the JSON of all the batch's values might not fit into the heap. Call it before the batch is written. */
  makeRoomForTexts(): void {
    makeRoom(this.#bytes);
  }

  #isUncounted(instanceId: string): boolean {
    return !this.#canSplit && instanceId === (this.#firstInstanceId ??= instanceId);
  }
}

/** Returns the size of a turn's message, command or result. A result counts twice: in its request, and decoded again. */
function ownBytes(turn: TurnRequest | undefined): number {
  const outcome = turn?.settles?.kind === 'task' ? outcomeOf(turn.settles) : null;
  const result = outcome?.kind === 'completed' ? outcome.result : null;
  return (
    memorySize(turn?.targets[0]?.stimulus) +
    (result ? 2 * jsonSize(new TextDecoder().decode(result.body)) : 0)
  );
}
