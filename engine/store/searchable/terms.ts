/** Writes the index of searchable values, which `queries/search.ts` reads. The lock on an instance's row protects its entries. */
import type { PayloadCipher } from '../../ports/payload-cipher.ts';
import type { StatementRunner } from '../../ports/statement-runner.ts';
import { returningNothing } from '../driver/returning.ts';
import { valueIdOf } from '../instances/values.ts';

/** An entry of the search index: a value, and the variable path at which an instance has it. */
export interface Term {
  readonly tenant: string;
  readonly path: string;
  readonly text: string;
}

export function termData({ tenant, path, text }: Term): string {
  return valueIdOf(JSON.stringify([tenant, path, text]));
}

/** Every key under which the term may be stored. The first is the one to write. */
export function termIds(cipher: PayloadCipher, term: Term): readonly [string, ...string[]] {
  return cipher.keyedHashes(valueIdOf(termData(term)), term.tenant);
}

export const INSERT_TERMS = {
  name: 'insert_terms',
  text: `
INSERT INTO instance_term (instance_id, id, tenant, data)
SELECT w.instance_id, w.id, w.tenant, w.data
FROM unnest($1::uuid[], $2::text[], $3::text[], $4::text[]) AS w (instance_id, id, tenant, data)`,
};

export async function insertTerms(
  runner: StatementRunner,
  rows: readonly (Term & { readonly instanceId: string })[],
): Promise<void> {
  const { cipher } = runner;
  await runner.run(INSERT_TERMS, [
    rows.map((row) => row.instanceId),
    rows.map((row) => termIds(cipher, row)[0]),
    rows.map((row) => row.tenant),
    rows.map((row) => cipher.seal(termData(row), row.tenant)),
  ]);
}

/** Also deletes the typed values. Uses the primary keys. */
export const DELETE_TERMS = {
  name: 'delete_terms',
  text: `
WITH typed AS (DELETE FROM searchable_value WHERE instance_id = ANY($1::uuid[]))
DELETE FROM instance_term
WHERE instance_id = ANY($1::uuid[])`,
};

export const deleteTerms = returningNothing<[instanceIds: readonly string[]]>(DELETE_TERMS);
