/**
 * Takes all table locks of a migration before it begins its work.
 *
 * Running replicas lock tables in several orders. A migration that takes its locks as it goes deadlocks with them, and under
 * steady load it is the victim every time. So this waits at length only while it holds no table. If a further one is busy, it
 * releases all, and begins again with that one.
 */
import pg from 'pg';
import type { Statement } from './driver/database.ts';

/** The wait for each table after the first. It is far below the default `deadlock_timeout`, so no replica is aborted. */
const FURTHER_LOCK_MS = 50;

/**
 * Builds a statement that locks all tables, or fails with lock_not_available after about `waitMs`. The session's `lock_timeout`
 * must be `waitMs`.
 */
export function lockTables(tables: readonly string[], waitMs: number): Statement {
  const body = `
DECLARE
  names text[] := ARRAY(SELECT n FROM unnest(${pg.escapeLiteral(`{${tables.join()}}`)}::text[]) AS n WHERE to_regclass(n) IS NOT NULL);
  give_up_at constant timestamptz := clock_timestamp() + interval '${waitMs} milliseconds';
  wanted text;
BEGIN
  LOOP
    BEGIN
      FOREACH wanted IN ARRAY names LOOP
        EXECUTE format('LOCK TABLE %I', wanted);
        SET LOCAL lock_timeout = ${FURTHER_LOCK_MS};
      END LOOP;
      SET LOCAL lock_timeout = ${waitMs};
      RETURN;
    EXCEPTION WHEN lock_not_available THEN
      IF clock_timestamp() >= give_up_at THEN RAISE; END IF;
      names := wanted || array_remove(names, wanted);
    END;
  END LOOP;
END`;
  return { name: '', text: `DO ${pg.escapeLiteral(body)}`, isLong: true };
}
