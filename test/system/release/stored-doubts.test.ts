/** The calls that releases 0.7.0 and 0.8.0 have left in doubt get their incidents at the upgrade. It needs build-release.sh. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer } from 'node:http';
import { after, before, describe, it } from 'node:test';
import { migrate } from '../../../engine/store/migrate.ts';
import { postgresqlOnly } from '../../support/database.ts';
import { keysEnv } from '../../support/encryption.ts';
import { TestEngine } from '../../support/engine.ts';
import { eventually } from '../../support/eventually.ts';
import { MixedReplicas } from './mixed-replicas.ts';
import { hasRelease, releases } from './release-build.ts';
import { Client, inEdition, type Json } from './story.ts';

/** More than release 0.8.0 listed one by one. */
const MANY = 102;

const PAUSE = '{ user-task: Pause, id: pause }';
const pay = (more = '') => `{ call: bank, id: pay, input: none, output: paid, ${more} }`;
const tried = (call: string) =>
  `{ try: [${call}], on-error: { code: SUTRA.EXTERNAL_TASK.TERMINAL, steps: [{ set: { isUnpaid: true } }] } }`;
const FIRST = tried('{ call: bank, id: first, input: none, retry: 1 }');
const TIMED = '{ call: WORK, id: pay, input: none, output: paid, timeout: P1D }';
const RACE = `{ parallel: { any: [
  [{ call: WORK, id: pay, output: paid, compensate: [{ call: WORK, id: undo, input: { id: =paid.id } }] }],
  [{ user-task: Stop, id: stop }]] } }`;

/** The bank notes each request's key under its path. It answers with the path's status, or not at all for 0. */
const statuses = new Map<string, number>();
const keys = new Map<string, string[]>();
const bank = createServer(({ url = '', headers }, response) => {
  const name = url.slice(1);
  keys.set(name, [...(keys.get(name) ?? []), String(headers['idempotency-key'])]);
  const status = statuses.get(name) ?? 200;
  if (status !== 0) response.writeHead(status, { 'content-type': 'application/json' }).end('{}');
});
before(() => once(bank.listen(0, '127.0.0.1'), 'listening'));
after(() => bank.close().closeAllConnections());

interface Terms {
  readonly task?: string;
  readonly bank?: string;
}

/** One instance of a package of its own, under whichever engine runs. */
class Order {
  readonly name: string;
  client: Client;
  id = '';
  readonly #edition: number;
  #version = 0;

  constructor(name: string, url: string, edition: number) {
    this.#edition = edition;
    this.name = name;
    this.goTo(url);
  }

  goTo(url: string): void {
    this.client = new Client(url, this.name, null);
  }

  deploy(steps: string, { task = '', bank: terms = '' }: Terms = {}, isOld = true): Promise<string> {
    const { name } = this;
    const manifest = inEdition(this.#edition, name)['package.yaml'].replace(
      '1.0.0',
      `1.0.${this.#version++}`,
    );
    return this.client.deploy({
      'package.yaml': isOld ? manifest : manifest.replace(/^edition.*\n/, ''),
      'channels.yaml': `channels:
  - { name: ${name}, transport: pull, task: { ${task} } }
  - { name: bank, transport: http, bind: 'http://127.0.0.1:${bank.address().port}/${name}', ${terms} }`,
      [`flows/${name}.yaml`]: `steps: [${steps.replaceAll('WORK', name)}]`,
    });
  }

  async start(steps: string, status: number, terms?: Terms): Promise<void> {
    keys.delete(this.name);
    statuses.set(this.name, status);
    await this.deploy(steps, terms);
    this.id = await this.client.start();
  }

  get sent(): readonly string[] {
    return keys.get(this.name) ?? [];
  }

  view(): Promise<Json> {
    return this.client.instance(this.id);
  }

  reaches(status: string): Promise<unknown> {
    let last: Json;
    return eventually(
      async () => (last = await this.view()).status === status,
      () => JSON.stringify(last),
    );
  }

  async fireTimer(): Promise<void> {
    const { id } = (await this.view()).waits.find(({ kind }: Json) => kind === 'timer');
    await this.client.post(`/sutra/instances/${this.id}/timers/${id}/fire`);
  }

  async doubts(): Promise<Json[]> {
    const { incidents } = await this.client.get(`/sutra/incidents?instanceId=${this.id}&limit=200`);
    return incidents.filter(({ kind }: Json) => kind === 'outcome-unknown');
  }

  async onlyDoubt(): Promise<Json> {
    const doubts = await this.doubts();
    assert.equal(doubts.length, 1, JSON.stringify(doubts));
    return doubts[0];
  }

  resolve({ callNumber }: Json, resolution: object = { action: 'let-go' }): Promise<Json> {
    return this.client.post(
      `/admin/instances/${this.id}/interrupted-calls/${callNumber}/resolve`,
      resolution,
    );
  }

  retry(): Promise<Json> {
    return this.client.post(`/admin/instances/${this.id}/retry`);
  }

  async assertHeld(): Promise<void> {
    const { waits, openTasks, deliveries } = await this.view();
    assert.deepEqual([waits.map(({ kind }: Json) => kind), openTasks, deliveries], [['hold'], [], []]);
  }
}

