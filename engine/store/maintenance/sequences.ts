/** Finds sequences that would give out numbers that their tables have already passed, as after a move by logical replication. */
import type { StatementRunner } from '../../ports/statement-runner.ts';
import { ALL_TABLES } from '../catalogue/selections.ts';
import type { Statement } from '../driver/database.ts';

export interface LaggingSequence {
  readonly sequence: string;
  readonly table: string;
  /** This statement moves the sequence past the table's rows, and never back. It needs the role that owns the tables. */
  readonly remedy: string;
}

/** The server has quoted these names. `literal` is the sequence's name as a string of SQL. */
type QuotedNames = Readonly<Record<'sequence' | 'literal' | 'table' | 'column', string>>;

/** An insert needs no privilege on the sequence of an identity column, so a role may be unable to read it. */
export const LIST_SEQUENCES: Statement = {
  name: 'list_sequences',
  text: `
SELECT s.name AS "sequence", quote_literal(s.name) AS "literal", format('%I.%I', current_schema(), t.name) AS "table",
  quote_ident(a.attname) AS "column"
FROM unnest($1::text[]) AS t (name)
JOIN pg_attribute AS a ON a.attrelid = to_regclass(t.name) AND a.attidentity <> '' AND NOT a.attisdropped
CROSS JOIN LATERAL pg_get_serial_sequence(t.name, a.attname) AS s (name)
WHERE has_sequence_privilege(s.name, 'SELECT')
ORDER BY t.name`,
};

/** @param maxRows the most rows to read of each table, since few of the columns have an index */
export async function findLaggingSequences(
  runner: StatementRunner,
  maxRows: number,
): Promise<readonly LaggingSequence[]> {
  const sequences = await runner.run<QuotedNames>(LIST_SEQUENCES, [ALL_TABLES.map(({ name }) => name)]);
  const lagging: LaggingSequence[] = [];
  for (const { sequence, literal, table, column } of sequences) {
    const text = `
SELECT 1
FROM (SELECT ${column} AS number FROM ${table} LIMIT $1::integer) AS stored
WHERE stored.number >= (SELECT last_value + is_called::integer FROM ${sequence})
LIMIT 1`;
    if ((await runner.run({ name: '', text }, [maxRows])).length === 0) continue;
    const remedy = `SELECT setval(${literal}, GREATEST(max(${column}), nextval(${literal}))) FROM ${table};`;
    lagging.push({ sequence, table, remedy });
  }
  return lagging;
}
