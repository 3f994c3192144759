/** Gives the engines a gap in their shared heartbeat, without the wait for a real outage. */
import { sql } from '../../support/own-servers.ts';

/**
 * The lock waits for every transaction that has already looked for a gap. A heartbeat among them would close this one unseen.
 * @param meanwhile SQL for what else has happened during the gap
 */
export const backdateHeartbeat = (url: string, meanwhile = '') =>
  sql(
    url,
    `LOCK TABLE outage_grace; UPDATE outage_grace SET seen_at = now() - interval '4 seconds'; ${meanwhile}`,
  );
