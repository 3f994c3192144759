/** Each run of a handler has its own message and its own sender. */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { testDatabases } from '../../support/database.ts';
import { TestEngine } from '../../support/engine.ts';
import { keyed, Shop, START } from './shop.ts';

const ASK = { 'ack-mode': 'on-complete' };
const ASKED = 'channel: ask, variable: asked, alias: { ref: =asked.ref }, continue: true';
const HANDLER = `{ ${ASKED}, steps: [{ call: work, input: { n: =asked.n } }, { reply: '={n: asked.n}' }] }`;
const BLOCK = `{ try: [{ wait: back, ${keyed()} }], on-message: [${HANDLER}] }`;
const STOP = 'channel: stop, variable: stop, alias: { ref: =stop.ref }';

const source = (channel, name) =>
  `<extensionElements><q:source channel="${channel}" name="${name}"/><q:alias name="ref" expression="${name}.ref"/></extensionElements>`;
const BPMN = `<definitions xmlns="http://www.omg.org/spec/BPMN/20100524/MODEL" xmlns:q="urn:sutra:q:1.0" id="d" targetNamespace="urn:test">
<process id="p" isExecutable="true">
<startEvent id="start">${source('open', 'opened')}<messageEventDefinition/></startEvent>
<sequenceFlow id="f1" sourceRef="start" targetRef="back"/><receiveTask id="back">${source('back', 'got')}</receiveTask>
<sequenceFlow id="f2" sourceRef="back" targetRef="end"/><endEvent id="end"/>
<subProcess id="handler" triggeredByEvent="true">
<startEvent id="asking" isInterrupting="false">${source('ask', 'asked')}<messageEventDefinition/></startEvent>
<sequenceFlow id="f3" sourceRef="asking" targetRef="do"/>
<serviceTask id="do" implementation="channel:work"><extensionElements><q:param name="n" expression="asked.n"/></extensionElements></serviceTask>
<sequenceFlow id="f4" sourceRef="do" targetRef="answered"/>
<endEvent id="answered"><extensionElements><q:reply body="{n: asked.n}"/></extensionElements></endEvent>
</subProcess></process></definitions>`;

const BUSY_BLOCK = `steps: [${START}, { try: [{ id: own, call: work, input: none }], on-message: [${HANDLER}] }, { end: done }]`;

/** The block's own call finishes while one handler runs and the message for the next is queued. */
async function finishedBeforeItsHandlers(engine) {
  const shop = await Shop.open(engine, BUSY_BLOCK, { ask: ASK });
  const id = await shop.start({ ref: 'A' });
  const own = await shop.task();
  void shop.send('ask', { ref: 'A', n: 1 });
  const running = await shop.task();
  const queued = shop.send('ask', { ref: 'A', n: 2 });
  await shop.untilQueued(1);
  await engine.complete(own, {});
  return { shop, id, running, queued };
}

