/**
 * Records the retention that each process had in the version that was last active. It also covers the instances of other versions.
 *
 * Shape: a row for each process, which outlives its versions' activity, so that removing a process or undeploying its module
 * shortens no retention. Null means that the version states none. The purges that run only under a setting lose their progress,
 * or they would seem to fall behind for ever.
 *
 * Rejected: reading the active deployment's row, which does not tell a process without a retention from one that it lacks.
 *
 * Locks: creates a table, and reads the deployments.
 */
export const version = 115;
export const name = '0115-process-retentions';
export const change =
  'Ended instances are no longer deleted after seven days. They stay until a retention is set, and the database grows by 5 to 20 kB with each.';
export const step =
  'Choose a retention, unless you want to keep everything: `sutra.instance.retention: P7D` deletes as before. It is required if `sutra.history.retention` is set.';

export const sql = `
CREATE TABLE process_retention (
  tenant        text NOT NULL,
  module        text NOT NULL,
  process_id    text NOT NULL,
  retention_ms  double precision,
  PRIMARY KEY (tenant, module, process_id)
);

INSERT INTO process_retention (tenant, module, process_id, retention_ms)
SELECT d.tenant, d.module, r.key, r.value::double precision
FROM deployment AS d, jsonb_each_text(d.retention) AS r
WHERE d.state = 'active';
`;
