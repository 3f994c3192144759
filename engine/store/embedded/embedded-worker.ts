/**
 * The thread in which the embedded PostgreSQL (PGlite) runs: a query here never holds up the engine.
 *
 * It speaks PostgreSQL's own wire protocol over messages, so that the engine's side is the ordinary driver
 * and every value has the type that it has with a server. It has one session; messages are answered in
 * the order in which they came.
 */
import { existsSync } from 'node:fs';
import { readFile, rename, rm } from 'node:fs/promises';
import { dirname } from 'node:path';
import { inspect } from 'node:util';
import { parentPort, workerData } from 'node:worker_threads';
import { brotliDecompressSync, gunzipSync } from 'node:zlib';
import { PGlite, type PGliteOptions } from '@electric-sql/pglite';
import { asError, isError } from '../../../base/as-error.ts';
import { flushing, FLUSHING_PARAMETERS, flushPath, flushTree } from './flush.ts';
import type { EmbeddedWorkerData, FromWorker, ToWorker } from './protocol.ts';

if (parentPort === null) throw new TypeError('embedded-worker runs in a worker thread');
const port = parentPort;
const realNow = Date.now;
const realSetTimeout = setTimeout;
const MAX_TIMER_MS = 2 ** 31 - 1;
/** The files of a database in memory need no large cache in front of them, and a small one is set up sooner. */
const IN_MEMORY_PARAMETERS = [...PGlite.defaultStartParams, '-c', 'shared_buffers=16MB'];

function post(message: FromWorker, transfer: ArrayBuffer[] = []): void {
  port.postMessage(message, transfer);
}

/**
 * Opens the data directory. A new one is initialised under a temporary name and then renamed (E2 of `database.ts`). This thread
 * does that itself, because another thread would have to compile PostgreSQL a second time.
 */
async function open({ directory, snapshotFile }: EmbeddedWorkerData): Promise<PGlite> {
  if (directory === null) return start({ startParams: IN_MEMORY_PARAMETERS }, snapshotFile);
  if (!existsSync(directory)) {
    const draft = `${directory}.new`;
    await rm(draft, { recursive: true, force: true });
    await (await start({ dataDir: draft }, snapshotFile)).close();
    await flushTree(draft);
    await rename(draft, directory);
    await flushPath(dirname(directory));
  }
  return start({ dataDir: directory, startParams: FLUSHING_PARAMETERS, extensions: { flushing } }, null);
}

async function start(options: PGliteOptions, snapshotFile: string | null): Promise<PGlite> {
  let fatalLine = '';
  const database = new PGlite({
    ...options,
    ...(snapshotFile === null ? {} : { loadDataDir: new Blob([await readSnapshot(snapshotFile)]) }),
    onStderr: (line) => {
      if (/\b(?:FATAL|PANIC):/.test(line)) fatalLine = line;
      return false;
    },
  });
  try {
    await database.waitReady;
  } catch (cause) {
    // PGlite's own error only says that the start failed. The reason is in PostgreSQL's log.
    throw new Error(`${isError(cause) ? cause.message : inspect(cause)} ${fatalLine}`.trim(), { cause });
  }
  return database;
}

async function readSnapshot(file: string): Promise<Uint8Array<ArrayBuffer>> {
  const bytes = await readFile(file);
  if (file.endsWith('.br')) return brotliDecompressSync(bytes);
  return file.endsWith('.gz') ? gunzipSync(bytes) : bytes;
}

/** Clears the transaction, statements and settings of the previous connection, because the session outlives connections. */
async function reset(database: PGlite, settings: string): Promise<void> {
  // Outside a transaction, ROLLBACK only causes a warning.
  await database.exec('ROLLBACK');
  await database.exec('DISCARD ALL');
  await database.exec(settings);
}

/** This avoids `execProtocolRaw`, which also parses the answer and keeps every row until the thread's heap is full. */
async function execute(database: PGlite, request: Uint8Array): Promise<Uint8Array<ArrayBuffer>> {
  const chunks: Uint8Array[] = [];
  // A chunk is a view of PostgreSQL's own buffer, which the next one overwrites.
  await database.execProtocolRawStream(request, { onRawData: (chunk) => chunks.push(chunk.slice()) });
  // The answer must not come from Node's pool of buffers, because its memory is transferred to the other thread.
  const answer = new Uint8Array(chunks.reduce((length, chunk) => length + chunk.length, 0));
  let offset = 0;
  for (const chunk of chunks) {
    answer.set(chunk, offset);
    offset += chunk.length;
  }
  return answer;
}

/** Sets the database's clock by replacing `Date.now`, which nothing else in this thread reads. */
function setClock(nowMs: number | null): void {
  Date.now = () => nowMs ?? realNow();
  // After the clock has gone back, a PostgreSQL timer can be years ahead. Node would warn, and fire it every millisecond.
  Object.assign(globalThis, {
    setTimeout: (callback: () => void, ms = 0) => realSetTimeout(callback, Math.min(ms, MAX_TIMER_MS)),
  });
}

async function handle(database: PGlite, message: ToWorker): Promise<void> {
  switch (message.kind) {
    case 'connect':
      await reset(database, message.settings);
      post({ kind: 'connected' });
      return;
    case 'bytes': {
      const bytes = await execute(database, message.bytes);
      post({ kind: 'bytes', bytes }, [bytes.buffer]);
      return;
    }
    case 'dump': {
      const tar = await database.dumpDataDir('none');
      const bytes = new Uint8Array(await tar.arrayBuffer());
      post({ kind: 'dumped', bytes }, [bytes.buffer]);
      return;
    }
    case 'clock':
      setClock(message.nowMs);
      post({ kind: 'clockSet' });
      return;
    case 'close':
      await database.close();
      post({ kind: 'closed' });
      port.close();
      return;
  }
}

async function serve(): Promise<void> {
  const database = await open(workerData as EmbeddedWorkerData);
  let previous: Promise<void> = Promise.resolve();
  port.on('message', (message: ToWorker) => {
    // A rejection is left unhandled so that it ends the thread. Errors of statements do not reject: they are sent as `bytes`.
    previous = previous.then(() => handle(database, message));
  });
  post({ kind: 'ready' });
}

serve().catch((error: unknown) => {
  post({ kind: 'failed', message: asError(error).message });
  port.close();
});
