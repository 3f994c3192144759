/**
 * Keeps replicas of release 0.1.0 away from everything that they would misread or bypass: packages that this release
 * stores, authentication, encryption, gates, runs.
 *
 * That release refuses to start on this schema, so only a replica that was running before the migration can exist.
 *
 * O1 Nothing of that kind is turned on while such a replica shows itself, so a trial on one replica takes no other down.
 * O2 Before the first is turned on, the release is shut out permanently: the database refuses its every write and read
 *    (migrations 23 and 24). That covers a replica that O1 did not see.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { EngineError } from '../../base/engine-error.ts';
import type { StoreCode } from './driver/codes.ts';
import type { Database, Statement } from './driver/database.ts';

/** A guess: a replica that has work writes many times meanwhile. An idle one only reads. */
const QUIET_MS = 3_000;
const PROBE_INTERVAL_MS = 250;

interface OldRelease {
  readonly writeCount: string;
  readonly pids: readonly number[];
}

/**
 * No row: the release is shut out, or has never used this database. A frozen replica writes nothing, but keeps the connection
 * that listens. That is known by its name, or, if the URL sets another, by its last statement. Ours differs in both
 * (`driver/pg-listener.ts`).
 */
export const READ_OLD_RELEASE: Statement = {
  name: 'read_old_release',
  text: `
SELECT (SELECT last_value + is_called::integer FROM old_release_write)::text AS "writeCount",
  ARRAY(
    SELECT pid
    FROM pg_stat_activity
    WHERE datname = current_database()
      AND (application_name = 'sutra-listen' OR query ~ '^LISTEN "sutra_[a-z_]+"$')
    ORDER BY pid) AS "pids"
FROM old_release`,
};

export const SHUT_OUT_OLD_RELEASE: Statement = {
  name: 'shut_out_old_release',
  text: `
DELETE FROM old_release`,
};

const shutOut = new WeakSet<Database>();

/**
 * Call it before a feature first takes effect, outside any transaction. It takes `QUIET_MS` once in the life of an upgraded database.
 * @param feature as the operator wrote it: `sutra.auth.mode: required`
 * @throws EngineError SUTRA.STORE.OLD_REPLICA_RUNNING
 */
export async function shutOutOldReplicas(database: Database, feature: string): Promise<void> {
  if (database.kind === 'embedded' || shutOut.has(database)) return;
  let writeCount: string | undefined;
  for (let quietMs = 0; ; quietMs += PROBE_INTERVAL_MS) {
    const [seen] = await database.run<OldRelease>(READ_OLD_RELEASE, []);
    if (seen === undefined) break;
    writeCount ??= seen.writeCount;
    if (seen.pids.length > 0 || seen.writeCount !== writeCount) throw stillRunning(feature, seen.pids);
    if (quietMs < QUIET_MS) await sleep(PROBE_INTERVAL_MS);
    else await database.run(SHUT_OUT_OLD_RELEASE, []);
  }
  shutOut.add(database);
}

function stillRunning(feature: string, pids: readonly number[]): EngineError {
  const code: StoreCode = 'SUTRA.STORE.OLD_REPLICA_RUNNING';
  const sign = pids.length > 0 ? `pid ${pids.join(', ')} in pg_stat_activity` : 'one has just written to it';
  return new EngineError(
    code,
    `${feature} cannot be used yet: replicas of release 0.1.0, which would ignore or misread it, are connected to this ` +
      `database (${sign}). Upgrade or stop them first`,
    { attributes: { feature, replicaCount: Math.max(1, pids.length) } },
  );
}
