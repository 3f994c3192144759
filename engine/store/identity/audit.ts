/** The audit log: one row for each request by which a person or a deployer changes something. */
import type { Scope } from '../../ports/scope.ts';
import type { StatementRunner } from '../../ports/statement-runner.ts';
import type { Database, Statement } from '../driver/database.ts';
import { decodeCursor, readPage, UUID_PART, type Page, type PageRequest } from '../queries/list.ts';

type Detail = Readonly<Record<string, unknown>>;

export interface AuditRequest {
  readonly id: string;
  readonly actor: { readonly id: string; readonly name: string } | null;
  readonly tenant: string | null;
  readonly module: string | null;
  /** The method and the route: `POST /sutra/instances/{id}/cancel`. */
  readonly action: string;
  /** The path as it was requested. */
  readonly target: string;
  readonly detail: Detail;
}

export interface AuditOutcome {
  readonly status: number;
  readonly code: string | null;
  /** Added to the request's detail. */
  readonly detail: Detail;
}

export interface AuditEntry extends AuditRequest {
  readonly at: Date;
  readonly status: number | null;
  readonly code: string | null;
}

export const OPEN_AUDIT_ENTRY: Statement = {
  name: 'open_audit_entry',
  text: `
INSERT INTO audit_entry (id, at, actor_id, actor_name, tenant, module, action, target, detail)
VALUES ($1::uuid, date_trunc('milliseconds', now()), $2::uuid, $3::text, $4::text, $5::text, $6::text, $7::text, $8::jsonb)`,
};

export async function openAuditEntry(runner: StatementRunner, request: AuditRequest): Promise<void> {
  const { id, actor, tenant, module, action, target, detail } = request;
  const who = [actor?.id ?? null, actor?.name ?? null, tenant, module];
  await runner.run(OPEN_AUDIT_ENTRY, [id, ...who, action, target, JSON.stringify(detail)]);
}

export const CLOSE_AUDIT_ENTRY: Statement = {
  name: 'close_audit_entry',
  text: `
UPDATE audit_entry
SET status = $2::integer, code = $3::text, detail = detail || $4::jsonb
WHERE id = $1::uuid`,
};

export async function closeAuditEntry(
  runner: StatementRunner,
  id: string,
  outcome: AuditOutcome,
): Promise<void> {
  await runner.run(CLOSE_AUDIT_ENTRY, [id, outcome.status, outcome.code, JSON.stringify(outcome.detail)]);
}

/** Null: not filtered by. */
export interface AuditFilter {
  /** A name or an id. */
  readonly actor: string | null;
  readonly action: string | null;
  /** Text that occurs in the target or the detail, such as an id. */
  readonly target: string | null;
  readonly tenant: string | null;
  readonly after: Date | null;
  readonly before: Date | null;
}

const MILLISECONDS_PART = /^\d{1,14}$/;

const COLUMNS = `id, at,
  CASE WHEN actor_id IS NOT NULL THEN jsonb_build_object('id', actor_id, 'name', actor_name) END AS actor,
  tenant, module, action, target, status, code, detail`;

/** LIST_AUDIT_ENTRIES, newest first. Uses `audit_entry_at`. */
export function listAuditEntries(
  database: Database,
  scope: Scope,
  { actor, action, target, tenant, after, before }: AuditFilter,
  page: PageRequest,
): Promise<Page<AuditEntry>> {
  const { knex } = database;
  const list = 'list_audit_entries';
  const builder = knex('audit_entry').select(knex.raw(COLUMNS)).orderByRaw('at DESC, id DESC');
  if (scope !== null) {
    builder.whereRaw(
      `EXISTS (SELECT FROM jsonb_to_recordset(?::jsonb) AS s (tenant text, module text)
        WHERE (s.tenant IS NULL OR s.tenant = audit_entry.tenant) AND (s.module IS NULL OR s.module = audit_entry.module))`,
      [JSON.stringify(scope)],
    );
  }
  if (actor !== null) builder.whereRaw('?::text IN (actor_name, actor_id::text)', [actor]);
  if (action !== null) builder.where('action', action);
  if (target !== null) builder.whereRaw("strpos(target || ' ' || detail::text, ?::text) > 0", [target]);
  if (tenant !== null) builder.where('tenant', tenant);
  if (after !== null) builder.where('at', '>', after);
  if (before !== null) builder.where('at', '<', before);
  if (page.cursor !== null) {
    const [atMs = '', id = ''] = decodeCursor(list, page.cursor, [MILLISECONDS_PART, UUID_PART]);
    builder.whereRaw('(at, id) < (?::timestamptz, ?::uuid)', [new Date(Number(atMs)), id]);
  }
  return readPage<AuditEntry>(database, { list, builder, page }, ({ at, id }) => [String(at.getTime()), id]);
}
