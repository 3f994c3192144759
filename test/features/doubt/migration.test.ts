/** What an instance may send after a migration, if one of its calls may have had its effect. */
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { accept } from '../../support/accept.ts';
import { eventually } from '../../support/eventually.ts';
import { flowPackage } from '../perimeter/packages.ts';
import { startShop } from './bank.ts';

const call = (id, more = 'retry: 1') => `{ call: CHANNEL, id: ${id}, input: { script: =script }, ${more} }`;
const tried = (step, code = 'SUTRA.EXTERNAL_TASK.TERMINAL') =>
  `{ try: [${step}], on-error: { code: ${code}, steps: [{ set: { isUnpaid: true } }] } }`;
const PAUSE = '{ wait: { timer: P1D } }';
const later = (first) => `${first}, ${PAUSE}, ${call('again')}`;
const READS = 'request: { method: GET, query: { script: =string(script) } }';
const ACCEPTS = 'response: { statuses: { 5xx: accept } }';
const mapped = (status) => `response: { statuses: { ${status}: { error: DECLINED } } }`;

/** The first version takes its GET for harmless, and so records no doubt. The second one says that it does work. */
const gainingOnce = (more = '') => ({
  channel: `${READS}, ${more}`,
  newChannel: `effect: once, ${READS}, ${more}`,
});

const DAMAGE_HISTORY = {
  name: 'test_damage_history',
  text: 'DELETE FROM history WHERE instance_id = $1::uuid AND turn = 1',
};

let shop;
before(async () => (shop = await startShop()));
after(() => shop.stop());

let packageCount = 0;
const timerOf = (id) =>
  eventually(async () => (await shop.engine.instance(id)).waits.find(({ kind }) => kind === 'timer'));
const hasFailedOnce = (id) =>
  eventually(
    async () =>
      (await shop.engine.get(`/sutra/deliveries?instanceId=${id}`)).body.deliveries[0].lastError ?? undefined,
  );
const fireTimer = async (id) =>
  shop.engine.post(`/sutra/instances/${id}/timers/${(await timerOf(id)).id}/fire`, {});

/**
 * Runs an order until it waits for a timer, and deploys a second version.
 * With `between`, the order first migrates to another version, which the second one follows unless there is `last`.
 */
async function paused(steps, script, options = {}) {
  const { channel = '', newChannel = channel, keys = '', between } = options;
  const name = `order${(packageCount += 1)}`;
  const deploy = (version, more, { steps: itsSteps = steps, suffix = '', path = suffix } = {}) => {
    const files = flowPackage(
      [`name: ${name}${suffix}, transport: http, bind: '${shop.url}/${path}', ${more}`],
      { [name]: `steps: [${itsSteps.replaceAll('CHANNEL', name + suffix)}, { end: done }]` },
      name,
      version,
    );
    const manifest = `${files['package.yaml']}\n${keys}`;
    return shop.engine.deploy({ ...files, 'package.yaml': manifest });
  };
  await deploy('1', channel);
  const id = await shop.start(name, script);
  await timerOf(id);
  if (between) {
    const step = {
      deploymentId: await deploy('1.1', between.channel ?? newChannel, between),
      elements: between.elements,
      accept,
    };
    assert.equal((await shop.engine.post(`/admin/instances/${id}/migrate`, step)).status, 200);
  }
  const deploymentId = await deploy('2', newChannel, options.last ?? between);
  const migrate = (more) =>
    shop.engine.post(`/admin/instances/${id}/migrate`, { deploymentId, accept, ...more });
  const goOn = async () => {
    await fireTimer(id);
    const { state, sent } = await shop.settled(id);
    return `${state} ${sent}`;
  };
  return { id, migrate, goOn };
}

test('a call without a response holds the next request, and the migration says so', async () => {
  for (const [steps, options] of [
    [later(tried(call('first'))), gainingOnce()],
    [later(tried(call('first'))), { ...gainingOnce(), keys: 'stable-keys: false' }],
    [later(tried(call('first'), 'DECLINED')), gainingOnce(mapped('5xx'))],
    [
      later(tried(call('first'), 'DECLINED')),
      {
        ...gainingOnce(mapped(402)),
        channel: `${READS}, ${mapped('5xx')}`,
        between: { channel: `${READS}, ${mapped(402)}` },
      },
    ],
  ]) {
    const { id, migrate, goOn } = await paused(steps, [500, 200], options);
    assert.equal((await migrate({ accept: [] })).body.code, 'SUTRA.CORE.MIGRATION_REFUSED', steps);
    assert.match(String((await migrate()).body.warnings), /a call of first has ended without a response/);
    assert.equal(await goOn(), 'OUTCOME_UNKNOWN 1', steps);
    const [{ message }] = await shop.incidentsOf(id);
    assert.ok(message.includes(`first with the key ${shop.keysOf(id)[0]}.`), message);
    await shop.engine.post(`/admin/instances/${id}/retry`, {});
    assert.equal((await shop.settled(id)).state, 'done');
    assert.equal(shop.keysOf(id).length, 2);
  }
});

