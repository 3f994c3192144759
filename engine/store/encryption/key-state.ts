/** The database's record of its encryption keys, and the triggers that enforce it. Keys are named by their labels. */
import { setTimeout as sleep } from 'node:timers/promises';
import { PAYLOAD_TABLES } from '../catalogue/selections.ts';
import { causeOf, codeOf } from '../driver/connection-errors.ts';
import type { Connection, Database, Statement } from '../driver/database.ts';

export interface KeyState {
  readonly marker: string;
  readonly revision: number;
  /** Stored values may be encrypted with these keys, so every replica must have them. */
  readonly needed: readonly string[];
  readonly writable: readonly string[];
  readonly retired: readonly string[];
  /** Some payloads may be stored without encryption. */
  readonly hasPlain: boolean;
  readonly guardedTables: readonly string[];
}

export const READ_KEY_STATE: Statement = {
  name: 'read_key_state',
  text: `
SELECT marker, revision, needed, writable, retired, has_plain AS "hasPlain",
  ARRAY(SELECT table_name FROM encryption_guard) AS "guardedTables"
FROM encryption`,
};

export const INSERT_KEY_STATE: Statement = {
  name: 'insert_key_state',
  text: `
INSERT INTO encryption DEFAULT VALUES
ON CONFLICT DO NOTHING`,
};

/** Reads the state of the encryption keys, and creates its row again if the tables were emptied. */
export async function readKeyState(connection: Connection): Promise<KeyState> {
  for (;;) {
    const [state] = await connection.run<KeyState>(READ_KEY_STATE, []);
    if (state !== undefined) return state;
    await connection.run(INSERT_KEY_STATE, []);
  }
}

export const WRITE_KEY_STATE: Statement = {
  name: 'write_key_state',
  text: `
UPDATE encryption
SET revision = revision + 1, needed = $2::text[], writable = $3::text[], retired = $4::text[], has_plain = $5::boolean
WHERE revision = $1::integer
RETURNING revision`,
};

/** Returns false, and writes nothing, if the row has changed since `state.revision` was read. */
export async function writeKeyState(connection: Connection, state: KeyState): Promise<boolean> {
  const { revision, needed, writable, retired, hasPlain } = state;
  return (
    (await connection.run(WRITE_KEY_STATE, [revision, needed, writable, retired, hasPlain])).length === 1
  );
}

/** A trigger on `encryption_guard` creates the trigger that checks encryption keys on the named table. */
export const GUARD_TABLE: Statement = {
  name: 'guard_table',
  text: `
INSERT INTO encryption_guard (table_name)
VALUES ($1::text)
ON CONFLICT DO NOTHING`,
};

/** The wait for a table lock is short, because it blocks writers. It exceeds the second after which autovacuum yields. */
const LIMIT_LOCK_WAIT: Statement = { name: '', text: 'SET LOCAL lock_timeout = 1500' };
const LOCK_NOT_AVAILABLE = '55P03';
const MAX_LOCK_TRIES = 40;

/** Gives each table with payloads its trigger. One table at a time, which cannot deadlock with running replicas. */
export async function guardTables(database: Database, { guardedTables }: KeyState): Promise<void> {
  for (const { name } of PAYLOAD_TABLES) {
    for (let tries = 1; !guardedTables.includes(name); tries += 1) {
      try {
        await database.transaction(async (transaction) => {
          await Promise.all([transaction.run(LIMIT_LOCK_WAIT, []), transaction.run(GUARD_TABLE, [name])]);
        });
        break;
      } catch (error) {
        if (codeOf(causeOf(error)) !== LOCK_NOT_AVAILABLE || tries === MAX_LOCK_TRIES) throw error;
        await sleep(1_500);
      }
    }
  }
}

/** Lists the transactions that are writing to the tables in $1. If $2 is not null, it lists only those in $2. */
export const LIST_PAYLOAD_WRITERS: Statement = {
  name: 'list_payload_writers',
  text: `
SELECT DISTINCT virtualtransaction AS id
FROM pg_locks
WHERE database = (SELECT oid FROM pg_database WHERE datname = current_database())
  AND relation IN (SELECT to_regclass(name)::oid FROM unnest($1::text[]) AS name)
  AND mode = 'RowExclusiveLock'
  AND ($2::text[] IS NULL OR virtualtransaction = ANY ($2::text[]))`,
};

/** Waits for the transactions that have begun to write payloads: the guard may have admitted them under the earlier state. */
export async function awaitWriters(connection: Connection): Promise<void> {
  const tables = PAYLOAD_TABLES.map(({ name }) => name);
  let writers: readonly string[] | null = null;
  for (;;) {
    const rows: readonly { id: string }[] = await connection.run(LIST_PAYLOAD_WRITERS, [tables, writers]);
    if (rows.length === 0) return;
    writers = rows.map(({ id }) => id);
    await sleep(50);
  }
}
