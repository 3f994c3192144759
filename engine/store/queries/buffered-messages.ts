/** Buffered messages as operators list them: without the body. The headers are read only for the sender's marks. */
import * as lists from '../../../base/operate/list-filters.ts';
import type { Database } from '../driver/database.ts';
import { headOf, opening, withOpenSize, type WithHead } from '../encryption/open-rows.ts';
import { bound, whereFiltered, type FilterOf } from './filters.ts';
import { readLargePage, type Page, type PageRequest } from './list.ts';
import { rowsInScope, type Scoped } from './scope.ts';

export type BufferedMessageFilter = Scoped & FilterOf<typeof lists.bufferedMessages>;

export interface BufferedMessageSummary {
  readonly id: string;
  readonly tenant: string;
  /** A Camunda 8 publication has no module. */
  readonly module: string | null;
  readonly channel: string;
  readonly correlationKeys: readonly string[];
  readonly dedupKey: string | null;
  readonly receivedBy: readonly string[];
  readonly headers: Readonly<Record<string, string>>;
  readonly contentType: string | null;
  readonly bodyBytes: number;
  readonly createdAt: Date;
  /** A message in the mailbox of an instance never expires. */
  readonly expiresAt: Date | null;
  readonly instanceId: string | null;
}

type StoredSummary = Omit<BufferedMessageSummary, 'headers'> & { readonly headers: string };

const SUMMARY_COLUMNS = `id, tenant, NULLIF(module, '') AS module, channel, correlation_keys AS "correlationKeys",
  dedup_key AS "dedupKey", received_by AS "receivedBy", headers, content_type AS "contentType",
  octet_length(body) AS "bodyBytes", ${headOf('body')}, created_at AS "createdAt", expires_at AS "expiresAt",
  instance_id AS "instanceId"`;

/** The messages that have not expired, oldest first. Uses the primary key. */
export async function listBufferedMessages(
  database: Database,
  filter: BufferedMessageFilter,
  page: PageRequest,
): Promise<Page<BufferedMessageSummary>> {
  const builder = rowsInScope(database, 'buffered_message', filter.scope)
    .select(database.knex.raw(SUMMARY_COLUMNS))
    .whereRaw('(expires_at IS NULL OR expires_at > now())');
  whereFiltered(builder, filter, lists.bufferedMessages, {
    correlationKey: bound('? = ANY(correlation_keys)'),
  });
  const open = opening<StoredSummary>((row) => row.tenant, ['headers']);
  const query = { list: 'list_buffered_messages', table: 'buffered_message', builder, page, open };
  const { rows, nextCursor } = await readLargePage<WithHead<StoredSummary>>(database, query, 'asc');
  const messages = rows.map((row) => ({
    ...withOpenSize(database.cipher, 'bodyBytes', row),
    headers: JSON.parse(row.headers) as BufferedMessageSummary['headers'],
  }));
  return { rows: messages, nextCursor };
}
