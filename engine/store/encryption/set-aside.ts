/**
 * Lets a database run without lost encryption keys. It moves the rows that need them to `set_aside`, and releases the keys.
 *
 * - A whole instance or run is moved if it cannot continue or be found by its values. A row of its past is moved by itself.
 * - Dedup keys stay, without their replies. So no message is processed a second time.
 * - One transaction locks the tables and does all of this, so no replica writes with a lost key meanwhile.
 */
import { keyIdOf } from '../../../base/encryption-keys.ts';
import { EngineError } from '../../../base/engine-error.ts';
import type { Log } from '../../telemetry/observe.ts';
import { OWNED_TABLES, PAYLOAD_TABLES, tableNamesWith } from '../catalogue/selections.ts';
import type { Database, Statement } from '../driver/database.ts';
import { KEYS_SETTING } from '../driver/session-settings.ts';
import { AesCipher } from './aes-cipher.ts';
import { readKeyState, writeKeyState, type KeyState } from './key-state.ts';
import { keysOf, missingKeys, neededWith, type Keys } from './keyring.ts';
import { beginsWith } from './rewrite-rows.ts';

export interface SetAsideOptions {
  readonly keys: string | null;
  readonly lostIds: readonly string[];
  readonly isDryRun: boolean;
  readonly log: Log;
}

/** For each table, this names the column with the id of the instance or run. */
const OWNERS: ReadonlyMap<string, string> = new Map(
  OWNED_TABLES.filter(({ name }) => name !== 'set_aside').map(({ name, column }) => [name, column]),
);

const DISPENSABLE = tableNamesWith(({ owned }) => owned?.isDispensable);

const long = (text: string): Statement => ({ name: '', text, isLong: true });

/**
 * Returns the number of rows by table.
 * @throws EngineError SUTRA.ENCRYPTION.KEYS_INVALID
 */
export function setAside(
  database: Database,
  options: SetAsideOptions,
): Promise<Readonly<Record<string, number>>> {
  const keys = keysOf(options.keys);
  const { isDryRun, log } = options;
  return database.transaction(async (transaction) => {
    const run = <Row>(text: string): Promise<Row[]> => transaction.run<Row>(long(text), []);
    for (const setting of ['statement_timeout = 0', 'enable_seqscan = on', `${KEYS_SETTING} = 'any'`])
      await run(`SET LOCAL ${setting}`);
    if (!isDryRun)
      await run(`LOCK encryption, ${PAYLOAD_TABLES.map(({ name }) => name).join(', ')} IN EXCLUSIVE MODE`);
    const state = await readKeyState(transaction);
    const lost = lostLabels(state, keys, options.lostIds);
    const { marker } = new AesCipher(state.marker, keys, log);
    const prefixes = lost.map((label) =>
      Buffer.concat([marker, Buffer.from(label.replace(/.*:/, ''), 'hex')]),
    );
    const counts = await run<{ name: string; count: number }>(setAsideSql(prefixes, isDryRun));
    const isKept = (label: string): boolean => !lost.includes(label);
    if (!isDryRun) {
      await writeKeyState(transaction, {
        ...state,
        // Requiring the new key shuts out any replica that has only a lost key.
        needed: neededWith(state.needed.filter(isKept), keys[0]),
        writable: state.writable.filter(isKept),
        retired: [...new Set([...state.retired, ...lost])],
      });
    }
    return Object.fromEntries(counts.map(({ name, count }) => [name, count]));
  });
}

function lostLabels(state: KeyState, keys: Keys, lostIds: readonly string[]): readonly string[] {
  const refusal = (message: string): EngineError => new EngineError('SUTRA.ENCRYPTION.KEYS_INVALID', message);
  const lost = lostIds.flatMap((id) => {
    const used = state.needed.filter((label) => keyIdOf(label) === id);
    if (used.length === 0) throw refusal(`the database needs no key ${id}`);
    const missing = used.filter((label) => !keys.some((key) => key.label === label));
    if (missing.length === 0) throw refusal(`the key ${id} is not lost: sutra.encryption.keys has it`);
    return missing;
  });
  const missing = missingKeys(
    { ...state, needed: state.needed.filter((label) => !lost.includes(label)) },
    keys,
  );
  if (missing !== null) throw refusal(`${missing}; add it, or name it as lost too`);
  return lost;
}

/** Builds one statement that sets aside the rows with lost keys in all tables, and returns their number for each table. */
function setAsideSql(prefixes: readonly Buffer[], isDryRun: boolean): string {
  const isLost = (table: string): string =>
    Object.entries(PAYLOAD_TABLES.find(({ name }) => name === table)?.columns ?? {})
      .flatMap(([column, type]) => prefixes.map((prefix) => beginsWith(column, type, prefix)))
      .join(' OR ') || 'false';
  const lostIn = (table: string, column = 'id'): string =>
    `SELECT t.${column} FROM ${table} AS t WHERE ${isLost(table)}`;
  const vital = [...OWNERS].filter(([name]) => !DISPENSABLE.includes(name) && isLost(name) !== 'false');
  const followers: Readonly<Record<string, string>> = {
    operation: `t.id IN (${lostIn('erasure', 'operation_id')})`,
    operation_item: `t.operation_id IN (${lostIn('operation')} UNION ${lostIn('erasure', 'operation_id')})`,
    incident: `t.id IN (${lostIn('dead_letter')})`,
  };
  const tables = [...new Set([...OWNERS.keys(), ...PAYLOAD_TABLES.map(({ name }) => name)])];
  const clauses = tables.map((name) => {
    const column = OWNERS.get(name);
    const owner = column === undefined ? 'NULL::uuid' : `t.${column}`;
    const withOwner = name === 'inbox' ? 'false' : `${owner} IN (SELECT id FROM lost_owner)`;
    const where = `WHERE ${isLost(name)} OR ${withOwner} OR ${followers[name] ?? 'false'}`;
    const columns = `'${name}'::text AS name, ${owner} AS owner, ${isDryRun ? 'NULL' : 'to_jsonb(t)'} AS content`;
    if (!isDryRun && name !== 'inbox')
      return `of_${name} AS (DELETE FROM ${name} AS t ${where} RETURNING ${columns})`;
    const found = `of_${name} AS (SELECT ${columns} FROM ${name} AS t ${where})`;
    return isDryRun
      ? found
      : `${found}, cleared AS (UPDATE inbox AS t SET reply = NULL, content_digest = NULL, may_be_unhashed = false ${where})`;
  });
  const all = tables.map((name) => `SELECT name, owner, content FROM of_${name}`).join(' UNION ALL ');
  const kept = isDryRun
    ? all
    : `INSERT INTO set_aside (table_name, instance_id, content) ${all} RETURNING table_name`;
  return `
WITH lost_owner (id) AS MATERIALIZED (${vital.map(([name, column]) => lostIn(name, column)).join(' UNION ')}),
${clauses.join(',\n')},
kept (name) AS (${kept})
SELECT name, count(*) AS count FROM kept GROUP BY name ORDER BY name`;
}
