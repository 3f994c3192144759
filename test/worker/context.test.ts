/** A wrapper may pass a handler's context on in any form, and the signal may be read at any time. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Client, Worker } from '../../worker/index.ts';
import { anyDatabase } from '../support/database.ts';
import { TestEngine } from '../support/engine.ts';
import { eventually } from '../support/eventually.ts';

for (const target of anyDatabase()) {
  test(`each copy of a context has its signal, even if it is first read after the abort, on ${target.name}`, async (t) => {
    const engine = await TestEngine.start({ database: await target.open() });
    let context, finish;
    const finished = new Promise((resolve) => (finish = resolve));
    const work = (_, given) => {
      context = given;
      return finished;
    };
    const worker = new Worker({ transport: 'poll', baseUrl: engine.url, channels: { work } });
    t.after(async () => {
      finish({});
      await worker.stop();
      await engine.stop();
    });
    const client = new Client({ baseUrl: engine.url });
    const job = await client.enqueue('work', {});
    await worker.start();
    await eventually(() => context !== undefined, 'the start of the handler');
    await client.cancelJob(job);
    await assert.rejects(context.progress(1));

    const described = Object.defineProperties({}, Object.getOwnPropertyDescriptors(context));
    for (const copy of [{ ...context }, Object.create(context), new Proxy(context, {}), described]) {
      assert.equal(copy.signal, context.signal);
      assert.deepEqual([copy.signal.aborted, copy.lockExpiresAt instanceof Date], [true, true]);
    }
    const { signal } = new AbortController();
    context.signal = signal;
    assert.equal(context.signal, signal);
  });
}
