/**
 * Owns one decoding thread, which takes one request at a time.
 *
 * - The thread keeps the process alive only while a request waits for its answer.
 * - A thread that has died or was ended fails its request at once, and is never used again.
 */
import { setImmediate as nextRound } from 'node:timers/promises';
import { getHeapStatistics } from 'node:v8';
import type { Worker } from 'node:worker_threads';
import { EngineError } from '../../../base/engine-error.ts';
import { heapLimits } from '../../../base/heap-limits.ts';
import { startThread } from '../../../base/threads/start-thread.ts';
import type { ExactJsonResult } from '../../../definitions/data/values/exact-json.ts';
import type { InboundMessage } from '../../core/state/inbound-message.ts';
import type { InboundDelivery } from '../../ports/transport.ts';
import type { CheckedChannel } from '../checked-message.ts';
import { channelData, type FromThread, type ToThread } from './protocol.ts';
import { ValueAssembly } from './value-pieces.ts';

/** A thread keeps the schemas of every channel that it has read for, so it is replaced after this many. */
const MAX_CHANNELS = 32;
const WATCH_INTERVAL_MS = 250;

export class DecoderThread {
  readonly #worker: Worker;
  readonly #channelIds = new Map<CheckedChannel, number>();
  #request: { resolve(answer: FromThread): void; reject(error: Error): void } | null = null;
  #failure: Error | null = null;

  constructor() {
    // The heap is as large as the main thread's, so that every body fits that could be decoded there.
    const maxOldGenerationSizeMb = Math.ceil(getHeapStatistics().heap_size_limit / 2 ** 20);
    this.#worker = startThread(import.meta.url, 'decoder-worker', {
      name: 'sutra-decoder',
      resourceLimits: { maxOldGenerationSizeMb },
    })
      .on('message', (answer: FromThread) => this.#request?.resolve(answer))
      .on('error', (error) => {
        const isFull = 'code' in error && error.code === 'ERR_WORKER_OUT_OF_MEMORY';
        this.#fail(isFull ? tooCostly(`${maxOldGenerationSizeMb} MiB of memory`) : error);
      })
      .on('exit', () => this.#fail(new Error('the decoding thread has ended')));
    this.#worker.unref();
  }

  get isUsable(): boolean {
    return this.#failure === null && this.#channelIds.size < MAX_CHANNELS;
  }

  /** Lets the thread compile the channel's schemas, unless it has them. */
  async prepare(channel: CheckedChannel): Promise<void> {
    if (this.#channelIds.has(channel)) return;
    const channelId = this.#channelIds.size;
    await this.#ask({ kind: 'channel', channelId, channel: channelData(channel), limits: heapLimits });
    this.#channelIds.set(channel, channelId);
  }

  /** @throws EngineError of the refusal */
  async decode(
    channel: CheckedChannel,
    given: InboundDelivery,
    isValidated: boolean,
    limitMs: number,
  ): Promise<InboundMessage> {
    const { tenant, module, headers, contentType } = given;
    // The body is copied, outside of the heap, because a dead letter or the buffer may still need it.
    const body = new Uint8Array(given.body);
    const delivery = { tenant, module, channel: given.channel, headers, contentType, body };
    const channelId = this.#channelIds.get(channel) ?? -1;
    return (await this.#read(
      { kind: 'decode', channelId, delivery, isValidated },
      body.buffer,
      limitMs,
    )) as InboundMessage;
  }

  async parseJson(given: Uint8Array, limitMs: number): Promise<ExactJsonResult> {
    const body = new Uint8Array(given);
    return (await this.#read(
      { kind: 'json', body, limits: heapLimits },
      body.buffer,
      limitMs,
    )) as ExactJsonResult;
  }

  async #read(request: ToThread, body: ArrayBuffer, limitMs: number): Promise<unknown> {
    const watch = this.#endAfter(limitMs);
    let answer = await this.#ask(request, [body]).finally(() => clearInterval(watch));
    const assembly = new ValueAssembly();
    for (; answer.kind === 'piece'; answer = await this.#ask({ kind: 'next' })) {
      assembly.add(answer.piece);
      // Without this pause, Node would handle many quick replies of the thread in one round of the event loop.
      await nextRound();
    }
    if (answer.kind === 'refused')
      throw new EngineError(answer.code, answer.message, { attributes: answer.attributes });
    return assembly.value;
  }

  async end(reason: Error = new Error('the decoding thread was ended')): Promise<void> {
    this.#fail(reason);
    await this.#worker.terminate();
  }

  /** Ends the thread once both elapsed and processor time exceed the limit, so a frozen or starved process refuses nothing. */
  #endAfter(limitMs: number): NodeJS.Timeout {
    const [startedAt, usage] = [performance.now(), process.cpuUsage()];
    return setInterval(() => {
      const { user, system } = process.cpuUsage(usage);
      if (Math.min(performance.now() - startedAt, (user + system) / 1000) > limitMs)
        void this.end(tooCostly(`${Math.round(limitMs)} ms`));
    }, WATCH_INTERVAL_MS);
  }

  async #ask(request: ToThread, transfer: ArrayBuffer[] = []): Promise<FromThread> {
    if (this.#failure !== null) throw this.#failure;
    this.#worker.ref();
    try {
      return await new Promise((resolve, reject) => {
        this.#request = { resolve, reject };
        this.#worker.postMessage(request, transfer);
      });
    } finally {
      this.#request = null;
      this.#release();
    }
  }

  /** A thread that is being ended stays referenced, because `end` waits for its exit. */
  #release(): void {
    if (this.#failure === null) this.#worker.unref();
  }

  #fail(error: Error): void {
    this.#failure ??= error;
    this.#request?.reject(this.#failure);
  }
}

function tooCostly(limit: string): EngineError {
  return new EngineError(
    'SUTRA.CODEC.TOO_COSTLY',
    `The body cannot be decoded and validated within ${limit}.`,
  );
}
