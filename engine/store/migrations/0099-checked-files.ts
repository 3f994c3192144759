/**
 * Records against which files the instances of a deployment have been checked, so that a start reads no snapshot.
 *
 * Shape: `checked_files` is the hash of those files. It is null for a new deployment, whose instances have only ever run on the
 * files that its id is the hash of. It is empty while a check is owed, as for the deployments that exist before this migration.
 *
 * Rejected: a mark on each instance. The open incident is that mark.
 *
 * Locks: `deployment`, for a change of the catalogue only.
 */
export const version = 99;
export const name = '0099-checked-files';
export const change =
  'An instance whose deployment no longer compiles, or that does not fit its model, is held with an incident. The first start checks every running instance, in the background.';
export const step =
  'After the upgrade, look at `sutra incident list`. `sutra deployment repair` gives held instances corrected files.';

export const sql = `
ALTER TABLE deployment ADD COLUMN checked_files text DEFAULT '';
ALTER TABLE deployment ALTER COLUMN checked_files DROP DEFAULT;
`;
