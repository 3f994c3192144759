/**
 * Brings all stored payloads under the first key, and then releases the other keys.
 *
 * - First the other keys stop being writable. Once the transactions under way have ended, no replica adds a value under one.
 * - The other keys stay needed until one snapshot of all tables shows no value under them.
 * - It keeps no position: a value's first bytes say whether it is done. So it can be stopped anywhere and run again.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { keyIdOf, NO_KEY } from '../../../base/encryption-keys.ts';
import { EngineError } from '../../../base/engine-error.ts';
import type { Log } from '../../telemetry/observe.ts';
import { PAYLOAD_TABLES } from '../catalogue/selections.ts';
import type { Database, Statement } from '../driver/database.ts';
import { deleteReadableValues, restartValueBackfill } from '../searchable/searchable-values.ts';
import { AesCipher } from './aes-cipher.ts';
import { awaitWriters, guardTables, readKeyState, writeKeyState, type KeyState } from './key-state.ts';
import { keysOf, missingKeys, neededWith, type Keys } from './keyring.ts';
import { TableRewriter, type RowKey } from './rewrite-rows.ts';

/** One transaction rewrites at most this many rows, and `BATCH_BYTES` plus one row. Both are guesses at tens of milliseconds. */
const BATCH_ROWS = 250;
const BATCH_BYTES = 2 * 1024 * 1024;

/** The longest wait for a locked row. It exceeds the time for which the engine lets a transaction be idle. */
const MAX_LOCKED_MS = 60_000;

export interface RekeyProgress {
  readonly table: string;
  /** The number of rows rewritten so far, in all tables. */
  readonly doneCount: number;
  /** The total is counted at the start. Replicas rewrite and delete rows too, so fewer may be done in the end. */
  readonly totalCount: number;
}

export interface RekeyOptions {
  readonly keys: string | null;
  /** Whether to decrypt all payloads, which requires `none` as the first key. */
  readonly isDecrypting: boolean;
  readonly onProgress: (progress: RekeyProgress) => void;
  readonly log: Log;
}

export interface RekeyReport {
  /** The id of the key that all payloads have now. */
  readonly key: string;
  readonly rowCount: number;
  /** The ids of configured keys that are no longer needed. */
  readonly removableKeys: readonly string[];
}

interface TableCount {
  readonly name: string;
  readonly pendingCount: number;
  readonly oldKeyCount: number;
}

/** @throws SUTRA.ENCRYPTION.KEYS_INVALID, SUTRA.ENCRYPTION.REKEY_INTERRUPTED, SUTRA.ENCRYPTION.DATA_DAMAGED */
export async function rekey(database: Database, options: RekeyOptions): Promise<RekeyReport> {
  const keys = keysOf(options.keys);
  const [target] = keys;
  if (options.isDecrypting !== (target === NO_KEY)) throw keysInvalid(directionProblem(options));
  const state = await retireOthers(database, keys);
  const cipher = new AesCipher(state.marker, keys, options.log);
  database.useCipher(cipher);
  await awaitWriters(database);
  if (target !== NO_KEY) await deleteReadableValues(database);
  const rewriters = new Map(PAYLOAD_TABLES.map((table) => [table.name, new TableRewriter(table, cipher)]));
  let doneCount = 0;
  let counts = await countPending(database, [...rewriters.values()]);
  do {
    const totalCount = counts.reduce((sum, { pendingCount }) => sum + pendingCount, doneCount);
    for (const [table, rewriter] of totalCount > 0 ? rewriters : []) {
      for await (const count of rewriteTable(database, table, rewriter)) {
        doneCount += count;
        options.onProgress({ table, doneCount, totalCount: Math.max(totalCount, doneCount) });
      }
    }
    counts = await countPending(database, [...rewriters.values()]);
  } while (counts.some(({ oldKeyCount }) => oldKeyCount > 0));
  await releaseOthers(database, state, keys);
  return { key: target.id, rowCount: doneCount, removableKeys: keys.slice(1).map(({ id }) => id) };
}

function directionProblem({ keys, isDecrypting }: RekeyOptions): string {
  if (isDecrypting) return 'to decrypt, none must be the first entry of sutra.encryption.keys';
  if (keys === null) return 'sutra.encryption.keys is not set';
  return 'none is first in sutra.encryption.keys: put a key first to encrypt, or pass --decrypt';
}

async function retireOthers(database: Database, keys: Keys): Promise<KeyState> {
  const [target] = keys;
  for (;;) {
    const state = await readKeyState(database);
    const missing = missingKeys(state, keys);
    if (missing !== null) throw keysInvalid(missing);
    const needed = neededWith(state.needed, target);
    if (needed.length > 0) await guardTables(database, state);
    if (state.writable.join() === target.label) return state;
    const retired = [...state.retired, ...state.writable].filter((label) => label !== target.label);
    const hasPlain = state.hasPlain || target === NO_KEY;
    await writeKeyState(database, { ...state, needed, writable: [target.label], retired, hasPlain });
  }
}

async function releaseOthers(database: Database, state: KeyState, [target]: Keys): Promise<void> {
  const needed = neededWith([], target);
  const isWritten = await database.transaction(async (transaction) => {
    // Without encryption, every searchable path has rows again.
    if (target === NO_KEY && state.needed.length > 0) await restartValueBackfill(transaction, null, 0);
    return writeKeyState(transaction, { ...state, needed, hasPlain: target === NO_KEY });
  });
  if (isWritten) return;
  const now = await readKeyState(database);
  // Another run with the same key has finished first.
  if (now.needed.join() === needed.join()) return;
  throw interrupted(`the keys in use have changed meanwhile, to ${now.needed.map(keyIdOf).join(', ')}`);
}

/** Counts the rows to rewrite in all tables. It is one statement, so a value that moves between tables is not missed. */
function countPending(database: Database, rewriters: readonly TableRewriter[]): Promise<TableCount[]> {
  const text = rewriters.map(({ counting }) => counting).join('\nUNION ALL');
  const counting: Statement = { name: '', text, isLong: true };
  return database.transaction(async (transaction) => {
    await transaction.run({ name: '', text: 'SET LOCAL statement_timeout = 0' }, []);
    return transaction.run<TableCount>(counting, []);
  });
}

/** Yields the number of rows of each transaction. */
async function* rewriteTable(
  database: Database,
  table: string,
  rewriter: TableRewriter,
): AsyncGenerator<number> {
  for (let after: RowKey | null = null; ;) {
    const rows = await rewriter.scan(database, after, BATCH_ROWS);
    if (rows.length === 0) return;
    let keys: RowKey[] = [];
    let batchBytes = 0;
    for (const { key, bytes } of rows) {
      after = key;
      if (bytes !== null) keys.push(key);
      batchBytes += bytes ?? 0;
      if (batchBytes >= BATCH_BYTES) break;
    }
    for (const startedAt = performance.now(); keys.length > 0;) {
      if (performance.now() - startedAt > MAX_LOCKED_MS)
        throw interrupted(`another session has kept a row of ${table} locked for a minute`);
      const batch = keys;
      const { count, left } = await database.transaction((transaction) =>
        rewriter.rewrite(transaction, batch),
      );
      if (count > 0) yield count;
      else await sleep(20);
      keys = left;
    }
  }
}

function keysInvalid(message: string): EngineError {
  return new EngineError('SUTRA.ENCRYPTION.KEYS_INVALID', message);
}

function interrupted(message: string): EngineError {
  return new EngineError('SUTRA.ENCRYPTION.REKEY_INTERRUPTED', message);
}
