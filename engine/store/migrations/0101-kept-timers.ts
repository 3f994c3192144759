/**
 * Lets a start timer outlast the version that first had it.
 *
 * Shape: `known_timers` lists every start timer that a module has had, and moves to each deployment that becomes active. It is null
 * for the deployments that exist before this migration, whose timers began at `deployed_at`. So did a timer without `begun_at`.
 * `stopped_timers` has the rows of `start_timer` that the deployment had when it began to drain.
 *
 * Rejected: keeping only the rows of `start_timer`. A timer that has fired for the last time has none.
 *
 * Locks: `deployment` and `start_timer`, for a change of the catalogue only.
 */
export const version = 101;
export const name = '0101-kept-timers';
export const change =
  'An unchanged start timer keeps its time and count across deployments. This holds for the timers that are armed now too.';

export const sql = `
ALTER TABLE deployment ADD COLUMN known_timers jsonb, ADD COLUMN stopped_timers jsonb;
ALTER TABLE deployment ALTER COLUMN known_timers SET DEFAULT '[]';
ALTER TABLE start_timer ADD COLUMN begun_at timestamptz;
`;