const rerunAfterCancel = async (id) => {
  await shop.engine.post(`/sutra/instances/${id}/cancel`, {});
  return (await shop.engine.post(`/admin/instances/${id}/rerun`, { dryRun: true })).body.code;
};

test('a rerun asks about a call that a migration has put in doubt', async () => {
  for (const [status, code] of [
    [500, 'SUTRA.RERUN.OUTCOME_UNKNOWN'],
    [200, 'SUTRA.RERUN.EFFECT_ONCE'],
  ]) {
    const { id, migrate } = await paused(later(tried(call('first'))), [status], gainingOnce());
    await migrate();
    assert.equal(await rerunAfterCancel(id), code);
  }
});

test('a rerun asks about a cancelled call that its service had accepted', async () => {
  const channel = 'response: { statuses: { 202: wait } }';
  const { id } = await paused(call('first', 'timeout: P1D'), [202], { channel });
  assert.equal((await shop.settled(id)).state, 'waits');
  assert.equal(await rerunAfterCancel(id), 'SUTRA.RERUN.OUTCOME_UNKNOWN');
});

test('a rerun asks about a call that has held another, unless its response has come since', async () => {
  for (const [status, code] of [[500, 'SUTRA.RERUN.OUTCOME_UNKNOWN'], [200]]) {
    const steps = `{ parallel: [[${tried(call('first'))}], [${PAUSE}, ${call('again')}]] }`;
    const { id } = await paused(steps, ['hold', 200]);
    const key = await eventually(() => shop.keysOf(id)[0]);
    await fireTimer(id);
    shop.release(key, status);
    await shop.engine.post(`/admin/instances/${id}/retry`, {});
    await eventually(async () => (await shop.engine.instance(id)).status === 'completed');
    assert.equal(await rerunAfterCancel(id), code);
  }
});

test('a migration raises no doubt about a call that got its response, or that only reads', async () => {
  const both = 'response: { statuses: { 402: { error: DECLINED }, 4xx: { error: DECLINED } } }';
  const retried = call('first', 'retry: { max-attempts: 2, initial-delay: PT0.01S }');
  const anew = { ...gainingOnce(), last: { steps: later(call('first')) } };
  for (const [steps, script, options, expected] of [
    [later(call('first')), [200], gainingOnce(), 'done 2'],
    [later(call('first')), [200], { ...gainingOnce(), keys: 'stable-keys: false' }, 'done 2'],
    [later(tried(call('first'), 'DECLINED')), [402, 200], gainingOnce(mapped(402)), 'done 2'],
    [later(tried(call('first'), 'DECLINED')), [402, 200], gainingOnce(both), 'done 2'],
    [later(tried(call('first'))), [500, 200], { channel: READS }, 'done 2'],
    [later(retried), [400, 200], anew, 'done 3'],
    [later(retried), [400, 200], { ...anew, keys: 'stable-keys: false' }, 'done 3'],
  ]) {
    const { id, migrate, goOn } = await paused(steps, script, options);
    await eventually(async () => (await timerOf(id)).elementId !== 'first');
    const { body } = await migrate({ accept: [] });
    assert.deepEqual([body.status, body.warnings ?? []], ['running', []], JSON.stringify(body));
    assert.equal(await goOn(), expected, steps);
  }
});

test('a response holds the next request if its channel accepts a whole class of failures', async () => {
  const { migrate, goOn } = await paused(later(call('first')), [500, 200], gainingOnce(ACCEPTS));
  assert.match(String((await migrate()).body.warnings), /accepts a whole class of failures/);
  assert.equal(await goOn(), 'OUTCOME_UNKNOWN 1');
});

