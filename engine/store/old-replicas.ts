/**
 * Keeps replicas of release 0.1.0 away from features that they would bypass, such as authentication.
 *
 * That release refuses to start on this schema, so only one that was running before the migration can exist. Such a
 * feature is therefore not turned on while one is connected, and once none is, none can return.
 *
 * Rejected: triggers that fail the old release's statements, as the only means. They cannot stop its reads, they slow every write, and a
 * trial of the feature on one replica would take all the others down.
 */
import { EngineError } from '../../base/engine-error.ts';
import type { StatementRunner } from '../ports/statement-runner.ts';
import type { StoreCode } from './driver/codes.ts';
import type { Statement } from './driver/database.ts';

/**
 * Each old replica keeps one connection that listens. It is known by its name, or, if the URL sets another, by its
 * last statement. Ours differs in both (`driver/pg-listener.ts`).
 */
export const LIST_OLD_REPLICAS: Statement = {
  name: 'list_old_replicas',
  text: `
SELECT pid
FROM pg_stat_activity
WHERE datname = current_database()
  AND pid <> pg_backend_pid()
  AND (application_name = 'sutra-listen' OR query ~ '^LISTEN "sutra_[a-z_]+"$')
ORDER BY pid`,
};

/**
 * Call it before a feature first takes effect: at the start for a setting, at deployment for a key of a package.
 * @param feature as the operator wrote it: `sutra.auth.mode: required`
 * @throws EngineError SUTRA.STORE.OLD_REPLICA_RUNNING
 */
export async function refuseOldReplicas(runner: StatementRunner, feature: string): Promise<void> {
  const pids = (await runner.run<{ pid: number }>(LIST_OLD_REPLICAS, [])).map(({ pid }) => pid);
  if (pids.length === 0) return;
  const code: StoreCode = 'SUTRA.STORE.OLD_REPLICA_RUNNING';
  throw new EngineError(
    code,
    `${feature} cannot be used yet: replicas of release 0.1.0, which would ignore it, are connected to this database ` +
      `(pid ${pids.join(', ')} in pg_stat_activity). Upgrade or stop them first`,
    { attributes: { feature, replicaCount: pids.length } },
  );
}
