/**
 * Takes stored messages in when there is room. Every replica runs one, and they share the rows by their locks.
 *
 * W1 A row goes only with the commit of its turn or its dead letter.
 * W2 A row is tried only when no earlier one has one of its keys.
 * W3 Starts are tried oldest first, and few at a time while they are refused. The other rows of a channel are tried in turn,
 *    and at once when the row ahead of them has gone.
 * W4 Without a row or a channel on a broker, the loop costs one statement at its start.
 * W5 A row that stays for a reason of its own is set aside, and delays only the rows that share one of its keys.
 */
import { backoffDelayMs } from '../../base/backoff.ts';
import type { EngineError } from '../../base/engine-error.ts';
import { getOrAdd } from '../../base/get-or-add.ts';
import { heapLimits } from '../../base/heap-limits.ts';
import { MemoryGate } from '../../base/memory-gate.ts';
import { WakeLoop } from '../../base/wake-loop.ts';
import type { Service } from '../ports/service.ts';
import type { ChannelName, InboundDelivery } from '../ports/transport.ts';
import {
  firstWaitingOfKeys,
  listWaiting,
  markWaiting,
  readWaiting,
  type WaitingCount,
  type WaitingHead,
} from '../store/buffer/waiting.ts';
import type { Database } from '../store/driver/database.ts';
import { isDamage } from '../store/encryption/open-rows.ts';
import type { Log, Meter } from '../telemetry/observe.ts';
import { settledTurn } from '../turns/turn-answers.ts';
import type { BufferedAnswer, SubmitTurn, TurnRequest } from '../turns/turn.ts';
import { Cooldown, MAX_SET_ASIDE } from './cooldown.ts';
import { afterRefusal, asRefusal, errorLabel, isOutage, ROOM_CODES } from './refusal.ts';

/** One pass tries at most `PAGE_ROWS` rows of a channel, and scans at most `SCAN_ROWS` to find them. Both are guesses. */
const PAGE_ROWS = 100;
const SCAN_ROWS = 1_000;
/** The loop pauses only so long while it looks through the rows that wait behind a blocked one. This is a guess. */
const SCAN_PAUSE_MS = 100;
const BACKOFF = { baseDelayMs: 10, maxDelayMs: 1_000, jitter: true } as const;
/** An idle loop polls at this interval, to find the rows of a replica that has died. */
const IDLE_MS = 5_000;
/** Counting reads every row, so it may take only this share of the time. */
const COUNT_SHARE = 0.05;

export interface WaitingLoopOptions {
  readonly database: Database;
  /** Counts the waiting messages of each channel that has any. */
  readonly count: () => Promise<readonly WaitingCount[]>;
  /** @throws EngineError of the refusal */
  readonly requestOf: (delivery: InboundDelivery) => Promise<TurnRequest>;
  readonly submit: SubmitTurn;
  readonly buffered: (answer: BufferedAnswer) => void;
  /** Replaces a waiting message with a dead letter. The result is `kept` if it did. */
  readonly keepRefused: (id: string, delivery: InboundDelivery, refusal: EngineError) => Promise<string>;
  readonly meter: Meter;
  readonly log: Log;
}

/** A waiting message has `left` the table, needs room for a new instance (`full`), or `stays` for another reason. */
type Outcome = 'left' | 'full' | 'stays';

export function channelText({ tenant, module, channel }: ChannelName): string {
  return `${tenant}/${module}/${channel}`;
}

/** Tells whether the refusal would hit every start on the channel. A full buffer does not, because only some messages need it. */
export function needsPlace(error: unknown): boolean {
  return ROOM_CODES.has(errorLabel(error)) && errorLabel(error) !== 'SUTRA.INBOUND.BUFFER_FULL';
}

export class WaitingLoop implements Service {
  readonly #options: WaitingLoopOptions;
  readonly #loop: WakeLoop;
  readonly #bodies = new MemoryGate(heapLimits.requestBytes);
  /** This holds for each `channelText` how many starts to try, and how far the scan of its other rows has got. */
  readonly #progress = new Map<string, { startCount: number; position: number }>();
  /** The order keys whose first waiting message may no longer have a predecessor. */
  readonly #freed = new Set<string>();
  /** This counts the failed attempts of each row. */
  readonly #failures = new Map<string, number>();
  readonly #staying = new Cooldown(BACKOFF, MAX_SET_ASIDE, Math.random);
  /** The last pass met only rows that stay, and has not reached the rows behind them. */
  #isPassingOver = false;
  #channels: readonly WaitingCount[] = [];
  #countAt = 0;
  #idlePasses = 0;
  #isWatching = false;

