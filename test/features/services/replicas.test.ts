/** Gates hold across replicas, also when one misses a notification or is killed. */
import assert from 'node:assert/strict';
import { setMaxListeners } from 'node:events';
import { test } from 'node:test';
import { setTimeout as pause } from 'node:timers/promises';
import { postgresqlOnly } from '../../support/database.ts';
import { EngineProcess, freePort } from '../../support/engine-process.ts';
import { TestEngine } from '../../support/engine.ts';
import { eventually } from '../../support/eventually.ts';
import { metric, stage, TASKS } from './stage.ts';

const [MAX_CONCURRENT, PER_MINUTE, WORKERS, TASK_COUNT] = [5, 120, 64, 200];
const BLOCKED_KEYS = 50;
/** Short locks expire on a busy machine before their completions arrive. The test ends those that a kill leaves behind. */
const LOCK_DURATION = 'PT30S';

/** Each hand-out notes how many locks and older tasks its channel or key has, as a statement after the claim sees them. */
const AUDIT = `
CREATE TABLE hand_out (channel text, locks integer, older integer);
CREATE FUNCTION note_hand_out() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN
  INSERT INTO hand_out SELECT NEW.channel, count(*) FILTER (WHERE lock_owner IS NOT NULL AND visible_at > clock_timestamp()),
    count(*) FILTER (WHERE created_at < NEW.created_at)
  FROM external_task
  WHERE channel = NEW.channel AND policy -> 'fairnessKey' IS NOT DISTINCT FROM NEW.policy -> 'fairnessKey';
  RETURN NULL;
END $$;
CREATE TRIGGER claimed AFTER UPDATE ON external_task FOR EACH ROW WHEN (NEW.generation > OLD.generation) EXECUTE FUNCTION note_hand_out();
CREATE TRIGGER handed AFTER INSERT ON external_task FOR EACH ROW WHEN (NEW.generation > 0) EXECUTE FUNCTION note_hand_out()`;

