/**
 * Takes the files of a folder as messages.
 *
 *   <name> --unchanged for `settle`--> .taken/<id>/<name> --> done/<name>, or failed/<name>
 *
 * - A file is claimed by a rename, so one replica gets it, and a new file of the same name cannot be mistaken for it.
 * - A claim that stays for a while is taken over, as its replica may have died. Dedup keys prevent duplicates.
 * - The claim's id goes with the message, so the engine can tell that takeover from a second file with equal name and content.
 * - Only regular files are read, never a link.
 * - Files are read side by side, and handed over in the order of their claims.
 */
import { isUtf8 } from 'node:buffer';
import { constants, type Stats } from 'node:fs';
import { lstat, mkdir, open, readdir, rename, rm, rmdir, writeFile, type FileHandle } from 'node:fs/promises';
import { basename, extname, join, sep } from 'node:path';
import { decodeFileText } from '../../base/file-text.ts';
import { newId } from '../../base/new-id.ts';
import { sha256 } from '../../base/sha256.ts';
import { FormatError } from '../../definitions/data/formats/format-error.ts';
import { codeOf, type Connection, type IncomingMessage, type Receive, type Settlement } from './adapter.ts';
import { PROGRESS_FILE, receiveRows } from './file-rows.ts';
import { KeyOrder, type PlaceInOrder } from './key-order.ts';
import { pause, reasonOf } from './link.ts';
import { MAX_HEADER_BYTES } from './messages.ts';

/** The folder is polled, because change notifications do not work on network file systems. */
const POLL_MS = 250;
const TAKE_OVER_MS = 5_000;
/** At most this many files are watched for changes at a time. Further files wait. */
const MAX_WATCHED = 1_000;
/** Matches the temporary names under which programs write before they rename, and the files that desktops create. */
const IGNORED = /^[.~]|~$|\.(?:tmp|temp|part|partial|filepart|crdownload)$|^(?:thumbs\.db|desktop\.ini)$/i;
const CLAIMED_HEADERS = '.headers';

export const CONTENT_TYPES: ReadonlyMap<string, string> = new Map([
  ['.json', 'application/json'],
  ['.yaml', 'application/yaml'],
  ['.yml', 'application/yaml'],
  ['.csv', 'text/csv'],
  ['.xml', 'application/xml'],
  ['.txt', 'text/plain'],
]);

export function headerFileOf(folder: string, name: string): string {
  return join(folder, 'headers', `${name}.json`);
}

export class Spool {
  readonly #folder: string;
  readonly #connection: Connection;
  readonly #receive: Receive;
  readonly #maxBytes: number;
  readonly #takeOverMs: number;
  readonly #order = new KeyOrder();
  /** The files under way are keyed by their claim. */
  readonly #held = new Map<string, Promise<void>>();
  /** Holds each entry that the last scan saw, with the time since which it has been unchanged. */
  #seen = new Map<string, number>();

  /** @param isAlone no other replica takes files, so any claim in the folder is abandoned */
  constructor(folder: string, connection: Connection, receive: Receive, maxBytes: number, isAlone: boolean) {
    this.#takeOverMs = isAlone ? 0 : TAKE_OVER_MS;
    this.#folder = folder;
    this.#connection = connection;
    this.#receive = receive;
    this.#maxBytes = maxBytes;
  }

