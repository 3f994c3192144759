/** Principals and their keys. Every change runs in `changePrincipals`, so that all replicas learn of it. */
import { randomUUID } from 'node:crypto';
import type { StatementRunner } from '../../ports/statement-runner.ts';
import type { Connection, Database, Statement } from '../driver/database.ts';
import { onlyRow, returningNothing, returningRows } from '../driver/returning.ts';

export const PRINCIPALS_CHANGED = 'sutra_principals';

/** `Grant` is the type of a role with its scope. The store saves grants without interpreting them. */
export interface PrincipalFields<Grant> {
  readonly name: string;
  readonly subject: string | null;
  readonly grants: readonly Grant[];
  readonly groups: readonly string[];
  readonly isDisabled: boolean;
  readonly actsForUsers: boolean;
}

export interface PrincipalRow<Grant> extends PrincipalFields<Grant> {
  readonly id: string;
  readonly createdAt: Date;
  readonly updatedAt: Date;
}

export interface KeyRow {
  readonly id: string;
  readonly createdAt: Date;
  readonly expiresAt: Date | null;
}

const COLUMNS = `id, name, subject, grants, groups, is_disabled AS "isDisabled", acts_for_users AS "actsForUsers",
  created_at AS "createdAt", updated_at AS "updatedAt"`;

export const REVISE_PRINCIPALS: Statement = {
  name: 'revise_principals',
  text: `
INSERT INTO principal_revision (revision)
VALUES ($1::uuid)
ON CONFLICT (is_single) DO UPDATE SET revision = excluded.revision
RETURNING pg_notify('${PRINCIPALS_CHANGED}', '')::text AS "notified"`,
};

/** Changes run one at a time, because each locks the revision first. So what `work` reads stays true until it commits. */
export function changePrincipals<Result>(
  database: Database,
  work: (transaction: Connection) => Promise<Result>,
): Promise<Result> {
  return database.transaction(async (transaction) => {
    await transaction.run(REVISE_PRINCIPALS, [randomUUID()]);
    return work(transaction);
  });
}

/** Uses `principal_name_key`. */
export const LIST_PRINCIPALS: Statement = {
  name: 'list_principals',
  text: `
SELECT ${COLUMNS}
FROM principal
WHERE name > $1::text
ORDER BY name`,
};

/** Lists all principals whose name sorts after `afterName`. It needs no limit, because their total number is capped. */
export function listPrincipals<Grant>(
  runner: StatementRunner,
  afterName: string,
): Promise<PrincipalRow<Grant>[]> {
  return runner.run(LIST_PRINCIPALS, [afterName]);
}

export const READ_PRINCIPAL: Statement = {
  name: 'read_principal',
  text: `
SELECT ${COLUMNS}
FROM principal
WHERE id = $1::uuid`,
};

export async function readPrincipal<Grant>(
  runner: StatementRunner,
  id: string,
): Promise<PrincipalRow<Grant> | null> {
  const [row] = await runner.run<PrincipalRow<Grant>>(READ_PRINCIPAL, [id]);
  return row ?? null;
}

export const READ_OTHER_PRINCIPALS: Statement = {
  name: 'read_other_principals',
  text: `
SELECT count(*)::integer AS "count",
  coalesce(bool_or(name = $2::text), false) AS "hasName",
  coalesce(bool_or(subject = $3::text), false) AS "hasSubject"
FROM principal
WHERE id <> $1::uuid`,
};

interface OtherPrincipals {
  readonly count: number;
  readonly hasName: boolean;
  readonly hasSubject: boolean;
}

export async function readOtherPrincipals(
  runner: StatementRunner,
  id: string,
  { name, subject }: PrincipalFields<unknown>,
): Promise<OtherPrincipals> {
  return onlyRow(await runner.run<OtherPrincipals>(READ_OTHER_PRINCIPALS, [id, name, subject]));
}

export const WRITE_PRINCIPAL: Statement = {
  name: 'write_principal',
  text: `
INSERT INTO principal (id, name, subject, grants, groups, is_disabled, acts_for_users)
VALUES ($1::uuid, $2::text, $3::text, $4::jsonb, $5::text[], $6::boolean, $7::boolean)
ON CONFLICT (id) DO UPDATE
SET name = excluded.name, subject = excluded.subject, grants = excluded.grants, groups = excluded.groups,
  is_disabled = excluded.is_disabled, acts_for_users = excluded.acts_for_users, updated_at = now()
RETURNING ${COLUMNS}`,
};

