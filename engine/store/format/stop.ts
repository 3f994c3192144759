/** Refuses a migration that no older replica may run beside, while one is alive. */
import { EngineError } from '../../../base/engine-error.ts';
import type { Log } from '../../telemetry/observe.ts';
import type { Connection, Statement } from '../driver/database.ts';
import { readFormat } from './format.ts';
import { ALIVE_MS, describeReplica, isNewHeartbeat, listReplicas, waitForHeartbeat } from './replicas.ts';
import type { Replica } from './replicas.ts';

const WAITING_NOTICE = `The upgrade needs the older replicas to have stopped. It takes up to ${ALIVE_MS / 1000} s to see whether these still run`;

/** From this format on, only replicas that record heartbeats can write. */
const HEARTBEAT_FORMAT = 3;

export interface Stop {
  /** Replicas below this format must have stopped. */
  readonly oldestFormat: number;
  /** The database has the table of heartbeats. Releases 0.1.0 and 0.2.0 record none. */
  readonly hasHeartbeats: boolean;
}

/** Repeats the check once the tables are locked, and so finds a replica that has started meanwhile. */
export type ConfirmStop = (transaction: Connection) => Promise<void>;

/** A replica keeps a connection that listens for notifications, unless a pooler in transaction mode prevents it. */
export const LIST_LISTENERS: Statement = {
  name: 'list_listeners',
  text: `
SELECT format('a replica on %s (pid %s in pg_stat_activity)', COALESCE(host(client_addr), 'this machine'), pid) AS description
FROM pg_stat_activity
WHERE datname = current_database() AND (starts_with(application_name, 'sutra-listen') OR starts_with(query, 'LISTEN "sutra_'))
ORDER BY pid`,
};

/** Finds the replicas that record no heartbeat, if the database still admits any. */
async function listListeners(connection: Connection, { hasHeartbeats }: Stop): Promise<string[]> {
  if (hasHeartbeats && (await readFormat(connection)) >= HEARTBEAT_FORMAT) return [];
  const rows = await connection.run<{ description: string }>(LIST_LISTENERS, []);
  return rows.map(({ description }) => description);
}

async function listOlder(connection: Connection, { oldestFormat, hasHeartbeats }: Stop): Promise<Replica[]> {
  if (!hasHeartbeats) return [];
  return (await listReplicas(connection)).filter(({ format }) => format < oldestFormat);
}

/** Describes the older replicas that seem to run, without waiting for their next heartbeat. */
export async function describeOlderReplicas(connection: Connection, stop: Stop): Promise<string[]> {
  const beating = (await listOlder(connection, stop)).map(describeReplica);
  return [...beating, ...(await listListeners(connection, stop))];
}

/**
 * Makes sure that the older replicas have stopped. It takes no lock, so a refusal does not disturb them.
 * @throws EngineError SUTRA.STORE.OLD_REPLICA_RUNNING
 */
export async function requireStop(database: Connection, stop: Stop, log: Log): Promise<ConfirmStop> {
  refuseIfAny(await listListeners(database, stop));
  const seen = await listOlder(database, stop);
  if (seen.length > 0)
    log.info('migration.replicas-seen', { replicas: seen.map(describeReplica), notice: WAITING_NOTICE });
  const live = await waitForHeartbeat(seen, () => listOlder(database, stop));
  refuseIfAny(live.map(describeReplica));
  return async (transaction) => {
    refuseIfAny(await listListeners(transaction, stop));
    const older = await listOlder(transaction, stop);
    refuseIfAny(older.filter((replica) => isNewHeartbeat(replica, seen)).map(describeReplica));
  };
}

function refuseIfAny(replicas: readonly string[]): void {
  if (replicas.length === 0) return;
  throw new EngineError(
    'SUTRA.STORE.OLD_REPLICA_RUNNING',
    `the database cannot be upgraded while replicas of an older release use it, so nothing was changed. Stop them first: ${replicas.join(', ')}`,
    { attributes: { replicas } },
  );
}
