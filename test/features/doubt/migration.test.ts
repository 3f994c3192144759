/** A migration is refused over an unsettled call, and carries over one that only waits. */
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { accept } from '../../support/accept.ts';
import { eventually } from '../../support/eventually.ts';
import { flowPackage } from '../perimeter/packages.ts';
import { startShop } from './bank.ts';

const call = (id, more = 'retry: 1') => `{ call: CHANNEL, id: ${id}, input: { script: =script }, ${more} }`;
const PAUSE = '{ wait: { timer: P1D } }';
/** A timer interrupts the call, and the flow goes on to `next`. */
const interrupted = (first, next = PAUSE) =>
  `{ try: [${first}], on-timeout: { after: P1D, steps: [{ set: { isLate: true } }] } }, ${next}`;
const UNDONE = 'compensate: [{ id: refund, wait: { timer: PT1H } }]';
const READS = 'request: { method: GET, query: { script: =string(script) } }';
const mapped = (status) => `response: { statuses: { ${status}: { error: DECLINED } } }`;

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
  const { channel = '', newChannel = channel, between } = options;
  const name = `order${(packageCount += 1)}`;
  const deploy = (version, more, { steps: itsSteps = steps, suffix = '', path = suffix } = {}) => {
    const files = flowPackage(
      [`name: ${name}${suffix}, transport: http, bind: '${shop.url}/${path}', ${more}`],
      { [name]: `steps: [${itsSteps.replaceAll('CHANNEL', name + suffix)}, { end: done }]` },
      name,
      version,
    );
    return shop.engine.deploy(files);
  };
  await deploy('1', channel);
  const id = await shop.start(name, script);
  await timerOf(id);
  if (between) {
    const step = {
      deploymentId: await deploy('1.1', between.channel ?? newChannel, between),
      accept,
    };
    assert.equal((await shop.engine.post(`/admin/instances/${id}/migrate`, step)).status, 200);
  }
  const deploymentId = await deploy('2', newChannel, options.last ?? between);
  const migrate = (more) =>
    shop.engine.post(`/admin/instances/${id}/migrate`, { deploymentId, accept, ...more });
  return { id, migrate };
}

const keyOf = (id) => eventually(() => shop.keysOf(id)[0]);
const incidentOf = (id) => eventually(async () => (await shop.incidentsOf(id))[0]);
const resolve = (id, { callNumber }, resolution = { action: 'let-go' }) =>
  shop.engine.post(`/admin/instances/${id}/interrupted-calls/${callNumber}/resolve`, resolution);
const hasEvent = (id, name) =>
  eventually(async () => {
    const { entries } = (await shop.engine.get(`/sutra/instances/${id}/history`)).body;
    return entries.some(({ event }) => event === name);
  });

/** The migration accepts every code. */
async function assertRefused(migrate, text) {
  const { body } = await migrate();
  assert.equal(body.code, 'SUTRA.CORE.MIGRATION_REFUSED', JSON.stringify(body));
  assert.ok(body.detail.includes(text), body.detail);
}

async function assertMigrates(migrate) {
  const { status, body } = await migrate({ accept: [] });
  assert.equal(status, 200, body.detail);
}

test('an interrupted call refuses a migration until a person has let it go', async () => {
  for (const next of [PAUSE, `${call('again')}, ${PAUSE}`]) {
    const { id, migrate } = await paused(interrupted(call('first'), next), ['hold', 200]);
    const key = await keyOf(id);
    await fireTimer(id);
    await assertRefused(migrate, 'first was interrupted, and its report must come first');
    shop.release(key, 500);
    const incident = await incidentOf(id);
    await assertRefused(migrate, `sutra instance resolve ${id} ${incident.callNumber}`);
    await resolve(id, incident);
    await timerOf(id);
    await assertMigrates(migrate);
  }
});

test('an interrupted call that has failed migrates, with or without undo steps', async () => {
  for (const more of ['retry: 1', UNDONE]) {
    const { id, migrate } = await paused(interrupted(call('first', more)), ['hold']);
    const key = await keyOf(id);
    await fireTimer(id);
    shop.release(key, 400);
    await hasEvent(id, 'lateFailure');
    await assertMigrates(migrate);
    await fireTimer(id);
    assert.equal((await shop.settled(id)).state, 'done', more);
  }
});

test('a late success refuses a migration until it has been undone', async () => {
  const { id, migrate } = await paused(interrupted(call('first', UNDONE)), ['hold']);
  const key = await keyOf(id);
  await fireTimer(id);
  shop.release(key, 200);
  const refund = await eventually(async () =>
    (await shop.engine.instance(id)).waits.find(({ elementId }) => elementId === 'refund'),
  );
  await assertRefused(migrate, 'its undo steps must finish first');
  await shop.engine.post(`/sutra/instances/${id}/timers/${refund.id}/fire`, {});
  await assertMigrates(migrate);
});

test('a token that is still held in a failed instance refuses a migration until the repair', async () => {
  const failing = `{ id: breaks, wait: { timer: { after: '=if isFixed then "P1D" else "never"' } } }`;
  const next = `{ parallel: [[${call('again')}], [${failing}]] }`;
  const steps = `{ set: { isFixed: false } }, ${interrupted(call('first'), next)}`;
  const { id, migrate } = await paused(steps, [202], { channel: 'response: { statuses: { 202: wait } }' });
  await hasEvent(id, 'responseAwaited');
  await fireTimer(id);
  const [{ number }] = (await shop.engine.instance(id)).interruptedCalls;
  await shop.database.knex.raw('UPDATE timer SET due_at = now(), held = false WHERE instance_id = ?', [id]);
  await eventually(async () => (await resolve(id, { callNumber: number })).status === 200);
  await assertRefused(migrate, `sutra instance retry ${id}`);
});

