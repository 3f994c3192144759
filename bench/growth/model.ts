/**
 * A model of 80,000 tasks: how long it takes to deploy, to load on a second replica, and to start an engine with it, and how
 * long other requests wait meanwhile.
 */
import { performance } from 'node:perf_hooks';
import { setTimeout as sleep } from 'node:timers/promises';
import type { MeasuredEngine } from '../engine-process.ts';
import { HttpClient } from '../http-client.ts';
import { say } from './figures.ts';
import type { GrowthOptions } from './options.ts';
import { LARGE_PATH, largePackage } from './packages.ts';
import { deploy, holdDatabase, withEngine } from './resources.ts';

const PROBE_EVERY_MS = 20;

interface Phase {
  readonly seconds: number;
  readonly longestWaitMs: number;
}

export async function measureModel(server: string, options: GrowthOptions): Promise<unknown> {
  const { engineEnv, modelTasks } = options;
  const database = await holdDatabase(server, 'model');
  const files = largePackage(modelTasks);
  const phases = await withEngine(database, engineEnv, (first) =>
    withEngine(database, engineEnv, async (second) => ({
      deploy: await probed('deploy', first, () => deploy(first, [files])),
      // The second replica begins to compile when the deployment is committed.
      secondReplica: await probed('second replica', second, () => startInstance(second)),
      firstInstance: await probed('first instance', first, () => startInstance(first)),
    })),
  );
  const startedAt = performance.now();
  const startUpSeconds = await withEngine(database, engineEnv, () =>
    Promise.resolve((performance.now() - startedAt) / 1000),
  );
  say('model', 'start-up      ', `${startUpSeconds.toFixed(1)} s`);
  await database.drop();
  return { ...phases, startUpSeconds };
}

/** Runs `work`, and meanwhile sends the engine one small request after another. */
async function probed(name: string, { url }: MeasuredEngine, work: () => Promise<void>): Promise<Phase> {
  const client = new HttpClient(url, 1);
  const startedAt = performance.now();
  const done = new AbortController();
  let longestWaitMs = 0;
  const probe = async (): Promise<void> => {
    while (!done.signal.aborted) {
      const askedAt = performance.now();
      const { status } = await client.get('/sutra/health/ready');
      if (status !== 200) throw new Error(`readiness was ${String(status)} during: ${name}`);
      longestWaitMs = Math.max(longestWaitMs, performance.now() - askedAt);
      await sleep(PROBE_EVERY_MS);
    }
  };
  await Promise.all([probe(), work().finally(() => done.abort())]).finally(() => client.close());
  const seconds = (performance.now() - startedAt) / 1000;
  say(
    'model',
    name.padEnd(14),
    `${seconds.toFixed(1)} s`,
    `other requests waited up to ${longestWaitMs.toFixed(0)} ms`,
  );
  return { seconds, longestWaitMs };
}

/** Tries until the replica knows the model's channel. */
async function startInstance({ url }: MeasuredEngine): Promise<void> {
  const client = new HttpClient(url, 1);
  let answer = await client.post(LARGE_PATH, '{}');
  while (answer.status === 404) {
    await sleep(100);
    answer = await client.post(LARGE_PATH, '{}');
  }
  client.close();
  if (answer.status !== 202) throw new Error(`a start was answered ${String(answer.status)}: ${answer.text}`);
}
