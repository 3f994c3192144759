/** Finds the versions of definitions among all deployments, retired ones too. Each statement scans that small table. */
import type { Statement } from '../driver/database.ts';
import { returningFirst, returningIds, returningRows } from '../driver/returning.ts';

export interface StoredVersion {
  readonly tenant: string;
  readonly name: string;
  readonly number: number;
  /** The key is null until a second deployment has the version. */
  readonly key: string | null;
  /** The deployments that have this version, the newest first. */
  readonly deploymentIds: readonly string[];
  readonly isDeleted: boolean;
}

export const LIST_DEFINITION_VERSIONS: Statement = {
  name: 'list_definition_versions',
  text: `
SELECT d.tenant, v.key AS name, (v.value ->> 'number')::integer AS number, max(v.value ->> 'key') AS key,
  array_agg(d.id ORDER BY d.deployed_at DESC) AS "deploymentIds",
  bool_or(v.value ->> 'isDeleted' IS NOT NULL) AS "isDeleted"
FROM deployment AS d
CROSS JOIN jsonb_each(d.versions) AS v
WHERE d.tenant = ANY ($1::text[]) AND v.key = ANY ($2::text[])
GROUP BY 1, 2, 3
ORDER BY 3 DESC`,
};

/** Lists the versions of the named definitions, the highest first. */
export const listDefinitionVersions = returningRows<
  StoredVersion,
  [tenants: readonly string[], names: readonly string[]]
>(LIST_DEFINITION_VERSIONS);

export const MARK_VERSION_DELETED: Statement = {
  name: 'mark_version_deleted',
  text: `
UPDATE deployment
SET versions = jsonb_set(versions, ARRAY[$2::text, 'isDeleted'], 'true')
WHERE id = ANY ($1::text[])
RETURNING id`,
};

export const markVersionDeleted =
  returningIds<[deploymentIds: readonly string[], name: string]>(MARK_VERSION_DELETED);

export const FIND_ACTIVE_VERSIONS: Statement = {
  name: 'find_active_versions',
  text: `
SELECT a.id AS "currentId",
  CASE WHEN a.deployed_at <= $3::timestamptz THEN a.id ELSE (
    SELECT d.id
    FROM deployment AS d
    WHERE d.tenant = a.tenant AND d.module = a.module
      AND d.deployed_at <= $3::timestamptz AND d.drained_at > $3::timestamptz
    LIMIT 1
  ) END AS "earlierId"
FROM deployment AS a
WHERE a.tenant = $1::text AND a.module = $2::text AND a.state = 'active'`,
};

/** Finds a module's active deployment, and the one that was active at an earlier time, which may be the same. */
export const findActiveVersions = returningFirst<
  { readonly currentId: string; readonly earlierId: string | null },
  [tenant: string, module: string, at: Date]
>(FIND_ACTIVE_VERSIONS);