  /** Polls the folder until the connection ends. */
  async run(): Promise<void> {
    const { ended } = this.#connection;
    while (!ended.aborted) if (!(await this.#scan())) await pause(POLL_MS, ended);
    await Promise.all(this.#held.values());
  }

  /** Scans the folder once, and returns whether a file was taken. */
  async #scan(): Promise<boolean> {
    const { address, ended } = this.#connection;
    const [before, taken] = [this.#seen, join(this.#folder, '.taken')];
    this.#seen = new Map();
    const ageOf = (fingerprint: string): number => {
      const since = before.get(fingerprint) ?? performance.now();
      this.#seen.set(fingerprint, since);
      return performance.now() - since;
    };
    const entries = await readdir(this.#folder, { withFileTypes: true, encoding: 'buffer' });
    for (const id of ((await readdir(taken).catch(ifGone)) ?? []).sort()) {
      const claim = join(taken, id);
      if (
        id.startsWith('.') ||
        this.#held.has(claim) ||
        ageOf(await this.#fingerprintOfClaim(claim)) < this.#takeOverMs
      )
        continue;
      if (await this.#hasRoom()) this.#hold(claim);
    }
    // A client on Windows may upload a name that is not UTF-8. Only its bytes find the file.
    const files = entries
      .filter((entry) => entry.isFile())
      .map(({ name: bytes }) => ({ bytes, name: bytes.toString(isUtf8(bytes) ? 'utf8' : 'latin1') }))
      .filter(({ name }) => !IGNORED.test(name))
      .sort((one, other) => (one.name < other.name ? -1 : 1));
    let hasTaken = false;
    for (const { name, bytes } of files.slice(0, MAX_WATCHED)) {
      // The file is inspected only after the wait for room, because it may grow meanwhile.
      if (!(await this.#hasRoom()) || ended.aborted) break;
      const path = Buffer.concat([Buffer.from(this.#folder + sep), bytes]);
      const stats = await lstat(path).catch(ifGone);
      if (stats === undefined || ageOf(fingerprintOf(name, stats)) < address.settleMs) continue;
      const claim = join(taken, newId());
      this.#hold(claim, this.#claim(path, claim, name));
      hasTaken = true;
    }
    return hasTaken;
  }

  /** Returns a fingerprint of a claim, which changes while a replica works through the rows of the claimed file. */
  async #fingerprintOfClaim(claim: string): Promise<string> {
    const stats = this.#connection.address.rows && (await lstat(join(claim, PROGRESS_FILE)).catch(ifGone));
    return stats === undefined ? claim : fingerprintOf(claim, stats);
  }

  /** Waits until another file may be taken. Returns false if the connection has ended. */
  async #hasRoom(): Promise<boolean> {
    const { rows, prefetch } = this.#connection.address;
    // Files that are split into rows are taken one at a time, because one file's rows use up `prefetch`.
    while (this.#held.size >= (rows === undefined ? prefetch : 1)) await Promise.race(this.#held.values());
    return !this.#connection.ended.aborted;
  }

  async #claim(path: Buffer, claim: string, name: string): Promise<void> {
    await mkdir(claim, { recursive: true });
    try {
      await rename(path, join(claim, name));
    } catch (error) {
      await rmdir(claim);
      throw error;
    }
  }

  #hold(claim: string, claimed = Promise.resolve()): void {
    const place = this.#order.join(['']);
    const work = claimed
      .then(() => this.#take(claim, place))
      .catch(ifGone)
      .catch(this.#connection.lost)
      .then(() => place.ahead)
      .then(place.leave);
    this.#held.set(
      claim,
      work.finally(() => this.#held.delete(claim)),
    );
  }

  async #take(claim: string, place: PlaceInOrder): Promise<void> {
    const name = (await readdir(claim)).find((each) => !each.startsWith('.'));
    if (name === undefined) {
      for (const own of await readdir(claim))
        if (own.startsWith('.')) await rm(join(claim, own), { force: true });
      // The removal is not recursive, because another replica may be about to move a file in.
      return rmdir(claim).catch(() => {});
    }
    const settle = (settlement: Settlement): Promise<void> =>
      this.#settle(claim, name, settlement).catch(ifGone);
    let headers: IncomingMessage['headers'];
    let body: Buffer;
    try {
      // Headers are read first. They are removed last, so a body that can still be read proves that none were missed.
      headers = this.#connection.address.hasHeaderFiles ? await this.#headersOf(claim, name) : [];
      const { rows: options } = this.#connection.address;
      if (options !== undefined) {
        const settlement = await withFile(join(claim, name), (handle) =>
          receiveRows({ claim, name, handle, headers, options }, this.#connection, this.#receive),
        );
        if (settlement !== null) await settle(settlement);
        return;
      }
      if (await exists(join(claim, PROGRESS_FILE)))
        throw new UnreadableError('some of its rows were taken one by one, before the channel was changed');
      body = await readBounded(join(claim, name), this.#maxBytes);
    } catch (error) {
      if (!(error instanceof UnreadableError || error instanceof FormatError) && codeOf(error) !== 'EACCES')
        throw error;
      return settle({ kind: 'rejected', reason: reasonOf(error) });
    }
    const isTyped = headers.some(([header]) => /^content-type$/i.test(header));
    await place.ahead;
    const received = this.#receive({
      id: undefined,
      storedId: `${name} ${sha256(body).toString('hex')}`,
      claim: { id: basename(claim), isRow: false },
      contentType: isTyped ? undefined : CONTENT_TYPES.get(extname(name).toLowerCase()),
      headers: [...headers, ['file-name', name]],
      body,
      settle,
    });
    place.leave();
    await received;
  }

  async #headersOf(claim: string, name: string): Promise<IncomingMessage['headers']> {
    const path = join(claim, CLAIMED_HEADERS);
    if (!(await exists(path))) await rename(headerFileOf(this.#folder, name), path).catch(ifGone);
    const bytes = await readBounded(path, 2 * MAX_HEADER_BYTES).catch(ifGone);
    if (bytes === undefined) return [];
    let parsed: unknown = null;
    try {
      parsed = JSON.parse(decodeFileText(bytes) ?? '');
    } catch {
      // Invalid JSON is refused below, because the parser's message would quote the file.
    }
    if (typeof parsed === 'object' && parsed !== null && !Array.isArray(parsed))
      return Object.entries(parsed);
    throw new UnreadableError('its header file is not a JSON object');
  }

  async #settle(claim: string, name: string, settlement: Settlement): Promise<void> {
    const folder = join(this.#folder, settlement.kind === 'accepted' ? 'done' : 'failed');
    await mkdir(folder, { recursive: true });
    // The file gets a new name if an earlier file has its name, or if the name is too long for a suffix.
    const isFree = Buffer.byteLength(name) <= 240 && !(await exists(join(folder, name)));
    const path = join(folder, isFree ? name : `${newId()}-${name.slice(-60).toWellFormed()}`);
    await rename(join(claim, name), path);
    if (settlement.kind !== 'accepted') {
      await writeFile(`${path}.error.txt`, `${settlement.reason}\n`, { flag: 'wx' }).catch(() => {});
      await rename(join(claim, CLAIMED_HEADERS), `${path}.headers.json`).catch(ifGone);
    }
    await rm(claim, { recursive: true, force: true });
  }
}

class UnreadableError extends Error {
  override readonly name = 'UnreadableError';
}

function fingerprintOf(name: string, { ino, size, mtimeMs }: Stats): string {
  return `${ino} ${size} ${mtimeMs} ${name}`;
}

async function exists(path: string): Promise<boolean> {
  return (await lstat(path).catch(ifGone)) !== undefined;
}

/** Another replica may have moved the file. A name that is too long cannot exist either. */
function ifGone(error: unknown): undefined {
  if (codeOf(error) !== 'ENOENT' && codeOf(error) !== 'ENAMETOOLONG') throw error;
  return undefined;
}

function readBounded(path: string, maxBytes: number): Promise<Buffer> {
  return withFile(path, async (file) => {
    const { size } = await file.stat();
    if (size > maxBytes) throw new UnreadableError(`it has ${size} bytes; the limit is ${maxBytes}`);
    return file.readFile();
  });
}

async function withFile<Result>(path: string, use: (file: FileHandle) => Promise<Result>): Promise<Result> {
  if (!(await lstat(path)).isFile()) throw new UnreadableError('it is not a regular file');
  const file = await open(path, constants.O_RDONLY | constants.O_NOFOLLOW | constants.O_NONBLOCK);
  return use(file).finally(() => file.close());
}
