/**
 * The queue that groups turns into batches for group commit.
 *
 * Q1 While one batch commits, the next collects turns. An idle queue commits at once. A second batch runs concurrently
 *    only if it is large, because two small batches cost twice the statements and save no time. The exception is when the
 *    first has run for `secondBatchAfterMs` and the thread was mostly idle: the database is then slow, and waiting costs more.
 *    A flood of requests cannot delay a batch.
 * Q2 Turns with the same shard key run in order and are never in two batches at once, so a replica never contends with
 *    itself. Among different keys, turns that continue existing work go first: see `WaitingTurns`.
 * Q3 With `maxInFlight` unanswered turns, a new message is refused. A turn that continues existing work is refused only at
 *    twice that number. Such turns are limited by the work that callers already hold, and if refused they would wait
 *    behind the messages for which they make room.
 * Q4 A turn whose instance is locked elsewhere is retried with backoff and jitter, a limited number of times. It then
 *    answers `busy`. The turn of a due row answers `busy` at once, because its loop retries it and must not wait.
 * Q5 `stop` refuses new turns, and resolves when every accepted turn is answered.
 * Q6 A message is refused if it would wait longer than `maxWaitMs`. The estimate uses the age of the oldest message, the
 *    queue's length and its drain rate. Latency thus stays bounded on a slow machine or a stalled database.
 * Q7 A saturated engine finishes work before it begins more: see `Pacing`. Messages then leave the queue more slowly, so
 *    Q6 refuses more of them.
 */
import { asError } from '../../base/as-error.ts';
import { equalJitter, growingDelayMs } from '../../base/backoff.ts';
import { EngineError } from '../../base/engine-error.ts';
import type { Service } from '../ports/service.ts';
import { eventLoopShare, Pacing } from './pacing.ts';
import { isFollower, isQueued, isRetriedByLoop, type TurnAnswer, type TurnRequest } from './turn.ts';
import { WaitingTurns, type Batch } from './waiting-turns.ts';

export interface TurnQueueOptions {
  /** At most this many batches commit at the same time. */
  readonly maxConcurrent: number;
  /** A batch begins at once beside another only if this many turns wait. */
  readonly minSecondBatch: number;
  /** Pacing begins only when more messages wait, or one is refused. Fewer can come from one client's connection pool. Default: `maxBatch`. */
  readonly maxUnpaced?: number;
  /** A batch has at most this many turns. Beyond a few hundred, a larger batch only adds latency. */
  readonly maxBatch: number;
  readonly maxInFlight: number;
  readonly maxWaitMs: number;
  readonly run: (turns: readonly TurnRequest[]) => Promise<readonly TurnAnswer[]>;
  /** This is called for each turn that is refused for lack of capacity (Q3, Q6). */
  readonly refused?: (refusal: TurnRefusal) => void;
  /** Default: this process's monotonic clock. */
  readonly nowMs?: () => number;
  /** Returns the share of time, from 0 to 1, that the thread was busy since the last call. Default: Node's own measure. */
  readonly busyShare?: () => number;
}

export interface TurnRefusal {
  readonly kind: 'new' | 'continuing';
  readonly reason: 'max-in-flight' | 'max-wait';
}

interface PendingTurn {
  readonly request: TurnRequest;
  readonly shardKey: string;
  readonly isContinuing: boolean;
  readonly answer: (answer: TurnAnswer) => void;
  readonly fail: (error: unknown) => void;
  busyCount: number;
}

/** 20 tries with delays of 2 ms doubling to 250 ms: about 4 s in all. */
const maxBusy = 20;
const maxBusyDelayMs = 250;

/**
 * A batch waits at most this long for the end of a round of I/O events; the time is a guess. Under a flood of requests a round
 * can take seconds, because libuv polls up to 48 times for 1,024 events before it runs anything else.
 */
const maxRoundMs = 5;

/** Both are guesses. A commit on a local disk is quicker, and a busier thread has no time for a second batch's statements. */
const secondBatchAfterMs = 5;
const maxBusyShare = 0.5;

/** Paced messages are checked again after this long. It is a guess, and short beside the time over which `Pacing` averages. */
const pacingRecheckMs = 2;

export class TurnQueue implements Service {
  readonly #options: TurnQueueOptions;
  readonly #nowMs: () => number;
  readonly #busyShare: () => number;
  readonly #waiting = new WaitingTurns<PendingTurn>();
  readonly #pacing: Pacing;
  #batchCount = 0;
  #finishedCount = 0;
  /** Refusals are reused until a batch begins or ends, so that thousands a second for one reason cost one error object. */
  readonly #refusals = new Map<string, EngineError>();
  /** At this time the next batch was deferred to the end of the round of I/O events. It is null if none is deferred. */
  #scheduledAt: number | null = null;
  /** This timer checks whether a second, small batch should begin. */
  #secondBatchTimer: NodeJS.Timeout | null = null;
  /** This timer checks again whether paced messages may enter a batch. */
  #pacingTimer: NodeJS.Timeout | null = null;
  #refusedAt = -Infinity;
  #inFlight = 0;
  #isStopping = false;
  #idle: (() => void)[] = [];

