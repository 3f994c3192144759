/** Lists the tables that erasure searches. Their columns come from the database, so a new column is searched without being listed. */
import pg from 'pg';
import type { StatementRunner } from '../../ports/statement-runner.ts';
import { ALL_TABLES, type Table } from '../catalogue/selections.ts';
import { STAYS } from '../catalogue/tenancy.ts';

export type SearchedTable = Table & {
  /** The primary key's columns in order, with their types. */
  readonly key: readonly (readonly [name: string, type: string])[];
  /** The columns that can hold text, with their types. */
  readonly columns: Readonly<Record<string, string>>;
};

const DESCRIBE = `
SELECT t.name,
  (SELECT jsonb_agg(jsonb_build_array(a.attname, a.atttypid::regtype::text) ORDER BY k.position)
    FROM pg_index AS i, unnest(i.indkey) WITH ORDINALITY AS k (number, position), pg_attribute AS a
    WHERE i.indrelid = to_regclass(t.name) AND i.indisprimary AND a.attrelid = i.indrelid AND a.attnum = k.number) AS key,
  (SELECT jsonb_object_agg(a.attname, a.atttypid::regtype::text)
    FROM pg_attribute AS a
    WHERE a.attrelid = to_regclass(t.name) AND a.atttypid = ANY ('{text,text[],bytea,jsonb}'::regtype[])) AS columns
FROM unnest($1::text[]) AS t (name)`;

const LIST_DECLARED_STORES = `
SELECT s.entry -> 1 ->> 'schema' AS schema, array_agg(DISTINCT s.entry ->> 0) AS stores
FROM deployment AS d, jsonb_array_elements(d.store_tables) AS s (entry)
WHERE d.tenant = $1::text
GROUP BY 1
HAVING to_regclass(format('%I.data_store', min(s.entry -> 1 ->> 'schema'))) IS NOT NULL
ORDER BY 1`;

interface Description {
  readonly name: string;
  readonly key: SearchedTable['key'];
  readonly columns: SearchedTable['columns'] | null;
}

/** The engine's own tables come first, then those in which the tenant's packages keep their data stores. */
export async function listSearchedTables(
  runner: StatementRunner,
  tenant: string,
): Promise<readonly SearchedTable[]> {
  const own = ALL_TABLES.filter((table) => !('notSearched' in table));
  const [descriptions, declared] = await Promise.all([
    runner.run<Description>({ name: '', text: DESCRIBE }, [own.map(({ name }) => name)]),
    runner.run<{ schema: string; stores: string[] }>({ name: '', text: LIST_DECLARED_STORES }, [tenant]),
  ]);
  const described = own.flatMap((table) => {
    const { key = [], columns = null } = descriptions.find(({ name }) => name === table.name) ?? {};
    if (columns === null) return [];
    const { owned: _owned, searched, ...facts } = table;
    return [{ ...(searched?.isApart === true ? { ...facts, searched } : table), key, columns }];
  });
  return [...described, ...declared.map(({ schema, stores }) => storeTable(schema, stores))];
}

function storeTable(schema: string, stores: readonly string[]): SearchedTable {
  return {
    name: `${pg.escapeIdentifier(schema)}.data_store`,
    key: [
      ['store_name', 'text'],
      ['store_key', 'text'],
    ],
    columns: { store_key: 'text', store_value: 'text' },
    searched: {
      kind: 'table-record',
      id: `jsonb_build_array(${pg.escapeLiteral(schema)}::text, m.store_name, m.store_key)`,
      ofTenant: `m.store_name IN (${stores.map((store) => pg.escapeLiteral(store)).join(', ')})`,
      erasable: 'true',
    },
    tenancy: STAYS.outside,
  };
}
