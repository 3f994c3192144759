/** What every broker and folder must do about order, and about messages for which there is no room. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { eventually } from '../../support/eventually.ts';
import { sql } from '../../support/own-servers.ts';
import { filesOf, numbers, type OverRestarts, type Stage } from './stage.ts';

const alias = { order: '=payload.id' };

/** An order ends only if its three messages come in their order; any other becomes a dead letter. */
export const ORDER_STEPS = [
  { start: 'in', type: 'placed', variable: 'order', alias: { order: '=order.id' } },
  { id: 'paid', wait: 'in', type: 'paid', alias },
  { id: 'shipped', wait: 'in', type: 'shipped', alias },
];
const TYPES = ['placed', 'paid', 'shipped'];

export function sendOrder(stage: Stage, module: string, id: unknown, types = TYPES): Promise<void> {
  // Kafka keeps the order within a partition.
  const key = stage.end.name === 'kafka' && { 'record-key': String(id) };
  const send = (type) =>
    stage.send(module, { id }, `${module}-${type}-${id}`, { 'message-type': type, ...key });
  return types.reduce((sent, type) => sent.then(() => send(type)), Promise.resolve());
}

export async function untilCompleted(query, module: string, count: number): Promise<void> {
  const select = (what) => query(`SELECT ${what} module = '${module}'`);
  await eventually(
    async () =>
      (await select(`id FROM instance WHERE status = 'completed' AND`)).length === count ||
      (await select('code FROM dead_letter WHERE')).length > 0,
  );
  assert.deepEqual(await select('code FROM dead_letter WHERE'), []);
}

function deploy(stage: Stage, module: string, keys: object, steps = ORDER_STEPS, engine = stage.engine) {
  const channels = { in: { ...stage.end.channel(`${module}-in`, 'inbound'), ...keys } };
  return engine.deploy(filesOf(module, channels, steps));
}

export function keyOrder(stage: Stage): OverRestarts {
  return {
    title: 'keeps the order of the messages for one key, also in a backlog and over a restart',
    module: 'keyed',
    // More than the orders, so that two messages of one order are under way together.
    prepare: () => deploy(stage, 'keyed', { prefetch: 32 }).then(() => stage.until('keyed', 'up')),
    whileStopped: () => Promise.all(numbers(20).map((id) => sendOrder(stage, 'keyed', id))),
    check: () => untilCompleted((text) => stage.rows(text), 'keyed', 20),
  };
}

export function waitingStarts(stage: Stage): OverRestarts {
  const rows = (text) => stage.rows(text);
  const waiting = (module) => stage.rows('SELECT id FROM waiting_message WHERE module = ?', module);
  const gauge = (name) =>
    stage.metric(`sutra_broker_waiting_${name}{tenant="test",module="queue",channel="in"}`);

  async function prepare() {
    await deploy(stage, 'queue', { 'max-concurrent-instances': 1, prefetch: 2 });
    await stage.until('queue', 'up');
    await sendOrder(stage, 'queue', 'first', ['placed']);
    await eventually(async () => (await stage.instanceCount('queue')) === 1);
    for (const id of numbers(5)) {
      await sendOrder(stage, 'queue', id);
      // Kafka has no order between keys.
      await eventually(async () => (await waiting('queue')).length === 3 * (id + 1));
    }
    await stage.untilWaiting('queue', 15);
    assert.equal(await gauge('messages'), 15);
    await stage.rows(`UPDATE waiting_message SET created_at = now() - interval '1 hour'
      WHERE position = (SELECT min(position) FROM waiting_message)`);
  }

  async function check() {
    // They are acknowledged: none comes again to be stored a second time.
    const { oldestAt } = (await stage.untilWaiting('queue', 15)).waiting;
    const ages = [await gauge('oldest_age_seconds'), (Date.now() - Date.parse(oldestAt)) / 1000];
    assert.deepEqual(
      ages.map((seconds) => Math.round(seconds / 600)),
      [6, 6],
    );
    await sendOrder(stage, 'queue', 'first', ['paid']);
    await eventually(
      async () => (await stage.rows("SELECT 1 FROM inbox WHERE dedup_key = 'queue-paid-first'"))[0],
    );
    assert.equal((await waiting('queue')).length, 15);
    await sendOrder(stage, 'queue', 'first', ['shipped']);
    await untilCompleted(rows, 'queue', 6);
    const started = await stage.rows(
      `SELECT dedup_key FROM inbox JOIN instance ON instance.id = inbox.instance_id
       WHERE dedup_key LIKE 'queue-placed-%' ORDER BY instance.id`,
    );
    assert.deepEqual(
      started.map(({ dedup_key: key }) => key.slice(13)),
      ['first', ...numbers(5).map(String)],
    );
    assert.deepEqual(await stage.rows('SELECT key FROM waiting_key'), []);
  }

  const title =
    'stores starts that wait, lets other messages pass, and keeps those of their keys behind them';
  return { title, prepare, check };
}

