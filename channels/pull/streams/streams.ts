/**
 * The streams of one replica, from their registration to their end.
 *
 *   active ──drain──► draining ──close──► closed
 *
 * - When a stream closes, its locks expire at once, so the channel's `lost-lock` and `effect` rules decide what follows.
 * - A stream that the engine has asked to move keeps its locks. Its worker names them when it registers again.
 */
import type { Settings } from '../../../config/settings.ts';
import { expireLock } from '../../../engine/store/streams/locks.ts';
import type { Log } from '../../../engine/telemetry/observe.ts';
import { hashToken } from '../dispatch/claim-plan.ts';
import type { Contact, Presence } from '../monitoring/presence.ts';
import { streamError } from './codes.ts';
import { StreamDirectory } from './directory.ts';
import { LockWatch } from './lock-watch.ts';
import { QueryRouter } from './query-router.ts';
import { StickyRouting, type StickyOptions } from './sticky-routing.ts';
import { Stream, type StreamHost, type StreamWorker, type StreamTerms } from './stream.ts';

export interface StreamsOptions extends StickyOptions {
  readonly matching: Settings['matching'];
  readonly presence: Presence;
  readonly log: Log;
}

/** An open socket, registered or not. */
export interface Movable {
  /** Asks its worker to connect again. Resolves when the socket has closed. */
  move(): Promise<void>;
}

export class Streams {
  readonly settings: Settings['matching'];
  readonly sticky: StickyRouting;
  readonly queries: QueryRouter;
  /** A socket removes itself when it has ended. */
  readonly sockets = new Set<Movable>();
  readonly #options: StreamsOptions;
  readonly #directory: StreamDirectory;
  readonly #watch: LockWatch;
  readonly #host: StreamHost;
  /** Holds the streams that are not closed. The contact is null for a stream that presence does not count. */
  readonly #contacts = new Map<Stream, Contact | null>();
  #slotCount = 0;
  #isStopping = false;

  constructor(options: StreamsOptions) {
    const { database, dispatcher, meter, log, matching } = options;
    const directory = new StreamDirectory(database, log);
    const warn = (error: unknown): void => directory.warn(error);
    this.#options = options;
    this.settings = matching;
    this.#directory = directory;
    this.#watch = new LockWatch(database, warn);
    this.sticky = new StickyRouting(options, directory);
    this.queries = new QueryRouter({ database, ...matching }, directory);
    this.#host = {
      chains: dispatcher.chains,
      dispatchQueries: () => this.queries.dispatch(),
      claimSticky: (demand) => this.sticky.claim(demand),
      serving: (stream, tasks) => {
        this.#watch.watch(stream);
        return this.sticky.served(stream.terms.lockOwner, tasks).catch(warn);
      },
      release: (tasks) => dispatcher.release(tasks),
    };
    meter.gauge('sutra_streams_open', () => this.#contacts.size);
    meter.gauge('sutra_stream_slots', () => this.#slotCount);
  }

  /** Opens a stream, which gets work after `activate`. @throws EngineError SUTRA.STREAM.TOO_MANY_SLOTS, CAPACITY, MOVED */
  open(terms: StreamTerms, worker: StreamWorker): Stream {
    const { slots } = terms;
    const { maxSlotsPerStream, maxSlots } = this.settings;
    if (this.#isStopping) throw streamError('SUTRA.STREAM.MOVED', 'This replica is stopping.');
    if (slots > maxSlotsPerStream) {
      const message = `The worker has ${slots} slots, and sutra.matching.max-slots-per-stream is ${maxSlotsPerStream}.`;
      throw streamError('SUTRA.STREAM.TOO_MANY_SLOTS', message, { value: slots, limit: maxSlotsPerStream });
    }
    const total = this.#slotCount + slots;
    if (total > maxSlots) {
      const message = `With this worker the replica would have ${total} slots, and sutra.matching.max-slots is ${maxSlots}.`;
      throw streamError('SUTRA.STREAM.CAPACITY', message, { value: total, limit: maxSlots });
    }
    const stream = new Stream(terms, worker, this.#host);
    this.#slotCount = total;
    this.#contacts.set(stream, null);
    return stream;
  }

  /** Resolves when every replica can send work to the stream. `announce` runs first, because a query may follow at once. */
  async activate(stream: Stream, announce: () => void): Promise<void> {
    if (!stream.isActive) return;
    this.#notePresence(stream);
    const added = this.#directory.add(stream);
    announce();
    await added;
    if (this.sticky.isInUse) stream.noticeStickyTask();
    if (stream.terms.queries.length > 0) this.queries.poll();
  }

  /** Takes over a lock that the worker got on an earlier stream. The caller has checked that it holds it. */
  adopt(stream: Stream, taskId: string, lockToken: string): void {
    for (const earlier of this.#directory.ofWorker(stream.terms.lockOwner)) earlier.forget(lockToken);
    stream.hold({ taskId, tokenHash: hashToken(lockToken) }, lockToken);
    this.#watch.watch(stream);
  }

  decline(stream: Stream, channel: string): void {
    stream.decline(channel);
    if (!stream.isActive) return;
    this.#notePresence(stream);
    void this.#directory.update(stream);
  }

  /** Stops giving work to the stream, and stops sticky tasks from waiting for it. It never rejects. */
  async drain(stream: Stream): Promise<void> {
    if (!stream.isActive) return;
    stream.drain();
    this.#notePresence(stream);
    await this.#directory.remove(stream);
    await this.sticky.free(stream.terms.lockOwner).catch((error: unknown) => this.#directory.warn(error));
  }

  /** Removes a stream. Call it once, when the stream's calls have ended. It never rejects. */
  async close(stream: Stream, isMoved: boolean): Promise<void> {
    const { database, dispatcher, meter, log } = this.#options;
    this.#contacts.delete(stream);
    this.#slotCount -= stream.terms.slots;
    const locks = [...stream.locks.values()];
    for (const { lockToken } of locks) stream.forget(lockToken);
    let lostCount = 0;
    try {
      for (const lock of isMoved ? [] : locks) {
        const channel = await expireLock(database, lock);
        if (channel === null) continue;
        lostCount += 1;
        dispatcher.parked(new Map([[channel, 1]]));
      }
    } catch (error) {
      // The other locks expire at their usual time.
      this.#directory.warn(error);
    }
    if (lostCount === 0) return;
    meter.add('sutra_stream_lost_tasks_total', lostCount);
    log.warn('stream.broken', { streamId: stream.id, tasks: lostCount });
  }

  /** Asks every stream's worker to reconnect, and waits until the sockets have closed. */
  async moveAll(): Promise<void> {
    await Promise.all([...this.sockets].map((socket) => socket.move()));
  }

  async stop(): Promise<void> {
    if (this.#isStopping) return;
    this.#isStopping = true;
    await this.moveAll();
    await Promise.all([this.queries.stop(), this.#watch.stop()]);
    await this.#directory.stop();
  }

  /** A stream is present while it is active, also when all its slots are busy and it does not fetch. */
  #notePresence(stream: Stream): void {
    const { presence } = this.#options;
    const { lockOwner: workerId, access, slots: maxTasks } = stream.terms;
    const demand = { workerId, access, channels: stream.channels, maxTasks, lockDurationMs: null, waitMs: 0 };
    presence.left(this.#contacts.get(stream) ?? null);
    const contact = stream.isActive ? presence.arrived(demand) : null;
    if (contact !== null) contact.isStreaming = true;
    this.#contacts.set(stream, contact);
  }
}
