/** The statements by which `server/instance-backfill.ts` finds older instances and fills their search columns. */
import type { Connection, Statement } from '../driver/database.ts';
import type { BackfillPass } from '../format/backfills.ts';

export interface BackfillRow {
  readonly id: string;
  /** The instance has changed since the backfill's last pass, and may need filling. */
  readonly isWanted: boolean;
  readonly hasEnded: boolean;
}

/** Uses `instance_pkey`. Rows that need nothing count towards the limit, so that no statement reads much. */
export const LIST_INSTANCES_TO_FILL: Statement = {
  name: 'list_instances_to_fill',
  text: `
SELECT id, updated_at >= $2::timestamptz AND (ended_at IS NULL OR business_key IS NULL OR active_elements IS NULL) AS "isWanted",
  ended_at IS NOT NULL AS "hasEnded"
FROM instance
WHERE id > $1::uuid
ORDER BY id
LIMIT $3::integer`,
};

export function listInstancesToFill(
  connection: Connection,
  { afterId, since }: BackfillPass,
  limit: number,
): Promise<BackfillRow[]> {
  return connection.run<BackfillRow>(LIST_INSTANCES_TO_FILL, [afterId, since, limit]);
}

/** Uses `instance_pkey`. It writes the active elements only if the instance is still at turn $2, so newer ones are kept. */
export const FILL_SEARCH_COLUMNS: Statement = {
  name: 'fill_search_columns',
  text: `
UPDATE instance
SET business_key = COALESCE(business_key, $3::text),
  is_key_hidden = CASE WHEN business_key IS NULL THEN $5::boolean ELSE is_key_hidden END,
  active_elements = CASE WHEN turn = $2::integer THEN $4::text ELSE active_elements END
WHERE id = $1::uuid`,
};

export async function fillSearchColumns(
  connection: Connection,
  { id, turn }: { readonly id: string; readonly turn: number },
  { businessKey, isKeyHidden }: { readonly businessKey: string | null; readonly isKeyHidden: boolean },
  activeElements: string,
): Promise<void> {
  await connection.run(FILL_SEARCH_COLUMNS, [id, turn, businessKey, activeElements, isKeyHidden]);
}
