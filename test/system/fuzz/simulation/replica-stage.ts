/** Two replicas as processes on one PostgreSQL database. Each call goes to either, and one of them may be killed meanwhile. */
import { setTimeout as sleep } from 'node:timers/promises';
import pg from 'pg';
import { TcpProxy } from '../../../engine/store/tcp-proxy.ts';
import { postgresqlOnly } from '../../../support/database.ts';
import { EngineProcess, freePort } from '../../../support/engine-process.ts';
import { TestEngine, type Answer } from '../../../support/engine.ts';
import { eventually } from '../../../support/eventually.ts';
import { programArguments } from '../../../support/program.ts';
import { Random } from '../random.ts';
import { ExportLaw } from './export-law.ts';
import type { Plan } from './plan.ts';
import { widePlan } from './random-plans.ts';
import { ProcessWorld } from './replica-world.ts';
import type { Stage } from './simulate.ts';
import { isDeployable, packageOf, TENANT } from './write-package.ts';

const COMMAND = programArguments(new URL('tiny-replica.ts', import.meta.url));
const PATIENCE_MS = 120_000;
const LATENCY_MS = 40;
/** A process writes its coverage only if it can exit. */
const KILL_SIGNAL = process.env['NODE_V8_COVERAGE'] ? 'SIGTERM' : 'SIGKILL';
/** A replica needs seconds to start, so a kill waits until this many calls have been made since the last one. */
const CALLS_BETWEEN_KILLS = 1_000;
/** An instance of this package makes its replica look for due timers at once. */
const ALARM = {
  'package.yaml': 'labels: { tenant: alarm, module: alarm, version: "1" }',
  'flows/alarm.yaml': 'steps: [{ wait: { timer: PT0.001S } }]',
};

const MOVE_TIMES = `
WITH timers AS (UPDATE timer SET due_at = due_at - $1::interval)
UPDATE external_task
SET visible_at = visible_at - $1::interval, deadline = deadline - $1::interval, locked_at = locked_at - $1::interval`;

const READ_DUE = `
SELECT EXISTS (SELECT FROM timer WHERE instance_id = $1 AND NOT held AND due_at <= now()) AS "hasTimer",
  EXISTS (SELECT FROM signal_delivery WHERE NOT held) OR EXISTS (
    SELECT FROM external_task
    WHERE lock_owner IS NOT NULL AND visible_at <= now()
  ) AS "hasOther"`;

export class ReplicaStage implements Stage {
  readonly planOf = (random: Random): Plan => widePlan(random);
  readonly storiesPerPlan = 2;
  readonly maxShrinkingRuns = 40;
  readonly tenant = TENANT;
  killCount = 0;
  readonly sql: pg.Client;
  exportLaw: ExportLaw | null = null;
  readonly #store;
  readonly #proxy: TcpProxy;
  readonly #replicas: readonly EngineProcess[];
  readonly #random: Random;
  #killing: Promise<void> | null = null;
  #isKillWanted = false;
  #count = 0;
  #callsUntilKill = 0;
  #passedMs = 0;

  private constructor(store, proxy: TcpProxy, replicas: readonly EngineProcess[], seed: number) {
    this.#store = store;
    this.#proxy = proxy;
    this.#replicas = replicas;
    this.#random = new Random(seed, 'replicas');
    this.sql = new pg.Client(store.url);
  }

