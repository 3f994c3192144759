/** Reads the histories and the ended user tasks of an export's page, whose size `next-ends.ts` has measured. */
import type { Statement } from '../driver/database.ts';
import { returningRows } from '../driver/returning.ts';
import { opening } from '../encryption/open-rows.ts';
import { openingPacked } from '../instances/packed-text.ts';
import { KEPT_COLUMNS } from '../instances/user-tasks.ts';
import type { HistoryTurnRow } from '../queries/instances.ts';
import { USER_TASK_COLUMNS, type UserTaskRow } from '../queries/user-tasks.ts';

type InstanceTurn = HistoryTurnRow & { readonly instanceId: string };

/** Uses the primary key. */
export const READ_EXPORTED_TURNS: Statement = {
  name: 'read_exported_turns',
  text: `
SELECT given.id AS "instanceId", h.turn, h.at, h.entries
FROM unnest($1::uuid[]) AS given (id)
CROSS JOIN LATERAL (SELECT turn, at, entries FROM history WHERE instance_id = given.id ORDER BY turn) AS h`,
};

export const readExportedTurns = returningRows<InstanceTurn, [ids: readonly string[]]>(READ_EXPORTED_TURNS, {
  open: openingPacked<InstanceTurn>((row) => row.instanceId, 'entries'),
});

export type EndedUserTask = Required<UserTaskRow> & { readonly summary: string | null };

/** Uses `ended_user_task_instance_id_token_id_key`. */
export const READ_EXPORTED_USER_TASKS: Statement = {
  name: 'read_exported_user_tasks',
  text: `
SELECT ${USER_TASK_COLUMNS}, outcome, completed_by AS "completedBy", ended_at AS "endedAt", summary
FROM unnest($1::uuid[]) AS given (owner)
CROSS JOIN LATERAL (
  SELECT ${KEPT_COLUMNS}, title, outcome, completed_by, ended_at, summary
  FROM ended_user_task
  WHERE instance_id = given.owner AND token_id > $2::integer
  ORDER BY token_id
  LIMIT $3::integer
) AS task`,
};

/** Reads each instance's tasks in the order of their tokens. A null limit takes them all. */
export const readExportedUserTasks = returningRows<
  EndedUserTask,
  [ids: readonly string[], afterTokenId: number, limit: number | null]
>(READ_EXPORTED_USER_TASKS, { open: opening<EndedUserTask>((row) => row.instanceId, ['name', 'summary']) });
