/**
 * Gives a deployment a second set of files, which the engine compiles in place of those that were deployed.
 *
 * Shape: `runnable_file` has either all files of a deployment or none. The deployed files stay, because they are the user's, and
 * the id is their hash. `revision` counts the replacements, so that a replica notices one. `rewrites` has the places where the
 * upgrade has kept a meaning that the deployed files no longer have.
 *
 * Rejected: editing `deployment_file`. The same files could then no longer be told from an edited package.
 *
 * Locks: `deployment`, for a change of the catalogue only.
 */
export const version = 95;
export const name = '0095-runnable-files';
export const rewritesPackages = true;
export const change =
  'A stored package that today’s rules would read differently gets a rewritten copy, on which its instances go on. Its own files and its id stay.';

export const sql = `
ALTER TABLE deployment RENAME COLUMN edition TO format;
ALTER TABLE deployment RENAME CONSTRAINT deployment_edition_check TO deployment_format_check;
ALTER TABLE deployment ADD COLUMN revision integer NOT NULL DEFAULT 0, ADD COLUMN rewrites jsonb;

CREATE TABLE runnable_file (
  deployment_id text NOT NULL REFERENCES deployment (id) ON DELETE CASCADE,
  path          text NOT NULL,
  content       bytea NOT NULL,
  PRIMARY KEY (deployment_id, path)
);
`;
