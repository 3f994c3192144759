/** Creates a peer by its name, with a database or a folder of its own. */
import { existsSync } from 'node:fs';
import { Database, type Server } from '../harness/database.ts';
import { deploy, NO_REFUSALS, startEngine, type Environment } from '../harness/engine-process.ts';
import { isVendor } from './adapter.ts';
import { DrivenPeer, type Endpoint } from './driven-peer.ts';
import { overridesFor, type Options } from './options.ts';
import type { Peer } from './peer.ts';
import { createPgbenchPeer } from './pgbench-peer.ts';
import { RestateServer } from './restate-server.ts';
import { settingsOf } from './settings.ts';

const OPEN_INSTANCES = 'SELECT count(*) FROM instance WHERE ended_at IS NULL';

/** Counts the unfinished units of each peer whose unit is not a process instance. */
const UNFINISHED: Readonly<Record<string, string>> = {
  'sutra-jobs': 'SELECT count(*) FROM run WHERE ended_at IS NULL',
  'pg-boss': "SELECT count(*) FROM pgboss.job WHERE name = 'units' AND state <> 'completed'",
  'graphile-worker': 'SELECT count(*) FROM graphile_worker._private_jobs',
  dbos: "SELECT count(*) FROM dbos.workflow_status WHERE status <> 'SUCCESS'",
  'raw-batched': 'SELECT count(*) FROM unit',
};

export async function makePeer(name: string, server: Server, options: Options): Promise<Peer> {
  if (isVendor(name) && !existsSync(new URL('node_modules', import.meta.url))) {
    throw new Error(`${name} is not installed: run \`npm ci --prefix bench/peers\` first`);
  }
  const overrides = overridesFor(name, options);
  if (name === 'restate') {
    return new DrivenPeer(
      name,
      new RestateServer(options['data-dir'], settingsOf(name, 1, overrides)),
      overrides,
    );
  }
  const database = await Database.create(server, options['commit-delay']);
  if (name.startsWith('pgbench-')) return createPgbenchPeer(name, database, overrides);
  const start = async (): Promise<Endpoint> =>
    name.startsWith('sutra')
      ? startSutra(database, Object.fromEntries(options['engine-env']))
      : { url: database.url };
  const unfinished = (): Promise<number> => database.count(UNFINISHED[name] ?? OPEN_INSTANCES);
  return new DrivenPeer(name, { database, start, unfinished }, overrides);
}

async function startSutra(database: Database, env: Environment): Promise<Endpoint> {
  const engine = await startEngine({ SUTRA_DATASOURCE_URL: database.url, ...NO_REFUSALS, ...env });
  await deploy(engine);
  return engine;
}