export function waitingAndOrder(stage: Stage, target): void {
  const { end } = stage;

  if (end.name !== 'file') {
    it("delivers one instance's sends with one key in their order", async () => {
      const sends = numbers(6).map((n) => ({
        send: 'out',
        id: `send-${n}`,
        body: `={id: order.id, n: ${n}}`,
        headers: { 'record-key': '=string(order.id)' },
      }));
      const channels = {
        in: { transport: 'http', bind: 'POST /sequence', 'ack-mode': 'on-persist' },
        out: end.channel('sequence-out', 'outbound'),
      };
      await stage.engine.deploy(
        filesOf('sequence', channels, [{ start: 'in', variable: 'order' }, ...sends]),
      );
      await stage.until('sequence', 'up');
      const out = await stage.listen('sequence-out');
      await Promise.all(numbers(10).map((id) => stage.engine.post('/sequence', { id })));
      const arrived = (id) => [
        ...new Set(out.filter(({ body }) => body.id === id).map(({ body }) => body.n)),
      ];
      await eventually(() => numbers(10).every((id) => arrived(id).length === 6));
      for (const id of numbers(10)) assert.deepEqual(arrived(id), numbers(6));
    });
  }

  it('stores messages while the buffer or the dead letters are full, and pauses at max-waiting', async (test) => {
    const env = {
      SUTRA_BUFFER_MAX_COUNT: '0',
      SUTRA_DEAD_LETTER_MAX_COUNT: '1',
      SUTRA_BROKER_MAX_WAITING: '2',
    };
    const [engine] = (await stage.replicas(test, env)).replicas;
    const query = async (text) => (await engine.engine.database.knex.raw(text)).rows;
    const channels = {
      open: { transport: 'http', bind: 'POST /open', 'ack-mode': 'on-persist' },
      in: { ...end.channel('early-in', 'inbound'), buffer: 'PT1H', prefetch: 1 },
    };
    await engine.deploy(
      filesOf('early', channels, [
        { start: 'open', alias },
        { wait: 'in', alias },
      ]),
    );
    await stage.until('early', 'up', 'inbound', engine);
    for (const id of ['broken-1', 'broken-2']) {
      await stage.peer.publish('early-in', { id, body: '{"id":' });
      // Dead letters that are stored at the same time do not count each other.
      await eventually(async () => (await query('SELECT id FROM dead_letter'))[0]);
    }
    await stage.send('early', { id: 'A' }, 'early-A');
    await stage.untilWaiting('early', 2, engine);
    await stage.send('early', { id: 'B' }, 'early-B');
    const paused = await stage.untilDetail(
      'early',
      /^SUTRA.INBOUND.BUFFER_FULL, and .* sutra.broker.max-waiting/,
      engine,
    );
    assert.equal(paused.waiting.count, 2);
    assert.match((await engine.get('/metrics')).body, /^sutra_broker_paused\{.*module="early".*\} 1$/m);
    assert.equal((await query('SELECT id FROM waiting_message')).length, 2);
    const discardOne = async () => {
      const { id } = await eventually(async () => (await query('SELECT id FROM dead_letter'))[0]);
      await engine.call('DELETE', `/admin/dead-letters/${id}`);
    };
    await discardOne();
    await discardOne();
    for (const id of ['A', 'B']) await engine.post('/open', { id });
    await untilCompleted(query, 'early', 2);
    assert.deepEqual(await query('SELECT id FROM waiting_message'), []);
  });

  if (target.name !== 'postgresql') return;
  it('keeps the order with two replicas, and when the one that receives stops', async (test) => {
    const { replicas, url } = await stage.replicas(test, {}, {});
    await deploy(stage, 'twin', {}, ORDER_STEPS, replicas[0]);
    const stateOf = async (replica) => (await replica.get('/sutra/connections')).body.connections[0]?.state;
    const states = await eventually(async () => {
      const both = await Promise.all(replicas.map(stateOf));
      return both.includes('up') && both.every((state) => state === 'up' || state === 'standby') && both;
    });
    const sent = Promise.all(numbers(40).map((id) => sendOrder(stage, 'twin', id)));
    await eventually(async () => (await sql(url, 'SELECT id FROM instance')).length > 0);
    await replicas[states.indexOf('up')].stop();
    await sent;
    await untilCompleted((text) => sql(url, text), 'twin', 40);
  });

  it('lets one replica at a time receive with singleton: true', async (test) => {
    const names = ['a', 'b'].map((name) => ({ SUTRA_MQTT_REPLICA_NAME: name }));
    const { replicas } = await stage.replicas(test, ...names);
    await deploy(
      stage,
      'single',
      { singleton: true },
      [{ start: 'in' }, { set: { seen: '=true' } }],
      replicas[0],
    );
    const stateOf = async (replica) => (await replica.get('/sutra/connections')).body.connections[0]?.state;
    await eventually(async () => (await Promise.all(replicas.map(stateOf))).sort().join() === 'standby,up');
  });
}
