/**
 * Finds and replaces what an earlier release has stored about tasks and deliveries that have ended. The texts of those that
 * still exist are left to the backfill (`reported-texts.ts`). Each table is walked by its primary key, a bounded part at a time.
 */
import { InvariantError } from '../../../base/invariant-error.ts';
import { PAYLOAD_TABLES, type PayloadTable } from '../catalogue/selections.ts';
import { causeOf, codeOf } from '../driver/connection-errors.ts';
import type { Connection, Statement } from '../driver/database.ts';
import { returningNothing, returningRows } from '../driver/returning.ts';
import { opening, withoutDamaged } from '../encryption/open-rows.ts';
import { openingPacked } from '../instances/packed-text.ts';
import { READ_CHUNK_BYTES } from '../instances/values.ts';

export interface OldTexts {
  readonly tenant: string;
  readonly writtenBefore: Date;
  /** The backfill has seen all that the earlier release has left in open tasks and deliveries. */
  readonly isFinal: boolean;
}

/** Scans the tables, which have at most a row for each tenant and backfill. A pass has begun a minute after its `since`. */
export const LIST_OLD_TEXTS: Statement = {
  name: 'list_old_texts',
  text: `
SELECT tenant, written_before AS "writtenBefore",
  NOT EXISTS (SELECT FROM backfill WHERE name = 'request-secrets' AND since + interval '1 minute' < written_before) AS "isFinal"
FROM old_text
ORDER BY tenant`,
};

export const listOldTexts = returningRows<OldTexts>(LIST_OLD_TEXTS);

/** The warning about the texts that an earlier release has stored, for the log and for `sutra db`. */
export function oldTextsNotice({ tenant }: OldTexts): string {
  return (
    `the errors and published values that an earlier release has stored for ended tasks and deliveries of the tenant ${tenant} ` +
    `may show short secrets. To count them, run: sutra tenant withhold-old-texts ${tenant} --dry-run`
  );
}

/** A role that was granted its tables one by one lacks this one after the migration, and `sutra db status` must still work. */
export async function oldTextsNotices(connection: Connection): Promise<readonly string[]> {
  try {
    return (await listOldTexts(connection)).map(oldTextsNotice);
  } catch (error) {
    if (codeOf(causeOf(error)) !== '42501') throw error;
    return [
      'this role may not read the table old_text, which names the tenants whose old errors may show secrets',
    ];
  }
}

export const FORGET_OLD_TEXTS: Statement = {
  name: 'forget_old_texts',
  text: `
DELETE FROM old_text
WHERE tenant = $1::text AND written_before = $2::timestamptz`,
};

export const forgetOldTexts = returningNothing<[tenant: string, writtenBefore: Date]>(FORGET_OLD_TEXTS);

/** Scans the table. Of the versions with the same summary, one is enough to tell where secrets can go. */
export const LIST_OLD_VERSIONS: Statement = {
  name: 'list_old_versions',
  text: `
SELECT min(id) AS id, module, bool_or(has_former_secrets) AS "hasFormerSecrets"
FROM deployment
WHERE id IN (SELECT unnest(deployment_ids) FROM old_text WHERE tenant = $1::text)
GROUP BY module, COALESCE(summary, id)`,
};

export const listOldVersions = returningRows<
  { readonly id: string; readonly module: string; readonly hasFormerSecrets: boolean },
  [tenant: string]
>(LIST_OLD_VERSIONS);

export interface TextColumn {
  readonly kind: 'code' | 'error' | 'history' | 'published';
  readonly table: PayloadTable;
  readonly name: string;
  /** The SQL of the time of the row `t`. */
  readonly time: string;
  /** The SQL of the row's text, if it is in question. `i` is its instance, $1 the tenant, $2 the modules and $3 the time. */
  readonly text: string;
  /** The SQL that says why the text may have to stay. */
  readonly exception?: string;
}

const isOfModules = (row: string): string => `${row}.tenant = $1::text AND ${row}.module = ANY ($2::text[])`;
const isGone = (table: string, id: string): string =>
  `NOT EXISTS (SELECT FROM ${table} WHERE id = t.${id} OFFSET 0)`;
const IS_OLD_ATTEMPT = `${isOfModules('t')} AND t.ended_at < $3 AND ${isGone('external_task', 'task_id')} AND ${isGone('run', 'instance_id')}`;

function tableOf(name: string): PayloadTable {
  const table = PAYLOAD_TABLES.find((each) => each.name === name);
  if (table === undefined) throw new InvariantError(`the catalogue has no payloads in ${name}`);
  return table;
}

