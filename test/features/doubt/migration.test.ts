/** A call that was made under edition 5, and what its instance may send after a migration. */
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
const READS = 'request: { method: GET, query: { script: =string(script) } }';
const ACCEPTS = 'response: { statuses: { 5xx: accept } }';
const mapped = (status) => `response: { statuses: { ${status}: { error: DECLINED } } }`;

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
 * With `between`, the order first migrates to a version of the same edition, which the second one follows unless there is `last`.
 */
async function paused(steps, script, options = {}) {
  const { channel = '', from = 5, edition = 6, newChannel = channel, keys = '', between } = options;
  const name = `order${(packageCount += 1)}`;
  const deploy = (
    version,
    more,
    itsEdition,
    { steps: itsSteps = steps, suffix = '', path = suffix } = {},
  ) => {
    const files = flowPackage(
      [`name: ${name}${suffix}, transport: http, bind: '${shop.url}/${path}', ${more}`],
      { [name]: `steps: [${itsSteps.replaceAll('CHANNEL', name + suffix)}, { end: done }]` },
      name,
      version,
    );
    const manifest = `${files['package.yaml']}\nedition: ${itsEdition}\n${keys}`;
    return shop.engine.deploy({ ...files, 'package.yaml': manifest });
  };
  await deploy('1', channel, from);
  const id = await shop.start(name, script);
  await timerOf(id);
  if (between) {
    const step = {
      deploymentId: await deploy('1.1', between.channel ?? newChannel, from, between),
      elements: between.elements,
    };
    assert.equal((await shop.engine.post(`/admin/instances/${id}/migrate`, step)).status, 200);
  }
  const deploymentId = await deploy('2', newChannel, edition, options.last ?? between);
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
    [later(tried(call('first'))), { from: 6, channel: READS, newChannel: `effect: once, ${READS}` }],
    [
      later(tried(call('first'), 'DECLINED')),
      { channel: mapped('5xx'), newChannel: mapped(402), between: {} },
    ],
    [ANEW, { between: { steps: ANEW.replace('first', 'new'), elements: { first: 'new' } } }, [500, 400]],
  ]) {
    const { id, migrate, goOn } = await paused(steps, [failures, 200].flat(), options);
    assert.equal((await migrate({ strict: true })).body.code, 'SUTRA.CORE.MIGRATION_REFUSED', steps);
    const stepId = options?.between?.elements?.first ?? 'first';
    assert.match(
      String((await migrate()).body.warnings),
      new RegExp(`a call of ${stepId} has ended without a response`),
    );
    assert.equal(await goOn(), `OUTCOME_UNKNOWN ${failures.length}`, steps);
    const [{ message }] = await shop.incidentsOf(id);
    assert.ok(message.includes(`${stepId} with the key ${shop.keysOf(id)[0]}.`), message);
    await shop.engine.post(`/admin/instances/${id}/retry`, {});
    assert.equal((await shop.settled(id)).state, 'done');
    assert.equal(shop.keysOf(id).length, failures.length + 1);
  }
});

const rerunAfterCancel = async (id) => {
  await shop.engine.post(`/sutra/instances/${id}/cancel`, {});
  return (await shop.engine.post(`/admin/instances/${id}/rerun`, { dryRun: true })).body.code;
};

test('a rerun asks about a call that a migration has put in doubt', async () => {
  for (const [status, code] of [[500, 'SUTRA.RERUN.OUTCOME_UNKNOWN'], [200]]) {
    const { id, migrate } = await paused(later(tried(call('first'))), [status]);
    await migrate();
    assert.equal(await rerunAfterCancel(id), code);
  }
});

test('a rerun asks about a cancelled call that its service had accepted, in edition 6', async () => {
  for (const [from, code] of [[6, 'SUTRA.RERUN.OUTCOME_UNKNOWN'], [5]]) {
    const channel = 'response: { statuses: { 202: wait } }';
    const { id } = await paused(call('first', 'timeout: P1D'), [202], { from, channel });
    assert.equal((await shop.settled(id)).state, 'waits');
    assert.equal(await rerunAfterCancel(id), code);
  }
});

