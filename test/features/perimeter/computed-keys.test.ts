/** A correlation key that is computed from a sensitive variable is hidden like a variable that is. */
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { anyDatabase } from '../../support/database.ts';
import { TestEngine } from '../../support/engine.ts';
import { flowPackage } from './packages.ts';

const SECRET = 'variables: { card: { sensitive: true } }';
const KEYS = `alias: { cut: '=substring(card, 6)', plain: '=upper case(orderId)' }`;

let engine;
before(async () => (engine = await TestEngine.start({ database: await anyDatabase()[0].open() })));
after(() => engine.stop());

function deploy(name, flows, version = '1') {
  const files = flowPackage([`name: ${name}, transport: pull`], flows, name, version);
  return engine.deploy({ ...files, 'package.yaml': `${files['package.yaml']}\nedition: 5` });
}

async function start(name) {
  const variables = { card: 'Card-4111-1111', orderId: 'order-7' };
  return (await engine.post(`/sutra/processes/${name}/start`, { variables })).body.instanceId;
}

async function assertHidden(id) {
  const instance = await engine.instance(id);
  assert.doesNotMatch(JSON.stringify(instance), /4111-1111/);
  assert.deepEqual(
    instance.aliases.map(({ value }) => value),
    ['[withheld]', 'ORDER-7'],
  );
}

test('a key that is cut from a secret is hidden, also after a migration has dropped it', async () => {
  await deploy('own', { own: `${SECRET}\nsteps: [{ call: own, id: pay, ${KEYS} }]` });
  const id = await start('own');
  await assertHidden(id);
  const deploymentId = await deploy('own', { own: `${SECRET}\nsteps: [{ call: own, id: pay }]` }, '2');
  assert.equal((await engine.post(`/admin/instances/${id}/migrate`, { deploymentId })).status, 200);
  await assertHidden(id);
});

test('a key that is a field of a computed value is hidden', async () => {
  const keys = KEYS.replace('substring(card, 6)', '{ tail: substring(card, 6) }.tail');
  await deploy('field', { field: `${SECRET}\nsteps: [{ call: field, ${keys} }]` });
  await assertHidden(await start('field'));
});

test('a key is hidden if it takes a part of a date, or names its secret in a string', async () => {
  const set = `{ set: { born: '=if card != null then date("1987-05-06") else null', order: '={card: card}' } }`;
  for (const [name, cut] of Object.entries({
    year: 'born.year',
    named: 'substring(get value(order, "card"), 6)',
  })) {
    const keys = KEYS.replace('substring(card, 6)', cut);
    await deploy(name, { [name]: `${SECRET}\nsteps: [${set}, { call: ${name}, ${keys} }]` });
    await assertHidden(await start(name));
  }
});

test("a called flow's key stays hidden after that flow has returned", async () => {
  await deploy('outer', {
    outer: `${SECRET}\nsteps: [{ flow: inner }, { wait: { timer: P1D } }]`,
    inner: `steps: [{ call: outer, ${KEYS} }]`,
  });
  const id = await start('outer');
  await assertHidden(id);
  await engine.complete(await engine.fetchTask('outer'), {});
  await assertHidden(id);
});

test("the keys of a loop's called flows stay hidden from turn to turn", async () => {
  const loop = `{ for-each: item, in: '=["a", "b", "c"]', steps: [{ flow: each }] }`;
  await deploy('loop', {
    loop: `${SECRET}\nsteps: [${loop}, { wait: { timer: P1D } }]`,
    each: `steps: [{ call: loop, alias: { cut: '=substring(card, 6) + item' } }]`,
  });
  const id = await start('loop');
  for (let turn = 0; turn < 3; turn += 1) {
    await engine.complete(await engine.fetchTask('loop'), {});
    const { aliases } = await engine.instance(id);
    assert.deepEqual(
      aliases.map(({ value }) => value),
      Array(3).fill('[withheld]'),
    );
  }
});
