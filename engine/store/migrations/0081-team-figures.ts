/**
 * The user tasks that have ended in one tenant within a period.
 *
 * Shape: an index, so that the figures of a small tenant do not read the tasks of a large one.
 *
 * Rejected: counters, which every completion would have to update, and which erasure would have to search for names.
 *
 * Locks: none that blocks a write, because the index is built after the commit.
 */
export const version = 81;
export const name = '0081-team-figures';

export const sql = 'SELECT 1;';

export const indexes = {
  // countTeamTasks.
  ended_user_task_period: 'ended_user_task (tenant, ended_at)',
};
