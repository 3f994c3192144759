/** Reads the last errors of an instance's tasks and deliveries as they were reported. Only a reveal may show them. */
import type { Statement } from '../driver/database.ts';
import { returningRows } from '../driver/returning.ts';
import { opening } from '../encryption/open-rows.ts';

export interface LastError {
  readonly kind: 'task' | 'delivery';
  /** The id of the task or the delivery. */
  readonly id: string;
  readonly elementId: string;
  readonly channel: string;
  readonly message: string;
  /** Only a worker gives details. */
  readonly details: string | null;
}

/** The details of one error have up to 100,000 characters. The number is a guess. */
export const MAX_LAST_ERRORS = 100;

/** Uses `external_task_instance` and `outbox_instance`. */
export const READ_LAST_ERRORS: Statement = {
  name: 'read_last_errors',
  text: `
SELECT kind, id, element_id AS "elementId", channel, last_error AS message, details
FROM (
  SELECT 'task' AS kind, id, element_id, channel, last_error, last_error_details AS details, created_at
  FROM external_task
  WHERE instance_id = $1::uuid
  UNION ALL
  SELECT 'delivery', id, element_id, channel, last_error, NULL, created_at
  FROM outbox
  WHERE instance_id = $1::uuid
  OFFSET 0
) AS request
WHERE last_error IS NOT NULL
ORDER BY created_at, id
LIMIT ${MAX_LAST_ERRORS}`,
};

/** The oldest requests come first. */
export const readLastErrors = returningRows<LastError, [instanceId: string]>(READ_LAST_ERRORS, {
  open: opening<LastError>(({ id }) => id, ['message', 'details']),
});