  constructor(options: TurnQueueOptions) {
    this.#options = options;
    this.#nowMs = options.nowMs ?? (() => performance.now());
    this.#busyShare = options.busyShare ?? eventLoopShare();
    this.#pacing = new Pacing({
      get maxWaitMs() {
        return options.maxWaitMs;
      },
      maxRoom: options.maxBatch,
      busyShare: options.busyShare ?? eventLoopShare(),
    });
  }

  get inFlight(): number {
    return this.#inFlight;
  }

  /** Returns how long the oldest message has waited for its place in a batch, or 0 if none waits. */
  get newWaitMs(): number {
    return this.#waiting.newWaitMs(this.#nowMs());
  }

  start(): Promise<void> {
    this.#isStopping = false;
    return Promise.resolve();
  }

  /**
   * Asks, before anything is spent on a message, whether it would be taken now.
   * @throws EngineError as `submit`
   */
  admitNew(): void {
    this.#beginOverdue();
    this.#admit(false);
  }

  /**
   * Resolves when the commit that carries the turn is durable, or the turn is refused.
   * @throws EngineError SUTRA.INTAKE.CAPACITY, SUTRA.INTAKE.STOPPING: the turn was not taken.
   */
  submit(request: TurnRequest): Promise<TurnAnswer> {
    return new Promise<TurnAnswer>((resolve, reject) => {
      const isContinuing = isOfBegunWork(request);
      this.#admit(isContinuing);
      this.#inFlight += 1;
      this.#push({
        request,
        shardKey: request.shardKey,
        isContinuing,
        answer: (answer) => {
          this.#settled();
          resolve(answer);
        },
        fail: (error) => {
          this.#settled();
          reject(asError(error));
        },
        busyCount: 0,
      });
    });
  }

  async stop(): Promise<void> {
    this.#isStopping = true;
    if (this.#inFlight > 0) await new Promise<void>((resolve) => this.#idle.push(resolve));
  }

  #admit(isContinuing: boolean): void {
    if (this.#isStopping) {
      throw new EngineError(
        'SUTRA.INTAKE.STOPPING',
        'The server is shutting down; send again to another replica.',
      );
    }
    const { maxInFlight, maxWaitMs } = this.#options;
    const limit = isContinuing ? 2 * maxInFlight : maxInFlight;
    if (this.#inFlight >= limit) {
      const many = isContinuing ? 'twice as many as' : 'as many messages as';
      throw this.#refusal({ kind: isContinuing ? 'continuing' : 'new', reason: 'max-in-flight' }, () => [
        `${String(this.#inFlight)} turns are under way, ${many} sutra.intake.max-in-flight allows.`,
        { ceiling: 'sutra.intake.max-in-flight', limit },
      ]);
    }
    const waitMs = isContinuing ? 0 : this.#waiting.nextNewWaitMs(this.#nowMs());
    if (waitMs > maxWaitMs) {
      throw this.#refusal({ kind: 'new', reason: 'max-wait' }, () => [
        `The message would wait for ${waitMs.toFixed(0)} ms, longer than sutra.intake.max-wait allows.`,
        { ceiling: 'sutra.intake.max-wait', limitMs: maxWaitMs },
      ]);
    }
  }

  #refusal(
    refusal: TurnRefusal,
    explain: () => readonly [message: string, attributes: Readonly<Record<string, unknown>>],
  ): EngineError {
    this.#options.refused?.(refusal);
    this.#refusedAt = this.#nowMs();
    const key = `${refusal.kind} ${refusal.reason}`;
    const known = this.#refusals.get(key);
    if (known !== undefined) return known;
    const [message, attributes] = explain();
    const error = new EngineError('SUTRA.INTAKE.CAPACITY', message, { attributes });
    this.#refusals.set(key, error);
    return error;
  }

  #settled(): void {
    this.#inFlight -= 1;
    if (this.#inFlight === 0) for (const wake of this.#idle.splice(0)) wake();
  }

  #push(turn: PendingTurn): void {
    const nowMs = this.#nowMs();
    this.#waiting.push(turn, nowMs);
    if (turn.isContinuing) this.#pacing.continuingArrived();
    if (this.#scheduledAt !== null) return;
    this.#scheduledAt = nowMs;
    // The batch begins after the current round of I/O events, so that turns which arrived together commit together.
    setImmediate(() => {
      this.#scheduledAt = null;
      this.#begin();
    });
  }

  /** Begins an overdue batch. Each arriving message calls this, so that a flood of messages cannot delay the batch. */
  #beginOverdue(): void {
    if (this.#scheduledAt !== null && this.#nowMs() - this.#scheduledAt > maxRoundMs) this.#begin();
  }

  #begin(): void {
    const { maxConcurrent, minSecondBatch } = this.#options;
    while (this.#batchCount < maxConcurrent) {
      const room = this.#room();
      const heldCount = Math.max(0, this.#waiting.newCount - room);
      if (heldCount > 0) this.#schedulePacingRecheck();
      if (this.#waiting.count - heldCount < (this.#batchCount === 0 ? 1 : minSecondBatch)) {
        this.#scheduleSecondBatch();
        return;
      }
      if (!this.#beginBatch(room)) return;
    }
  }

  /** How many messages the next batch may take. */
  #room(): number {
    const { maxBatch, maxUnpaced = maxBatch, maxWaitMs } = this.#options;
    const nowMs = this.#nowMs();
    // Recent refusals count too, because a queue of large messages is full long before it has `maxUnpaced` of them.
    const isOverloaded = this.#waiting.newCount > maxUnpaced || nowMs - this.#refusedAt < 2 * maxWaitMs;
    if (!isOverloaded) return Infinity;
    return this.#pacing.room(this.#waiting.newWaitMs(nowMs), nowMs);
  }

  /** Returns false if no turn could be taken. */
  #beginBatch(room: number): boolean {
    const newBefore = this.#waiting.newCount;
    const batch = this.#waiting.take(this.#options.maxBatch, this.#nowMs(), room);
    if (batch.turns.length === 0) return false;
    this.#pacing.messagesTaken(newBefore - this.#waiting.newCount);
    void this.#run(batch);
    return true;
  }

  /** The timer keeps the process alive, because senders wait for their answers. */
  #schedulePacingRecheck(): void {
    if (this.#pacingTimer !== null) return;
    this.#pacingTimer = setTimeout(() => {
      this.#pacingTimer = null;
      this.#begin();
    }, pacingRecheckMs);
  }

  /** Starts a second, small batch after a short wait, if the first is still committing and the thread is idle. */
  #scheduleSecondBatch(): void {
    if (this.#secondBatchTimer !== null || this.#batchCount === 0 || this.#waiting.count === 0) return;
    const finishedBefore = this.#finishedCount;
    this.#busyShare();
    this.#secondBatchTimer = setTimeout(() => {
      this.#secondBatchTimer = null;
      if (this.#finishedCount !== finishedBefore) {
        this.#begin();
        return;
      }
      if (this.#batchCount >= this.#options.maxConcurrent || this.#busyShare() > maxBusyShare) return;
      this.#beginBatch(this.#room());
    }, secondBatchAfterMs);
    this.#secondBatchTimer.unref();
  }

  /** Never rejects: `run` answers every turn, and a rejection of it is every turn's own failure. */
  async #run(batch: Batch<PendingTurn>): Promise<void> {
    const { turns } = batch;
    this.#batchCount += 1;
    this.#refusals.clear();
    let answers: readonly TurnAnswer[] = [];
    try {
      answers = await this.#options.run(turns.map(({ request }) => request));
      turns.forEach((turn, index) => {
        this.#answer(turn, answers[index]);
      });
    } catch (error) {
      for (const turn of turns) turn.fail(error);
    } finally {
      const nowMs = this.#nowMs();
      turns.forEach((turn, index) => this.#pacing.left(turn.isContinuing, answers[index], nowMs));
      this.#batchCount -= 1;
      this.#finishedCount += 1;
      this.#refusals.clear();
      this.#waiting.release(batch);
      this.#begin();
    }
  }

  #answer(turn: PendingTurn, answer: TurnAnswer | undefined): void {
    if (answer === undefined) {
      turn.fail(new Error('a batch answered fewer turns than it was given'));
      return;
    }
    const { request } = turn;
    if (
      answer.kind !== 'busy' ||
      turn.busyCount >= maxBusy ||
      request.isImpatient === true ||
      isRetriedByLoop(request.settles) ||
      isFollower(request)
    ) {
      turn.answer(answer);
      return;
    }
    turn.busyCount += 1;
    const delayMs = equalJitter(growingDelayMs(turn.busyCount, 2, maxBusyDelayMs), Math.random());
    // The timer keeps the process alive, because it ends within a second and a caller waits for the answer.
    setTimeout(() => {
      this.#push(turn);
    }, delayMs);
  }
}

/** Tells whether a turn continues accepted work, as a completion, a timer or an operator's command does. */
function isOfBegunWork({ settles, targets }: TurnRequest): boolean {
  if (settles !== null) return !isQueued(settles);
  const [first] = targets;
  return first?.kind === 'instance' && first.scope === null;
}
