/** Two replicas on one database, which run a new project's orders. Each has its own senders and its own worker. */
import { randomBytes, randomUUID } from 'node:crypto';
import { appendFile, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { Client, Worker } from '../../worker/index.ts';
import { onCleanup, temporaryFolder } from '../harness/cleanup.ts';
import { Database, type Server } from '../harness/database.ts';
import { deploy, NO_REFUSALS, startEngine, type EngineProcess } from '../harness/engine-process.ts';
import {
  ORDER_PATH,
  PLACE,
  projectOptions,
  projectSettings,
  PULL_CHANNEL,
  writeProject,
} from '../peers/project.ts';
import { order, outcome } from '../peers/unit.ts';

const SENDERS = 32;

export interface Features {
  readonly checkout: string;
  readonly maxConcurrentInstances?: number;
  readonly isEncrypted?: boolean;
  /** The package indexes this path. */
  readonly searchable?: string;
  readonly env?: Readonly<Record<string, string>>;
  /** A handler takes between none and twice this time. */
  readonly workMs?: number;
}

/** Makes the keys of an order. Without an idempotency key, the SDK makes one that is ordered by time. */
export type Keys = () => { readonly id: string; readonly idempotencyKey?: string };

export interface Installation {
  readonly database: Database;
  readonly engines: readonly [EngineProcess, EngineProcess];
  /** Resolves when so many orders have ended. */
  readonly runOrders: (count: number, keys?: Keys) => Promise<void>;
}

async function writePackage({ maxConcurrentInstances, searchable }: Features): Promise<string> {
  const folder = await temporaryFolder();
  await writeProject(folder);
  if (searchable !== undefined)
    await appendFile(join(folder, 'package.yaml'), `searchable: [${searchable}]\n`);
  if (maxConcurrentInstances === undefined) return folder;
  const file = join(folder, 'channels.yaml');
  const limit = `$&\n    max-concurrent-instances: ${maxConcurrentInstances}`;
  await writeFile(file, (await readFile(file, 'utf8')).replace('- name: requests', limit));
  return folder;
}

export async function install(server: Server, features: Features): Promise<Installation> {
  const { checkout, isEncrypted, workMs } = features;
  const database = await Database.create(server);
  const keys = { SUTRA_ENCRYPTION_KEYS: 'env:KEYS', KEYS: `bench:${randomBytes(32).toString('base64')}` };
  const env = {
    SUTRA_DATASOURCE_URL: database.url,
    ...NO_REFUSALS,
    ...projectSettings(),
    ...(isEncrypted && keys),
    ...features.env,
  };
  const first = await startEngine(env, { checkout });
  await deploy(first, await writePackage(features));
  const engines = [first, await startEngine(env, { checkout })] as const;
  const handler = (): Promise<object> | object =>
    workMs === undefined ? outcome : sleep(2 * workMs * Math.random(), outcome);
  const clients: Client[] = [];
  let endedCount = 0;
  for (const { url: baseUrl } of engines) {
    clients.push(new Client({ baseUrl, ...PLACE, ...(await projectOptions('client')) }));
    const channels = { [PULL_CHANNEL]: handler };
    const worker = new Worker({ baseUrl, ...(await projectOptions('worker')), channels });
    worker.on('completed', () => (endedCount += 1));
    onCleanup(() => worker.stop());
    await worker.start();
  }
  async function runOrders(count: number, keysOf: Keys = () => ({ id: randomUUID() })): Promise<void> {
    endedCount = 0;
    let sentCount = 0;
    const send = async (client: Client): Promise<void> => {
      while (sentCount < count) {
        sentCount += 1;
        const { id, ...options } = keysOf();
        await client.send(ORDER_PATH, { ...order, id }, options);
      }
    };
    await Promise.all(clients.flatMap((client) => Array.from({ length: SENDERS }, () => send(client))));
    const hasEnded = (): boolean => endedCount >= count;
    while (!hasEnded()) await sleep(20);
  }
  return { database, engines, runOrders };
}
