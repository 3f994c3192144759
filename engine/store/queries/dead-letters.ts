/** Reads dead letters for operators. A list has no body, and reads the headers only for the sender's marks. */
import * as lists from '../../../base/operate/list-filters.ts';
import type { DeadLetterWrite } from '../dead-letters.ts';
import type { Database } from '../driver/database.ts';
import { headOf, opening, withOpenSize, type WithHead } from '../encryption/open-rows.ts';
import { CREATED, whereFiltered, type FilterOf } from './filters.ts';
import { readLargePage, type Page, type PageRequest } from './list.ts';
import { rowsInScope, type Scoped } from './scope.ts';

export type DeadLetterFilter = Scoped & FilterOf<typeof lists.deadLetters>;

export interface DeadLetterSummary extends Omit<DeadLetterWrite, 'start' | 'body'> {
  readonly deploymentId: string | null;
  readonly processId: string | null;
  readonly startEventId: string | null;
  readonly bodyBytes: number;
  readonly attempts: number;
  readonly createdAt: Date;
  readonly updatedAt: Date;
}

export interface DeadLetterRow extends DeadLetterSummary {
  readonly trigger: number | null;
  readonly body: Buffer;
}

const SUMMARY_COLUMNS = `id, kind, tenant, module, channel, message_key AS "messageKey", signal_name AS "signalName",
  deployment_id AS "deploymentId", process_id AS "processId", start_event_id AS "startEventId", headers,
  content_type AS "contentType", octet_length(body) AS "bodyBytes", ${headOf('body')}, code, message, attempts,
  created_at AS "createdAt", updated_at AS "updatedAt"`;

/** Lists dead letters, oldest first. Uses the primary key; there are at most `sutra.dead-letter.max-count` rows. */
export async function listDeadLetters(
  database: Database,
  filter: DeadLetterFilter,
  page: PageRequest,
): Promise<Page<DeadLetterSummary>> {
  const { knex } = database;
  const builder = rowsInScope(database, 'dead_letter', filter.scope).select(knex.raw(SUMMARY_COLUMNS));
  whereFiltered(builder, filter, lists.deadLetters, CREATED);
  const open = opening<DeadLetterSummary>((row) => row.tenant, ['message'], ['headers']);
  const query = { list: 'list_dead_letters', table: 'dead_letter', builder, page, open };
  const { rows, nextCursor } = await readLargePage<WithHead<DeadLetterSummary>>(database, query, 'asc');
  return { rows: rows.map((row) => withOpenSize(database.cipher, 'bodyBytes', row)), nextCursor };
}

/** Uses the primary key. */
export const READ_DEAD_LETTER = {
  name: 'read_dead_letter',
  text: `
SELECT ${SUMMARY_COLUMNS}, trigger, body
FROM dead_letter
WHERE id = $1::uuid`,
};

export async function readDeadLetter(database: Database, id: string): Promise<DeadLetterRow | null> {
  const open = opening<DeadLetterRow>((row) => row.tenant, ['message', 'body'], ['headers']);
  const [row] = open(database.cipher, await database.run<WithHead<DeadLetterRow>>(READ_DEAD_LETTER, [id]));
  return row === undefined ? null : withOpenSize(database.cipher, 'bodyBytes', row);
}