  /** The second replica reaches the database over a line that can be made slow. */
  static async start(seed: number): Promise<ReplicaStage> {
    const [target] = postgresqlOnly();
    if (target === undefined) throw new Error('replicas need a server in SUTRA_TEST_DATABASE_URL');
    const store = await target.create();
    const { proxy, url } = await TcpProxy.start(store.url);
    const replicas = [];
    for (const line of [store.url, url]) {
      // The twins have the outages. Here a slow restart would extend locks that the story expects to end.
      const env = {
        ...store.env,
        SUTRA_EXTERNAL_TASK_OUTAGE_GRACE: 'PT0S',
        SUTRA_DATASOURCE_URL: line,
        SUTRA_HTTP_MAX_HOLD: 'PT4M',
      };
      replicas.push(new EngineProcess(await freePort(), env, COMMAND));
    }
    const stage = new ReplicaStage(store, proxy, replicas, seed);
    await Promise.all([stage.sql.connect(), ...replicas.map((replica) => replica.start())]);
    await stage.#deploy(ALARM);
    stage.exportLaw = new ExportLaw((path, replica) => stage.#read(path, replica), seed);
    return stage;
  }

  async stop(): Promise<void> {
    await this.#killing;
    await this.exportLaw?.stop();
    await Promise.all([this.sql.end(), ...this.#replicas.map((replica) => replica.kill(KILL_SIGNAL))]);
    await this.#proxy.stop();
    await this.#store.drop();
  }

  /** Each world has its own module, with two deployments. */
  worldsFor(plan: Plan): (() => ProcessWorld) | null {
    if (!isDeployable(plan)) return null;
    return () => {
      const module = `story-${++this.#count}`;
      const deploy = (version: string) =>
        this.#deploy(packageOf(plan, module, version, { hasNotices: true }));
      return new ProcessWorld(this, plan, module, deploy);
    };
  }

  /** Repeats the call, on either replica, until it gets an answer that does not ask for that. */
  call(method: string, path: string, body?: object, headers = {}, first?: number): Promise<Answer> {
    this.#callsUntilKill -= 1;
    if (this.#isKillWanted && this.#callsUntilKill < 0 && method === 'POST') this.#kill();
    const order = first === undefined ? [] : [first];
    return this.#repeat(() => order.pop() ?? this.#random.below(2), method, path, body, headers);
  }

  /** Lists what breaks the law of the export. Call it after the last story. */
  exportBreaches(): Promise<readonly string[]> {
    const text = 'SELECT id FROM instance WHERE ended_at IS NOT NULL';
    return this.exportLaw.breaches(async () => (await this.sql.query(text)).rows.map(({ id }) => id));
  }

  /** Reads beside the stories, and so takes none of their random numbers. */
  #read(path: string, first: number): Promise<Answer> {
    let tries = first;
    return this.#repeat(() => tries++ % 2, 'GET', path);
  }

  #repeat(nextReplica: () => number, ...request: Parameters<TestEngine['call']>): Promise<Answer> {
    const attempt = async (): Promise<Answer | false> => {
      const api = new TestEngine(this.#replicas[nextReplica()], null);
      const answer = await api.call(...request).catch(() => null);
      return answer !== null && answer.status !== 503 && answer.status !== 429 && answer;
    };
    return eventually(attempt, () => `${request[0]} ${request[1]} got no answer`, PATIENCE_MS);
  }

  /** Starts the call on the slow replica, and on the other one while the first is at any of its round trips. */
  async atOnce(call: (replica: number) => Promise<unknown>): Promise<void> {
    this.#proxy.latencyMs = LATENCY_MS;
    const slow = call(1);
    await sleep(this.#random.below(4 * LATENCY_MS));
    await Promise.all([slow, call(0)]);
    await sleep(4 * LATENCY_MS);
    this.#proxy.latencyMs = 0;
  }

  /** Waits until no replica is being killed, which could lose the answer. */
  async callOnce(path: string, body: object): Promise<Answer> {
    return new TestEngine({ url: await this.liveUrl() }, null).post(path, body);
  }

  get nowMs(): number {
    return Date.now() + this.#passedMs;
  }

  /** Lets time pass by moving every due time back. */
  async pass(durationMs: number): Promise<void> {
    await this.sql.query(MOVE_TIMES, [`${durationMs} milliseconds`]);
    this.#passedMs += durationMs;
  }

  async rest(instanceId: string): Promise<void> {
    const isAtRest = async (): Promise<boolean> => {
      const [{ hasTimer, hasOther }] = (await this.sql.query(READ_DUE, [instanceId])).rows;
      if (hasTimer) await this.call('POST', '/sutra/processes/alarm/start?tenant=alarm', {});
      return !hasTimer && !hasOther;
    };
    await eventually(isAtRest, () => 'due work is never done', PATIENCE_MS);
  }

  killSoon(): void {
    this.#isKillWanted = true;
  }

  /** Resolves with the address of a replica that runs. */
  async liveUrl(): Promise<string> {
    await this.#killing;
    return this.#random.pick(this.#replicas).url;
  }

  #kill(): void {
    this.#isKillWanted = false;
    this.#callsUntilKill = CALLS_BETWEEN_KILLS;
    const replica = this.#random.pick(this.#replicas);
    this.#killing ??= sleep(this.#random.below(15)).then(async () => {
      await replica.kill(KILL_SIGNAL);
      this.killCount += 1;
      await replica.start();
      this.#killing = null;
    });
  }

  async #deploy(files: Record<string, string>): Promise<string> {
    await this.#killing;
    const [id] = await Promise.all(
      this.#replicas.map((replica) => new TestEngine(replica, null).deploy(files)),
    );
    return id;
  }
}
