import type { Statement } from './database.ts';
import { Pipeline } from './pipeline.ts';
import { abandon, type PooledClient } from './pooled-client.ts';

/**
 * Runs a statement that may take hours on a connection outside the pool, and closes that connection.
 * When `signal` aborts, the call rejects at once, but the server may still finish the statement.
 */
export async function runInOwnSession(
  client: PooledClient,
  text: string,
  signal: AbortSignal,
): Promise<void> {
  const leave = (): void => abandon(client, new Error('the engine is stopping'));
  signal.addEventListener('abort', leave);
  try {
    signal.throwIfAborted();
    // Behind a pooler the session is shared. It then has the server's own time limit, and must keep it.
    if (client.transactionSettings === undefined) await client.query('SET statement_timeout = 0');
    const statement: Statement = { name: '', text, isLong: true };
    const trip = new Pipeline(client);
    const answer = trip.add(statement, []);
    trip.send();
    await answer;
  } finally {
    signal.removeEventListener('abort', leave);
    void client.end();
  }
}
