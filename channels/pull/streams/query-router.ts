/**
 * Brings a query to a stream that has registered it, and its outcome back. With a free slot on this replica that needs no
 * statement. Otherwise the query is offered in a row, which any replica with a free slot may take, this one included.
 *
 * - A query is sent to one worker at most, and never after its dispatch wait.
 * - It is sent only to a worker whose access covers the instance's whole module, because it carries the variables.
 * - Hints make it fast, and polling alone makes it correct.
 */
import { clearTimeout, setTimeout } from 'node:timers';
import { formatDuration } from '../../../base/iso8601.ts';
import { quoteText } from '../../../base/quote-text.ts';
import { covers } from '../../../engine/ports/scope.ts';
import type { Database } from '../../../engine/store/driver/database.ts';
import { readStreamKinds } from '../../../engine/store/streams/directory.ts';
import * as store from '../../../engine/store/streams/queries.ts';
import type { QueueAccess } from '../dispatch/queue.ts';
import { streamError } from './codes.ts';
import type { StreamDirectory } from './directory.ts';
import type { QueryOutcome, Stream } from './stream.ts';

/** The most queries on one replica that may wait for a slot, or for another replica's answer. */
export const MAX_WAITING_QUERIES = 1_000;
/** The limit on the total length of the waiting queries' requests. A single query always fits. */
export const MAX_WAITING_CHARACTERS = 32 * 1024 * 1024;

const CALLER_POLL_MS = 250;
const TAKER_POLL_MS = 1_000;
/** A query is refused as unknown only after this time, because its worker may just be changing replicas. */
const UNKNOWN_AFTER_MS = 1_000;

export interface QueryRouterOptions {
  readonly database: Database;
  readonly dispatchWaitMs: number;
  readonly queryTimeoutMs: number;
}

export class QueryRouter {
  readonly #options: QueryRouterOptions;
  readonly #directory: StreamDirectory;
  /** Each query that was offered here has a function that wakes its caller. */
  readonly #waiting = new Map<string, { wake: () => void; isAnswered: boolean }>();
  readonly #relaying = new Set<Promise<void>>();
  #waitingCharacters = 0;
  #mayBeOffered = false;
  #dispatching: Promise<void> = Promise.resolve();
  #isDispatchQueued = false;
  #timer: NodeJS.Timeout | null = null;
  #isStopped = false;

