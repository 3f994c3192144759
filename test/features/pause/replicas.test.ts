/** A pause holds on every replica, and outlasts the one that has made it. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { postgresqlOnly } from '../../support/database.ts';
import { EngineProcess, freePort } from '../../support/engine-process.ts';
import { TestEngine } from '../../support/engine.ts';
import { codeOf, Stage } from '../contracts/stage.ts';
import { call, pause, resume, untilDue } from './stage.ts';

for (const target of postgresqlOnly())
  test(
    'one replica pauses an instance whose task another has handed out, and is killed',
    { timeout: 120_000 },
    async (t) => {
      const store = await target.create();
      const replicas = [
        new EngineProcess(await freePort(), store.env),
        new EngineProcess(await freePort(), store.env),
      ];
      t.after(async () => {
        await Promise.all(replicas.map((replica) => replica.kill()));
        await store.drop();
      });
      await Promise.all(replicas.map((replica) => replica.start()));
      const [one, other] = replicas.map(({ url }) => new TestEngine({ url }, null));
      const stage = await Stage.deploy(other, { a: null, b: null, next: null, woken: null }, [
        {
          parallel: [
            [call('a'), call('next')],
            [call('b')],
            [{ wait: { timer: 'PT3S' }, id: 'nap' }, call('woken')],
          ],
        },
      ]);
      const id = await stage.start();
      const a = await stage.take('a');
      await pause(one, id, { reason: 'disputed' });
      await replicas[0].kill();
      // This replica remembers the instance as it was before the pause.
      assert.equal(codeOf(await stage.complete(a, 'kept')), '200 COMPLETED');
      assert.deepEqual(await untilDue(other, id, 2), ['result a', 'timer nap']);
      assert.deepEqual(
        [await stage.poll('b'), await stage.poll('next'), await stage.poll('woken')],
        [[], [], []],
      );

      await replicas[0].start();
      assert.equal((await one.instance(id)).pause.reason, 'disputed');
      const waiting = ['b', 'next', 'woken'].map((name) => stage.take(name));
      await resume(one, id);
      for (const task of await Promise.all(waiting)) await stage.complete(task);
      assert.deepEqual([await stage.status(id), (await stage.variables(id)).a], ['completed', 'kept']);
    },
  );