test('a call in doubt whose step and channel have gone holds a request on any channel', async () => {
  const moved = { steps: later(tried(call('new'))), suffix: 'b', channel: '' };
  const withoutCalls = { steps: PAUSE, suffix: 'c' };
  for (const [status, options, isHeld] of [
    [500, { between: moved }, true],
    [500, { last: moved }, true],
    [500, { between: withoutCalls, last: moved }, true],
    [500, { last: moved, newChannel: 'effect: once' }, true],
    [200, { between: moved }, false],
    [503, { last: moved }, false],
    [500, { between: moved, channel: READS, newChannel: '' }, false],
  ]) {
    const { id, migrate, goOn } = await paused(later(tried(call('first'))), [status, 200], options);
    const row = JSON.stringify([status, options]);
    assert.equal((await migrate()).status, 200, row);
    assert.equal(await goOn(), isHeld ? 'OUTCOME_UNKNOWN 1' : 'done 2', row);
    if (!isHeld) continue;
    await shop.engine.post(`/admin/instances/${id}/retry`, {});
    assert.equal((await shop.settled(id)).state, 'done', row);
  }
});

test('a call is judged by the channel that it was sent on, whatever an earlier migration made of that', async () => {
  const options = { ...gainingOnce(), channel: `${READS}, ${ACCEPTS}`, between: { channel: READS } };
  const { migrate, goOn } = await paused(later(call('first')), [500, 200], options);
  assert.match(String((await migrate()).body.warnings), /accepts a whole class of failures/);
  assert.equal(await goOn(), 'OUTCOME_UNKNOWN 1');
});

test('a pending request takes the stricter of its own terms and those of the new version', async () => {
  const slow = call('first', 'timeout: P9D, retry: { attempts: 3, delay: PT1H }');
  const once = { newChannel: 'effect: once' };
  const hour = 'key-lifetime: PT1H';
  for (const [status, options, passed, expected] of [
    [500, once, 'PT1M', 'OUTCOME_UNKNOWN 1'],
    [500, gainingOnce(), 'PT1M', 'OUTCOME_UNKNOWN 1'],
    [500, { newChannel: hour }, 'PT2H', 'KEY_EXPIRED 1'],
    [500, { channel: hour, newChannel: 'key-lifetime: P7D' }, 'PT2H', 'KEY_EXPIRED 1'],
    [500, { newChannel: 'key-lifetime: P7D' }, 'PT25H', 'KEY_EXPIRED 1'],
    [500, { channel: 'key-lifetime: P7D', newChannel: '' }, 'PT25H', 'KEY_EXPIRED 1'],
    [503, once, 'PT1M', 'done 2'],
    [503, {}, 'PT25H', 'done 2'],
    [500, {}, 'PT23H', 'done 2'],
    [500, { channel: 'key-lifetime: P7D' }, 'PT25H', 'done 2'],
    [500, { channel: READS }, 'PT25H', 'done 2'],
  ]) {
    const { id, migrate } = await paused(slow, [status, 200], options);
    await hasFailedOnce(id);
    assert.equal((await migrate({ accept: [] })).status, 200);
    await shop.passTime(id, passed);
    const { state, sent } = await shop.settled(id);
    assert.equal(`${state} ${sent}`, expected, JSON.stringify([status, options]));
  }
});

test('a call or send that is in flight during a migration to effect: once is not sent again in doubt', async () => {
  const calling = call('first', 'timeout: P1D');
  const sending = `{ send: CHANNEL }, ${PAUSE}`;
  for (const [steps, answer, expected] of [
    [calling, 500, 'OUTCOME_UNKNOWN 1'],
    [sending, 500, 'OUTCOME_UNKNOWN 1'],
    [calling, 200, 'done 1'],
    [sending, 503, 'waits 2'],
  ]) {
    const { id, migrate } = await paused(steps, ['hold', 200], { newChannel: 'effect: once' });
    const key = await eventually(() => shop.keysOf(id)[0]);
    assert.equal((await migrate()).status, 200);
    shop.release(key, answer);
    const { state, sent } = await shop.settled(id);
    assert.equal(`${state} ${sent}`, expected, `${answer} ${steps}`);
  }
});

test('a migration is refused if it would send a request in doubt to another address', async () => {
  const slow = call('first', 'timeout: P9D, retry: { attempts: 3, delay: PT1H }');
  for (const [status, options, isRefused] of [
    [500, {}, true],
    [500, { newChannel: 'effect: once' }, false],
    [503, {}, false],
    [500, { channel: mapped(402) }, false],
  ]) {
    const { id, migrate } = await paused(slow, [status], { ...options, last: { path: 'other' } });
    await hasFailedOnce(id);
    const { body } = await migrate();
    assert.equal(body.code, isRefused ? 'SUTRA.CORE.MIGRATION_REFUSED' : undefined, JSON.stringify(body));
    if (!isRefused) continue;
    assert.match(body.detail, /would go to the new bind/);
    await shop.engine.post(`/admin/instances/${id}/move`, { moves: [{ from: 'first', to: 'first' }] });
    assert.equal((await migrate()).status, 200);
    const { state, sent } = await shop.settled(id);
    assert.equal(`${state} ${sent}`, 'OUTCOME_UNKNOWN 1');
  }
});

