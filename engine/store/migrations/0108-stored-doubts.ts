/**
 * Wakes the instances whose calls an earlier release has left in doubt without an incident (core/calls/stored-doubts.ts).
 *
 * Shape: only a snapshot tells, and it may be encrypted, so a backfill reads the instances that have not ended. It gives each that
 * needs a turn a timer, which fires like any other: once, and not while the engine or the deployment is held.
 *
 * Rejected: a timer for every instance, set here. It would read the table under the migration's locks, and delay the real timers.
 *
 * Locks: none.
 */
export const version = 108;
export const name = '0108-stored-doubts';
export const change =
  'A call that was interrupted and may have had its effect gets an incident soon after the start, and a late success is undone. Its flow waits until the call is settled.';

export const sql = `
INSERT INTO backfill (name, format) SELECT 'stored-doubts', 9 WHERE EXISTS (SELECT FROM deployment);
`;
