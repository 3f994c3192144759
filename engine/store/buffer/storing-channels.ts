/** Finds the channels whose messages the database keeps before a turn takes them. It scans, so call it rarely. */
import type { Database } from '../driver/database.ts';
import { runComposed } from '../queries/list.ts';

/**
 * Returns each channel as its tenant, module and name, with spaces between them.
 * @param stored `pending`: it has such a message now. `possible`: also if it has none, but a role may send to it by SQL.
 */
export async function listStoringChannels(
  database: Database,
  stored: 'pending' | 'possible',
): Promise<ReadonlySet<string>> {
  const { knex } = database;
  const tables = [stored === 'pending' ? 'send_queue' : 'send_grant', 'buffered_message', 'waiting_message'];
  const union = knex.union(tables.map((table) => knex(table).select('tenant', 'module', 'channel')));
  const rows = await runComposed<Record<'tenant' | 'module' | 'channel', string>>(database, union);
  return new Set(rows.map(({ tenant, module, channel }) => `${tenant} ${module} ${channel}`));
}
