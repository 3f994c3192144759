/** Creates a peer by its name, with a database or a folder of its own. */
import { existsSync } from 'node:fs';
import { Database, type Server } from '../harness/database.ts';
import { deploy, NO_REFUSALS, root, startEngine } from '../harness/engine-process.ts';
import { isVendor } from './adapter.ts';
import { DrivenPeer, type Endpoint } from './driven-peer.ts';
import type { Options } from './options.ts';
import type { Peer } from './peer.ts';
import { createPgbenchPeer } from './pgbench-peer.ts';
import { deployProject, projectSettings } from './project.ts';
import { RestateServer } from './restate-server.ts';
import { SDK_PEERS, settingsOf, type Settings } from './settings.ts';

export const OPEN_INSTANCES = 'SELECT count(*) FROM instance WHERE ended_at IS NULL';

/** Counts the unfinished units of each peer whose unit is not a process instance. */
const UNFINISHED: Readonly<Record<string, string>> = {
  'sutra-jobs': 'SELECT count(*) FROM run WHERE ended_at IS NULL',
  'pg-boss': "SELECT count(*) FROM pgboss.job WHERE name = 'units' AND state <> 'completed'",
  'graphile-worker': 'SELECT count(*) FROM graphile_worker._private_jobs',
  dbos: "SELECT count(*) FROM dbos.workflow_status WHERE status <> 'SUCCESS'",
  'raw-batched': 'SELECT count(*) FROM unit',
};

type PeerOptions = Pick<Options, 'data-dir'> & Partial<Pick<Options, 'commit-delay' | 'engine-env'>>;

export async function makePeer(
  name: string,
  server: Server,
  overrides: Settings,
  options: PeerOptions,
): Promise<Peer> {
  if (isVendor(name) && !existsSync(new URL('node_modules', import.meta.url))) {
    throw new Error(`${name} is not installed: run \`npm ci --prefix bench/peers\` first`);
  }
  if (name === 'restate') {
    return new DrivenPeer(
      name,
      new RestateServer(options['data-dir'], settingsOf(name, 1, overrides)),
      overrides,
    );
  }
  const database = await Database.create(server, options['commit-delay']);
  if (name.startsWith('pgbench-')) return createPgbenchPeer(name, database, overrides);
  const checkout = String(overrides['checkout'] ?? root);
  let isDeployed = false;
  const start = async (): Promise<Endpoint> => {
    if (!name.startsWith('sutra')) return { url: database.url };
    const engine = await startEngine(
      {
        SUTRA_DATASOURCE_URL: database.url,
        ...NO_REFUSALS,
        ...(SDK_PEERS.includes(name) && projectSettings(checkout)),
        ...Object.fromEntries(options['engine-env'] ?? []),
      },
      { checkout },
    );
    if (!isDeployed) await (SDK_PEERS.includes(name) ? deployProject(engine, checkout) : deploy(engine));
    isDeployed = true;
    return engine;
  };
  const unfinished = (): Promise<number> => database.count(UNFINISHED[name] ?? OPEN_INSTANCES);
  return new DrivenPeer(name, { database, start, unfinished }, overrides);
}
