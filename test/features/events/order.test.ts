/** All followers get the same events in the same order, wherever and whenever they connect. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import fc from 'fast-check';
import { postgresqlOnly } from '../../support/database.ts';
import { TestEngine } from '../../support/engine.ts';
import { eventually } from '../../support/eventually.ts';
import { callAbout, CHAT, connect, eventsSoFar, publish, startProcess, valuesIn } from './following.ts';

const BRANCHES = 5;
const FOLLOWERS = 4;
const env = { SUTRA_EXTERNAL_TASK_MAX_PUBLISH_RATE: '10000' };

async function twoReplicas(t, target) {
  const shared = await target.createInProcess();
  const start = async () => TestEngine.start({ database: await shared.open({ poolMax: 8 }), env });
  const replicas = [await start()];
  await replicas[0].deploy(CHAT);
  replicas.push(await start());
  t.after(async () => {
    for (const replica of replicas) await replica.stop();
    await shared.drop();
  });
  return { replicas, start };
}

/** Works on a task through either replica, and fails some attempts, some of them with an incident. Returns what it published. */
async function work(channel, anyReplica, below, published) {
  for (;;) {
    const task = await anyReplica().fetchTask(channel);
    const values = Array.from(
      { length: 1 + below(12) },
      (_, index) => `${task.id} ${task.attempts} ${index}`,
    );
    published.push([...values]);
    while (values.length > 0) await publish(anyReplica(), task, ...values.splice(0, 1 + below(3)));
    if (below(3) > 0) return assert.equal((await anyReplica().complete(task, {})).status, 200);
    await callAbout(anyReplica(), task, 'failure', { errorMessage: 'no', retries: 0 });
    await anyReplica().post(`/admin/external-tasks/${task.id}/retries`, { retries: 2 });
  }
}

async function followWithBreaks(id, anyReplica, below) {
  const seen = [];
  while (seen.at(-1)?.type !== 'ended') {
    const stream = await connect(anyReplica(), id, seen.at(-1)?.id);
    assert.equal(stream.status, 200);
    const last = seen.length + 1 + below(25);
    for await (const event of stream.events) if (seen.push(event) === last) break;
    stream.close();
  }
  return seen;
}

for (const target of postgresqlOnly()) {
  it('followers that reconnect at random to two replicas miss and repeat nothing, while handlers publish at once', async (t) => {
    const { replicas, start } = await twoReplicas(t, target);
    const results = [];
    for (const numbers of fc.sample(fc.infiniteStream(fc.noBias(fc.nat())), 3)) {
      const below = (limit) => numbers.next().value % limit;
      const anyReplica = () => replicas[below(2)];
      const id = await startProcess(replicas[0], 'many', { items: [...Array(BRANCHES).keys()] });
      const published = [];
      const workers = ['ask', 'tool'].flatMap((channel) =>
        Array.from({ length: BRANCHES }, () => work(channel, anyReplica, below, published)),
      );
      const followers = Array.from({ length: FOLLOWERS }, () => followWithBreaks(id, anyReplica, below));
      const [seen] = await Promise.all([Promise.all(followers), Promise.all(workers)]);
      const whole = await eventsSoFar(replicas[1], id);
      for (const events of seen) assert.deepEqual(events, whole);
      assert.equal(valuesIn(whole).length, published.flat().length);
      for (const values of published) {
        const [taskId, attempt] = values[0].split(' ');
        const own = whole.filter((event) => event.taskId === taskId && event.attempt === Number(attempt));
        assert.deepEqual(valuesIn(own), values);
        assert.match(own.at(-1).type, /^attempt(?:Succeeded|Failed)$/);
      }
      const countOf = (type) => whole.filter((event) => event.type === type).length;
      const failedCount = published.length - 2 * BRANCHES;
      assert.deepEqual([countOf('incidentRaised'), countOf('incidentResolved')], [failedCount, failedCount]);
      results.push({ id, whole });
    }
    await replicas.pop().stop();
    replicas.push(await start());
    for (const { id, whole } of results)
      assert.deepEqual(await (await connect(replicas[1], id, whole[40].id)).until(), whole.slice(41));
  });

  it('a value whose commit is slow is not overtaken by a later value or turn', async (t) => {
    const { replicas } = await twoReplicas(t, target);
    const [one, other] = replicas;
    const { database } = one.engine;
    const id = await startProcess(one, 'many', { items: [1, 2] });
    const [slow, fast] = [await one.fetchTask('ask'), await one.fetchTask('ask')];
    const lastId = (await eventsSoFar(one, id)).at(-1).id;
    const { connecting } = await database.transaction(async (transaction) => {
      const text = `SELECT add_event('${id}', '${slow.id}', '{"type": "published"}', '["slow"]')`;
      await transaction.run({ name: '', text }, []);
      await publish(one, fast, 'fast');
      await one.complete(fast, {});
      const opening = connect(other, id, lastId);
      const waiting = `SELECT 1 FROM pg_locks WHERE locktype = 'advisory' AND classid = 1937077370 AND NOT granted`;
      await eventually(async () => (await database.run({ name: '', text: waiting }, [])).length > 0);
      return { connecting: opening };
    });
    const stream = await connecting;
    assert.deepEqual(valuesIn(await stream.until('attemptSucceeded')), ['slow', 'fast']);
    stream.close();
  });
}
