/** After each step of a generated story, a channel admits exactly its limit minus its rows of live instances. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import fc from 'fast-check';
import { flowPackage } from '../../features/perimeter/packages.ts';
import { postgresqlOnly } from '../../support/database.ts';
import { keysEnv } from '../../support/encryption.ts';
import { EngineProcess, freePort } from '../../support/engine-process.ts';
import { TestEngine } from '../../support/engine.ts';
import { eventually } from '../../support/eventually.ts';
import { sql } from '../../support/own-servers.ts';

const SEED = 1;
const FLOW = `variables: { customer: { subject-key: true } }
steps: [{ start: in, variable: order }, { set: { customer: =order.customer } }, { call: work, id: work }]`;

/** An imported instance has not come through the channel, and has a business key. */
const COUNTED = 'FROM instance WHERE ended_at IS NULL AND business_key IS NULL';

/** A restore of the data alone, into tables that have their triggers. */
const RESTORE = `
LOCK alias, channel_count;
CREATE TEMP TABLE aliases AS TABLE alias;
CREATE TEMP TABLE counts AS TABLE channel_count;
TRUNCATE alias, channel_count;
INSERT INTO alias TABLE aliases;
INSERT INTO channel_count TABLE counts`;

async function ok(answering) {
  const { status, body } = await answering;
  assert.ok(status < 300, JSON.stringify(body));
  return body;
}

class Story {
  readonly store;
  readonly engines = [];
  limit = 0;
  deploymentId = '';
  #number = 0;

  constructor(store) {
    this.store = store;
  }

  async addReplica(env): Promise<void> {
    const replica = new EngineProcess(await freePort(), { ...this.store.env, ...env });
    this.engines.push(Object.assign(new TestEngine(replica, null), { process: replica }));
    await replica.start();
  }

  async stop(): Promise<void> {
    await Promise.all(this.engines.map((engine) => engine.process.kill()));
    await this.store.drop();
  }

  next(): string {
    return String((this.#number += 1));
  }

  /** Resolves when every replica serves the new version. */
  async deploy(limit: number): Promise<void> {
    const version = this.next();
    const channels = [
      `name: in, transport: http, bind: POST /in, ack-mode: on-persist, max-concurrent-instances: ${limit}`,
      `name: probe, transport: http, bind: POST /version/${version}`,
      'name: work, transport: pull',
    ];
    const flows = { order: FLOW, probe: 'steps: [{ start: probe }]' };
    this.deploymentId = await this.engines[0].deploy(flowPackage(channels, flows, 'shop', version));
    this.limit = limit;
    for (const engine of this.engines)
      await eventually(async () => (await engine.post(`/version/${version}`, {})).status < 300);
  }

  async live(): Promise<string[]> {
    return (await sql(this.store.url, `SELECT id ${COUNTED} ORDER BY id`)).map(({ id }) => id);
  }

  /** Returns the status of each message, or null if it got no answer. */
  send(count: number): Promise<number | null>[] {
    return Array.from({ length: count }, (_, index) =>
      this.engines[index % this.engines.length].post('/in', { customer: `c${index % 3}` }).then(
        ({ status }) => status,
        () => null,
      ),
    );
  }

  async fill(after: string): Promise<void> {
    const room = Math.max(0, this.limit - (await this.live()).length);
    const statuses = await Promise.all(this.send(room + 6));
    const countOf = (status) => statuses.filter((each) => each === status).length;
    assert.deepEqual([countOf(202), countOf(429)], [room, 6], `after ${after}, with seed ${SEED}`);
  }

  async complete(engine, maxTasks: number): Promise<void> {
    const tasks = await engine.fetchTasks('work', { maxTasks, asyncResponseTimeout: 'PT0S' });
    await Promise.all(tasks.map((task) => ok(engine.complete(task, {}))));
  }

  async cancel(engine, count: number): Promise<void> {
    const ids = (await this.live()).slice(0, count);
    await Promise.all(ids.map((id) => ok(engine.post(`/sutra/instances/${id}/cancel`, {}))));
  }
}

const STEPS: Record<string, (story: Story, engine, size: number) => Promise<unknown>> = {
  completions: (story, engine, size) => story.complete(engine, size),
  cancellations: (story, engine, size) => story.cancel(engine, size),
  'completions among starts': (story, engine, size) =>
    Promise.all([story.complete(engine, size), ...story.send(20)]),
  'a kill among starts': async (story, engine, size) => {
    await story.cancel(engine, size);
    const sent = story.send(20);
    await Promise.race(sent);
    await engine.process.kill();
    await Promise.all(sent);
    await engine.process.start();
  },
  'a migration to another limit': async (story, engine, size) => {
    await story.deploy(4 + size);
    const { deploymentId } = story;
    for (const id of await story.live())
      await ok(engine.post(`/admin/instances/${id}/migrate`, { deploymentId }));
  },
  'an erasure': async (story, engine, size) => {
    await story.cancel(engine, size);
    await ok(engine.post('/admin/subjects/erase', { keyId: 't', subjectName: 'customer', value: 'c0' }));
  },
  'an import': (story, engine) => {
    const instance = { businessKey: story.next(), elements: ['work'], variables: { order: {} } };
    return ok(engine.post('/admin/processes/order/start', instance));
  },
  'a restore': async (story, engine, size) => {
    await sql(story.store.url, RESTORE);
    await story.cancel(engine, size);
  },
  'a removal of the tenant': async (story, engine) => {
    await ok(engine.post('/admin/tenants/t/remove', { confirm: 't' }));
    await eventually(async () => (await engine.post('/admin/tenants/t/admit', {})).status < 300);
    await story.deploy(story.limit);
  },
};

const names = Object.keys(STEPS);
const order = fc.shuffledSubarray(names, { minLength: names.length });
const choices = fc.array(fc.tuple(fc.nat(1), fc.integer({ min: 1, max: 8 })), { minLength: names.length });
const rounds = fc.sample(fc.tuple(order, choices), { seed: SEED, numRuns: 2 });

for (const target of postgresqlOnly()) {
  /** The first replica has live instances when the second one starts. */
  async function begin(t, limit: number): Promise<Story> {
    const story = new Story(await target.create());
    t.after(() => story.stop());
    const env = { SUTRA_INTAKE_MAX_WAIT: 'PT30S', ...keysEnv('k1') };
    await story.addReplica(env);
    await story.deploy(limit);
    await Promise.all(story.send(3));
    await story.addReplica({ ...env, SUTRA_INSTANCE_RETENTION: 'PT0S' });
    return story;
  }

  it("a channel's limit is exact in generated stories, on two replicas", { timeout: 300_000 }, async (t) => {
    const story = await begin(t, 8);
    await story.fill('the start');
    for (const [steps, chosen] of rounds) {
      for (const [index, name] of steps.entries()) {
        const [replica, size] = chosen[index];
        await STEPS[name](story, story.engines[replica], size);
        await story.fill(name);
      }
    }
  });

  it(
    'starts that race from far below a limit stop at it, on two replicas',
    { timeout: 300_000 },
    async (t) => {
      const story = await begin(t, 1_300);
      const sendUntilFull = async (engine) => {
        while ((await engine.post('/in', { customer: 'c' })).status === 202);
      };
      await Promise.all(Array.from({ length: 100 }, (_, index) => sendUntilFull(story.engines[index % 2])));
      assert.equal((await story.live()).length, 1_300);
    },
  );
}
