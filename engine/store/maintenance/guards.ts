/**
 * Finds and restores the guards: the triggers that a database gets only once it needs them. Rows say that they are needed, and a
 * move by logical replication or by a dump of the data brings those rows without the triggers.
 */
import { PAYLOAD_TABLES } from '../catalogue/selections.ts';
import type { Connection, Database, Statement } from '../driver/database.ts';
import { returningOne, returningRows } from '../driver/returning.ts';
import { GUARD_TABLE } from '../encryption/key-state.ts';
import { GUARD_WRITES } from '../format/format.ts';
import { triggers as countTriggers } from '../migrations/0091-channel-counts.ts';
import * as newestFormat from '../migrations/0094-format-9.ts';
import { GUARDS } from '../removal/plan.ts';
import { withShortWaits, type Patience } from '../short-waits.ts';
import { FENCE_TRIGGERS } from '../split/fence.ts';

export interface Guard {
  readonly table: string;
  readonly trigger: string;
  /** Creates the trigger, which does not exist. */
  readonly create: (transaction: Connection) => Promise<unknown>;
}

export interface MissingGuard extends Guard {
  readonly isDisabled: boolean;
}

export const FORGET_TENANT_GUARD: Statement = {
  name: 'forget_tenant_guard',
  text: `
DELETE FROM tenant_guard
WHERE table_name = $1::text AND effect = $2::text`,
};

export const ADD_TENANT_GUARD: Statement = {
  name: 'add_tenant_guard',
  text: `
INSERT INTO tenant_guard (table_name, effect, column_name)
VALUES ($1::text, $2::text, $3::text)
ON CONFLICT DO NOTHING`,
};

export const FORGET_ENCRYPTION_GUARD: Statement = {
  name: 'forget_encryption_guard',
  text: `
DELETE FROM encryption_guard
WHERE table_name = $1::text`,
};

/** The insert of its row creates each of these triggers with the owner's rights, so the engine's own role can add them. */
export const TENANT_GUARDS: readonly Guard[] = GUARDS.map(({ table, effect, column }) => ({
  table,
  trigger: `${effect}_removed_tenant`,
  create: async (transaction) => {
    await transaction.run(FORGET_TENANT_GUARD, [table, effect]);
    await transaction.run(ADD_TENANT_GUARD, [table, effect, column]);
  },
}));

const ENCRYPTION_GUARDS: readonly Guard[] = PAYLOAD_TABLES.map(({ name: table }) => ({
  table,
  trigger: 'encryption_keys',
  create: async (transaction) => {
    await transaction.run(FORGET_ENCRYPTION_GUARD, [table]);
    await transaction.run(GUARD_TABLE, [table]);
  },
}));

const FORMAT_GUARDS: readonly Guard[] = newestFormat.guards.tables.map((table) => ({
  table,
  trigger: 'check_format',
  create: (transaction) => transaction.run(GUARD_WRITES, [newestFormat.guards.format, [table]]),
}));

/** Every database has these. Without them a limit on instances would not hold. */
const COUNT_GUARDS: readonly Guard[] = Object.entries(countTriggers).map(([trigger, text]) => ({
  table: 'alias',
  trigger,
  create: (transaction) => transaction.run({ name: '', text }, []),
}));

export const FENCE_GUARDS: readonly Guard[] = FENCE_TRIGGERS.map(({ table, trigger, definition }) => ({
  table,
  trigger,
  create: (transaction) => transaction.run({ name: '', text: definition }, []),
}));

interface Needs {
  readonly hasRemovals: boolean;
  readonly encryptedTables: readonly string[];
  /** An earlier release has used the database. */
  readonly hasFormatGuards: boolean;
  readonly isSplitting: boolean;
}

/** Scans the small tables. */
export const READ_GUARD_NEEDS: Statement = {
  name: 'read_guard_needs',
  text: `
SELECT EXISTS (SELECT FROM tenant_guard) OR EXISTS (SELECT FROM removed_tenant) AS "hasRemovals",
  ARRAY(SELECT table_name FROM encryption_guard) AS "encryptedTables",
  (SELECT min(applied_at) <> max(applied_at) FROM schema_migration WHERE version IN (1, ${newestFormat.version}))
    AS "hasFormatGuards",
  EXISTS (SELECT FROM split WHERE ended_at IS NULL) AS "isSplitting"`,
};

const readNeeds = returningOne<Needs>(READ_GUARD_NEEDS);

/** `tgenabled` is O or A for a trigger that fires in ordinary sessions. Each table that exists has at least one row. */
export const LIST_TRIGGERS: Statement = {
  name: 'list_triggers',
  text: `
SELECT t.name AS "table", g.tgname::text AS "trigger", g.tgenabled IN ('O', 'A') AS "isEnabled"
FROM unnest($1::text[]) AS t (name)
LEFT JOIN pg_trigger AS g ON g.tgrelid = to_regclass(t.name) AND NOT g.tgisinternal
WHERE to_regclass(t.name) IS NOT NULL`,
};

const listTriggers = returningRows<
  { readonly table: string; readonly trigger: string | null; readonly isEnabled: boolean | null },
  [tables: readonly string[]]
>(LIST_TRIGGERS);

/** Returns those of the guards that do not exist or are disabled. A table that does not exist needs none. */
export async function missingAmong(
  connection: Connection,
  guards: readonly Guard[],
): Promise<readonly MissingGuard[]> {
  const triggers = await listTriggers(connection, [...new Set(guards.map(({ table }) => table))]);
  return guards.flatMap((guard) => {
    const ofTable = triggers.filter(({ table }) => table === guard.table);
    const found = ofTable.find(({ trigger }) => trigger === guard.trigger);
    return ofTable.length === 0 || found?.isEnabled === true
      ? []
      : { ...guard, isDisabled: found !== undefined };
  });
}

/** Returns the guards that the database needs and lacks. */
export async function findMissingGuards(connection: Connection): Promise<readonly MissingGuard[]> {
  const { hasRemovals, encryptedTables, hasFormatGuards, isSplitting } = await readNeeds(connection);
  return missingAmong(connection, [
    ...COUNT_GUARDS,
    ...(hasRemovals ? TENANT_GUARDS : []),
    ...ENCRYPTION_GUARDS.filter(({ table }) => encryptedTables.includes(table)),
    ...(hasFormatGuards ? FORMAT_GUARDS : []),
    ...(isSplitting ? FENCE_GUARDS : []),
  ]);
}

export function describeGuard({ trigger, table }: Guard): string {
  return `${trigger} on ${table}`;
}

/** Adds one guard at a time, which cannot deadlock with running replicas. */
export async function addGuards(
  database: Database,
  missing: readonly MissingGuard[],
  patience: Patience,
): Promise<void> {
  for (const { table, trigger, isDisabled, create } of missing)
    await withShortWaits(database, patience, (transaction) =>
      isDisabled
        ? transaction.run({ name: '', text: `ALTER TABLE ${table} ENABLE TRIGGER ${trigger}` }, [])
        : create(transaction),
    );
}