for (const target of testDatabases()) {
  describe(`handlers of messages, on ${target.name}`, () => {
    let engine;
    before(async () => (engine = await TestEngine.start({ database: await target.open() })));
    after(() => engine.stop());

    it('run one at a time, answer their own senders, and come before the end of their block', async () => {
      const shop = await Shop.open(engine, `steps: [${START}, ${BLOCK}]`, { ask: ASK, back: {} });
      const id = await shop.start({ ref: 'A' });
      const first = shop.send('ask', { ref: 'A', n: 1 });
      const task = await shop.task();
      const second = shop.send('ask', { ref: 'A', n: 2 });
      await shop.untilQueued(1);
      assert.equal((await shop.send('back', { ref: 'A' })).body.buffered, true);
      assert.deepEqual(await engine.fetchTasks(`${shop.module}-work`, { asyncResponseTimeout: 'PT0S' }), []);
      await engine.complete(task, {});
      assert.deepEqual(await shop.work(), { n: 2 });
      assert.deepEqual([(await first).body, (await second).body], [{ n: 1 }, { n: 2 }]);
      assert.equal((await engine.ended(id)).status, 'completed');
    });

    it('take their queued messages before a result ends their block, and let later ones go', async () => {
      const { shop, id, running, queued } = await finishedBeforeItsHandlers(engine);
      const hold = (await engine.instance(id)).waits.find(({ kind }) => kind === 'hold');
      assert.equal(hold.before, 'block-end');
      await engine.complete(running, {});
      const second = await shop.task();
      assert.equal((await shop.send('ask', { ref: 'A', n: 3 })).status, 422);
      await engine.complete(second, {});
      assert.deepEqual((await queued).body, { n: 2 });
      assert.equal((await engine.ended(id)).status, 'completed');
    });

    it('let their block end once its queued message is discarded', async () => {
      const { shop, id, running, queued } = await finishedBeforeItsHandlers(engine);
      const [message] = await shop.untilQueued(1);
      await engine.call('DELETE', `/admin/buffered-messages/${message.id}`);
      assert.equal((await queued).status, 410);
      await engine.complete(running, {});
      assert.equal((await engine.ended(id)).status, 'completed');
    });

    it('keep their block open through a migration', async () => {
      const { shop, id, running, queued } = await finishedBeforeItsHandlers(engine);
      const flow = BUSY_BLOCK.replace('end: done', 'end: settled');
      const deploymentId = await engine.deploy(shop.files({ 'flows/p.yaml': flow }, { ask: ASK }, '2'));
      const moved = await engine.post(`/admin/instances/${id}/migrate`, { deploymentId });
      assert.equal(moved.status, 200, JSON.stringify(moved.body));
      await engine.complete(running, {});
      await shop.work();
      assert.deepEqual((await queued).body, { n: 2 });
      assert.equal((await engine.ended(id)).ends.at(-1), 'end-settled');
    });

    it('give a sender no reply of another run, if its own has none', async () => {
      const steps = `[{ choose: [{ when: =asked.n > 1, steps: [{ reply: '={n: asked.n}' }] }] }]`;
      const flow = `steps: [${START}, { wait: back, ${keyed()} }]\non-message: [{ ${ASKED}, steps: ${steps} }]`;
      const shop = await Shop.open(engine, flow, { ask: ASK, back: {} });
      await shop.start({ ref: 'A' });
      assert.equal((await shop.send('ask', { ref: 'A', n: 1 }, 'k')).status, 202);
      assert.deepEqual((await shop.send('ask', { ref: 'A', n: 2 })).body, { n: 2 });
      const again = await shop.send('ask', { ref: 'A', n: 1 }, 'k');
      assert.deepEqual([again.status, again.body.n], [202, undefined]);
    });

    it('give each run of an event sub-process its own message, and leave the last one to the process', async () => {
      const shop = await Shop.open(engine, { 'bpmn/p.bpmn': BPMN }, { ask: ASK, back: {} });
      const id = await shop.start({ ref: 'A' });
      const answers: ReturnType<Shop['send']>[] = [];
      const tasks = [];
      for (const n of [1, 5]) {
        answers.push(shop.send('ask', { ref: 'A', n }));
        tasks.push(await shop.task());
      }
      for (const task of tasks) await engine.complete(task, {});
      assert.deepEqual(
        (await Promise.all(answers)).map(({ body }) => body.n),
        [1, 5],
      );
      assert.equal((await engine.instance(id)).variables.asked.n, 5);
    });

    it('are interrupted by an outer block, whose reply does not go to their sender', async () => {
      const flow = `steps: [${START}, { id: outer, try: [${BLOCK}], on-message: [{ ${STOP}, steps: [{ id: stopped, reply: '={stopped: true}' }] }] }]`;
      const shop = await Shop.open(engine, flow, { ask: ASK, back: {}, stop: ASK });
      await shop.start({ ref: 'A' });
      const asked = shop.send('ask', { ref: 'A', n: 1 }, 'k');
      await shop.task();
      assert.deepEqual((await shop.send('stop', { ref: 'A' })).body, { stopped: true });
      for (const { status, body } of [await asked, await shop.send('ask', { ref: 'A', n: 1 }, 'k')])
        assert.deepEqual([status, body.code], [410, 'SUTRA.INBOUND.HANDLER_INTERRUPTED']);
    });

    it('tell their sender of a cancellation, but not of an end that they have chosen', async () => {
      const flow = `steps: [${START}, { wait: back, ${keyed()} }]
on-message: [{ ${ASKED}, steps: [{ call: work, input: none }, { end: given up }] }]`;
      const shop = await Shop.open(engine, flow, { ask: ASK, back: {} });
      await shop.start({ ref: 'A' });
      const ending = shop.send('ask', { ref: 'A' });
      await shop.work();
      assert.equal((await ending).status, 200);
      const id = await shop.start({ ref: 'B' });
      const cancelled = shop.send('ask', { ref: 'B' });
      await shop.task();
      await engine.post(`/sutra/instances/${id}/cancel`, {});
      assert.equal((await cancelled).status, 410);
    });

    it('let the innermost one take a message', async () => {
      const on = (name) =>
        `on-message: [{ id: ${name}, ${ASKED}, steps: [{ id: say-${name}, reply: '={by: "${name}"}' }] }]`;
      const flow = `steps: [${START}, { try: [{ wait: back, ${keyed()} }], ${on('inner')} }, { id: last, wait: back, ${keyed()} }]\n${on('outer')}`;
      const shop = await Shop.open(engine, flow, { ask: ASK, back: {} });
      await shop.start({ ref: 'A' });
      assert.deepEqual((await shop.send('ask', { ref: 'A' })).body, { by: 'inner' });
      await shop.send('back', { ref: 'A' });
      assert.deepEqual((await shop.send('ask', { ref: 'A' })).body, { by: 'outer' });
    });

    it('hold the timer of their own block until they have finished', async () => {
      const timeout = `on-timeout: { at: =opened.due, steps: [{ end: overdue }] }`;
      const shop = await Shop.open(
        engine,
        `steps: [${START}, ${BLOCK.replace('on-message', `${timeout}, on-message`)}]`,
        { ask: ASK, back: {} },
      );
      const id = await shop.start({ ref: 'A', due: new Date(Date.now() + 4_000).toISOString() });
      const asked = shop.send('ask', { ref: 'A', n: 1 });
      const task = await shop.task();
      const { turn } = await engine.instance(id);
      await engine.until(id, (instance) => instance.turn > turn);
      await engine.complete(task, {});
      assert.deepEqual((await asked).body, { n: 1 });
      assert.deepEqual((await engine.ended(id)).ends.at(-1), 'end-overdue');
    });
  });
}
