/**
 * Lets a request keep its reply while its message is stored, and holds its sender until an instance has taken the message.
 *
 * W1 A stored message is taken as a request if it was one when it arrived, so its reply is the same either way.
 * W2 A held message always has an inbox key, by which any replica finds its instance. The engine makes one up if it must.
 * W3 One statement a poll serves all held senders, and none runs while no sender is held.
 */
import { asError } from '../../../base/as-error.ts';
import { EngineError } from '../../../base/engine-error.ts';
import { WakeLoop } from '../../../base/wake-loop.ts';
import { UNAWAITED_HEADER } from '../../codec/decode.ts';
import { requestIdOf } from '../../codec/dedup.ts';
import type { BufferedOutcome, InboundDelivery } from '../../ports/transport.ts';
import { readBufferedPlaces, rekeyedNote, type HeldMessage } from '../../store/buffer/messages.ts';
import type { Database } from '../../store/driver/database.ts';
import type { Log } from '../../telemetry/observe.ts';
import type { BufferPlan } from '../../turns/turn.ts';
import { LAST_READ_MS, POLL_MS, type InstanceWatch } from './instance-watch.ts';

/** Marks a message whose sender does not wait, although its channel would hold it (W1). */
export function asUnawaited(plan: BufferPlan): BufferPlan {
  return { ...plan, message: unawaited(plan.message) };
}

/** Does the same for a message that may become a dead letter. */
export function unawaited<Message extends Pick<InboundDelivery, 'headers'>>(message: Message): Message {
  return { ...message, headers: { ...message.headers, [UNAWAITED_HEADER]: 'true' } };
}

/** Gives a message without a dedup key one that no other message has (W2). */
export function asHeld(plan: BufferPlan): BufferPlan {
  const { id, dedupKey } = plan.message;
  return dedupKey === null ? { ...plan, message: { ...plan.message, dedupKey: `buffered:${id}` } } : plan;
}

interface Holder extends HeldMessage {
  isOverdue: boolean;
  /** Takes the instance that has the message, or null if the message is still buffered. */
  finish(result: string | null | Error): void;
}

export class BufferedRequests {
  readonly #database: Database;
  readonly #watch: InstanceWatch;
  readonly #holders = new Set<Holder>();
  readonly #loop: WakeLoop;

  constructor(database: Database, watch: InstanceWatch, log: Log) {
    this.#database = database;
    this.#watch = watch;
    this.#loop = new WakeLoop({
      pass: () => this.#poll(),
      onFailure: (error) => log.warn('watch-poll-failed', { error: asError(error).message }),
    });
    void this.#loop.start();
  }

  get size(): number {
    return this.#holders.size;
  }

  stop(): void {
    void this.#loop.stop();
    for (const holder of this.#holders) holder.finish(null);
  }

  /** Tells the holders that this replica has taken a message out of the buffer. */
  left(id: string): void {
    for (const holder of this.#holders) if (holder.id === id) return this.#loop.wake();
  }

  /** Once an instance has the message, its sender waits as a repetition would. */
  answerTo(message: HeldMessage): NonNullable<BufferedOutcome['answered']> {
    const { id: _, ...key } = message;
    const requestId = requestIdOf({ name: key.channel }, key.dedupKey);
    return async (holdMs, signal) => {
      const untilMs = performance.now() + holdMs;
      const instanceId = await this.#hold(message, holdMs, signal);
      if (instanceId === null) return null;
      const awaited = { instanceId, kind: 'duplicate', key, requestId } as const;
      return { instanceId, settled: await this.#watch.lookUp(awaited, untilMs - performance.now(), signal) };
    };
  }

  #hold(message: HeldMessage, holdMs: number, signal: AbortSignal): Promise<string | null> {
    if (this.#loop.isStopping || holdMs <= 0) return Promise.resolve(null);
    return new Promise((resolve, reject) => {
      const finish: Holder['finish'] = (result) => {
        clearTimeout(timer);
        signal.removeEventListener('abort', expire);
        this.#holders.delete(holder);
        if (result instanceof Error) reject(result);
        else resolve(result);
      };
      const expire = (): void => {
        clearTimeout(timer);
        timer = setTimeout(finish, LAST_READ_MS, null).unref();
        holder.isOverdue = true;
        this.#loop.wake();
      };
      const holder: Holder = { isOverdue: false, finish, ...message };
      let timer = setTimeout(expire, holdMs).unref();
      this.#holders.add(holder);
      if (signal.aborted) expire();
      else signal.addEventListener('abort', expire, { once: true });
      this.#loop.wakeIn(POLL_MS);
    });
  }

  async #poll(): Promise<number | null> {
    const holders = [...this.#holders];
    // Only a read that begins after a holder's time is up is its last.
    const overdue = new Set(holders.filter(({ isOverdue }) => isOverdue));
    const places = holders.length === 0 ? [] : await readBufferedPlaces(this.#database, holders);
    const gone: Holder[] = [];
    for (const [index, { instanceId, isBuffered }] of places.entries()) {
      const holder = holders[index];
      if (holder === undefined) continue;
      if (instanceId !== null) holder.finish(instanceId);
      else if (!isBuffered) gone.push(holder);
      else if (overdue.has(holder)) holder.finish(null);
    }
    if (gone.length > 0) await this.#finishGone(gone);
    return this.#holders.size === 0 ? null : POLL_MS;
  }

  /** A message is not lost just because its key is unknown: a new version may have given it another. */
  async #finishGone(holders: readonly Holder[]): Promise<void> {
    const notes = holders.map((holder) => ({ id: holder.id, ...rekeyedNote(holder) }));
    const places = await readBufferedPlaces(this.#database, notes);
    for (const [index, holder] of holders.entries())
      holder.finish(places[index]?.instanceId ?? givenUp(holder));
  }
}

function givenUp({ id, channel }: HeldMessage): EngineError {
  return new EngineError(
    'SUTRA.BUFFER.NOT_TAKEN',
    `The message ${id} has left the buffer of channel ${channel}, and no instance has taken it.`,
    { attributes: { messageId: id, channel } },
  );
}
