/**
 * Stops the clock of a test's own database, so that a story takes the same course on a slow machine. It replaces PostgreSQL's
 * functions in that database, which needs a superuser.
 */
import type pg from 'pg';

const START_MS = Date.UTC(2001, 0, 1);

/** A default is bound to its function, and not to the name, so each is set again. */
const INSTALL = `
CREATE TABLE still_clock AS SELECT to_timestamp(${START_MS / 1000}) AS at;
CREATE TEMPORARY TABLE defaults AS
SELECT format('ALTER TABLE %I ALTER %I SET DEFAULT %s', table_name, column_name, column_default) AS command
FROM information_schema.columns
WHERE table_schema = 'public' AND column_default ~ 'now\\(\\)|clock_timestamp\\(\\)';
ALTER FUNCTION pg_catalog.now() RENAME TO real_now;
ALTER FUNCTION pg_catalog.clock_timestamp() RENAME TO real_clock_timestamp;
CREATE FUNCTION pg_catalog.now() RETURNS timestamptz LANGUAGE plpgsql STABLE AS 'BEGIN RETURN (SELECT at FROM public.still_clock); END';
CREATE FUNCTION pg_catalog.clock_timestamp() RETURNS timestamptz LANGUAGE sql STABLE AS 'SELECT now()';
DO 'DECLARE command text; BEGIN FOR command IN TABLE defaults LOOP EXECUTE command; END LOOP; END'`;

/** An outage is time that passes without the replicas' shared heartbeat. */
const MOVE = `
WITH heartbeat AS (UPDATE outage_grace SET seen_at = $1, wanted_at = $1 WHERE NOT $2::boolean)
UPDATE still_clock SET at = $1`;

export class StillClock {
  nowMs = START_MS;
  readonly #sql: pg.Client;

  constructor(sql: pg.Client) {
    this.#sql = sql;
  }

  async install(): Promise<void> {
    await this.#sql.query(INSTALL);
  }

  async move(durationMs: number, isOutage: boolean): Promise<void> {
    this.nowMs += durationMs;
    await this.#sql.query(MOVE, [new Date(this.nowMs), isOutage]);
  }
}
