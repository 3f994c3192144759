/**
 * The streams of this replica that take work, their rows for the other replicas, and the hints that replicas send each other.
 *
 * - Until the first stream or waiting query there is no statement, no timer and no `LISTEN`.
 * - Rows are written by one writer, so a stream's row is never written again after its deletion.
 * - Only sticky routing and queries depend on rows and hints. A failed write is logged, and the next one repairs it.
 */
import { asError } from '../../../base/as-error.ts';
import { getOrAdd } from '../../../base/get-or-add.ts';
import { Poll } from '../../../base/wake-loop.ts';
import type { Database } from '../../../engine/store/driver/database.ts';
import {
  forgetStreams,
  noteStreams,
  STREAM_ROW_SECONDS,
  sweepStreams,
} from '../../../engine/store/streams/directory.ts';
import type { Log } from '../../../engine/telemetry/observe.ts';
import type { Stream } from './stream.ts';

const NOTIFY_CHANNEL = 'sutra_streams';

/** A hint says that a sticky task waits for a worker, that a query was offered, or that a query has its answer. */
type HintKind = 'sticky' | 'query' | 'answer';

export class StreamDirectory {
  readonly #database: Database;
  readonly #log: Log;
  readonly #streams = new Set<Stream>();
  readonly #byWorker = new Map<string, Set<Stream>>();
  readonly #byQuery = new Map<string, Set<Stream>>();
  readonly #changed = new Set<Stream>();
  readonly #listeners = new Map<string, (subject: string) => void>();
  #unlisten: Promise<(() => Promise<void>) | null> | null = null;
  readonly #poll = new Poll((STREAM_ROW_SECONDS * 1_000) / 3, () => this.#refresh());
  #writing: Promise<void> = Promise.resolve();

  constructor(database: Database, log: Log) {
    this.#database = database;
    this.#log = log;
  }

  get queryNames(): readonly string[] {
    return [...this.#byQuery.keys()];
  }

  ofWorker(lockOwner: string): Iterable<Stream> {
    return this.#byWorker.get(lockOwner) ?? [];
  }

  ofQuery(name: string): Iterable<Stream> {
    return this.#byQuery.get(name) ?? [];
  }

  /** Like the other changes of the directory, this resolves when other replicas can read it, and never rejects. */
  async add(stream: Stream): Promise<void> {
    this.#streams.add(stream);
    for (const [index, key] of this.#placesOf(stream))
      getOrAdd(index, key, () => new Set<Stream>()).add(stream);
    this.#poll.resume();
    await Promise.all([this.listen(), this.update(stream)]);
  }

  remove(stream: Stream): Promise<void> {
    this.#streams.delete(stream);
    for (const [index, key] of this.#placesOf(stream)) {
      index.get(key)?.delete(stream);
      if (index.get(key)?.size === 0) index.delete(key);
    }
    return this.update(stream);
  }

  update(stream: Stream): Promise<void> {
    this.#changed.add(stream);
    return this.#inTurn(() => this.#write());
  }

  on(kind: HintKind, listener: (subject: string) => void): void {
    this.#listeners.set(kind, listener);
  }

  /** Sends a hint to the other replicas. This replica may receive it too. */
  hint(kind: HintKind, subject: string): void {
    if (this.#database.kind === 'embedded') return;
    this.#database.notify(NOTIFY_CHANNEL, `${kind} ${subject}`).catch((error: unknown) => this.warn(error));
  }

  async listen(): Promise<void> {
    if (this.#database.kind === 'embedded') return;
    const hear = (payload: string): void => {
      const space = payload.indexOf(' ');
      this.#listeners.get(payload.slice(0, space))?.(payload.slice(space + 1));
    };
    this.#unlisten ??= this.#database.listen(NOTIFY_CHANNEL, hear).catch((error: unknown) => {
      this.#unlisten = null;
      this.warn(error);
      return null;
    });
    await this.#unlisten;
  }

  /** Logs a failed statement whose only effect is a delay. */
  warn(error: unknown): void {
    this.#log.warn('streams.statement-failed', { error: asError(error).message });
  }

  async stop(): Promise<void> {
    await this.#poll.stop();
    await this.#writing;
    const unlisten = await this.#unlisten;
    await unlisten?.();
  }

  #placesOf({ terms }: Stream): readonly (readonly [Map<string, Set<Stream>>, string])[] {
    return [
      [this.#byWorker, terms.lockOwner],
      ...terms.queries.map((name) => [this.#byQuery, name] as const),
    ];
  }

  #refresh(): void {
    if (this.#streams.size === 0) return;
    for (const stream of this.#streams) this.#changed.add(stream);
    void this.#inTurn(async () => {
      await this.#write();
      await sweepStreams(this.#database);
    });
  }

  #inTurn(write: () => Promise<void>): Promise<void> {
    this.#writing = this.#writing.then(write).catch((error: unknown) => this.warn(error));
    return this.#writing;
  }

  async #write(): Promise<void> {
    const changed = [...this.#changed];
    this.#changed.clear();
    const goneIds = changed.filter((stream) => !this.#streams.has(stream)).map(({ id }) => id);
    const rows = changed
      .filter((stream) => this.#streams.has(stream))
      .map(({ id, channels, terms: { lockOwner, queries, access } }) => ({
        id,
        lockOwner,
        channels,
        queries,
        access,
      }));
    if (goneIds.length > 0) await forgetStreams(this.#database, goneIds);
    if (rows.length > 0) await noteStreams(this.#database, rows);
  }
}
