/** The index of subject keys: which instances have had a value that names a person. Its hashes are those of searchable values. */
import type { StatementRunner } from '../../ports/statement-runner.ts';
import type { Statement } from '../driver/database.ts';
import { returningIds } from '../driver/returning.ts';
import { termData, termIds, type Term } from '../searchable/terms.ts';

export interface SubjectRow extends Term {
  readonly instanceId: string;
  readonly deploymentId: string;
  /** The same commit deletes the instance's row. */
  readonly isGone: boolean;
}

/** Uses `instance_subject_instance`. */
export const INSERT_SUBJECTS: Statement = {
  name: 'insert_subjects',
  text: `
INSERT INTO instance_subject (instance_id, id, tenant, deployment_id, data, gone_at)
SELECT w.instance_id, w.id, w.tenant, w.deployment_id, w.data, CASE WHEN w.is_gone THEN now() END
FROM unnest($1::uuid[], $2::text[], $3::text[], $4::text[], $5::text[], $6::boolean[])
  AS w (instance_id, id, tenant, deployment_id, data, is_gone)
WHERE NOT EXISTS (
  SELECT FROM instance_subject AS s
  WHERE s.instance_id = w.instance_id AND s.id = w.id AND s.deployment_id = w.deployment_id
  OFFSET 0)`,
};

export function insertSubjects(runner: StatementRunner, rows: readonly SubjectRow[]): Promise<unknown> {
  const { cipher } = runner;
  return runner.run(INSERT_SUBJECTS, [
    rows.map((row) => row.instanceId),
    rows.map((row) => termIds(cipher, row)[0]),
    rows.map((row) => row.tenant),
    rows.map((row) => row.deploymentId),
    rows.map((row) => cipher.seal(termData(row), row.tenant)),
    rows.map((row) => row.isGone),
  ]);
}

/** Builds a WITH clause that marks instances as deleted in `instance_subject`, which starts their subject keys' retention. */
export const leaveSubjects = (ids: string): string => `
left_subject AS (
  UPDATE instance_subject SET gone_at = now() WHERE instance_id = ANY (${ids})
)`;

/** Finds instances by subject key, only in deployment $2 unless that is null. Uses `instance_subject_search`. */
export const FIND_SUBJECT_INSTANCES: Statement = {
  name: 'find_subject_instances',
  text: `
SELECT DISTINCT instance_id AS id
FROM (SELECT instance_id, deployment_id FROM instance_subject WHERE id = ANY ($1::text[]) AND id <> '' OFFSET 0) AS found
WHERE deployment_id = COALESCE($2::text, deployment_id)
ORDER BY 1`,
};

export const findSubjectInstances =
  returningIds<[termIds: readonly string[], deploymentId: string | null]>(FIND_SUBJECT_INSTANCES);