test('a pending send takes the terms of its renamed channel, and no default lifetime', async () => {
  for (const [options, expected] of [
    [{ newChannel: 'effect: once', last: { suffix: 'b' } }, 'OUTCOME_UNKNOWN 1'],
    [{ newChannel: 'key-lifetime: PT1H', last: { suffix: 'b', path: '' } }, 'KEY_EXPIRED 1'],
    [{ newChannel: 'effect: once', between: { suffix: 'b', channel: '' } }, 'OUTCOME_UNKNOWN 1'],
    [{ last: { suffix: 'b' } }, 'waits 2'],
    [{}, 'waits 2'],
  ]) {
    const { id, migrate } = await paused(`{ send: CHANNEL }, ${PAUSE}`, ['hold', 200], options);
    await eventually(() => shop.keysOf(id)[0]);
    assert.equal((await migrate()).status, 200);
    await shop.passTime(id, 'PT25H');
    const { state, sent } = await shop.settled(id);
    assert.equal(`${state} ${sent}`, expected, JSON.stringify(options));
  }
});

test('after a migration to effect: once, a retry ends no doubt that its incident has left out', async () => {
  for (const [failures, expected] of [
    [[500, 503], 'OUTCOME_UNKNOWN 2, done 3'],
    [[503, 400], 'done 3'],
  ]) {
    const steps = call('first', 'timeout: P1D, retry: { attempts: 2, delay: PT0.01S }');
    const { id, migrate } = await paused(steps, [failures, 200].flat(), { newChannel: 'effect: once' });
    await shop.settled(id);
    assert.equal((await migrate()).status, 200);
    const [delivery] = (await shop.engine.get(`/sutra/deliveries?instanceId=${id}`)).body.deliveries;
    for (const each of expected.split(', ')) {
      await shop.engine.post(`/admin/deliveries/${delivery.id}/requeue`, {});
      const { state, sent } = await shop.settled(id);
      assert.equal(`${state} ${sent}`, each, String(failures));
    }
  }
});

test("a call in doubt in another package's flow holds a version that no longer calls that flow", async () => {
  for (const name of ['dropped', 'other']) {
    const flows = { [name]: `steps: [${call('pay').replace('CHANNEL', name)}]` };
    await shop.engine.deploy(
      flowPackage([`name: ${name}, transport: http, bind: '${shop.url}'`], flows, name),
    );
  }
  const elsewhere = { between: { steps: PAUSE }, last: { steps: `${PAUSE}, { flow: other }` } };
  const steps = `${tried('{ flow: dropped }')}, ${PAUSE}`;
  const inlined = { steps: later(tried(call('first'))), suffix: 'b' };
  const seen = [];
  const rows = [
    [500, { last: inlined }, 'OUTCOME_UNKNOWN 1'],
    [500, { between: inlined }, 'OUTCOME_UNKNOWN 1'],
    [200, { between: inlined }, 'done 2'],
    [500, elsewhere, 'OUTCOME_UNKNOWN 1'],
    [200, elsewhere, 'done 2'],
    [500, { last: { steps: `${steps}, ${call('mail')}`, suffix: 'b' } }, 'done 2'],
  ];
  for (const [status, options] of rows) {
    const { migrate, goOn } = await paused(steps, [status, 200], options);
    assert.equal((await migrate()).status, 200);
    seen.push([status, options, await goOn()]);
  }
  assert.deepEqual(seen, rows);
});

test("a call in doubt holds the requests of a called flow's next version, which lacks its step", async () => {
  const deploy = (version) => {
    const name = `pay${version}`;
    const channel = `name: ${name}, transport: http, bind: '${shop.url}/${version}'`;
    const flows = { renewed: `steps: [${call(name).replace('CHANNEL', name)}]` };
    return shop.engine.deploy(flowPackage([channel], flows, 'renewed', version));
  };
  await deploy('1');
  const steps = `${tried('{ flow: renewed }')}, ${PAUSE}, { id: again, flow: renewed }`;
  const { goOn } = await paused(steps, [500, 200]);
  await deploy('2');
  assert.equal(await goOn(), 'OUTCOME_UNKNOWN 1');
});

