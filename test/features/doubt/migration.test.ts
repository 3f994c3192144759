/** A call that has ended under edition 5, and what its instance may send after a migration. */
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { eventually } from '../../support/eventually.ts';
import { flowPackage } from '../perimeter/packages.ts';
import { startShop } from './bank.ts';

const call = (id, more = 'retry: 1') => `{ call: CHANNEL, id: ${id}, input: { script: =script }, ${more} }`;
const tried = (step, code = 'SUTRA.EXTERNAL_TASK.TERMINAL') =>
  `{ try: [${step}], on-error: { code: ${code}, steps: [{ set: { isUnpaid: true } }] } }`;
const PAUSE = '{ wait: { timer: P1D } }';
const later = (first) => `${first}, ${PAUSE}, ${call('again')}`;
const ANEW = call('first', 'retry: { max-attempts: 3, initial-delay: PT1H }');
const mapped = (status) => `response: { statuses: { ${status}: { error: DECLINED } } }`;

let shop;
before(async () => (shop = await startShop()));
after(() => shop.stop());

let packageCount = 0;
const timerOf = (id) =>
  eventually(async () => (await shop.engine.instance(id)).waits.find(({ kind }) => kind === 'timer'));
const fireTimer = async (id) =>
  shop.engine.post(`/sutra/instances/${id}/timers/${(await timerOf(id)).id}/fire`, {});

/** Runs an order until it waits for a timer, and deploys a second version. */
async function paused(steps, script, { channel = '', edition = 6, newChannel = channel, keys = '' } = {}) {
  const name = `order${(packageCount += 1)}`;
  const deploy = (version, more, itsEdition) => {
    const files = flowPackage(
      [`name: ${name}, transport: http, bind: '${shop.url}', ${more}`],
      { [name]: `steps: [${steps.replaceAll('CHANNEL', name)}, { end: done }]` },
      name,
      version,
    );
    const manifest = `${files['package.yaml']}\nedition: ${itsEdition}\n${keys}`;
    return shop.engine.deploy({ ...files, 'package.yaml': manifest });
  };
  await deploy('1', channel, 5);
  const id = await shop.start(name, script);
  await timerOf(id);
  const deploymentId = await deploy('2', newChannel, edition);
  const migrate = (more) => shop.engine.post(`/admin/instances/${id}/migrate`, { deploymentId, ...more });
  const goOn = async () => {
    await fireTimer(id);
    const { state, sent } = await shop.settled(id);
    return `${state} ${sent}`;
  };
  return { id, migrate, goOn };
}

test('a call without a response holds the next request, and the migration says so', async () => {
  for (const [steps, options, failures = [500]] of [
    [later(tried(call('first')))],
    [later(tried(call('first'))), { keys: 'stable-keys: true' }],
    [later(tried(call('first'))), { edition: 5, newChannel: 'effect: once' }],
    [later(tried(call('first'), 'DECLINED')), { channel: mapped('5xx') }],
    [ANEW, {}, [500, 400]],
  ]) {
    const { id, migrate, goOn } = await paused(steps, [...failures, 200], options);
    assert.equal((await migrate({ strict: true })).body.code, 'SUTRA.CORE.MIGRATION_REFUSED', steps);
    assert.match(
      JSON.stringify((await migrate()).body.warnings),
      /a call of first has ended without a response/,
    );
    assert.equal(await goOn(), `OUTCOME_UNKNOWN ${failures.length}`, steps);
    const [{ message }] = await shop.incidentsOf(id);
    assert.ok(message.includes(`first with the key ${shop.keysOf(id)[0]}.`), message);
    await shop.engine.post(`/admin/instances/${id}/retry`, {});
    assert.equal((await shop.settled(id)).state, 'done');
    assert.equal(shop.keysOf(id).length, failures.length + 1);
  }
});

test('a migration raises no doubt about a call that got its response, or that only reads', async () => {
  const reads = 'request: { method: GET, query: { script: =string(script) } }';
  const retried = call('first', 'retry: { max-attempts: 2, initial-delay: PT0.01S }');
  for (const [steps, script, options, expected] of [
    [later(call('first')), [200], {}, 'done 2'],
    [later(call('first')), [200], { keys: 'stable-keys: true' }, 'done 2'],
    [later(tried(call('first'), 'DECLINED')), [402, 200], { channel: mapped(402) }, 'done 2'],
    [later(tried(call('first'))), [500, 200], { channel: reads }, 'done 2'],
    [later(tried(call('first'))), [500, 200], { edition: 5 }, 'done 2'],
    [later(retried), [400, 200], {}, 'done 3'],
  ]) {
    const { id, migrate, goOn } = await paused(steps, script, options);
    await eventually(async () => (await timerOf(id)).elementId !== 'first');
    const { body } = await migrate({ strict: true });
    assert.deepEqual([body.status, body.warnings ?? []], ['running', []], JSON.stringify(body));
    assert.equal(await goOn(), expected, steps);
  }
});
