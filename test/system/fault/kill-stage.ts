import { EngineProcess, freePort } from '../../support/engine-process.ts';
import { TestEngine } from '../../support/engine.ts';
import { SHORT_GRACE } from '../../support/locks.ts';

/**
 * Starts an engine as a process on a new PostgreSQL database, for a test that kills it. When the test ends, everything in
 * `clients` is stopped, and the engine and the database are removed.
 * @param command Node's arguments, if the program is not the `sutra` command
 */
export async function startKillStage(t, target, env = {}, command?: readonly string[]) {
  const store = await target.create();
  const engine = new EngineProcess(await freePort(), { ...store.env, ...SHORT_GRACE, ...env }, command);
  const database = await store.open();
  const clients = [];
  t.after(async () => {
    await Promise.all([...clients.map((client) => client.stop()), engine.kill(), database.close()]);
    await store.drop();
  });
  await engine.start();
  return { engine, api: new TestEngine(engine, null), database, clients, store };
}
