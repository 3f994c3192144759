/** The audit log: one row for each request that is recorded. */
import * as lists from '../../../base/operate/list-filters.ts';
import type { Scope } from '../../ports/scope.ts';
import type { StatementRunner } from '../../ports/statement-runner.ts';
import type { Database, Statement } from '../driver/database.ts';
import { bound, whereFiltered, type FilterOf } from '../queries/filters.ts';
import {
  decodeCursor,
  encodeCursor,
  FIRST_ID,
  LAST_ID,
  runComposed,
  readPage,
  UUID_PART,
  type Page,
  type PageRequest,
} from '../queries/list.ts';
import { withoutSorting } from '../queries/walks.ts';

type Detail = Readonly<Record<string, unknown>>;

/** The tenant and module whose data an audited request concerned. */
export interface AuditPlace {
  readonly tenant: string | null;
  readonly module: string | null;
  /** This list replaces `tenant` if the request concerned several tenants. */
  readonly tenants: readonly string[] | null;
}

export interface AuditRequest {
  readonly id: string;
  readonly actor: { readonly id: string; readonly name: string } | null;
  /** The method and the route: `POST /sutra/instances/{id}/cancel`. */
  readonly action: string;
  /** The path as it was requested. */
  readonly target: string;
}

export interface AuditOutcome {
  readonly place: AuditPlace;
  /** The status is null until the request is answered. */
  readonly status: number | null;
  readonly code: string | null;
  /** These fields are merged into the audit entry's detail. */
  readonly detail: Detail;
}

export interface AuditEntry extends AuditRequest, AuditPlace, Omit<AuditOutcome, 'place'> {
  readonly at: Date;
}

function valuesOf({ place, status, code, detail }: AuditOutcome): readonly unknown[] {
  return [place.tenant, place.module, place.tenants, status, code, JSON.stringify(detail)];
}

export const OPEN_AUDIT_ENTRY: Statement = {
  name: 'open_audit_entry',
  text: `
INSERT INTO audit_entry (id, at, actor_id, actor_name, action, target, tenant, module, tenants, status, code, detail)
VALUES ($1::uuid, date_trunc('milliseconds', now()), $2::uuid, $3::text, $4::text, $5::text, $6::text, $7::text, $8::text[],
  $9::integer, $10::text, $11::jsonb)`,
};

export async function openAuditEntry(
  runner: StatementRunner,
  { id, actor, action, target }: AuditRequest,
  outcome: AuditOutcome,
): Promise<void> {
  const request = [id, actor?.id ?? null, actor?.name ?? null, action, target];
  await runner.run(OPEN_AUDIT_ENTRY, [...request, ...valuesOf(outcome)]);
}

/** The order makes the planner take the primary key. With `id = $1`, it may read all of `audit_entry_at`, which has the id too. */
export const CLOSE_AUDIT_ENTRY: Statement = {
  name: 'close_audit_entry',
  text: `
UPDATE audit_entry
SET tenant = $2::text, module = $3::text, tenants = $4::text[], status = $5::integer, code = $6::text, detail = detail || $7::jsonb
WHERE ctid = (SELECT ctid FROM audit_entry WHERE id BETWEEN $1::uuid AND $1::uuid ORDER BY id LIMIT 1)`,
};

export async function closeAuditEntry(
  runner: StatementRunner,
  id: string,
  outcome: AuditOutcome,
): Promise<void> {
  await runner.run(CLOSE_AUDIT_ENTRY, [id, ...valuesOf(outcome)]);
}

export type AuditFilter = FilterOf<typeof lists.auditEntries> & {
  readonly order: 'newest' | 'oldest' | null;
};

const MILLISECONDS_PART = /^\d{1,14}$/;

const COLUMNS = `id, at,
  CASE WHEN actor_id IS NOT NULL THEN jsonb_build_object('id', actor_id, 'name', actor_name) END AS actor,
  tenant, module, tenants, action, target, status, code, detail`;

/** Lists a page of the audit log. Uses `audit_entry_at`. */
export async function listAuditEntries(
  database: Database,
  scope: Scope,
  { order, ...filter }: AuditFilter,
  page: PageRequest,
): Promise<Page<AuditEntry>> {
  const { knex } = database;
  const [direction, beyond] = order === 'oldest' ? ['ASC', '>'] : ['DESC', '<'];
  const list = order === 'oldest' ? 'export_audit_entries' : 'list_audit_entries';
  const period = knex('audit_entry').orderByRaw(`at ${direction}, id ${direction}`);
  whereFiltered(period, filter, {}, { after: bound('at > ?'), before: bound('at < ?') });
  if (page.cursor !== null) {
    const [atMs = '', id = ''] = decodeCursor(list, page.cursor, [MILLISECONDS_PART, UUID_PART]);
    period.whereRaw(`(at, id) ${beyond} (?::timestamptz, ?::uuid)`, [new Date(Number(atMs)), id]);
  }
  const builder = period.clone().select(knex.raw(COLUMNS));
  if (scope !== null) {
    builder.whereRaw(
      `EXISTS (SELECT FROM jsonb_to_recordset(?::jsonb) AS s (tenant text, module text)
        WHERE (s.tenant IS NULL OR s.tenant = audit_entry.tenant OR s.tenant = ANY (tenants))
          AND (s.module IS NULL OR s.module = audit_entry.module))`,
      [JSON.stringify(scope)],
    );
  }
  whereFiltered(builder, filter, lists.auditEntries, {
    actor: bound('?::text IN (actor_name, actor_id::text)'),
    target: bound("strpos(target || ' ' || detail::text, ?::text) > 0"),
    tenant: bound('?::text = ANY (tenants || tenant)'),
    after: null,
    before: null,
  });
  if (scope !== null && typeof filter.target === 'string') builder.whereNull('tenants');
  const { rows, nextCursor } = await withoutSorting(database, async (runner) => {
    const last = period
      .select('at')
      .offset(page.maxScannedRows ?? 0)
      .limit(1);
    const [end] = page.maxScannedRows ? await runComposed<{ at: Date }>(runner, last) : [];
    if (end !== undefined) builder.where('at', order === 'oldest' ? '<=' : '>=', end.at);
    const found = await readPage<AuditEntry>(runner, { list, builder, page }, ({ at, id }) => [
      String(at.getTime()),
      id,
    ]);
    if (found.nextCursor !== null || end === undefined) return found;
    const afterEnd = [String(end.at.getTime()), order === 'oldest' ? LAST_ID : FIRST_ID];
    return { rows: found.rows, nextCursor: encodeCursor(list, afterEnd) };
  });
  return { rows: scope === null ? rows : rows.map((entry) => withinScope(entry, scope)), nextCursor };
}

/** Trims an entry that concerns several tenants, so that the caller learns nothing about tenants outside its scope. */
function withinScope(entry: AuditEntry, scope: NonNullable<Scope>): AuditEntry {
  const tenants = entry.tenants?.filter((name) => scope.some(({ tenant }) => (tenant ?? name) === name));
  return tenants === undefined
    ? entry
    : { ...entry, tenants, target: entry.target.replace(/\?.*/, ''), detail: {} };
}