test('a migration raises no doubt about a call that got its response after it was renamed', async () => {
  const steps = (id) => later(call(id, 'timeout: P1D, retry: { attempts: 3, delay: PT1H }'));
  const between = { channel: READS, steps: steps('new'), elements: { first: 'new' } };
  const { id, migrate, goOn } = await paused(steps('first'), [503, 200], { ...gainingOnce(), between });
  await hasFailedOnce(id);
  await shop.passTime(id, 'PT1M');
  await eventually(async () => (await timerOf(id)).elementId !== 'new');
  assert.equal((await migrate({ accept: [] })).status, 200);
  assert.equal(await goOn(), 'done 3');
});

test('an outcome that a failed instance has kept counts at a migration like one in the history', async () => {
  const failing = `{ wait: { timer: PT1H } }, { id: breaks, wait: { timer: { after: '=if isFixed then "PT0.01S" else "never"' } } }`;
  const slow = call('first', 'retry: { attempts: 2, delay: PT1H }');
  for (const [script, channel, code, expected] of [
    [[503, 500, 200], '', undefined, 'OUTCOME_UNKNOWN 2'],
    [[429, 500, 200], mapped('5xx'), 'DECLINED', 'OUTCOME_UNKNOWN 2'],
    [[429, 500, 200], ACCEPTS, undefined, 'OUTCOME_UNKNOWN 2'],
    [[503, 402, 200], mapped(402), 'DECLINED', 'done 3'],
    [[503, 200], '', undefined, 'done 3'],
  ]) {
    const steps = `{ set: { isFixed: false } }, { parallel: [[${tried(slow, code)}], [${failing}]] }, ${call('again')}`;
    const { id, migrate } = await paused(steps, script, gainingOnce(channel));
    await hasFailedOnce(id);
    await fireTimer(id);
    assert.equal((await shop.engine.instance(id)).status, 'failed');
    await shop.passTime(id, 'PT1M');
    await eventually(async () => (await shop.engine.instance(id)).waits.find((wait) => wait.hasKeptOutcome));
    assert.equal((await migrate()).status, 200);
    await shop.engine.post(`/sutra/instances/${id}/variables`, { variables: { isFixed: true } });
    assert.equal((await shop.engine.post(`/admin/instances/${id}/retry`, {})).status, 200);
    await eventually(async () => (await shop.engine.instance(id)).status !== 'running');
    const { state, sent } = await shop.settled(id);
    assert.equal(`${state} ${sent}`, expected, `${channel} ${JSON.stringify(script)}`);
  }
});

test('an unread history holds the next request', async () => {
  const { id, migrate, goOn } = await paused(later(call('first')), [200], gainingOnce());
  await shop.database.run(DAMAGE_HISTORY, [id]);
  assert.equal((await migrate()).status, 200);
  assert.equal(await goOn(), 'OUTCOME_UNKNOWN 1');
  const [{ message }] = await shop.incidentsOf(id);
  assert.match(message, /any call from before the instance's migration\. /);
  await shop.engine.post(`/admin/instances/${id}/retry`, {});
  assert.equal((await shop.settled(id)).state, 'done');
});

test("an unread history holds no worker's task, also after a further migration", async () => {
  const flows = { packing: 'steps: [{ call: pack }]' };
  await shop.engine.deploy(flowPackage(['name: pack, transport: pull'], flows, 'packing'));
  const { id, migrate, goOn } = await paused(`${PAUSE}, { flow: packing }`, [], gainingOnce());
  const { deploymentId } = await shop.engine.instance(id);
  await shop.database.run(DAMAGE_HISTORY, [id]);
  assert.match(String((await migrate()).body.warnings), /the next request over HTTP will wait/);
  assert.equal((await migrate({ deploymentId })).status, 200);
  assert.equal(await goOn(), 'waits 0');
});

test('a call whose request is gone may migrate to another address', async () => {
  const steps = call('first', 'timeout: P1D');
  const { id, migrate } = await paused(steps, [400], { last: { path: 'other' } });
  const { incident } = await shop.settled(id);
  await fetch(`${shop.engine.url}/admin/deliveries/${incident.subjectId}`, { method: 'DELETE' });
  const { status, body } = await migrate();
  assert.equal(status, 200, body.detail);
});

test('the dry run of a migration does not list the counters by which doubt is tracked', async () => {
  const waiting = call('first', 'retry: { attempts: 3, delay: PT1H }');
  const { id, migrate } = await paused(`{ parallel: [[${PAUSE}], [${waiting}]] }`, [500]);
  await hasFailedOnce(id);
  const { body } = await migrate({ dryRun: true });
  const names = [...JSON.stringify(body).matchAll(/"instanceChanged","elementId":null,"name":"(\w+)"/g)];
  assert.deepEqual(
    names.map((match) => match[1]),
    ['deploymentId'],
  );
});
