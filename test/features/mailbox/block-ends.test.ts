/** The end of a block's steps passes no older message or timer of its handlers, and waits for no younger one. */
import assert from 'node:assert/strict';
import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import fc from 'fast-check';
import { createTestEngine } from '../../../server/testing/index.ts';

const keyed = (channel) => `variable: ${channel}Body, alias: { ref: =${channel}Body.ref }`;
const handler = (channel, steps, more = 'continue: true,') =>
  `{ channel: ${channel}, ${keyed(channel)}, ${more} steps: [${steps}] }`;
const call = (channel, id = channel) => `{ id: ${id}, call: ${channel}, input: { at: '="${id}"' } }`;

const PRICE = `{ call: price, input: { at: '="item " + string(itemsBody.n)' } }`;
const ITEMS = handler('items', PRICE);
const STOP = handler('stop', `${call('log', 'stopped')}, { end: stopped }`, '');
const DEADLINE = `on-timeout: { after: PT10M, steps: [${call('log', 'late')}, { end: late }] }`;
const DONE = `{ wait: done, ${keyed('done')} }`;
const WORK = call('work');
const AFTER = call('log', 'after');
const block = (steps, handlers = ITEMS, more = '') =>
  `{ try: [${steps}], on-message: [${handlers}], ${more} }`;
const ALL_ITEMS = ['item 1', 'item 2', 'item 3'];

/** Starts the flow on the test engine. The calls on `work` and `price` are held, and `calls` lists all but those on `work`. */
async function begin(t, steps, more = '') {
  const flow = `steps:
  - { start: go, variable: order, alias: { ref: { expression: =order.ref, unique: true } } }
${steps.map((step) => `  - ${step}`).join('\n')}
${more}`;
  const isUsed = (name) => new RegExp(`(start|wait|call|channel): ${name}\\b`).test(flow);
  const inbound = ['go', 'items', 'stop', 'done'].filter(isUsed);
  const pulled = ['work', 'price', 'log'].filter(isUsed);
  const channels = [
    ...inbound.map((name) => ({ name, transport: 'http', bind: `POST /${name}`, 'ack-mode': 'on-persist' })),
    ...pulled.map((name) => ({ name, transport: 'pull', task: { effect: 'harmless' } })),
  ];
  const folder = await mkdtemp(join(tmpdir(), 'sutra-block-ends-'));
  t.after(() => rm(folder, { recursive: true }));
  await mkdir(join(folder, 'flows'));
  await writeFile(join(folder, 'package.yaml'), "labels: { tenant: default, module: cart, version: '1' }");
  await writeFile(join(folder, 'channels.yaml'), JSON.stringify({ channels }));
  await writeFile(join(folder, 'flows/cart.yaml'), flow);
  const calls: string[] = [];
  const note = ({ body }) => {
    if (body.at !== 'work') calls.push(body.at);
    return {};
  };
  const handlers = Object.fromEntries(pulled.map((name) => [name, note]));
  const engine = await createTestEngine({ packages: [folder], handlers });
  t.after(() => engine.stop());
  await engine.hold(...pulled.filter((name) => name !== 'log'));
  const send = (channel, body = {}) => engine.client.send(`/${channel}`, { ref: 'A', ...body });
  let { instanceId } = await send('go');
  const finish = (channel) => engine.held.find(({ task }) => task.channel === channel).run();
  return {
    engine,
    send,
    finish,
    instance: () => engine.request('GET', `/sutra/instances/${instanceId}`),
    operate: (command, body = {}) =>
      engine.request('POST', `/admin/instances/${instanceId}/${command}`, body),
    set: (variables) => engine.request('POST', `/sutra/instances/${instanceId}/variables`, { variables }),
    async beginAgain() {
      calls.length = 0;
      ({ instanceId } = await send('go'));
    },
    async sendItems(count = 3) {
      for (let n = 1; n <= count; n += 1) await send('items', { n });
    },
    async callsAtEnd() {
      while (engine.held.length > 0) await engine.held[0].run();
      assert.equal((await engine.client.getInstance(instanceId)).status, 'completed');
      return calls;
    },
  };
}