export async function writePrincipal<Grant>(
  runner: StatementRunner,
  id: string,
  { name, subject, grants, groups, isDisabled, actsForUsers }: PrincipalFields<Grant>,
): Promise<PrincipalRow<Grant>> {
  const values = [id, name, subject, JSON.stringify(grants), groups, isDisabled, actsForUsers];
  return onlyRow(await runner.run<PrincipalRow<Grant>>(WRITE_PRINCIPAL, values));
}

export const DELETE_PRINCIPAL: Statement = {
  name: 'delete_principal',
  text: `
DELETE FROM principal
WHERE id = $1::uuid`,
};

export const deletePrincipal = returningNothing<[id: string]>(DELETE_PRINCIPAL);

/** Uses `principal_key_principal`. */
export const LIST_PRINCIPAL_KEYS: Statement = {
  name: 'list_principal_keys',
  text: `
SELECT id, created_at AS "createdAt", expires_at AS "expiresAt"
FROM principal_key
WHERE principal_id = $1::uuid
ORDER BY created_at, id`,
};

export const listPrincipalKeys = returningRows<KeyRow, [principalId: string]>(LIST_PRINCIPAL_KEYS);

export const DELETE_EXPIRED_KEYS: Statement = {
  name: 'delete_expired_keys',
  text: `
DELETE FROM principal_key
WHERE principal_id = $1::uuid AND expires_at <= now()`,
};

export const deleteExpiredKeys = returningNothing<[principalId: string]>(DELETE_EXPIRED_KEYS);

export const INSERT_PRINCIPAL_KEY: Statement = {
  name: 'insert_principal_key',
  text: `
INSERT INTO principal_key (id, principal_id, hash, expires_at)
SELECT $1::uuid, $2::uuid, $3::bytea, $4::timestamptz
WHERE $4::timestamptz IS NULL OR $4::timestamptz > now()
RETURNING id, created_at AS "createdAt", expires_at AS "expiresAt"`,
};

/** Returns null if `expiresAt` has already passed. */
export async function insertPrincipalKey(
  runner: StatementRunner,
  key: {
    readonly id: string;
    readonly principalId: string;
    readonly hash: Buffer;
    readonly expiresAt: Date | null;
  },
): Promise<KeyRow | null> {
  const [row] = await runner.run<KeyRow>(INSERT_PRINCIPAL_KEY, [
    key.id,
    key.principalId,
    key.hash,
    key.expiresAt,
  ]);
  return row ?? null;
}

export const DELETE_PRINCIPAL_KEY: Statement = {
  name: 'delete_principal_key',
  text: `
DELETE FROM principal_key
WHERE id = $1::uuid AND principal_id = $2::uuid
RETURNING id`,
};

/** Returns false if the principal has no such key. */
export async function deletePrincipalKey(
  runner: StatementRunner,
  principalId: string,
  id: string,
): Promise<boolean> {
  return (await runner.run(DELETE_PRINCIPAL_KEY, [id, principalId])).length > 0;
}

/** One statement, so that the revision and the principals are of the same moment. Uses `principal_key_principal`. */
export const READ_CREDENTIALS: Statement = {
  name: 'read_credentials',
  text: `
SELECT now() AS "now", r.revision,
  CASE WHEN r.revision IS DISTINCT FROM $1::uuid THEN (
    SELECT coalesce(jsonb_agg(jsonb_build_object(
      'id', p.id, 'name', p.name, 'subject', p.subject, 'grants', p.grants, 'groups', p.groups,
      'isDisabled', p.is_disabled, 'actsForUsers', p.acts_for_users,
      'keys', (
        SELECT coalesce(jsonb_agg(jsonb_build_object(
          'hash', encode(k.hash, 'hex'), 'expiresAtMs', floor(extract(epoch FROM k.expires_at) * 1000))), '[]')
        FROM principal_key AS k
        WHERE k.principal_id = p.id))), '[]')
    FROM principal AS p)
  END AS "principals"
FROM (SELECT (SELECT revision FROM principal_revision WHERE is_single) AS revision) AS r`,
};

export interface PrincipalWithKeys<Grant> extends PrincipalFields<Grant> {
  readonly id: string;
  readonly keys: readonly { readonly hash: string; readonly expiresAtMs: number | null }[];
}

interface Credentials<Grant> {
  readonly now: Date;
  /** The revision is null if no principal was ever created. */
  readonly revision: string | null;
  /** The list is null if nothing has changed since the known revision. */
  readonly principals: readonly PrincipalWithKeys<Grant>[] | null;
}

export async function readCredentials<Grant>(
  runner: StatementRunner,
  knownRevision: string | null,
): Promise<Credentials<Grant>> {
  return onlyRow(await runner.run<Credentials<Grant>>(READ_CREDENTIALS, [knownRevision]));
}
