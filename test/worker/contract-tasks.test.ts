/** What a worker does when answers are lost or refused. test/features/contracts/worker-sdk has the real engine. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { eventually } from '../support/eventually.ts';
import { KEPT_LOCK, KEPT_LOCK_MS } from '../support/locks.ts';
import { done, inTurn, scene, silent, untilAborted } from './scene.ts';
import { answer, handOut, refuse, task, usual } from './scripted-peer.ts';
import { nextEvent } from './watching.ts';

const once = () => handOut(task('t1', { effect: 'once' }));
const atCapacity = (call) => answer(call, 429, { code: 'SUTRA.INTAKE.CAPACITY' }, { 'retry-after': '3600' });

describe('a task with effect: once', () => {
  it('keeps its lock while its result awaits an answer, and sends the same bytes each time', async () => {
    let count = 0;
    const result = { toJSON: () => ({ count: (count += 1) }) };
    let extensions = 0;
    const acts = {
      'fetch-and-lock': once(),
      'extend-lock': (call) => {
        extensions += 1;
        usual(call);
      },
      complete: (call) => (extensions < 4 ? call.response.destroy() : usual(call)),
    };
    await scene(
      acts,
      () => result,
      async ({ peer, worker }) => {
        await nextEvent(worker, 'completed');
        assert.equal(new Set(peer.callsOf('complete').map(({ body }) => JSON.stringify(body))).size, 1);
      },
      { lockDuration: KEPT_LOCK },
    );
  });

  it('gets its receipt although an extension found the completed task gone', () =>
    scene(
      {
        'fetch-and-lock': once(),
        complete: inTurn(silent, usual),
        'extend-lock': (call) => refuse(call, 404, 'SUTRA.EXTERNAL_TASK.NOT_FOUND'),
      },
      done,
      async ({ peer, worker }) => {
        await nextEvent(worker, 'completed');
        assert.deepEqual([peer.callsOf('extend-lock').length, peer.callsOf('complete').length], [1, 2]);
      },
      // The extension is due while the first completion waits, and the second completion long before the lock ends.
      { lockDuration: `PT${(2 * KEPT_LOCK_MS) / 1_000}S`, callTimeout: KEPT_LOCK },
    ));

  it('repeats a report and a request for a credential quickly when the engine is at capacity', () =>
    scene(
      {
        'fetch-and-lock': once(),
        credentials: inTurn(atCapacity, atCapacity, (call) => answer(call, 200, { value: 's3cret' })),
        complete: inTurn(atCapacity, atCapacity, atCapacity, atCapacity, atCapacity, usual),
      },
      async (_task, context) => (await context.credential('api')).length,
      async ({ peer }) => {
        await peer.until('complete', 6);
        assert.deepEqual(peer.callsOf('complete')[5].body.result, 6);
      },
    ));

  it('goes on with its handler while fetches are refused for capacity', async () => {
    const work = {};
    await scene(
      { 'fetch-and-lock': inTurn(once(), atCapacity) },
      (_task, { signal }) => new Promise((resolve) => Object.assign(work, { resolve, signal })),
      async ({ worker }) => {
        await nextEvent(worker, 'poll-failed');
        assert.equal(work.signal.aborted, false);
        work.resolve(1);
        await nextEvent(worker, 'completed');
      },
    );
  });

  for (const [kind, handler] of Object.entries({
    'obeys its signal': untilAborted,
    'ignores its signal': () => new Promise(() => {}),
  })) {
    it(`is reported as unknown, not unlocked, when the worker stops under a handler that ${kind}`, () =>
      scene({ 'fetch-and-lock': once() }, handler, async ({ peer, worker }) => {
        await eventually(() => worker.health().inFlight === 1);
        await worker.stop();
        assert.deepEqual(peer.callsOf('unlock'), []);
        assert.deepEqual(
          peer.callsOf('failure').map(({ body }) => [body.outcome, body.completionId]),
          [['unknown', 't1-1']],
        );
      }));
  }
});