for (const target of postgresqlOnly()) {
  test(
    'with two replicas, 64 workers and kills, concurrency and rate are reached and never exceeded, and keys keep their order',
    { timeout: 180_000 },
    async (t) => {
      const store = await target.create();
      const database = await store.open();
      const replicas = [
        new EngineProcess(await freePort(), store.env),
        new EngineProcess(await freePort(), store.env),
      ];
      const stopping = new AbortController();
      setMaxListeners(0, stopping.signal);
      const workers = [];
      t.after(async () => {
        stopping.abort();
        await Promise.all([...workers, ...replicas.map((replica) => replica.kill())]);
        await database.close();
        await store.drop();
      });
      await Promise.all(replicas.map((replica) => replica.start()));
      await database.knex.raw(AUDIT);
      const clients = replicas.map(({ url }) => new TestEngine({ url }, null));
      const services = { narrow: { 'max-concurrent': MAX_CONCURRENT }, slow: { 'per-minute': PER_MINUTE } };
      const ordered = { 'concurrency-key': 'payload.order.key', 'max-concurrent-per-key': 1 };
      const it = await stage(clients[0], 'kills', { narrow: null, ordered, slow: null }, services);
      // These keys stay locked with a second task behind, so the others are claimed through a watch.
      await Promise.all(
        Array.from({ length: BLOCKED_KEYS }, (_, key) => it.park(2, 'ordered', { key: `blocked-${key}` })),
      );
      await it.wait({ channels: ['ordered'], maxTasks: BLOCKED_KEYS, lockDuration: 'PT10M' });
      await eventually(async () => {
        await it.poll({ channels: ['ordered'], lockDuration: 'PT10M' });
        return (await database.knex('key_watch')).length > 0;
      });
      const keyed = [1, 2, 3, 4].map((key) => it.park(TASK_COUNT / 4, 'ordered', { key }));
      await Promise.all([it.park(TASK_COUNT, 'narrow'), it.park(TASK_COUNT, 'slow'), ...keyed]);

      const work = async (index) => {
        const [client, workerId] = [clients[index % 2], `w${index}`];
        const post = (path, body) =>
          client.call('POST', `${TASKS}/${path}`, { workerId, ...body }, {}, stopping.signal);
        const demand = {
          channels: ['narrow', 'ordered', 'slow'],
          maxTasks: 1 + (index % 3),
          lockDuration: LOCK_DURATION,
          asyncResponseTimeout: 'PT5S',
        };
        while (!stopping.signal.aborted) {
          try {
            for (const { id } of (await post('fetch-and-lock', demand)).body.tasks) {
              // The work takes a moment, so that locks overlap.
              await pause(10);
              await post(`${id}/complete`, {});
            }
          } catch {
            await pause(100);
          }
        }
      };
      workers.push(...Array.from({ length: WORKERS }, (_, index) => work(index)));

      const rows = async (text) => (await database.knex.raw(text)).rows;
      const left = async () =>
        (await rows(`SELECT count(*)::integer AS n FROM external_task WHERE channel <> 'slow'`))[0].n -
        2 * BLOCKED_KEYS;
      const endLocksAt = async (replica) => {
        const locks = await rows(`SELECT id, lock_owner FROM external_task WHERE lock_owner ~ '^w[0-9]+$'`);
        for (const { id, lock_owner: workerId } of locks) {
          if (Number(workerId.slice(1)) % 2 !== replica) continue;
          await clients[1 - replica].post(`${TASKS}/${id}/extend-lock`, {
            workerId,
            lockDuration: 'PT0.001S',
          });
        }
      };
      for (const [index, share] of [0.9, 0.6, 0.3].entries()) {
        await eventually(async () => (await left()) < share * 2 * TASK_COUNT);
        await replicas[index % 2].kill();
        await replicas[index % 2].start();
        await endLocksAt(index % 2);
      }
      await eventually(async () => (await left()) === 0);
      const [narrow, byKey, slow] = await rows(
        'SELECT max(locks), max(older) AS older, count(*)::integer FROM hand_out GROUP BY channel ORDER BY channel',
      );
      assert.equal(narrow.max, MAX_CONCURRENT);
      assert.deepEqual([byKey.max, byKey.older], [1, 0]);
      // A slow machine may reach the second minute.
      const [{ minutes }] = await rows(
        `SELECT ceil(extract(epoch FROM now() - min(deployed_at)) / 60)::integer AS minutes FROM deployment`,
      );
      assert.ok(
        slow.count >= PER_MINUTE && slow.count <= PER_MINUTE * minutes,
        `${slow.count} in ${minutes} minutes`,
      );
    },
  );

  test(
    'a replica that neither polls nor hears obeys a first pause, and a slot freed elsewhere wakes its worker',
    { timeout: 60_000 },
    async (t) => {
      const store = await target.create();
      const [own, others] = [await store.open(), await store.open()];
      const listen = others.listen.bind(others);
      others.listen = (channel, hear) => listen(channel, channel === 'sutra_deployments' ? () => {} : hear);
      const one = await TestEngine.start({ database: own });
      const it = await stage(one, 'two', { plain: null, narrow: null }, { narrow: { 'max-concurrent': 1 } });
      const other = await TestEngine.start({
        database: others,
        env: { SUTRA_DEPLOYMENTS_POLL_INTERVAL: 'PT1H' },
      });
      t.after(async () => {
        await Promise.all([one.stop(), other.stop()]);
        await store.drop();
      });
      const plain = it.wait({ channels: ['plain'], asyncResponseTimeout: 'PT30S' }, other);
      await it.pause('plain');
      await other.post('/in/two/0', {});
      assert.deepEqual(await it.poll({ channels: ['plain'] }, other), []);
      assert.equal(await metric(other, 'sutra_fetch_tasks_total'), 0);
      await it.resume('plain');
      assert.equal((await plain).length, 1);

      await it.park(2, 'narrow');
      const [held] = await it.poll();
      const next = it.wait({}, other);
      await eventually(async () => (await metric(other, 'sutra_fetches_waiting')) === 1);
      await one.complete(held, {});
      assert.equal((await next).length, 1);
    },
  );
}
