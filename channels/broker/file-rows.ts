/**
 * Takes each row of a claimed CSV file as a message.
 *
 * - A row's id consists of the file's name, the file's hash and the line, so a row that comes again is a duplicate.
 * - A file whose rows were all taken from an earlier file is refused. Its progress stays at 0, so a takeover judges it again.
 * - The claim's file `.progress` has the line up to which all rows are settled. A replica that takes over continues there.
 * - That file is written every second, which also shows other replicas that this replica is alive.
 */
import { createHash } from 'node:crypto';
import { readFile, rename, writeFile, type FileHandle } from 'node:fs/promises';
import { basename, join } from 'node:path';
import type { BrokerAddress } from '../../base/broker-address.ts';
import { newId } from '../../base/new-id.ts';
import { splitCsv } from '../../definitions/data/formats/split-csv.ts';
import type { Connection, IncomingMessage, Receive, Settlement } from './adapter.ts';

export const PROGRESS_FILE = '.progress';
const SAVE_MS = 1_000;
const CHUNK_BYTES = 2 ** 18;

export interface RowFile {
  readonly claim: string;
  readonly name: string;
  readonly handle: FileHandle;
  /** The headers come from the header file beside the CSV file. */
  readonly headers: IncomingMessage['headers'];
  readonly options: NonNullable<BrokerAddress['rows']>;
}

/** Returns null if rows are left for the replica that takes over. @throws FormatError for the whole file, before any row */
export async function receiveRows(
  file: RowFile,
  { address, ended }: Connection,
  receive: Receive,
): Promise<Settlement | null> {
  const { claim, name, handle, options } = file;
  const progress = await Progress.open(claim);
  const ofRow = { id: basename(claim), isRow: true };
  const underWay = new Set<Promise<void>>();
  const state = { isLeft: false, wake: (): void => {} };
  try {
    const hash = createHash('sha256');
    for await (const chunk of chunksOf(handle, ended)) hash.update(chunk);
    const fileId = `${name} ${hash.digest('hex')}`;
    const [, type] = file.headers.find(([header]) => /^content-type$/i.test(header)) ?? [];
    // The file's own key would make every row but the first a duplicate.
    const headers = file.headers.filter(
      ([header]) => !/^(?:idempotency-key|ce-id|content-type)$/i.test(header),
    );
    for await (const { line, contentType, body } of splitCsv(
      chunksOf(handle, ended),
      options,
      typeof type === 'string' ? type : null,
    )) {
      while (underWay.size >= address.prefetch) await new Promise<void>((resolve) => (state.wake = resolve));
      if (state.isLeft || ended.aborted || progress.isLost) return null;
      if (!progress.begin(line)) continue;
      const settle = (settlement: Settlement): void => progress.settle(line, settlement);
      const own = [...headers, ['file-name', name], ['line-number', String(line)]] as const;
      const work = receive({
        id: `${fileId} ${line}`,
        claim: ofRow,
        contentType,
        headers: own,
        body,
        settle,
      }).then(() => {
        state.isLeft ||= progress.isOpen(line);
        underWay.delete(work);
        state.wake();
      });
      underWay.add(work);
    }
    await Promise.all(underWay);
    return state.isLeft ? null : progress.ofFile();
  } catch (error) {
    if (ended.aborted) return null;
    throw error;
  } finally {
    await Promise.all(underWay);
    await progress.close();
  }
}

async function* chunksOf(handle: FileHandle, ended: AbortSignal): AsyncGenerator<Buffer> {
  for (let position = 0; ;) {
    ended.throwIfAborted();
    const { buffer, bytesRead } = await handle.read(
      Buffer.allocUnsafe(CHUNK_BYTES),
      0,
      CHUNK_BYTES,
      position,
    );
    if (bytesRead === 0) return;
    position += bytesRead;
    yield buffer.subarray(0, bytesRead);
  }
}

class Progress {
  /** Is true if the progress file cannot be written, usually because another replica has finished the CSV file. */
  isLost = false;
  readonly #claim: string;
  #timer: NodeJS.Timeout | undefined;
  /** The lines of the rows that are not settled, in order. */
  readonly #open = new Set<number>();
  #lastLine: number;
  #hasNewRow: boolean;
  #repeat: Settlement | null = null;
  #saving: Promise<void> | null = null;

  static async open(claim: string): Promise<Progress> {
    // Without saved progress the file is read from its start, and the dedup keys prevent duplicates.
    const saved = await readFile(join(claim, PROGRESS_FILE), 'utf8').catch(() => '');
    const progress = new Progress(claim, /^\d+\n$/.test(saved) ? Number(saved) : 0);
    await progress.#write();
    progress.#timer = setInterval(() => void progress.#save(), SAVE_MS);
    return progress;
  }

  constructor(claim: string, lastLine: number) {
    this.#claim = claim;
    this.#lastLine = lastLine;
    this.#hasNewRow = lastLine > 0;
  }

  /** Marks a row as unsettled. Returns false if the row was settled earlier. */
  begin(line: number): boolean {
    if (line <= this.#lastLine) return false;
    this.#open.add(line);
    this.#lastLine = line;
    return true;
  }

  settle(line: number, settlement: Settlement): void {
    this.#open.delete(line);
    if (settlement.kind === 'rejected') this.#repeat = settlement;
    else if (settlement.kind === 'accepted') this.#hasNewRow = true;
  }

  ofFile(): Settlement {
    return this.#hasNewRow || this.#repeat === null ? { kind: 'accepted' } : this.#repeat;
  }

  isOpen(line: number): boolean {
    return this.#open.has(line);
  }

  async close(): Promise<void> {
    clearInterval(this.#timer);
    await this.#saving;
    await this.#save();
  }

  #save(): Promise<void> {
    return (this.#saving ??= this.#write()
      .catch(() => void (this.isLost = true))
      .finally(() => (this.#saving = null)));
  }

  async #write(): Promise<void> {
    const [firstOpen = this.#lastLine + 1] = this.#open;
    const draft = join(this.#claim, `.${newId()}`);
    await writeFile(draft, `${this.#hasNewRow ? firstOpen - 1 : 0}\n`);
    await rename(draft, join(this.#claim, PROGRESS_FILE));
  }
}
