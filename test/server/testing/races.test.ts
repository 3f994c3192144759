import assert from 'node:assert/strict';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, beforeEach, describe, it } from 'node:test';
import { createTestEngine } from '../../../server/testing/index.ts';
import { BpmnError } from '../../../worker/index.ts';
import { PAYOUTS } from '../simulator/payouts.ts';

describe('races in the test engine', () => {
  const folder = mkdtempSync(join(tmpdir(), 'sutra-races-'));
  const paid = new Set();
  let engine;
  before(async () => {
    for (const name of ['flows', 'bpmn']) mkdirSync(join(folder, name));
    for (const [path, text] of Object.entries(PAYOUTS)) writeFileSync(join(folder, path), text);
    writeFileSync(join(folder, 'flows/hurried.yaml'), 'steps: [{ call: transfer, timeout: PT1H }]');
    const loser =
      '{ call: transfer, input: { seller: ="a" }, output: paid, compensate: [{ call: reverse, input: { id: =paid.id } }] }';
    const race = `{ parallel: { any: [[${loser}], [{ wait: { timer: PT1H } }]] } }`;
    writeFileSync(
      join(folder, 'flows/race.yaml'),
      `steps: [{ try: [${race}], on-error: { steps: [{ compensate: all }] } }]`,
    );
    const handlers = {
      transfer: ({ body }) => {
        if (body.seller === 'b') throw new BpmnError('DECLINED');
        paid.add(body.seller);
        return { id: body.seller };
      },
      reverse: ({ body }) => void paid.delete(body.id),
    };
    engine = await createTestEngine({ packages: [folder], handlers });
  });
  after(async () => {
    await engine.stop();
    rmSync(folder, { recursive: true });
  });
  beforeEach(() => paid.clear());
  const payOut = ({ client }, sellers = ['a', 'b', 'c']) => client.send('/payouts', { sellers });

  it('holds several tasks, and ends them in the order that the test chooses', async () => {
    await engine.hold('transfer', 'reverse');
    const { instanceId } = await payOut(engine, ['a', 'b', 'c', 'd']);
    const [a, b, c, d] = engine.held;
    await b.fail(new BpmnError('DECLINED'));
    await c.complete({ id: 'by hand' });
    await a.run();
    assert.deepEqual(engine.held, [d]);
    await d.loseLock({ afterWork: true });
    assert.deepEqual(engine.held[0].task.body, { id: 'by hand' });
    await engine.hold();
    await engine.held[0].run();
    const { incidents } = await engine.request('GET', `/sutra/incidents?instanceId=${instanceId}`);
    assert.deepEqual([[...paid], incidents.map(({ kind }) => kind)], [['d'], ['outcome-unknown']]);
    await assert.rejects(a.run(), /has ended already/);
    await assert.rejects(engine.hold(['transfer']), /names of channels/);
  });

  it('undoes the loser of a race, although no step compensates', async () => {
    await engine.hold('transfer', 'reverse');
    const { instanceId } = await engine.client.start('race');
    await engine.advance('PT1H');
    await engine.held[0].run();
    assert.deepEqual([...paid], ['a']);
    await engine.held[0].run();
    await engine.hold();
    const { incidents } = await engine.request('GET', `/sutra/incidents?instanceId=${instanceId}`);
    assert.deepEqual([[...paid], incidents], [[], []]);
    assert.equal((await engine.client.getInstance(instanceId)).status, 'completed');
  });

  it('finds no order in which the saga loses money without an incident', async () => {
    let runCount = 0;
    const test = async (run) => {
      paid.clear();
      runCount += 1;
      await payOut(run);
      assert.ok(paid.size <= (await run.request('GET', '/sutra/incidents')).incidents.length);
    };
    await engine.explore(test, { runs: 5, lostLocks: 2 });
    assert.equal(runCount, 5);
  });

  it('prints the shortest failing order, and replays it', async () => {
    const test = async (run) => {
      paid.clear();
      await payOut(run, ['a', 'b']);
      assert.equal(paid.size, 0, 'money is missing');
    };
    // With this seed the second run fails, in an order of three steps.
    const { message, cause } = await engine.explore(test, { seed: 11, runs: 2 }).catch((error) => error);
    const steps = message.match(/^ +\d\. .*/gm);
    assert.deepEqual(steps, [
      '  1. transfer {"seller":"b"} runs',
      '  2. transfer {"seller":"a"} does its work and loses its lock',
    ]);
    assert.match(cause.message, /money is missing/);
    const [, replay] = /replay: '(.*)'/.exec(message);
    await assert.rejects(engine.explore(test, { replay }), (error) =>
      error.message.includes(steps.join('\n')),
    );
  });

  it('lets a timeout pass while a task is under way', async () => {
    const test = async ({ request }) => {
      const { instanceId } = await request('POST', '/sutra/processes/hurried/start', {});
      assert.equal((await request('GET', `/sutra/instances/${instanceId}`)).status, 'completed');
    };
    await assert.rejects(
      engine.explore(test, { timers: 3, failures: 0, lostLocks: 0 }),
      /1\. transfer .* when the next timer fires\n +2\. transfer .* runs\n.*'0t'/,
    );
  });

  it('lets an attempt time out after its work, which a saga then does not undo', async () => {
    const test = async (run) => {
      paid.clear();
      await payOut(run, ['a', 'b']);
      assert.equal(paid.size, 0, 'money is missing');
    };
    await assert.rejects(
      engine.explore(test, { timeouts: 1, replay: '0u' }),
      /transfer {"seller":"a"} does its work, and fails because no answer comes\n[^]*money is missing/,
    );
  });

  it('refuses wrong options', async () => {
    await assert.rejects(engine.explore(payOut, { runs: 0 }), /runs must be a whole number from 1/);
    await assert.rejects(engine.explore(payOut, { run: 1 }), /no option "run"/);
    await assert.rejects(engine.explore(payOut, { replay: 'first' }), /replay must be/);
    await assert.rejects(engine.explore({ runs: 1 }), /as a function/);
  });
});
