/** In both SDKs, a handler's extension holds in whichever order it and the worker's own reach the engine, until the lock ends. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { parseDuration } from '../../worker/duration.ts';
import { Worker } from '../../worker/index.ts';
import { eventually } from '../support/eventually.ts';
import { handOut, refuse, ScriptedPeer, task, usual } from '../worker/scripted-peer.ts';
import { hasPython } from './python.ts';
import { PythonWorker } from './remote-worker.ts';

const WORKERS = { TypeScript: Worker, ...(hasPython && { Python: PythonWorker }) };
const PLACE = { tenant: 't', module: 'm', version: '1', deploymentId: 'd', processId: 'p', elementId: 'e' };
const secondsOf = (call) => parseDuration(call.body.lockDuration) / 1000;

for (const [language, Kind] of Object.entries(WORKERS)) {
  describe(`a handler in ${language}`, { concurrency: true }, () => {
    /** Starts a task that runs until the test ends. The test answers its extensions. */
    async function begin(t, lockDuration, more = {}, given = {}) {
      const peer = await ScriptedPeer.start({
        'fetch-and-lock': handOut(task('t1', { ...PLACE, ...more })),
        'extend-lock': () => {},
        progress: (call) => refuse(call, 409, 'SUTRA.EXTERNAL_TASK.WITHDRAWN'),
      });
      let context, finish;
      const work = (_task, own) => new Promise((resolve) => ([context, finish] = [own, resolve]));
      const options = {
        lockDuration,
        transport: 'poll',
        concurrency: 1,
        callTimeout: 'PT1M',
        log: () => {},
        ...given,
      };
      const worker = new Kind({ baseUrl: peer.url, channels: { work }, ...options });
      t.after(async () => {
        finish?.({});
        await worker.stop();
        await peer.stop();
      });
      await worker.start();
      await eventually(() => context);
      const calls = () => peer.callsOf('extend-lock');
      return { peer, worker, context, finish, calls, extension: (index) => eventually(() => calls()[index]) };
    }

    for (const isHandlerFirst of [true, false]) {
      it(`has its extension sent once, although the worker's own, sent ${isHandlerFirst ? 'later' : 'earlier'}, overlaps it`, async (t) => {
        const { context, calls, extension } = await begin(t, 'PT15S');
        if (!isHandlerFirst) await extension(0);
        const extended = context.extend('PT10M');
        await extension(1);
        usual(calls().find((call) => secondsOf(call) === 600));
        await extended;
        usual(calls().find((call) => secondsOf(call) === 15));
        assert.deepEqual(calls().map(secondsOf), isHandlerFirst ? [600, 15] : [15, 600]);
      });
    }

    it('has its extension repeated if a shorter one of its own may have undone it', async (t) => {
      const { context, calls, extension } = await begin(t, 'PT1M');
      const long = context.extend('PT20M');
      await extension(0);
      const short = context.extend('PT10M');
      await extension(1);
      for (const index of [0, 1, 2]) usual(await extension(index));
      await Promise.all([long, short]);
      assert.deepEqual(calls().map(secondsOf), [1200, 600, 1200]);
    });

    it("has its extension sent once if it is alone, and the worker's own follows only if it has shortened the lock", async (t) => {
      const { context, calls, extension } = await begin(t, 'PT1H');
      for (const [index, duration] of ['PT2H', 'PT1M'].entries())
        await Promise.all([context.extend(duration), extension(index).then(usual)]);
      await extension(2);
      assert.deepEqual(calls().map(secondsOf), [7200, 60, 3600]);
      assert.deepEqual(
        calls().map(({ body }) => body.atLeast),
        [undefined, undefined, true],
      );
    });

    it('cannot extend a lost lock, and a later cancellation does not get the result reported', async (t) => {
      const { peer, worker, context, finish } = await begin(t, 'PT1S');
      const ends = [];
      for (const end of ['completed', 'lock-lost']) worker.on(end, () => ends.push(end));
      await eventually(() => context.signal.aborted);
      await assert.rejects(context.extend('PT10M'));
      await assert.rejects(context.progress(1));
      finish({ paid: 6 });
      await eventually(() => ends.length);
      assert.deepEqual([ends, peer.callsOf('complete')], [['lock-lost'], []]);
    });

    it('has no result reported if it sees the end of its lock pass before the worker does', async (t) => {
      const { peer, worker, context, finish } = await begin(t, 'PT1S');
      const ends = [];
      for (const end of ['completed', 'lock-lost']) worker.on(end, () => ends.push(end));
      if (language === 'Python') context.returnAtLockEnd({ paid: 6 });
      else {
        while (context.lockExpiresAt > new Date());
        finish({ paid: 6 });
      }
      await eventually(() => ends.length);
      assert.deepEqual([ends, peer.callsOf('complete')], [['lock-lost'], []]);
    });

    it("has no result reported after the attempt's timeout, unlike after the call's", async (t) => {
      const [lockedAt, attemptDeadline] = [0, 2_000].map((ms) => new Date(Date.now() + ms).toISOString());
      const endWith = async (deadline) => {
        const times = { lockedAt, attemptDeadline, deadline, effect: 'idempotent' };
        const { peer, worker, context, finish } = await begin(t, 'PT1H', times);
        const ends = [];
        for (const end of ['completed', 'lock-lost']) worker.on(end, () => ends.push(end));
        await eventually(() => context.signal.aborted);
        finish({ paid: 6 });
        return [
          await eventually(() => ends[0]),
          ...peer.callsOf('complete').map(({ body }) => body.timedOut),
        ];
      };
      assert.deepEqual(await Promise.all([null, attemptDeadline].map(endWith)), [
        ['lock-lost'],
        ['completed', true],
      ]);
    });

    it("has its result marked if its extension fails after the call's timeout, although it ignores its signal", async (t) => {
      const [lockedAt, soon] = [0, 1_000].map((ms) => new Date(Date.now() + ms).toISOString());
      const markWith = async (deadline) => {
        const options = { callTimeout: 'PT3S', ...(language === 'Python' && { ignoresSignal: true }) };
        const times = { lockedAt, deadline, effect: 'idempotent' };
        const { peer, context, finish } = await begin(t, 'PT1H', times, options);
        await assert.rejects(context.extend('PT2H'));
        finish({ paid: 6 });
        return (await eventually(() => peer.callsOf('complete')[0])).body.timedOut;
      };
      assert.deepEqual(await Promise.all([soon, null].map(markWith)), [true, undefined]);
    });

    it("does not hold up the worker's extensions while its own hangs, for longer than the lock lasts", async (t) => {
      const { context, extension } = await begin(t, 'PT9S');
      const extended = context.extend('PT9S');
      for (const index of [1, 2, 3, 4]) usual(await extension(index));
      usual(await extension(0));
      await extended;
      await extension(5);
      assert.equal(context.signal.aborted, false);
    });
  });
}