export const TEXT_COLUMNS: readonly TextColumn[] = [
  {
    kind: 'history',
    table: tableOf('history'),
    name: 'entries',
    time: 't.at',
    text: `CASE WHEN i.id IS NULL OR ${isOfModules('i')} AND i.created_at < $3 THEN t.entries END`,
    exception: `CASE WHEN i.id IS NULL THEN 'deleted' END`,
  },
  {
    kind: 'error',
    table: tableOf('task_attempt'),
    name: 'error',
    time: 't.ended_at',
    text: `CASE WHEN ${IS_OLD_ATTEMPT} THEN t.error END`,
  },
  {
    kind: 'code',
    table: tableOf('task_attempt'),
    name: 'shown_code',
    time: 't.ended_at',
    text: `CASE WHEN ${IS_OLD_ATTEMPT} THEN COALESCE(t.shown_code, t.error_code) END`,
  },
  {
    kind: 'error',
    table: tableOf('incident'),
    name: 'message',
    time: 't.created_at',
    text: `CASE WHEN ${isOfModules('t')} AND t.created_at < $3 AND ${isGone('run', 'instance_id')}
      AND (t.kind IN ('task-terminal', 'delivery-poisoned') AND ${isGone('external_task', 'subject_id')} AND ${isGone('outbox', 'subject_id')}
        OR t.kind = 'instance-failed' AND t.code IN ('SUTRA.BPMN_ERROR.UNCAUGHT', 'SUTRA.CALL.FAILED', 'SUTRA.CALL.OUTCOME_UNKNOWN'))
      THEN t.message END`,
    // The snapshot has that message too, and only a turn may change it.
    exception: `CASE WHEN t.kind = 'instance-failed' AND t.resolved_at IS NULL THEN 'failed' END`,
  },
  {
    kind: 'published',
    table: tableOf('instance_event'),
    name: 'data',
    time: 't.at',
    text: `CASE WHEN ${isOfModules('i')} AND t.at < $3 AND ${isGone('external_task', 'task_id')} THEN t.data END`,
  },
];

export interface OldText {
  readonly key: readonly string[];
  readonly owner: string;
  readonly at: Date;
  readonly deploymentId: string | null;
  readonly text: string | null;
  /** The row's instance has been deleted, so its tenant is unknown, or it is still failed with this text. */
  readonly exception: 'deleted' | 'failed' | null;
}

/** The number is a guess. */
const ROWS_PER_READ = 500;

/** Reads the rows after a key. `lastKey` is null at the table's end. A damaged text is left out, since nobody can read it. */
export async function readOldTexts(
  connection: Connection,
  { kind, table, time, text, exception = 'NULL' }: TextColumn,
  { tenant, writtenBefore, modules }: OldTexts & { readonly modules: readonly string[] },
  afterKey: readonly string[],
): Promise<{ readonly texts: readonly OldText[]; readonly lastKey: readonly string[] | null }> {
  const key = Object.keys(table.key).join(', ');
  const sql = `
SELECT key, owner, at, "deploymentId", text, exception
FROM (
  SELECT *, sum(octet_length(text)) OVER (ORDER BY place ROWS BETWEEN UNBOUNDED PRECEDING AND 1 PRECEDING) AS bytes_before
  FROM (
    SELECT t.key, t.owner, t.place, ${time} AS at, i.deployment_id AS "deploymentId", ${text} AS text, ${exception} AS exception
    FROM (
      SELECT *, ARRAY[${key.replaceAll(/\w+/g, '$&::text')}] AS key, (${table.owner})::text AS owner, row_number() OVER (ORDER BY ${key}) AS place
      FROM ${table.name} WHERE (${key}) > (${keyParameters(table, 4)}) ORDER BY ${key} LIMIT ${ROWS_PER_READ}
    ) AS t
    LEFT JOIN LATERAL (SELECT id, tenant, module, deployment_id, created_at FROM instance WHERE id = t.instance_id OFFSET 0) AS i ON true
    OFFSET 0
  ) AS page
) AS measured
WHERE COALESCE(bytes_before, 0) < ${READ_CHUNK_BYTES}
ORDER BY place`;
  const rows = await connection.run<OldText>({ name: '', text: sql }, [
    tenant,
    modules,
    writtenBefore,
    ...afterKey,
  ]);
  const ownerOf = ({ owner }: OldText): string => owner;
  // Codes are not encrypted.
  const open =
    kind === 'history'
      ? openingPacked(ownerOf, 'text')
      : opening<OldText>(ownerOf, kind === 'code' ? [] : ['text']);
  return { texts: withoutDamaged(open, connection.cipher, rows), lastKey: rows.at(-1)?.key ?? null };
}

export async function replaceOldText(
  connection: Connection,
  { kind, table, name }: TextColumn,
  { key, owner }: OldText,
  text: string,
): Promise<void> {
  const sql = `UPDATE ${table.name} SET ${name} = $1::text WHERE (${Object.keys(table.key).join(', ')}) = (${keyParameters(table, 2)})`;
  await connection.run({ name: '', text: sql }, [
    kind === 'code' ? text : connection.cipher.seal(text, owner),
    ...key,
  ]);
}

function keyParameters({ key }: PayloadTable, first: number): string {
  return Object.values(key)
    .map((type, index) => `$${first + index}::${type}`)
    .join(', ');
}