const ENDINGS: Record<string, [steps: string[], laterCalls: string[], handlers?: string]> = {
  'their last step': [[block(WORK), AFTER], ['after']],
  break: [[`{ repeat: { while: =true }, steps: [${block(`${WORK}, { break: null }`)}] }`, AFTER], ['after']],
  next: [[`{ repeat: { at-most: 1 }, steps: [${block(`${WORK}, { next: null }`)}] }`, AFTER], ['after']],
  'an end in an inner block': [[block(`{ id: inner, try: [${WORK}, { end: done }], ${DEADLINE} }`)], []],
  'the end of a flow with handlers': [[WORK, '{ end: done }'], [], `on-message: [${ITEMS}]`],
};

for (const [name, [steps, later, more]] of Object.entries(ENDINGS)) {
  test(`steps that finish by ${name} wait for the queued messages`, async (t) => {
    const cart = await begin(t, steps, more);
    await cart.sendItems();
    await cart.finish('work');
    assert.deepEqual(await cart.callsAtEnd(), [...ALL_ITEMS, ...later]);
  });
}

test('a block whose steps have finished refuses a new message', async (t) => {
  const cart = await begin(t, [block(WORK), AFTER]);
  await cart.sendItems();
  await cart.finish('work');
  await assert.rejects(cart.send('items', { n: 4 }), { code: 'SUTRA.INBOUND.NOT_CORRELATED' });
  assert.deepEqual(await cart.callsAtEnd(), [...ALL_ITEMS, 'after']);
});

test('in a loop, the next round takes that message', async (t) => {
  const cart = await begin(t, [`{ repeat: { at-most: 2 }, steps: [${block(WORK)}, ${AFTER}] }`]);
  await cart.sendItems(2);
  await cart.finish('work');
  await cart.send('items', { n: 3 });
  assert.deepEqual(await cart.callsAtEnd(), ['item 1', 'item 2', 'after', 'item 3', 'after']);
});

test('an end beside another branch interrupts the handler', async (t) => {
  const cart = await begin(t, [block(`{ parallel: [[${WORK}, { end: done }], [${DONE}]] }`)]);
  await cart.sendItems();
  await cart.finish('work');
  assert.equal((await cart.instance()).status, 'completed');
});

test('the callback of a call passes no queued message', async (t) => {
  const asking = `{ call: work, input: { at: '="work"' }, response: { channel: done }, alias: { ref: =payload.ref } }`;
  const cart = await begin(t, [block(asking), AFTER]);
  await cart.sendItems();
  await cart.send('done');
  assert.deepEqual(await cart.callsAtEnd(), [...ALL_ITEMS, 'after']);
});

test('a block whose steps do not wait takes the messages that came before it', async (t) => {
  const cart = await begin(t, [DONE, block('{ set: { isOpen: true } }'), AFTER]);
  await cart.sendItems();
  await cart.send('done');
  assert.deepEqual(await cart.callsAtEnd(), [...ALL_ITEMS, 'after']);
});

test('a queued message that ends the steps comes before the younger messages and the deadline', async (t) => {
  const cart = await begin(t, [block(DONE, ITEMS, DEADLINE), AFTER]);
  await cart.sendItems(2);
  await cart.send('done');
  await cart.send('items', { n: 3 });
  await cart.engine.advance('PT20M');
  assert.deepEqual(await cart.callsAtEnd(), ['item 1', 'item 2', 'after']);
});

test('a result passes no cancellation that waits behind a handler', async (t) => {
  const cart = await begin(t, [block(WORK, `${ITEMS}, ${STOP}`), AFTER]);
  await cart.sendItems(1);
  await cart.send('stop');
  await cart.finish('work');
  assert.deepEqual(await cart.callsAtEnd(), ['item 1', 'stopped']);
});

for (const [before, last] of [
  ['PT5M', 'after'],
  ['PT15M', 'late'],
]) {
  test(`behind a handler, a result after ${before} and a deadline of PT10M lead to "${last}"`, async (t) => {
    const cart = await begin(t, [block(WORK, ITEMS, DEADLINE), AFTER]);
    await cart.sendItems(1);
    await cart.engine.advance(before);
    await cart.finish('work');
    await cart.engine.advance('PT1H');
    assert.deepEqual(await cart.callsAtEnd(), ['item 1', last]);
  });
}

test('a result that a pause has kept comes before the deadline, and after the queued messages', async (t) => {
  const cart = await begin(t, [block(WORK, ITEMS, DEADLINE), AFTER]);
  await cart.operate('pause');
  await cart.finish('work');
  await cart.sendItems();
  await cart.engine.advance('PT1H');
  await cart.operate('resume');
  assert.deepEqual(await cart.callsAtEnd(), [...ALL_ITEMS, 'after']);
});