test('a call that has timed out refuses a migration until its outcome is known', async () => {
  const { id, migrate } = await paused(`${call('first', 'timeout: P1D')}, ${PAUSE}`, ['hold']);
  const key = await keyOf(id);
  await fireTimer(id);
  await assertRefused(migrate, 'the report of its running attempt must come first');
  shop.release(key, 500);
  const { subjectId } = await incidentOf(id);
  await assertRefused(migrate, 'sutra delivery resolve');
  await shop.engine.post(`/admin/deliveries/${subjectId}/resolve`, { result: {} });
  await assertMigrates(migrate);
});

test('an accepted call refuses a migration only once it has timed out, and until it is abandoned', async () => {
  const channel = 'response: { statuses: { 202: wait } }';
  const steps = `${call('first', 'timeout: P1D')}, { id: pause, wait: { timer: P1D } }`;
  const { id, migrate } = await paused(steps, [202], { channel });
  await hasEvent(id, 'responseAwaited');
  assert.equal((await migrate({ dryRun: true })).status, 200);
  await fireTimer(id);
  await assertRefused(migrate, `sutra instance resolve ${id} ${(await incidentOf(id)).callNumber}`);
  const move = { moves: [{ from: 'first', to: 'pause' }], abandon: true };
  assert.equal((await shop.engine.post(`/admin/instances/${id}/move`, move)).status, 200);
  await assertMigrates(migrate);
});

test('a waiting call keeps its key, and the new version says whether it is guarded', async () => {
  const harmless = 'effect: harmless';
  for (const [channel, newChannel, expected] of [
    ['', '', 'OUTCOME_UNKNOWN'],
    [harmless, '', 'OUTCOME_UNKNOWN'],
    ['', harmless, 'waits'],
    ['effect: once', harmless, 'waits'],
  ]) {
    const { id, migrate } = await paused(interrupted(call('first')), ['hold'], { channel, newChannel });
    const key = await keyOf(id);
    await assertMigrates(migrate);
    await fireTimer(id);
    shop.release(key, 500);
    if (expected !== 'waits') await incidentOf(id);
    assert.deepEqual([(await shop.settled(id)).state, shop.keysOf(id)], [expected, [key]], channel);
  }
});

test("a worker's task migrates to a version that declares it harmless", async () => {
  for (const [name, terms] of [
    ['bare', 'retries: 3'],
    ['contracted', 'on-terminal: suspend'],
  ]) {
    const deploy = (version, task) =>
      shop.engine.deploy(
        flowPackage(
          [`name: ${name}, transport: pull, task: { ${task} }`],
          { [name]: `steps: [{ call: ${name} }]` },
          name,
          version,
        ),
      );
    await deploy('1', terms);
    const id = await shop.start(name, []);
    await shop.engine.fetchTask(name);
    const deploymentId = await deploy('2', `effect: harmless, ${terms}`);
    await assertMigrates(() => shop.engine.post(`/admin/instances/${id}/migrate`, { deploymentId }));
  }
});

test('a rerun asks about a call that a cancellation has abandoned, and not about one that got its response', async () => {
  const channel = 'response: { statuses: { 202: wait } }';
  for (const [status, event, code] of [
    [202, 'responseAwaited', 'SUTRA.RERUN.OUTCOME_UNKNOWN'],
    [200, 'messageReceived', undefined],
  ]) {
    const { id } = await paused(`${call('first', 'timeout: P1D')}, ${PAUSE}`, [status], { channel });
    await hasEvent(id, event);
    await shop.engine.post(`/sutra/instances/${id}/cancel`, { abandon: true });
    assert.equal((await shop.engine.post(`/admin/instances/${id}/rerun`, { dryRun: true })).body.code, code);
  }
});

test('a pending request takes the stricter of its own terms and those of the new version', async () => {
  const slow = call('first', 'timeout: P9D, retry: { attempts: 3, delay: PT1H }');
  const once = { newChannel: 'effect: once' };
  const hour = 'key-lifetime: PT1H';
  for (const [status, options, passed, expected] of [
    [500, once, 'PT1M', 'OUTCOME_UNKNOWN 1'],
    [500, { channel: READS, newChannel: `effect: once, ${READS}` }, 'PT1M', 'OUTCOME_UNKNOWN 1'],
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
    [500, { newChannel: 'effect: harmless' }, false],
    [503, {}, false],
    [500, { channel: mapped(402) }, false],
  ]) {
    const { id, migrate } = await paused(`${slow}, { id: pause, wait: { timer: P1D } }`, [status], {
      ...options,
      last: { path: 'other' },
    });
    await hasFailedOnce(id);
    const { body } = await migrate();
    assert.equal(body.code, isRefused ? 'SUTRA.CORE.MIGRATION_REFUSED' : undefined, JSON.stringify(body));
    if (!isRefused) continue;
    assert.match(body.detail, /would go to the new bind/);
    const move = { moves: [{ from: 'first', to: 'pause' }], abandon: true };
    await shop.engine.post(`/admin/instances/${id}/move`, move);
    await assertMigrates(migrate);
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
    [[500, 503], 'OUTCOME_UNKNOWN 2, waits 3'],
    [[503, 400], 'waits 3'],
  ]) {
    const steps = `{ parallel: [[${call('first', 'retry: { attempts: 2, delay: PT0.01S }')}], [${PAUSE}]] }`;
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

test('a call whose request has been refused may migrate to another address', async () => {
  const steps = call('first', 'timeout: P1D');
  const { id, migrate } = await paused(steps, [400], { last: { path: 'other' } });
  await shop.settled(id);
  const { status, body } = await migrate();
  assert.equal(status, 200, body.detail);
});