  constructor(options: WaitingLoopOptions) {
    this.#options = options;
    this.#loop = new WakeLoop({
      pass: () => this.#pass(),
      onFailure: (error, failures) => {
        if (failures === 1) options.log.warn('broker.waiting-failed', { cause: errorLabel(error) });
      },
    });
  }

  async start(): Promise<void> {
    await this.#loop.start();
    this.#loop.wake();
  }

  stop(): Promise<void> {
    return this.#loop.stop();
  }

  /** Makes the loop also poll for rows that other replicas have stored. */
  watch(): void {
    this.#isWatching = true;
    this.#loop.wakeIn(IDLE_MS);
  }

  /**
   * Schedules a pass for a newly stored message. `keys` are its order keys if it waits for a predecessor, which may have left
   * since.
   */
  stored(keys: readonly string[]): void {
    for (const key of keys) this.#freed.add(key);
    this.#loop.wakeIn(10 * BACKOFF.baseDelayMs);
  }

  async #pass(): Promise<number | null> {
    const { database, count } = this.#options;
    const startedAt = performance.now();
    if (startedAt >= this.#countAt || this.#channels.length === 0) {
      this.#channels = await count();
      this.#countAt = startedAt + Math.min(IDLE_MS, (performance.now() - startedAt) / COUNT_SHARE);
    }
    if (this.#channels.length === 0) {
      this.#progress.clear();
      this.#failures.clear();
      return this.#isWatching ? IDLE_MS : null;
    }
    const keys = [...this.#freed];
    this.#freed.clear();
    const freed = keys.length === 0 ? [] : await firstWaitingOfKeys(database, keys);
    let hasMoved = (await this.#tryAll(freed.filter(({ isBehind }) => !isBehind))).includes('left');
    const setAside = this.#staying.keys(!this.#isPassingOver);
    let hasMore = false;
    for (const channel of this.#channels) {
      const tried = await this.#tryChannel(channel, setAside);
      hasMoved ||= tried.hasMoved;
      hasMore ||= tried.hasMore;
    }
    this.#isPassingOver = hasMore && !hasMoved && setAside.length < MAX_SET_ASIDE;
    this.#idlePasses = hasMoved ? 0 : this.#idlePasses + 1;
    if (hasMoved || this.#isPassingOver) return 0;
    const isScanning =
      setAside.length > 0 && [...this.#progress.values()].some(({ position }) => position > 0);
    return Math.min(
      isScanning ? SCAN_PAUSE_MS : Infinity,
      backoffDelayMs(BACKOFF, this.#idlePasses, Math.random),
    );
  }

  /** Returns whether a row has left, and whether further rows are worth trying at once. */
  async #tryChannel(
    channel: WaitingCount,
    setAside: readonly string[],
  ): Promise<{ readonly hasMoved: boolean; readonly hasMore: boolean }> {
    const { database } = this.#options;
    const progress = getOrAdd(this.#progress, channelText(channel), () => ({ startCount: 1, position: 0 }));
    const scanned = await listWaiting(database, channel, false, progress.position, SCAN_ROWS, setAside);
    const free = scanned.filter(({ isBehind }) => !isBehind).slice(0, PAGE_ROWS);
    progress.position = (free[PAGE_ROWS - 1] ?? scanned[SCAN_ROWS - 1])?.position ?? 0;
    const others = await this.#tryAll(free);
    const starts = await this.#tryAll(
      await listWaiting(database, channel, true, 0, progress.startCount, setAside),
    );
    const hasMoreStarts = starts.length === progress.startCount && !starts.includes('full');
    progress.startCount = Math.min(PAGE_ROWS, 1 + 2 * starts.filter((each) => each !== 'full').length);
    return {
      hasMoved: [...others, ...starts].includes('left'),
      hasMore: hasMoreStarts || others.length === PAGE_ROWS,
    };
  }

  /** The rows are read one by one, so that their turns are submitted in order, and still share commits. */
  async #tryAll(heads: readonly WaitingHead[]): Promise<Outcome[]> {
    const outcomes: Promise<Outcome>[] = [];
    for (const head of heads) {
      if (this.#loop.isStopping) break;
      const leave = await this.#bodies.enter(head.bodyBytes);
      const read = readWaiting(this.#options.database, head.id);
      const outcome = this.#try(head, read).finally(leave);
      outcomes.push(outcome);
      outcome.catch(() => {});
      if (await read.then(() => false).catch((error: unknown) => !isDamage(error))) break;
    }
    await Promise.allSettled(outcomes);
    return Promise.all(outcomes);
  }

  async #try(head: WaitingHead, read: Promise<InboundDelivery | null>): Promise<Outcome> {
    const outcome = await read.then(
      (delivery) => (delivery === null ? 'left' : this.#deliver(head, delivery)),
      unlessDamaged,
    );
    if (outcome === 'stays') this.#staying.put(head.id);
    else this.#staying.release(head.id);
    if (outcome === 'left') {
      for (const key of head.keys) this.#freed.add(key);
      this.#failures.delete(head.id);
    }
    return outcome;
  }

  async #deliver(head: WaitingHead, delivery: InboundDelivery): Promise<Outcome> {
    const { database, requestOf, submit, buffered, keepRefused } = this.#options;
    const { id } = head;
    try {
      const settles = { kind: 'waiting', id } as const;
      const answer = await submit({
        ...(await requestOf(delivery)),
        shardKey: channelText(delivery),
        settles,
      });
      if (answer.kind === 'buffered') buffered(answer);
      return settledTurn(answer) === 'busy' ? 'stays' : 'left';
    } catch (error) {
      if (isOutage(error)) throw error;
      const next = afterRefusal(error, () => this.#countFailure(id));
      if (next === 'give-up') {
        if ((await keepRefused(id, delivery, asRefusal(error))) === 'kept') return 'left';
      } else if (!ROOM_CODES.has(errorLabel(error))) return 'stays';
      if (needsPlace(error) !== head.needsPlace) await markWaiting(database, id, !head.needsPlace);
      return needsPlace(error) ? 'full' : 'stays';
    }
  }

  #countFailure(id: string): number {
    const count = (this.#failures.get(id) ?? 0) + 1;
    this.#failures.set(id, count);
    return count;
  }
}

/** A row that cannot be decrypted stays without holding up the others. The cipher has already logged it. */
function unlessDamaged(error: unknown): Outcome {
  if (isDamage(error)) return 'stays';
  throw error;
}