test('the block ends once a handler has moved its deadline past the end of the steps', async (t) => {
  const extending = handler('items', `${PRICE}, { id: extend, set: { until: '=until + @"P1D"' } }`);
  const deadline = DEADLINE.replace('after: PT10M', 'at: =until');
  const cart = await begin(t, [
    `{ set: { until: '=now() + @"PT10M"' } }`,
    block(WORK, extending, deadline),
    AFTER,
  ]);
  await cart.sendItems(1);
  await cart.engine.advance('PT15M');
  await cart.finish('work');
  assert.deepEqual(await cart.callsAtEnd(), ['item 1', 'after']);
});

const FAILING = handler('items', `${PRICE}, { wait: { timer: { after: =delay } } }`);

test('the block ends after a repair, if its queue was emptied meanwhile', async (t) => {
  const cart = await begin(t, ['{ set: { delay: null } }', block(WORK, FAILING), AFTER]);
  await cart.sendItems(2);
  await cart.finish('work');
  await cart.finish('price');
  const { messages } = await cart.engine.request('GET', '/admin/buffered-messages');
  await cart.engine.request('DELETE', `/admin/buffered-messages/${messages[0].id}`);
  await cart.set({ delay: 'PT1S' });
  await cart.operate('retry');
  await cart.engine.advance('PT1M');
  assert.deepEqual(await cart.callsAtEnd(), ['item 1', 'after']);
});

test('a message that came in time wins against the deadline, although a handler has failed', async (t) => {
  const cart = await begin(t, ['{ set: { delay: null } }', block(DONE, FAILING, DEADLINE), AFTER]);
  await cart.sendItems(1);
  await cart.finish('price');
  await cart.send('done');
  await cart.engine.advance('PT1H');
  assert.equal((await cart.instance()).status, 'failed');
  await cart.set({ delay: 'PT1S' });
  await cart.operate('retry');
  await cart.engine.advance('PT1M');
  assert.deepEqual(await cart.callsAtEnd(), ['item 1', 'after']);
});

test('the preview of a resume lists the timers that are due on the clock of the test engine', async (t) => {
  const cart = await begin(t, ['{ wait: { timer: P1D } }', WORK]);
  await cart.operate('pause');
  await cart.engine.advance('P2D');
  const { preview } = await cart.operate('resume', { dryRun: true });
  assert.deepEqual(
    preview.due.map(({ kind }) => kind),
    ['timer'],
  );
});

const assertLate = ({ code }) => assert.equal(code, 'SUTRA.INBOUND.NOT_CORRELATED');

/** Lists the calls that a story must lead to, as if each handler took no time. `price` lets a slow handler finish. */
function expectedCalls(story: readonly string[]): readonly string[] {
  const calls: string[] = [];
  let minutes = 0;
  for (const [index, event] of story.entries()) {
    if (event === 'items') calls.push(`item ${index}`);
    if (event === 'stop') return [...calls, 'stopped'];
    if (event === 'work') return [...calls, 'after'];
    if (event === 'time') minutes += 4;
    if (minutes > 10) return [...calls, 'late'];
  }
  return [...calls, 'after'];
}

test('however slow its handlers are, a block takes its events in their order, and its result among them', async (t) => {
  const cart = await begin(t, [block(WORK, `${ITEMS}, ${STOP}`, DEADLINE), AFTER]);
  await cart.callsAtEnd();
  const isHeld = (channel) => cart.engine.held.some(({ task }) => task.channel === channel);
  const play = async (story: readonly string[]): Promise<void> => {
    await cart.beginAgain();
    for (const [n, event] of [...story, 'work'].entries()) {
      if (event === 'time') await cart.engine.advance('PT4M');
      else if (event === 'items' || event === 'stop') await cart.send(event, { n }).catch(assertLate);
      else if (isHeld(event)) await cart.finish(event);
    }
    assert.deepEqual(await cart.callsAtEnd(), expectedCalls(story));
  };
  const event = fc.constantFrom('items', 'items', 'items', 'time', 'time', 'time', 'price', 'stop', 'work');
  await fc.assert(fc.asyncProperty(fc.array(event, { minLength: 4, maxLength: 9 }), play), {
    seed: Number(process.env['SUTRA_TEST_SEED'] ?? 1),
    numRuns: 25,
    endOnFailure: true,
  });
});
