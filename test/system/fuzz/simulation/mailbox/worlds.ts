/** The two engines that must agree on every story: the test engine, and two replicas on PostgreSQL. */
import pg from 'pg';
import { takeBufferChecks } from '../../../../../engine/store/buffer/checks.ts';
import { dueTimers } from '../../../../../engine/store/triggers/timers.ts';
import { createTestEngine } from '../../../../../server/testing/create-test-engine.ts';
import type { TestTarget } from '../../../../support/database.ts';
import type { Random } from '../../random.ts';
import { SteppedReplica } from '../twins/stepped-replica.ts';
import { StillClock } from '../twins/still-clock.ts';

export interface World {
  /** Time can pass while the engine does nothing. */
  readonly hasOutages: boolean;
  url(): string;
  nowMs(): number;
  pass(durationMs: number): Promise<void>;
  /** Does all work that is due. */
  settle(): Promise<void>;
  deployed(): Promise<unknown>;
  stop(): Promise<void>;
}

export async function testEngineWorld(): Promise<World> {
  const engine = await createTestEngine({ packages: [], handlers: {} });
  return {
    hasOutages: false,
    url: () => engine.url,
    nowMs: () => engine.now.getTime(),
    pass: (durationMs) => engine.advance(`PT${durationMs / 1000}S`),
    settle: () => engine.advance('PT0S'),
    deployed: async () => null,
    stop: () => engine.stop(),
  };
}

/** The due timers and checks are handled in a random order, and some at the same time, as the loops of two replicas may. */
export async function replicaWorld(target: TestTarget, random: Random): Promise<World> {
  const store = await target.createInProcess();
  const sql = new pg.Client(store.url);
  const clock = new StillClock(sql);
  await sql.connect();
  await clock.install();
  const replicas: SteppedReplica[] = [];
  while (replicas.length < 2) {
    replicas.push(new SteppedReplica(await store.open(), { SUTRA_HTTP_PORT: '0', SUTRA_ADMIN_OPEN: 'true' }));
    await replicas.at(-1).start();
  }
  const dueWork = async () => {
    const { database } = replicas[0];
    const { rows } = await takeBufferChecks(database, [], 200);
    return [
      ...rows.map((check) => () => random.pick(replicas).parts.intake.buffer.check(check)),
      ...(await dueTimers(database, 200)).map(
        (timer) => () => random.pick(replicas).parts.intake.fireTimer(timer),
      ),
    ];
  };
  return {
    hasOutages: true,
    url: () => random.pick(replicas).url,
    nowMs: () => clock.nowMs,
    pass: (durationMs) => clock.move(durationMs, false),
    async settle() {
      for (let round = 0; round < 2_000; round += 1) {
        const work = await dueWork();
        if (work.length === 0) return;
        await Promise.all(Array.from({ length: random.between(1, 2) }, () => random.pick(work)()));
      }
      throw new Error('the due work never ends');
    },
    deployed: () => Promise.all(replicas.map(({ parts }) => parts.registry.sync())),
    async stop() {
      await Promise.all([sql.end(), ...replicas.map((replica) => replica.stop())]);
      await store.drop();
    },
  };
}