interface Case {
  /** Only release 0.8.0 can store it. */
  readonly isOfLast?: true;
  readonly begin: (order: Order) => Promise<unknown>;
  /** Runs when the upgrade has done all that it does by itself. The instance must then complete. */
  readonly finish: (order: Order) => Promise<unknown>;
}

async function timeOutTask(order: Order, task: string, steps = TIMED): Promise<void> {
  await order.start(steps, 200, { task });
  await order.client.fetch('PT1H');
  await order.fireTimer();
  await order.reaches('failed');
}

async function repeatAfterDecision(order: Order): Promise<void> {
  const doubt = await order.onlyDoubt();
  assert.match(doubt.message, /history/);
  await order.retry();
  await order.assertHeld();
  await order.resolve(doubt);
  await order.client.work();
}

async function loseRace(order: Order, verb: string, report: object, event: string): Promise<void> {
  await order.start(
    `${RACE}, { id: later, try: [${PAUSE}], on-error: { steps: [{ compensate: all }] } }`,
    200,
  );
  const task = await order.client.fetch('PT1H');
  await order.client.completeUserTask(order.id, 'stop');
  await order.client.report(verb, task, report);
  const history = () => order.client.get(`/sutra/instances/${order.id}/history`);
  await eventually(async () => (await history()).entries.some((entry: Json) => entry.event === event));
  assert.deepEqual(await order.doubts(), []);
}

const cases: Readonly<Record<string, Case>> = {
  'a call that the flow has left holds its next request and its migration': {
    isOfLast: true,
    begin: async (order) => {
      await order.start(`${FIRST}, ${PAUSE}, ${pay()}`, 504);
      await order.client.tokenAt(order.id, 'pause');
    },
    finish: async (order) => {
      const doubt = await order.onlyDoubt();
      assert.equal(doubt.elementId, 'first');
      assert.ok(doubt.message.includes(order.sent[0]), doubt.message);
      await order.client.completeUserTask(order.id, 'pause');
      await order.assertHeld();
      const deploymentId = await order.deploy(pay(), {}, false);
      const migration = order.client.post(`/admin/instances/${order.id}/migrate`, { deploymentId });
      await assert.rejects(migration, /sutra instance resolve/);
      await order.resolve(doubt);
    },
  },
  'a step that the release has held stays held after a retry': {
    isOfLast: true,
    begin: async (order) => {
      await order.start(`${FIRST}, ${pay()}`, 504);
      await order.reaches('failed');
    },
    finish: async (order) => {
      const doubt = await order.onlyDoubt();
      await order.retry();
      await order.assertHeld();
      await order.resolve(doubt);
    },
  },
  'a request that has timed out gets one incident, and none after the decision': {
    begin: async (order) => {
      await order.start(pay('timeout: P1D'), 0);
      await eventually(() => order.sent[0]);
      await order.fireTimer();
      await order.reaches('failed');
    },
    finish: async (order) => {
      await order.resolve(await order.onlyDoubt());
      await order.retry();
    },
  },
  'a guarded task that has timed out is repeated only after a decision': {
    begin: (order) => timeOutTask(order, 'effect: once'),
    finish: repeatAfterDecision,
  },
  'so is one in a run of a parallel loop': {
    begin: async (order) => {
      const loop = `{ for-each: item, in: '=for n in 1..40 return n', steps: [{ choose: [{ when: =item = 7, steps: [${TIMED}] }] }] }`;
      await timeOutTask(order, 'effect: idempotent', loop);
    },
    finish: repeatAfterDecision,
  },
  'a task without a declared effect is retried as before': {
    begin: (order) => timeOutTask(order, ''),
    finish: async (order) => {
      assert.deepEqual(await order.doubts(), []);
      await order.retry();
      await order.client.work();
    },
  },
  'an unknown outcome that only compensation would have shown can be undone': {
    begin: (order) =>
      loseRace(order, 'failure', { errorMessage: 'cut', outcome: 'unknown' }, 'outcomeUnknown'),
    finish: async (order) => {
      await order.resolve(await order.onlyDoubt(), { action: 'undo', result: { id: 'found' } });
      assert.deepEqual((await order.client.work()).body, { id: 'found' });
      await order.client.completeUserTask(order.id, 'pause');
    },
  },
  'a late success is undone': {
    begin: (order) => loseRace(order, 'complete', { result: { id: 'late' } }, 'lateSuccess'),
    finish: async (order) => {
      assert.deepEqual((await order.client.work()).body, { id: 'late' });
      await order.client.completeUserTask(order.id, 'pause');
    },
  },
  'a call that has failed late needs nobody, and its instance migrates': {
    begin: (order) => loseRace(order, 'failure', { errorMessage: 'no', outcome: 'failed' }, 'lateFailure'),
    finish: async (order) => {
      const steps = `${RACE}, { id: later, try: [${PAUSE}], on-error: { steps: [{ compensate: all }] } }`;
      const deploymentId = await order.deploy(steps, {}, false);
      await order.client.post(`/admin/instances/${order.id}/migrate`, { deploymentId });
      await order.client.completeUserTask(order.id, 'pause');
    },
  },
  'a call that is both interrupted and in doubt gets one incident, and can be undone': {
    isOfLast: true,
    begin: async (order) => {
      const undoable = pay('retry: 1, compensate: [{ call: WORK, id: undo, input: { id: =paid.id } }]');
      await order.start(
        `${tried(undoable)}, { id: later, try: [${PAUSE}], on-error: { steps: [{ compensate: all }] } }`,
        504,
      );
      await order.client.tokenAt(order.id, 'pause');
    },
    finish: async (order) => {
      await order.resolve(await order.onlyDoubt(), { action: 'undo', result: { id: 'found' } });
      assert.deepEqual((await order.client.work()).body, { id: 'found' });
      await order.client.completeUserTask(order.id, 'pause');
    },
  },
  'a doubt that a migration has added is let go, although its step is gone and its key unknown': {
    isOfLast: true,
    begin: async (order) => {
      const reads = 'request: { method: GET }, response: { statuses: { 5xx: accept } }';
      const calls = '{ call: bank, id: one, input: none }, { call: bank, id: two, input: none }';
      await order.start(`${calls}, ${PAUSE}`, 500, { bank: reads });
      await order.client.tokenAt(order.id, 'pause');
      const deploymentId = await order.deploy(`${PAUSE}, ${pay()}`, { bank: `effect: once, ${reads}` });
      await order.client.post(`/admin/instances/${order.id}/migrate`, { deploymentId });
    },
    finish: async (order) => {
      const doubts = await order.doubts();
      assert.deepEqual(doubts.map(({ elementId }) => elementId).sort(), ['one', 'two']);
      await order.client.completeUserTask(order.id, 'pause');
      for (const doubt of doubts) {
        assert.match(doubt.message, /history/);
        await order.assertHeld();
        await assert.rejects(order.resolve(doubt, { action: 'undo', result: {} }), /NOT_RESOLVABLE/);
        await order.resolve(doubt);
      }
    },
  },
  'the entry that stands for further calls sends the operator to the history': {
    isOfLast: true,
    begin: async (order) => {
      const each = tried('{ call: bank, id: first, input: { n: =item }, retry: 1 }');
      await order.start(
        `{ for-each: item, in: '=for n in 1..${MANY} return n', steps: [${each}] }, ${PAUSE}`,
        504,
      );
      await order.client.tokenAt(order.id, 'pause');
    },
    finish: async (order) => {
      const doubts = await order.doubts();
      assert.deepEqual(
        [doubts.length, doubts.filter(({ message }) => /history/.test(message)).length],
        [101, 1],
      );
      for (const doubt of doubts) await order.resolve(doubt);
      await order.client.completeUserTask(order.id, 'pause');
    },
  },
};

