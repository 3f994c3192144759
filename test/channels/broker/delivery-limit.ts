/** For brokers that drop a message after a few deliveries: waiting must not use those up. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { connect, createServer, type Socket } from 'node:net';
import { it } from 'node:test';
import { anyDatabase } from '../../support/database.ts';
import { eventually } from '../../support/eventually.ts';
import { sql } from '../../support/own-servers.ts';
import { filesOf, STARTS, type Stage } from './stage.ts';
import { untilCompleted } from './waiting-and-order.ts';

interface Limit {
  /** Makes a place whose messages survive one lost delivery, and gives the keys of its channel. */
  declare(place: string, test): Promise<object>;
  /** Lets the time run out that the broker allows for an acknowledgement. */
  expire(place: string): Promise<void>;
  /** The reason with which the broker then closes a connection. Absent: a consumer can ask for more time. */
  readonly closing?: RegExp;
}

const fullDisk = (table: string) => `
  CREATE OR REPLACE FUNCTION full_disk() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RAISE disk_full; END';
  CREATE TRIGGER full_disk BEFORE INSERT OR UPDATE ON ${table} EXECUTE FUNCTION full_disk()`;

/** A channel whose connections to the broker are counted, and can be cut. */
async function limitedChannel({ end }: Stage, limit: Limit, place: string, test) {
  const sockets: Socket[] = [];
  const relay = createServer((near) => {
    const far = connect(end.server.port, '127.0.0.1');
    sockets.push(near);
    for (const [from, to] of [
      [near, far],
      [far, near],
    ])
      from
        .setNoDelay()
        .on('error', () => {})
        .on('close', () => to.destroy())
        .pipe(to);
  }).listen(0, '127.0.0.1');
  test.after(() => relay.close());
  await once(relay, 'listening');
  const channel = { ...end.channel(place, 'inbound'), ...(await limit.declare(place, test)) };
  channel.bind = channel.bind.replace(/\d+$/, relay.address().port);
  return { channel, sockets, cut: () => sockets.forEach((socket) => socket.destroy()) };
}

export function deliveryLimit(stage: Stage, limit: Limit): void {
  const downs = (engine) => engine.log.lines.filter((line) => line.includes('broker.down'));

  it("loses nothing to the broker's timeout and delivery limit while the channel, the buffer and max-waiting are full", async (test) => {
    const env = { SUTRA_BUFFER_MAX_COUNT: '0', SUTRA_BROKER_MAX_WAITING: '2' };
    const [engine] = (await stage.replicas(test, env)).replicas;
    const query = async (text) => (await engine.engine.database.knex.raw(text)).rows;
    const { channel, sockets, cut } = await limitedChannel(stage, limit, 'limited-in', test);
    const alias = { order: '=payload.id' };
    const channels = {
      in: { ...channel, 'max-concurrent-instances': 1, buffer: 'PT1H' },
      open: { transport: 'http', bind: 'POST /open', 'ack-mode': 'on-persist' },
      slow: { transport: 'pull' },
    };
    await engine.deploy({
      ...filesOf('limited', channels, [{ start: 'in', type: 'placed' }, { call: 'slow' }]),
      'flows/early.yaml': JSON.stringify({
        steps: [
          { start: 'open', alias },
          { wait: 'in', type: 'paid', alias },
        ],
      }),
    });
    await stage.until('limited', 'up', 'inbound', engine);
    const send = (type, id) => stage.send('limited', { id }, `limited ${id}`, { 'message-type': type });
    await send('placed', 'runs');
    const task = await engine.fetchTask('slow');
    await send('placed', 'needs a place');
    await send('paid', 'early');
    await stage.untilWaiting('limited', 2, engine);
    await send('placed', 'held');
    await stage.until('limited', 'paused', 'inbound', engine);

    await limit.expire('limited-in');
    if (limit.closing) await eventually(() => limit.closing.test(downs(engine).join()));
    else assert.deepEqual(downs(engine), []);
    cut();
    await stage.untilDetail('limited', /^the channel has as many waiting messages/, engine);
    assert.equal(sockets.length, 1);

    await engine.post('/open', { id: 'early' });
    await engine.complete(task, {});
    for (const id of ['needs a place', 'held']) {
      const next = await engine.fetchTask('slow', { asyncResponseTimeout: 'PT30S' });
      assert.equal(next.body.payload.id, id);
      await engine.complete(next, {});
    }
    await untilCompleted(query, 'limited', 4);
  });

  if (anyDatabase()[0].name !== 'postgresql') return;
  it('uses one delivery of a message while the database of two replicas is full and then down', async (test) => {
    const { replicas, url } = await stage.replicas(test, {}, {});
    const { channel, sockets, cut } = await limitedChannel(stage, limit, 'outlast-in', test);
    await replicas[0].deploy(filesOf('outlast', { in: channel }, STARTS));
    const each = (wait) => Promise.all(replicas.map(wait));
    await each((replica) => stage.until('outlast', 'up', 'inbound', replica));
    // One table first, so that a replica has the message when the probes begin to fail.
    await sql(url, fullDisk('instance'));
    await stage.send('outlast', {}, 'outlast-1');
    const stateOf = async (replica) => (await replica.get('/sutra/connections')).body.connections[0].state;
    const holder = await eventually(async () => replicas[(await each(stateOf)).indexOf('paused')]);
    await sql(url, fullDisk('data_record'));
    const other = replicas.find((replica) => replica !== holder);

    if (limit.closing) await stage.until('outlast', 'paused', 'inbound', other);
    await limit.expire('outlast-in');
    if (limit.closing) {
      await stage.untilDetail('outlast', /disk is full/, holder);
      assert.match(downs(holder).join(), limit.closing);
      await limit.expire('outlast-in');
    }
    assert.deepEqual(downs(other), []);

    const name = new URL(url).pathname.slice(1);
    await stage.rows(`ALTER DATABASE "${name}" ALLOW_CONNECTIONS false`);
    await stage.rows('SELECT pg_terminate_backend(pid, 10000) FROM pg_stat_activity WHERE datname = ?', name);
    cut();
    await each((replica) => stage.untilDetail('outlast', /^(?!.*disk).*(?:database|PostgreSQL)/i, replica));
    assert.equal(sockets.length, 2);
    await stage.rows(`ALTER DATABASE "${name}" ALLOW_CONNECTIONS true`);
    await sql(url, 'DROP FUNCTION full_disk CASCADE');
    await untilCompleted((text) => sql(url, text), 'outlast', 1);
  });
}
