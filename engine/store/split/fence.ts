/** The triggers with which a database refuses work during a split, and the transactions that pass them. */
import { tableNamesWith } from '../catalogue/selections.ts';
import type { Database, Statement } from '../driver/database.ts';
import { KEYS_SETTING, SET_SETTINGS, SPLITTING_SETTING } from '../driver/session-settings.ts';
import { withShortWaits, type Patience } from '../short-waits.ts';

function fenceTrigger(table: string, trigger: string, events: string, argument: string) {
  const creation = `CREATE TRIGGER ${trigger} BEFORE ${events} ON ${table} FOR EACH STATEMENT EXECUTE FUNCTION check_split_fence(${argument})`;
  return { table, trigger, definition: creation };
}

export const FENCE_TRIGGERS = [
  ...tableNamesWith(({ isUnfenced }) => isUnfenced !== true).map((table) =>
    fenceTrigger(table, 'split_fence', 'INSERT OR UPDATE OR DELETE OR TRUNCATE', 'write'),
  ),
  fenceTrigger('outbox', 'split_claims', 'UPDATE OF claimed_at', 'claim'),
];

/** A split's transactions need no encryption keys, because they write no payload. */
const PASSING = { [SPLITTING_SETTING]: 'on', [KEYS_SETTING]: 'any' };

/** Returns a view of the database whose transactions pass the fence. */
export function pastFence(database: Database): Pick<Database, 'transaction'> {
  return {
    transaction: (work) =>
      database.transaction(async (transaction) => {
        await transaction.run(SET_SETTINGS, [Object.keys(PASSING), Object.values(PASSING), true]);
        return work(transaction);
      }),
  };
}

/** The lock keeps another split from beginning meanwhile, whose fence would have a gap. */
const LOCK_SPLITS: Statement = { name: '', text: 'LOCK TABLE split IN SHARE MODE' };

export const LIST_IDLE_FENCES: Statement = {
  name: 'list_idle_fences',
  text: `
SELECT format('DROP TRIGGER %I ON %s', tgname, tgrelid::regclass) AS text
FROM pg_trigger
WHERE tgfoid = to_regproc('check_split_fence') AND NOT EXISTS (SELECT FROM split WHERE ended_at IS NULL)`,
};

/** Drops the triggers of a split that has ended. They refuse nothing, but each write pays for them. */
export async function dropFence(database: Database, patience: Patience): Promise<void> {
  while ((await database.run(LIST_IDLE_FENCES, [])).length > 0)
    await withShortWaits(database, patience, async (transaction) => {
      await transaction.run(LOCK_SPLITS, []);
      const [drop] = await transaction.run<{ text: string }>(LIST_IDLE_FENCES, []);
      if (drop !== undefined) await transaction.run({ name: '', ...drop }, []);
    });
}