test('a rerun asks about a call that has held another, unless its response has come since', async () => {
  for (const [status, code] of [[500, 'SUTRA.RERUN.OUTCOME_UNKNOWN'], [200]]) {
    const steps = `{ parallel: [[${tried(call('first'))}], [${PAUSE}, ${call('again')}]] }`;
    const { id } = await paused(steps, ['hold', 200], { from: 6 });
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
  for (const [steps, script, options, expected] of [
    [later(call('first')), [200], {}, 'done 2'],
    [later(call('first')), [200], { keys: 'stable-keys: true' }, 'done 2'],
    [later(tried(call('first'), 'DECLINED')), [402, 200], { channel: mapped(402) }, 'done 2'],
    [later(tried(call('first'), 'DECLINED')), [402, 200], { channel: both }, 'done 2'],
    [later(tried(call('first'))), [500, 200], { channel: READS }, 'done 2'],
    [later(tried(call('first'))), [500, 200], { edition: 5 }, 'done 2'],
    [later(retried), [400, 200], {}, 'done 3'],
    [later(retried), [400, 200], { keys: 'stable-keys: true' }, 'done 3'],
  ]) {
    const { id, migrate, goOn } = await paused(steps, script, options);
    await eventually(async () => (await timerOf(id)).elementId !== 'first');
    const { body } = await migrate({ strict: true });
    assert.deepEqual([body.status, body.warnings ?? []], ['running', []], JSON.stringify(body));
    assert.equal(await goOn(), expected, steps);
  }
});

test('a response holds the next request if its channel accepts a whole class of failures', async () => {
  const { migrate, goOn } = await paused(later(call('first')), [500, 200], { channel: ACCEPTS });
  assert.match(String((await migrate()).body.warnings), /accepts a whole class of failures/);
  assert.equal(await goOn(), 'OUTCOME_UNKNOWN 1');
});

test('a call in doubt whose step and channel have gone holds a request on any channel', async () => {
  const moved = { steps: later(tried(call('new'))), suffix: 'b', channel: '' };
  const withoutCalls = { steps: PAUSE, suffix: 'c' };
  const once = { edition: 5, newChannel: 'effect: once' };
  for (const [status, options, isHeld] of [
    [500, { between: moved }, true],
    [500, { last: moved }, true],
    [500, { last: moved, from: 6 }, true],
    [500, { between: withoutCalls, last: moved }, true],
    [500, { between: moved, ...once }, true],
    [500, { last: moved, ...once }, true],
    [200, { between: moved }, false],
    [503, { last: moved, from: 6 }, false],
    [500, { between: moved, channel: READS, newChannel: '' }, false],
    [500, { between: moved, edition: 5 }, false],
  ]) {
    const { id, migrate, goOn } = await paused(later(tried(call('first'))), [status, 200], options);
    const row = JSON.stringify([status, options]);
    const { body } = await migrate();
    assert.equal(await goOn(), isHeld ? 'OUTCOME_UNKNOWN 1' : 'done 2', row);
    const warning = /a call of first .* the next request on any channel will wait/;
    assert.equal(warning.test(String(body.warnings)), isHeld && options.from !== 6, row);
    if (!isHeld) continue;
    await shop.engine.post(`/admin/instances/${id}/retry`, {});
    assert.equal((await shop.settled(id)).state, 'done', row);
  }
});

test('a call is judged by the channel that it was sent on, whatever an earlier migration made of that', async () => {
  const options = { channel: ACCEPTS, newChannel: '', between: {} };
  const { migrate, goOn } = await paused(later(call('first')), [500, 200], options);
  assert.match(String((await migrate()).body.warnings), /accepts a whole class of failures/);
  assert.equal(await goOn(), 'OUTCOME_UNKNOWN 1');
});

test('after a migration, the rule for a class does not decide a pending request in doubt', async () => {
  const slow = call('first', 'timeout: P1D, retry: { attempts: 3, delay: PT1H }');
  const steps = `${tried(slow, 'DECLINED')}, ${call('again')}`;
  for (const [script, options, expected] of [
    [[500, 400, 200], { channel: mapped('4xx') }, 'SUTRA.OUTBOX.OUTCOME_UNKNOWN 2'],
    [[429, 500, 200], { channel: mapped('5xx') }, 'SUTRA.OUTBOX.OUTCOME_UNKNOWN 2'],
    [[429, 500, 200], { channel: ACCEPTS }, 'SUTRA.OUTBOX.OUTCOME_UNKNOWN 2'],
    [[500, 402, 200], { channel: mapped(402) }, 'done 3'],
    [[500, 200], { channel: mapped('4xx') }, 'done 3'],
    [[503, 400, 200], { channel: mapped('4xx') }, 'done 3'],
    [[500, 400, 200], { channel: mapped('4xx'), edition: 5 }, 'done 3'],
  ]) {
    const { id, migrate } = await paused(steps, script, options);
    await hasFailedOnce(id);
    assert.equal((await migrate()).status, 200);
    await shop.passTime(id, 'PT1M');
    const { state, sent, incident } = await shop.settled(id);
    assert.equal(`${incident?.code ?? state} ${sent}`, expected, JSON.stringify(script));
    if (incident === undefined) continue;
    const [delivery] = (await shop.engine.get(`/sutra/deliveries?instanceId=${id}`)).body.deliveries;
    await shop.engine.post(`/admin/deliveries/${delivery.id}/requeue`, {});
    assert.equal((await shop.settled(id)).state, 'done');
    assert.equal(new Set(shop.keysOf(id)).size, 2);
  }
});

test('a pending request takes the stricter of its own terms and those of the new version', async () => {
  const slow = call('first', 'timeout: P9D, retry: { attempts: 3, delay: PT1H }');
  const once = { edition: 5, newChannel: 'effect: once' };
  const hour = 'key-lifetime: PT1H';
  for (const [status, options, passed, expected] of [
    [500, once, 'PT1M', 'OUTCOME_UNKNOWN 1'],
    [500, { ...once, from: 6, edition: 6 }, 'PT1M', 'OUTCOME_UNKNOWN 1'],
    [500, { channel: READS, newChannel: `effect: once, ${READS}` }, 'PT1M', 'OUTCOME_UNKNOWN 1'],
    [500, { edition: 5, newChannel: hour }, 'PT2H', 'KEY_EXPIRED 1'],
    [500, { from: 6, newChannel: hour }, 'PT2H', 'KEY_EXPIRED 1'],
    [500, { channel: hour, newChannel: 'key-lifetime: P7D' }, 'PT2H', 'KEY_EXPIRED 1'],
    [500, {}, 'PT25H', 'KEY_EXPIRED 1'],
    [500, { from: 6, channel: 'key-lifetime: P7D', newChannel: '' }, 'PT25H', 'KEY_EXPIRED 1'],
    [500, { from: 6, edition: 5 }, 'PT25H', 'KEY_EXPIRED 1'],
    [503, once, 'PT1M', 'done 2'],
    [503, {}, 'PT25H', 'done 2'],
    [500, {}, 'PT23H', 'done 2'],
    [500, { newChannel: 'key-lifetime: P7D' }, 'PT25H', 'done 2'],
    [500, { channel: READS }, 'PT25H', 'done 2'],
    [500, { edition: 5 }, 'PT25H', 'done 2'],
  ]) {
    const { id, migrate } = await paused(slow, [status, 200], options);
    await hasFailedOnce(id);
    assert.equal((await migrate({ strict: true })).status, 200);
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
    const { id, migrate } = await paused(steps, ['hold', 200], { edition: 5, newChannel: 'effect: once' });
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
    [500, { from: 6 }, true],
    [500, { newChannel: 'effect: once' }, false],
    [503, {}, false],
    [500, { channel: mapped(402) }, false],
    [500, { edition: 5 }, false],
  ]) {
    const { id, migrate } = await paused(slow, [status], { ...options, last: { path: 'other' } });
    await hasFailedOnce(id);
    const { body } = await migrate();
    assert.equal(body.code, isRefused ? 'SUTRA.CORE.MIGRATION_REFUSED' : undefined, JSON.stringify(body));
    if (options.from !== 6) continue;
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
    [[500, 400], 'OUTCOME_UNKNOWN 2, done 3'],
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
  const flows = { dropped: `steps: [${call('pay').replace('CHANNEL', 'dropped')}]` };
  await shop.deploy(5, { dropped: '' }, flows);
  await shop.deploy(6, { other: '' }, { other: `steps: [${call('pay').replace('CHANNEL', 'other')}]` });
  const elsewhere = { between: { steps: PAUSE }, last: { steps: `${PAUSE}, { flow: other6 }` } };
  const steps = `${tried('{ flow: dropped5 }')}, ${PAUSE}`;
  const inlined = { steps: later(tried(call('first'))), suffix: 'b' };
  const seen = [];
  const rows = [
    [500, { last: inlined, from: 6 }, 'OUTCOME_UNKNOWN 1'],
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

test("the request of an older package has the default lifetime under a caller's edition 6", async () => {
  const slow = call('first', 'timeout: P9D, retry: { attempts: 3, delay: PT1H }');
  await shop.deploy(5, { aging: '' }, { aging: `steps: [${slow.replace('CHANNEL', 'aging')}]` });
  for (const [from, edition, expected] of [
    [6, null, 'KEY_EXPIRED 1'],
    [5, 6, 'KEY_EXPIRED 1'],
    [5, 5, 'done 2'],
  ]) {
    const { id, migrate } = await paused('{ flow: aging5 }', [500, 200], { from, edition: edition ?? from });
    await hasFailedOnce(id);
    if (edition !== null) assert.equal((await migrate()).status, 200);
    await shop.passTime(id, 'PT25H');
    const { state, sent } = await shop.settled(id);
    assert.equal(`${state} ${sent}`, expected, `${from} to ${edition}`);
  }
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
  const { goOn } = await paused(steps, [500, 200], { from: 6 });
  await deploy('2');
  assert.equal(await goOn(), 'OUTCOME_UNKNOWN 1');
});

test('a migration raises no doubt about a call that got its response after it was renamed', async () => {
  const steps = (id) => later(call(id, 'timeout: P1D, retry: { attempts: 3, delay: PT1H }'));
  const between = { steps: steps('new'), elements: { first: 'new' } };
  const { id, migrate, goOn } = await paused(steps('first'), [503, 200], { between });
  await hasFailedOnce(id);
  await shop.passTime(id, 'PT1M');
  await eventually(async () => (await timerOf(id)).elementId !== 'new');
  assert.equal((await migrate({ strict: true })).status, 200);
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
    const { id, migrate } = await paused(steps, script, { channel });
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

test('a migration heeds the doubt about a call that a flow of another package has made', async () => {
  const pending = call('first', 'timeout: P1D, retry: { attempts: 3, delay: PT1H }');
  for (const [name, first, script, expected] of [
    ['pending', pending, [500, 200], 'OUTCOME_UNKNOWN 1'],
    ['ended', `${tried(call('first'))}, ${PAUSE}`, [500, 200], 'OUTCOME_UNKNOWN 1'],
    ['unread', `${tried(call('first'))}, ${PAUSE}`, [500, 200], 'OUTCOME_UNKNOWN 1'],
    ['declined', `${tried(call('first'), 'DECLINED')}, ${PAUSE}`, [402, 200], 'done 2'],
  ]) {
    const deploy = (version, itsEdition, steps) => {
      const channel = `name: ${name}, transport: http, bind: '${shop.url}', ${mapped(402)}`;
      const flows = { [name]: `steps: [${steps.replaceAll('CHANNEL', name)}]` };
      const files = flowPackage([channel], flows, name, version);
      return shop.engine.deploy({
        ...files,
        'package.yaml': `${files['package.yaml']}\nedition: ${itsEdition}`,
      });
    };
    await deploy('1', 5, first);
    const steps = `${tried(`{ flow: ${name} }`, 'SUTRA.CALL.TIMEOUT')}, { id: again, flow: ${name} }`;
    const { id, migrate, goOn } = await paused(steps, script);
    if (first === pending) await hasFailedOnce(id);
    if (name === 'unread') await shop.database.run(DAMAGE_HISTORY, [id]);
    await deploy('2', 6, call('first'));
    assert.equal((await migrate()).status, 200);
    assert.equal(await goOn(), expected, name);
  }
});

test("an unread history stops a scheduled retry in another package's flow", async () => {
  await shop.deploy(5, { anew: '' }, { anew: `steps: [${ANEW.replace('CHANNEL', 'anew')}]` });
  const { id, migrate, goOn } = await paused('{ flow: anew5 }', [500, 400, 200]);
  await shop.database.run(DAMAGE_HISTORY, [id]);
  assert.equal((await migrate()).status, 200);
  assert.equal(await goOn(), 'OUTCOME_UNKNOWN 2');
  const [{ message }] = await shop.incidentsOf(id);
  assert.match(message, /its effect: any call from before the instance's migration\. /);
  await shop.engine.post(`/admin/instances/${id}/retry`, {});
  assert.equal((await shop.settled(id)).state, 'done');
});

test("an unread history holds no worker's task, also after a further migration", async () => {
  const flows = { packing: 'steps: [{ call: pack }]' };
  await shop.engine.deploy(flowPackage(['name: pack, transport: pull'], flows, 'packing'));
  const { id, migrate, goOn } = await paused(`${PAUSE}, { flow: packing }`, []);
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
  const { id, migrate } = await paused(`{ parallel: [[${PAUSE}], [${waiting}]] }`, [500], { from: 6 });
  await hasFailedOnce(id);
  const { body } = await migrate({ dryRun: true });
  const names = [...JSON.stringify(body).matchAll(/"instanceChanged","elementId":null,"name":"(\w+)"/g)];
  assert.deepEqual(
    names.map((match) => match[1]),
    ['deploymentId'],
  );
});