for (const target of postgresqlOnly())
  for (const release of releases.filter(
    ({ format, version }) => format >= 7 && format <= 8 && hasRelease(version),
  ))
    for (const env of [{}, { ...keysEnv('k1'), SUTRA_INSTANCE_PACKED: 'true' }]) {
      const isEncrypted = 'PAYLOAD_KEYS' in env;
      describe(
        `the doubts of release ${release.version}${isEncrypted ? ', encrypted' : ''}`,
        { timeout: 300_000 },
        () => {
          const replicas = new MixedReplicas(release);
          const told = Object.entries(cases).filter(([, { isOfLast }]) => !isOfLast || release.format === 8);
          const orders = new Map<string, Order>();
          const isEmpty = async (rows: string) => (await replicas.sql(`SELECT FROM ${rows}`)).length === 0;
          const turns = () => replicas.sql('SELECT id, turn FROM instance ORDER BY id');
          const WAKE_UPS = "timer WHERE element_id = ''";

          before(async () => {
            await replicas.create(target);
            const old = await replicas.startOld(env);
            for (const [title, { begin }] of told) {
              const order = new Order(`order${orders.size}`, old.url, release.format === 8 ? 6 : 5);
              orders.set(title, order);
              await begin(order);
            }
            // The requests that the bank still holds would delay the stop.
            bank.closeAllConnections();
            await old.process.kill('SIGTERM');
            statuses.clear();
          });
          after(() => replicas.stop());

          it('wait while the engine is held, and then get their turns from two replicas', async () => {
            const stored = await turns();
            const database = await replicas.store.open();
            await migrate(database);
            const held = await TestEngine.start({ database, env, isHeld: true });
            await eventually(() => isEmpty('backfill'));
            await held.stop();
            assert.deepEqual([await turns(), await isEmpty(WAKE_UPS)], [stored, false]);
            const [engine] = await Promise.all([replicas.startNew(env), replicas.startNew(env)]);
            await eventually(() => isEmpty(WAKE_UPS));
            for (const order of orders.values()) order.goTo(engine.url);
          });

          for (const [title, { finish }] of told)
            it(title, async () => {
              const order = orders.get(title);
              await finish(order);
              await order.reaches('completed');
              assert.deepEqual(
                (await order.client.get(`/sutra/incidents?instanceId=${order.id}`)).incidents,
                [],
              );
            });
        },
      );
    }