  constructor(options: QueryRouterOptions, directory: StreamDirectory) {
    this.#options = options;
    this.#directory = directory;
    directory.on('query', () => this.poll());
    directory.on('answer', (id) => this.#answered(id));
  }

  /** Resolves with the result as JSON. @throws EngineError SUTRA.QUERY.* */
  async ask(query: store.Query, signal: AbortSignal): Promise<string> {
    const { queryTimeoutMs } = this.#options;
    // Queries that are waiting here go first.
    if (this.#waiting.size > 0) await this.dispatch();
    const outcome = await (this.#freeStream(query)?.ask(query, queryTimeoutMs) ?? this.#offer(query, signal));
    const name = quoteText(query.name);
    switch (outcome.kind) {
      case 'result':
        return outcome.text;
      case 'failure':
        throw streamError('SUTRA.QUERY.FAILED', `The handler of query ${name} failed: ${outcome.text}`);
      case 'timeout':
        throw streamError(
          'SUTRA.QUERY.TIMEOUT',
          `Query ${name} got no answer within ${formatDuration(queryTimeoutMs)}.`,
        );
      case 'lost':
        throw streamError(
          'SUTRA.QUERY.UNAVAILABLE',
          `Query ${name} was interrupted before a worker answered it.`,
        );
    }
  }

  /** Polls for offered queries now, and again every second while a stream of this replica takes queries. */
  poll(): void {
    if (this.#isStopped || this.#directory.queryNames.length === 0) return;
    this.#mayBeOffered = true;
    void this.dispatch();
    this.#timer ??= setTimeout(() => {
      this.#timer = null;
      this.poll();
    }, TAKER_POLL_MS).unref();
  }

  /** Gives offered queries to the free slots. It runs no statement unless some may be offered. Never rejects. */
  dispatch(): Promise<void> {
    if (!this.#mayBeOffered || this.#isDispatchQueued || this.#isStopped) return this.#dispatching;
    this.#isDispatchQueued = true;
    this.#dispatching = this.#dispatching
      .then(() => this.#take())
      .catch((error: unknown) => this.#directory.warn(error));
    return this.#dispatching;
  }

  /** Stops the router. The streams must have closed first. */
  async stop(): Promise<void> {
    this.#isStopped = true;
    if (this.#timer !== null) clearTimeout(this.#timer);
    for (const { wake } of this.#waiting.values()) wake();
    await this.#dispatching;
    await Promise.all(this.#relaying);
  }

  #freeStream(query: store.QueryHead): Stream | undefined {
    let best: Stream | undefined;
    for (const stream of this.#directory.ofQuery(query.name)) {
      if (stream.freeSlots <= (best?.freeSlots ?? 0)) continue;
      if (mayAnswer(stream.terms.access, query)) best = stream;
    }
    return best;
  }

  async #take(): Promise<void> {
    const { database } = this.#options;
    this.#isDispatchQueued = false;
    const offered = await store.readOfferedQueries(database, this.#directory.queryNames);
    let isOneLeft = false;
    for (const head of offered) {
      const stream = this.#freeStream(head);
      if (stream === undefined) {
        isOneLeft = true;
        continue;
      }
      stream.reserve(head.id);
      const query = await store
        .takeQuery(database, head)
        .catch((error: unknown) => this.#directory.warn(error));
      if (query) this.#relay(stream, query);
      else stream.endQuery(head.id, { kind: 'lost' });
    }
    this.#mayBeOffered = isOneLeft || this.#isDispatchQueued;
  }

  #relay(stream: Stream, query: store.Query): void {
    const { database, queryTimeoutMs } = this.#options;
    const relaying = stream
      .ask(query, queryTimeoutMs)
      .then(async (outcome) => {
        await store.answerQuery(database, query, JSON.stringify(outcome));
        if (!this.#answered(query.id)) this.#directory.hint('answer', query.id);
      })
      .catch((error: unknown) => this.#directory.warn(error))
      .finally(() => this.#relaying.delete(relaying));
    this.#relaying.add(relaying);
  }

  /** Returns false if the query's caller does not wait on this replica. */
  #answered(id: string): boolean {
    const waiting = this.#waiting.get(id);
    if (waiting === undefined) return false;
    waiting.isAnswered = true;
    waiting.wake();
    return true;
  }

  async #offer(query: store.Query, signal: AbortSignal): Promise<QueryOutcome> {
    const { database, dispatchWaitMs } = this.#options;
    const { size } = this.#waiting;
    const { length } = query.request;
    if (
      size >= MAX_WAITING_QUERIES ||
      (size > 0 && this.#waitingCharacters + length > MAX_WAITING_CHARACTERS)
    )
      throw streamError(
        'SUTRA.QUERY.CAPACITY',
        `${size} queries are waiting on this replica, and it has no room for more.`,
      );
    const waiting = { wake: (): void => {}, isAnswered: false };
    this.#waiting.set(query.id, waiting);
    this.#waitingCharacters += length;
    const pause = (ms: number): Promise<void> =>
      new Promise((resolve) => {
        const timer = setTimeout(resolve, waiting.isAnswered ? 0 : ms);
        waiting.isAnswered = false;
        waiting.wake = () => resolve(clearTimeout(timer));
      });
    try {
      await Promise.all([this.#directory.listen(), store.offerQuery(database, query, dispatchWaitMs)]);
      this.#directory.hint('query', query.id);
      this.poll();
      return await this.#follow(query, pause, signal);
    } finally {
      this.#waiting.delete(query.id);
      this.#waitingCharacters -= length;
      await store.deleteQuery(database, query).catch((error: unknown) => this.#directory.warn(error));
    }
  }

  async #follow(
    query: store.Query,
    pause: (ms: number) => Promise<void>,
    signal: AbortSignal,
  ): Promise<QueryOutcome> {
    const { database, dispatchWaitMs, queryTimeoutMs } = this.#options;
    const offeredAt = performance.now();
    let checkAtMs = Math.min(UNKNOWN_AFTER_MS, dispatchWaitMs);
    while (!signal.aborted && !this.#isStopped) {
      await pause(CALLER_POLL_MS);
      const waitedMs = performance.now() - offeredAt;
      const { isTaken, outcome } = await store.readQuery(database, query);
      if (outcome !== null) return JSON.parse(outcome) as QueryOutcome;
      // After this time, the replica that took the query must have died.
      if (waitedMs > dispatchWaitMs + queryTimeoutMs + UNKNOWN_AFTER_MS) break;
      if (isTaken) continue;
      if (waitedMs >= checkAtMs) {
        checkAtMs += UNKNOWN_AFTER_MS;
        await this.#requireKnown(query);
      }
      if (waitedMs >= dispatchWaitMs) {
        const message = `No worker took query ${quoteText(query.name)} within ${formatDuration(dispatchWaitMs)}.`;
        throw streamError('SUTRA.QUERY.UNAVAILABLE', message);
      }
    }
    return { kind: 'lost' };
  }

  /** Refuses a query that none of the connected workers knows. If no worker is connected, the query keeps waiting. */
  async #requireKnown(query: store.QueryHead): Promise<void> {
    const all = await readStreamKinds(this.#options.database, query.name);
    const kinds = all.filter(({ access }) => mayAnswer(access, query));
    if (kinds.length === 0 || kinds.some(({ knowsQuery }) => knowsQuery)) return;
    const message = `No connected worker has registered the query ${quoteText(query.name)}.`;
    throw streamError('SUTRA.QUERY.UNKNOWN', message, { name: query.name });
  }
}

function mayAnswer({ scope }: QueueAccess, { tenant, module }: store.QueryHead): boolean {
  return covers(scope, { tenant, module, channels: null });
}
