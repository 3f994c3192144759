/**
 * Counts the requests in flight of one transport and their memory, and decides which channels may begin more.
 *
 * P1 A channel never exceeds its own limit.
 * P2 A channel without a request may always begin one with a small body, so no number of hanging channels can stop another.
 * P3 Further requests share `maxSharedRequests` and `maxBytes`. The second half of both is kept for the channels whose receiver
 *    has just answered. A claim exceeds either half of `maxBytes` by one body at most, and a channel that holds half begins no more.
 * P4 Responses count as they arrive. Above `maxBytes` the large ones pause, except a few, whose ends make room for the others.
 */
import { EventEmitter, once } from 'node:events';
import { getOrAdd } from '../../base/get-or-add.ts';
import { SMALL_BODY_BYTES, type ClaimRoom } from '../store/outbox/delivery.ts';

export interface PlaceLimits {
  /** This limit applies to a channel that has none of its own. */
  readonly maxRequestsPerChannel: number;
  /** The limit on all requests but the first of each channel. */
  readonly maxSharedRequests: number;
  /** The limit on the bodies of requests and responses. */
  readonly maxBytes: number;
  /** One claim takes at most this many rows. */
  readonly claimSize: number;
}

/** A channel counts as answering for so many claims after an answer (P3), which lets it refill its places. This is a guess. */
const ANSWERING_CLAIMS = 16;
/** So many channels may each finish one response above `maxBytes` (P4). This is a guess. */
const MAX_EXEMPT_RESPONSES = 8;

interface ChannelUse {
  requestCount: number;
  sentBytes: number;
  /** The number of claims that had been made when the receiver last answered. */
  answeredAtClaim: number;
}

/** The place of one request in flight. */
export interface Place {
  readonly channel: ChannelUse;
  sentBytes: number;
  receivedBytes: number;
}

export class RequestPlaces {
  readonly #limits: PlaceLimits;
  readonly #channels = new Map<string, ChannelUse>();
  readonly #exempt = new Map<ChannelUse, Place>();
  readonly #events = new EventEmitter().setMaxListeners(0);
  #sharedCount = 0;
  #bytes = 0;
  #claimCount = 0;

  constructor(limits: PlaceLimits) {
    this.#limits = limits;
  }

  get hasMemory(): boolean {
    return this.#bytes < this.#limits.maxBytes;
  }

  /** Describes the rows that the next claim may take. `ownLimits` has the channels that set their limit. */
  room(ownLimits: ReadonlyMap<string, number> = new Map()): ClaimRoom {
    const { maxRequestsPerChannel, maxSharedRequests, maxBytes, claimSize } = this.#limits;
    const load = Math.max(this.#sharedCount / maxSharedRequests, this.#bytes / maxBytes);
    const ofOthers = load < 0.5 ? Math.min(maxRequestsPerChannel, claimSize) : 1;
    const byChannel = new Map<string, number>();
    this.#claimCount += 1;
    for (const key of new Set([...this.#channels.keys(), ...ownLimits.keys()])) {
      const { requestCount = 0, sentBytes = 0, answeredAtClaim = -Infinity } = this.#channels.get(key) ?? {};
      const isAnswering = this.#claimCount - answeredAtClaim <= ANSWERING_CLAIMS;
      const hasRoom = load < (isAnswering ? 1 : 0.5) && sentBytes < maxBytes / 2;
      const limit = hasRoom ? (ownLimits.get(key) ?? maxRequestsPerChannel) : 1;
      const count = Math.min(Math.max(limit - requestCount, 0), claimSize);
      if (count !== ofOthers) byChannel.set(key, count);
      if (requestCount === 0 && !isAnswering) this.#channels.delete(key);
    }
    const largeBytes = Math.max(maxBytes / 2 - this.#bytes, 0);
    return { byChannel, ofOthers, maxBodyBytes: this.hasMemory ? null : SMALL_BODY_BYTES, largeBytes };
  }

  take(channelKey: string, sentBytes: number): Place {
    const channel = getOrAdd(this.#channels, channelKey, () => ({
      requestCount: 0,
      sentBytes: 0,
      answeredAtClaim: -Infinity,
    }));
    if (channel.requestCount > 0) this.#sharedCount += 1;
    channel.requestCount += 1;
    channel.sentBytes += sentBytes;
    this.#bytes += sentBytes;
    return { channel, sentBytes, receivedBytes: 0 };
  }

  /** Gives the place to another request of its channel. */
  reuse(place: Place, sentBytes: number): void {
    this.#bytes += sentBytes - place.sentBytes - place.receivedBytes;
    place.channel.sentBytes += sentBytes - place.sentBytes;
    place.sentBytes = sentBytes;
    place.receivedBytes = 0;
    if (this.#exempt.get(place.channel) === place) this.#exempt.delete(place.channel);
    this.#events.emit('freed');
  }

  release(place: Place): void {
    place.channel.requestCount -= 1;
    if (place.channel.requestCount > 0) this.#sharedCount -= 1;
    this.reuse(place, 0);
  }

  noteAnswer({ channel }: Place): void {
    channel.answeredAtClaim = this.#claimCount;
  }

  /** Counts a piece of a response, and resolves when the next one may be read (P4). It rejects when the signal aborts. */
  async receive(place: Place, bytes: number, signal: AbortSignal): Promise<void> {
    signal.throwIfAborted();
    place.receivedBytes += bytes;
    this.#bytes += bytes;
    while (place.receivedBytes > SMALL_BODY_BYTES && !this.hasMemory && !this.#tryExempt(place))
      await once(this.#events, 'freed', { signal });
  }

  #tryExempt(place: Place): boolean {
    if (this.#exempt.size < MAX_EXEMPT_RESPONSES) getOrAdd(this.#exempt, place.channel, () => place);
    return this.#exempt.get(place.channel) === place;
  }
}
