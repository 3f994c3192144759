/**
 * Decodes and validates messages: small ones at once, and large ones in a thread, so that they hold up no other request.
 *
 * - Large bodies are read one at a time. Of those that wait, smaller ones go first, but none is starved (`MemoryGate`).
 * - The thread starts with the first large body, and ends when none has come for a while.
 * - Where no thread can start, as under Node's permission model, large bodies are read like small ones, and the log says so.
 */
import { asError } from '../../../base/as-error.ts';
import { EngineError } from '../../../base/engine-error.ts';
import { heapLimits } from '../../../base/heap-limits.ts';
import { MemoryGate } from '../../../base/memory-gate.ts';
import { parseExactJson, type ExactJsonResult } from '../../../definitions/data/values/exact-json.ts';
import type { PackageModel } from '../../../definitions/model/package-model.ts';
import type { InboundMessage } from '../../core/state/inbound-message.ts';
import type { InboundDelivery } from '../../ports/transport.ts';
import { checkedMessage, type CheckedChannel } from '../checked-message.ts';
import { codecFor, isJsonType, mediaType } from '../codec.ts';
import { DecoderThread } from './decoder-thread.ts';

/** The main thread takes some tens of milliseconds for a body of these sizes. */
export const LARGE_BYTES = { json: 1024 * 1024, other: 64 * 1024 } as const;
const IDLE_MS = 30_000;
const PLAIN_JSON: CheckedChannel = { name: 'request', codec: 'json', schemaName: null };

export interface MessageReaderOptions {
  readonly onNoThread: (reason: string) => void;
  /** Gives the time in which the thread must decode and validate a body of this size. */
  readonly limitMsOf?: (bodyBytes: number) => number;
}

/** The limit is 60 s, plus 10 s for each MiB, or an eighth of that with strict limits. Only a runaway check takes so long. */
function defaultLimitMs(bodyBytes: number): number {
  return heapLimits.schemaCheckMs * (30 + (5 * bodyBytes) / 2 ** 20);
}

export class MessageReader {
  readonly #options: MessageReaderOptions;
  readonly #turns = new MemoryGate(0);
  #thread: DecoderThread | null = null;
  #idle: NodeJS.Timeout | undefined;
  #retryAt = 0;
  #stopping: EngineError | null = null;

  constructor(options: MessageReaderOptions) {
    this.#options = options;
  }

  /** @param model if it is undefined, the message is not validated @throws EngineError of the refusal */
  async read(
    model: PackageModel | undefined,
    channel: CheckedChannel,
    delivery: InboundDelivery,
  ): Promise<InboundMessage> {
    if (!isLarge(channel, delivery)) return checkedMessage(model, channel, delivery);
    return this.#inThread(channel, delivery.body, (thread, limitMs) =>
      thread === null
        ? checkedMessage(model, channel, delivery)
        : thread.decode(channel, delivery, model !== undefined, limitMs),
    );
  }

  /** Runs `parseExactJson` in the thread. */
  parseJson(body: Uint8Array): Promise<ExactJsonResult> {
    return this.#inThread(PLAIN_JSON, body, (thread, limitMs) =>
      thread === null ? parseExactJson(body) : thread.parseJson(body, limitMs),
    );
  }

  async #inThread<Result>(
    channel: CheckedChannel,
    body: Uint8Array,
    read: (thread: DecoderThread | null, limitMs: number) => Result | Promise<Result>,
  ): Promise<Result> {
    const { limitMsOf = defaultLimitMs } = this.#options;
    const leave = await this.#turns.enter(body.length);
    clearTimeout(this.#idle);
    try {
      return await read(await this.#threadFor(channel), limitMsOf(body.length));
    } finally {
      if (this.#stopping === null) this.#idle = setTimeout(this.#endThread, IDLE_MS).unref();
      leave();
    }
  }

  /** Refuses the large bodies that wait or are being read. Nothing of them has been stored. */
  async stop(): Promise<void> {
    this.#stopping ??= new EngineError(
      'SUTRA.INTAKE.STOPPING',
      'This replica is stopping; send the message again.',
      { attributes: { retryable: true } },
    );
    clearTimeout(this.#idle);
    await this.#thread?.end(this.#stopping);
  }

  readonly #endThread = (): void => {
    void this.#thread?.end();
    this.#thread = null;
  };

  async #threadFor(channel: CheckedChannel): Promise<DecoderThread | null> {
    if (this.#stopping !== null) throw this.#stopping;
    if (performance.now() < this.#retryAt) return null;
    if (this.#thread?.isUsable === false) this.#endThread();
    try {
      const thread = (this.#thread ??= new DecoderThread());
      await thread.prepare(channel);
      return thread;
    } catch (error) {
      if (error === this.#stopping) throw error;
      this.#retryAt = performance.now() + IDLE_MS;
      this.#options.onNoThread(asError(error).message);
      return null;
    }
  }
}

export function isLarge(channel: CheckedChannel, { body, contentType }: InboundDelivery): boolean {
  if (body.length < LARGE_BYTES.other) return false;
  if (channel.folder !== undefined) return true;
  const codec = codecFor(channel, contentType);
  // Moving a string between threads takes as long as decoding it.
  if ((codec === 'text' || codec === 'bytes') && channel.schemaName === null) return false;
  const isJson =
    codec === 'json' && (channel.codec !== null || isJsonType(mediaType(contentType) ?? 'application/json'));
  return !isJson || body.length >= LARGE_BYTES.json;
}
