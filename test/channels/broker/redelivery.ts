/** What becomes of messages whose acknowledgement is lost, on the brokers that give a message no id of their own. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { connect, createServer } from 'node:net';
import { it } from 'node:test';
import { eventually } from '../../support/eventually.ts';
import { filesOf, STARTS, type Stage } from './stage.ts';

/** Stands between the engine and its broker. While `isDeaf`, nothing of the engine reaches the broker. */
async function lossyWay(test, brokerPort: number) {
  const sockets = [];
  const server = createServer((near) => {
    const far = connect(brokerPort, '127.0.0.1');
    sockets.push(near, far);
    near.on('data', (bytes) => way.isDeaf || far.write(bytes)).on('close', () => far.destroy());
    far.pipe(near);
    for (const socket of [near, far]) socket.on('error', () => {});
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const cut = () => {
    for (const socket of sockets.splice(0)) socket.destroy();
    way.isDeaf = false;
  };
  const way = { port: server.address().port, isDeaf: false, cut };
  test.after(async () => {
    cut();
    await new Promise((resolve) => server.close(resolve));
  });
  return way;
}

export function redelivery(stage: Stage): void {
  it('makes a dead letter of a redelivered message without a key, also if it has to wait for room', async (test) => {
    const [engine] = (await stage.replicas(test, { SUTRA_DEAD_LETTER_MAX_COUNT: '1' })).replicas;
    const way = await lossyWay(test, stage.end.server.port);
    const channel = stage.end.channel('lost-in', 'inbound');
    const bind = channel.bind.replace(/\d+$/, way.port);
    await engine.deploy(filesOf('lost', { in: { ...channel, bind } }, STARTS));
    await stage.until('lost', 'up', 'inbound', engine);
    const count = async () => (await engine.get('/sutra/instances?module=lost')).body.instances.length;
    const letters = async () => (await engine.get('/admin/dead-letters')).body.deadLetters;
    const loseAcknowledgements = async (ids) => {
      const before = await count();
      way.isDeaf = true;
      for (const id of ids) await stage.send('lost', {}, id);
      await eventually(async () => (await count()) === before + ids.length);
      way.cut();
    };
    await loseAcknowledgements(['L-1', undefined]);
    const first = await eventually(async () => (await letters())[0]);
    await stage.until('lost', 'up', 'inbound', engine);
    await loseAcknowledgements([undefined]);
    await stage.untilInbound('lost', ({ waiting }) => waiting?.count > 0, engine);
    await engine.call('DELETE', `/admin/dead-letters/${first.id}`);
    const second = await eventually(async () => (await letters())[0]);
    assert.deepEqual([first.code, second.code, await count()], ['SUTRA.INBOUND.REDELIVERED', first.code, 3]);
    await engine.post(`/admin/dead-letters/${second.id}/replay`, {});
    assert.equal(await count(), 4);
  });
}
