/** Replicas under a light load, for tests that do something to their database. */
import assert from 'node:assert/strict';
import { withEngine } from '../../engine/store/on-url.ts';
import type { TestEngine } from '../../support/engine.ts';
import { eventually } from '../../support/eventually.ts';
import { allEnded, audit } from '../../support/fault-audit.ts';
import { FaultLoad, faultPackage } from '../../support/fault-load.ts';

export interface Replica {
  readonly engine: TestEngine;
  readonly lines: string[];
}

export function withReplicas(
  urls: readonly string[],
  use: (replicas: Replica[]) => Promise<void>,
): Promise<void> {
  const [url, ...others] = urls;
  if (url === undefined) return use([]);
  return withEngine(url, (engine, lines) =>
    withReplicas(others, (rest) => use([{ engine, lines }, ...rest])),
  );
}

/** Runs `disturb` under load. Afterwards every order must end exactly once, and every refusal must have been a coded 503. */
export async function underLoad(
  engines: readonly TestEngine[],
  disturb: (load: FaultLoad) => Promise<void>,
): Promise<void> {
  await engines[0].deploy(faultPackage);
  for (const engine of engines)
    await eventually(
      async () =>
        (
          await engine.post('/sutra/external-tasks/fetch-and-lock', {
            workerId: 'w',
            channels: ['first'],
            asyncResponseTimeout: 'PT0S',
          })
        ).status === 200,
    );
  const load = new FaultLoad(
    engines.map(({ engine }) => engine.url),
    50,
  );
  try {
    load.begin(3, 3);
    await working(load);
    await disturb(load);
    await working(load);
    load.stopSending();
    const { database } = engines[0].engine;
    await allEnded(database, 30_000);
    await load.stopWorking();
    await audit(database, load);
    assert.notEqual(load.problems.size, 0);
    for (const problem of load.problems)
      assert.match(problem, /^SUTRA\.(?:PERSISTENCE_UNAVAILABLE|INTAKE\.INSTANCE_BUSY) /);
    assert.equal(load.refusals.get(0), undefined, 'every request was answered');
    assert.equal(load.missingRetryAfter, 0);
  } finally {
    load.abandon();
  }
}

/** Resolves when further orders were taken, and further tasks completed, one of them after its order's timer. */
export async function working(load: FaultLoad): Promise<void> {
  const [sent, accepted] = [load.sent, load.accepted.length];
  await eventually(
    () => load.sent > sent + 3 && load.accepted.slice(accepted).some(({ channel }) => channel === 'second'),
    () => `work goes on: ${[...load.problems].join('; ')}`,
  );
}

export const ready = (engine: TestEngine) =>
  eventually(async () => (await engine.get('/sutra/health/ready')).status === 200);

export function notReady(engine: TestEngine, detail: RegExp): Promise<unknown> {
  let last = '';
  return eventually(
    async () => {
      const { status, body } = await engine.get('/sutra/health/ready');
      last = JSON.stringify(body);
      return status === 503 && body.attributes.reason === 'database' && detail.test(body.detail);
    },
    () => `${detail} in ${last}`,
  );
}

export async function within<Result>(
  limitMs: number,
  what: string,
  step: () => Promise<Result>,
): Promise<Result> {
  const startedAt = performance.now();
  const result = await step();
  const tookMs = Math.round(performance.now() - startedAt);
  assert.ok(tookMs < limitMs, `${what} took ${tookMs} ms`);
  return result;
}
