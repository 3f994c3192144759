/**
 * Adds the summary of a completed user task: its case as the person saw it, and their answer.
 *
 * Shape: a small JSON text. It is written only from format 8, because an earlier release would leave it out of a change of keys.
 *
 * Rejected: reading the instance. Later steps overwrite an answer, and the variables of a called process end with it.
 *
 * Locks: `ended_user_task`, until the commit. No row is read.
 */
export const version = 82;
export const name = '0082-task-answers';

export const sql = `
ALTER TABLE ended_user_task ADD COLUMN summary text;
`;
