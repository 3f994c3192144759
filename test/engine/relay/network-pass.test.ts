import assert from 'node:assert/strict';
import { after, before, beforeEach, describe, test } from 'node:test';
import { EngineError } from '../../../base/engine-error.ts';
import type { Relay } from '../../../engine/relay/relay.ts';
import type { Database } from '../../../engine/store/driver/database.ts';
import { claimDeliveries, poisonDeliveries } from '../../../engine/store/outbox/delivery.ts';
import { requeueDelivery } from '../../../engine/store/outbox/repair.ts';
import { silentLog } from '../../../engine/telemetry/observe.ts';
import { testDatabases } from '../../support/database.ts';
import type { RelayParts } from './fixtures.ts';
import {
  RecordingNetwork,
  clearTables,
  hang,
  incidents,
  insertRows,
  keepProcessAlive,
  makeDue,
  quietSettings,
  relayOver,
  storedRows,
  transport,
} from './fixtures.ts';

keepProcessAlive();

const net = new Set(['net']);

for (const target of testDatabases()) {
  describe(`a network sink on ${target.name}`, () => {
    let database: Database;
    let network: RecordingNetwork;
    const relays: Relay[] = [];
    before(async () => {
      database = await target.open();
    });
    beforeEach(async () => {
      await Promise.all(relays.splice(0).map((relay) => relay.stop()));
      await clearTables(database);
      network = new RecordingNetwork();
    });
    after(async () => {
      await Promise.all(relays.map((relay) => relay.stop()));
      await database.close();
    });

    function unstarted(changes: Parameters<typeof relayOver>[2] = {}): RelayParts {
      const parts = relayOver(database, [transport('net', network)], changes);
      relays.push(parts.relay);
      return parts;
    }

    async function started(changes: Parameters<typeof relayOver>[2] = {}): Promise<RelayParts> {
      const parts = unstarted(changes);
      await parts.relay.start();
      return parts;
    }

    async function isEmpty(): Promise<boolean> {
      return (await storedRows(database)).length === 0;
    }

    test('P3: a channel that hangs with large bodies leaves the reserve to the others', async () => {
      const body = Buffer.alloc(200_000);
      await insertRows(database, 12, { channel: 'hangs', body });
      network.answer = ({ channel }, signal) => (channel === 'hangs' ? hang(signal) : { kind: 'delivered' });
      const { relay } = await started({ requestLimits: { maxBytes: 1_000_000, drainMs: 1 } });
      await network.signal.until(() => network.requests.length > 0);
      await insertRows(database, 3, { tenant: 'other', body });
      relay.wake(net);
      await network.signal.until(
        () => network.requests.filter(({ tenant }) => tenant === 'other').length === 3,
      );
      assert.equal(network.requests.filter(({ channel }) => channel === 'hangs').length, 3);
    });

    test("a replica that lacks the channel uses none of a call's attempts", async () => {
      const backoff = { maxAttempts: 1, initialMs: 1, multiplier: 1, maxMs: 1, jitterPercent: 0 };
      await insertRows(database, 1, { retries: 1, policy: { contract: { backoff } } });
      const unbound = { kind: 'retry', error: 'no URL', retryAfterMs: null, isUntried: true };
      network.answer = ({ attempt }) => (attempt === 1 ? unbound : { kind: 'delivered' });
      await started({ settings: { ...quietSettings, retry: { ...quietSettings.retry, baseDelayMs: 1 } } });
      await network.signal.until(() => network.requests.length === 2);
      assert.deepEqual(await incidents(database), []);
    });

    function retrySettings(maxAttempts: number | null, maxDelayMs = 600_000) {
      return { ...quietSettings, retry: { ...quietSettings.retry, maxDelayMs, maxAttempts } };
    }

    test(`a delivered row goes, and the reserved headers never got out (${target.name})`, async () => {
      await insertRows(database, 1, {
        headers: { 'x-order': '17', 'Sutra-Park-Deployment': 'dep-1', 'sutra-park-instance': 'i' },
      });
      const { runner } = await started();
      await runner.signal.until(isEmpty);
      assert.deepEqual(network.requests[0]?.headers, { 'x-order': '17' });
      assert.equal(network.requests[0]?.attempt, 1);
    });

    test(`N5: later sends of a key wait for one that is retried, and go on once it is given up (${target.name})`, async () => {
      for (const [orderKey, turn] of [
        ['a', 10],
        ['a', 9],
        ['a', 2],
        ['b', 11],
      ])
        await insertRows(database, 1, { policy: { orderKey, turn }, elementId: `${orderKey}${turn}` });
      Object.assign(network, { keepsOrder: true });
      network.answer = ({ elementId }) =>
        elementId === 'a2'
          ? { kind: 'retry', error: 'unavailable', retryAfterMs: null }
          : { kind: 'delivered' };
      const sent = () => network.requests.map(({ elementId }) => elementId);
      const { relay, runner } = await started({ settings: retrySettings(2) });
      await started({ settings: retrySettings(2) });
      await runner.signal.until(async () => {
        const rows = await storedRows(database);
        return rows.length === 3 && rows.some((row) => row.last_error !== null);
      });
      assert.deepEqual(sent().sort(), ['a2', 'b11']);
      await makeDue(database);
      relay.wake(net);
      await network.signal.until(() => sent().length === 5);
      assert.deepEqual(sent().slice(2), ['a2', 'a9', 'a10']);
    });

    test(`E1: delays double with every failure, up to the cap, for ever (${target.name})`, async () => {
      await insertRows(database, 1);
      network.answer = () => ({ kind: 'retry', error: 'HTTP 503', retryAfterMs: null });
      const { runner, relay } = await started();
      const delays: number[] = [];
      for (let failures = 1; failures <= 8; failures += 1) {
        await runner.signal.until(() => runner.count('reschedule_deliveries') === failures);
        await runner.signal.until(async () => ((await storedRows(database))[0]?.due_in_ms ?? 0) > 50_000);
        delays.push(Math.ceil(((await storedRows(database))[0]?.due_in_ms ?? 0) / 60_000));
        await makeDue(database);
        relay.wake(net);
      }
      assert.deepEqual(delays, [1, 2, 4, 8, 10, 10, 10, 10]);
      assert.deepEqual(await incidents(database), []);
    });

    test(`at the attempt ceiling the row is poisoned, with an incident (${target.name})`, async () => {
      const [row] = await insertRows(database, 1);
      network.answer = () => ({ kind: 'retry', error: 'HTTP 503', retryAfterMs: null });
      const { runner, relay } = await started({ settings: retrySettings(3) });
      for (let failures = 1; failures <= 2; failures += 1) {
        await runner.signal.until(() => runner.count('reschedule_deliveries') === failures);
        await runner.signal.until(async () => ((await storedRows(database))[0]?.due_in_ms ?? 0) > 50_000);
        await makeDue(database);
        relay.wake(net);
      }
      await runner.signal.until(async () => (await incidents(database)).length === 1);
      const [incident] = await incidents(database);
      assert.equal(incident?.kind, 'delivery-poisoned');
      assert.equal(incident.code, 'SUTRA.OUTBOX.ATTEMPTS_EXHAUSTED');
      assert.equal(incident.subject_id, row?.id);
      assert.equal(incident.message, 'attempt 3 of at most 3 failed: HTTP 503');
      const [stored] = await storedRows(database);
      assert.equal(stored?.state, 'poisoned');
      assert.equal(stored.attempts, 3);
      await makeDue(database);
      relay.notify();
      relay.wake(net);
      await relay.stop();
      assert.equal(network.requests.length, 3);
    });

    test(`E3: what a call takes over is not poisoned (${target.name})`, async () => {
      const [call] = await insertRows(database, 1, { expectsAnswer: true });
      const [send] = await insertRows(database, 1);
      network.answer = () => ({ kind: 'refused', error: 'HTTP 400' });
      const { runner, loopback, relay } = unstarted();
      loopback.takesOver = true;
      await relay.start();
      await runner.signal.until(async () => {
        const rows = await storedRows(database);
        return rows.length === 1 && rows[0]?.state === 'poisoned';
      });
      assert.deepEqual(
        loopback.givenUp.map(({ delivery, code }) => [delivery.id, code]),
        [[call?.id, 'SUTRA.OUTBOX.REFUSED']],
      );
      assert.deepEqual(
        (await storedRows(database)).map(({ id, state }) => [id, state]),
        [[send?.id, 'poisoned']],
      );
    });

    test(`what the receiver refuses is poisoned at once (${target.name})`, async () => {
      await insertRows(database, 1);
      network.answer = () => ({ kind: 'refused', error: 'HTTP 410' });
      const { runner } = await started();
      await runner.signal.until(async () => (await incidents(database)).length === 1);
      const [incident] = await incidents(database);
      assert.deepEqual([incident?.code, incident?.message], ['SUTRA.OUTBOX.REFUSED', 'HTTP 410']);
      assert.equal(network.requests.length, 1);
    });

    for (const [retryAfterMs, expectedMs] of [
      [100_000, 100_000],
      [5, 60_000],
      [10 ** 12, 300_000],
    ] as const) {
      test(`a wish to wait ${String(retryAfterMs)} ms waits ${String(expectedMs)} ms (${target.name})`, async () => {
        await insertRows(database, 1);
        network.answer = () => ({ kind: 'retry', error: 'HTTP 429', retryAfterMs: retryAfterMs });
        const { runner, relay } = await started({ settings: retrySettings(null, 300_000) });
        await runner.signal.until(() => runner.count('reschedule_deliveries') === 1);
        await relay.stop();
        const dueInMs = (await storedRows(database))[0]?.due_in_ms ?? 0;
        assert.ok(dueInMs > expectedMs - 10_000 && dueInMs <= expectedMs, String(dueInMs));
      });
    }

    test(`a sink that throws has not delivered, and its message is not kept (${target.name})`, async () => {
      await insertRows(database, 1);
      network.answer = () => {
        throw new TypeError('token=s3cret');
      };
      const { runner, relay } = await started();
      await runner.signal.until(() => runner.count('reschedule_deliveries') === 1);
      await relay.stop();
      assert.equal((await storedRows(database))[0]?.last_error, 'the transport failed: TypeError');
    });

    test(`N1: a request that is not answered in time is ended and put off (${target.name})`, async () => {
      await insertRows(database, 1);
      network.answer = (_delivery, signal) => hang(signal);
      const { runner, relay } = await started({ requestLimits: { requestTimeoutMs: 30 } });
      await runner.signal.until(() => runner.count('reschedule_deliveries') === 1);
      await relay.stop();
      assert.equal((await storedRows(database))[0]?.last_error, 'no answer in time');
    });

    test(`N1: a sink that does not heed its signal is given up on (${target.name})`, async () => {
      await insertRows(database, 1);
      network.answer = () => new Promise(() => {});
      const { runner, relay } = await started({ requestLimits: { requestTimeoutMs: 10 } });
      await runner.signal.until(() => runner.count('reschedule_deliveries') === 1);
      await relay.stop();
      assert.equal((await storedRows(database))[0]?.last_error, 'the request was abandoned');
    });

    test(`N2: a channel that hangs holds up no other channel (${target.name})`, async () => {
      const limits = { maxRequestsPerChannel: 4, claimSize: 3 };
      await insertRows(database, 40, { channel: 'hangs' });
      await insertRows(database, 30, { channel: 'answers' });
      let hangingCount = 0;
      let mostHanging = 0;
      network.answer = async (delivery, signal) => {
        if (delivery.channel !== 'hangs') return { kind: 'delivered' };
        hangingCount += 1;
        mostHanging = Math.max(mostHanging, hangingCount);
        const result = await hang(signal);
        hangingCount -= 1;
        return result;
      };
      const { runner, relay } = await started({ requestLimits: { ...limits, drainMs: 0 } });
      await runner.signal.until(async () => (await storedRows(database)).length === 40);
      assert.equal(mostHanging, 4);
      assert.ok(network.mostActive <= 8, String(network.mostActive));
      await relay.stop();
      assert.equal(network.active, 0);
    });

    test(`P2, P3: beside any number of hanging channels, one that answers reaches its limit (${target.name})`, async () => {
      for (let index = 0; index < 40; index += 1)
        await insertRows(database, 20, { channel: `hangs-${index}` });
      await insertRows(database, 1, { channel: 'answers', elementId: 'quick' });
      await insertRows(database, 20, { channel: 'answers' });
      network.answer = ({ elementId }, signal) =>
        elementId === 'quick' ? { kind: 'delivered' } : hang(signal);
      await started({ requestLimits: { maxSharedRequests: 64, drainMs: 0 } });
      await network.signal.until(
        () => network.requests.filter(({ channel }) => channel === 'answers').length === 17,
      );
      assert.equal(new Set(network.requests.map(({ channel }) => channel)).size, 41);
      assert.ok(network.mostActive <= 41 + 64, String(network.mostActive));
    });

    test(`P2: large bodies wait for memory, and small ones pass them (${target.name})`, async () => {
      const body = Buffer.alloc(100_000);
      for (let index = 0; index < 10; index += 1)
        await insertRows(database, 1, { channel: `large-${index}`, body });
      await insertRows(database, 1, { channel: 'small' });
      let finish;
      const finished = new Promise((resolve) => (finish = resolve));
      network.answer = () => finished;
      const { runner } = await started({ requestLimits: { maxBytes: 400_000, claimSize: 2 } });
      await network.signal.until(() => network.requests.some(({ channel }) => channel === 'small'));
      assert.equal(network.requests.length, 4 + 1);
      finish({ kind: 'delivered' });
      await runner.signal.until(isEmpty);
    });

    test(`P1: rows that come one by one fill the channel's limit (${target.name})`, async () => {
      network.answer = (_delivery, signal) => hang(signal);
      const { relay } = await started({ requestLimits: { drainMs: 0 } });
      for (let count = 1; count <= 20; count += 1) {
        await insertRows(database, 1);
        relay.wake(net);
        await network.signal.until(() => network.active >= Math.min(count, 16));
      }
      await relay.stop();
      assert.equal(network.mostActive, 16);
    });

    test(`N3: however many rows are due, no more are claimed than can be sent (${target.name})`, async () => {
      await insertRows(database, 50);
      network.answer = (_delivery, signal) => hang(signal);
      const { runner, relay } = await started({
        requestLimits: { maxRequestsPerChannel: 6, claimSize: 4, drainMs: 0 },
      });
      await network.signal.until(() => network.active >= 3);
      relay.wake(net);
      await runner.signal.until(() => runner.count('claim_deliveries') >= 2);
      const claimed = (await storedRows(database)).filter((row) => row.attempts > 0);
      assert.ok(claimed.length <= 6, String(claimed.length));
      network.answer = () => ({ kind: 'delivered' });
      await relay.stop();
    });

    test(`an answer re-enters under the delivery's key and takes the row along (${target.name})`, async () => {
      const [row] = await insertRows(database, 1, { expectsAnswer: true });
      const answer = { contentType: 'text/plain', headers: { 'x-a': 'b' }, body: Buffer.from('yes') };
      network.answer = () => ({ kind: 'answered', ...answer });
      const { runner, loopback, relay } = unstarted();
      let busyCount = 3;
      loopback.decide = () => (busyCount-- > 0 ? 'busy' : 'take');
      await relay.start();
      await loopback.signal.until(isEmpty);
      assert.equal(loopback.taken.length, 4);
      const [taken] = loopback.taken;
      assert.equal(taken?.delivery.idempotencyKey, row?.idempotencyKey);
      assert.deepEqual(taken?.answer?.body, answer.body);
      assert.equal(taken?.answer?.contentType, 'text/plain');
      assert.equal(network.requests.length, 1);
      assert.equal(runner.count('delete_outbox_rows'), 0);
    });

    test(`an answer that nobody waits for is dropped with its row (${target.name})`, async () => {
      await insertRows(database, 1, { expectsAnswer: false });
      network.answer = () => ({ kind: 'answered', contentType: null, headers: {}, body: Buffer.from('ok') });
      const { runner, loopback } = await started();
      await runner.signal.until(isEmpty);
      assert.equal(loopback.taken.length, 0);
    });

    test(`a refused answer poisons with the engine's code, a retryable one is put off (${target.name})`, async () => {
      await insertRows(database, 1, { expectsAnswer: true, channel: 'never' });
      await insertRows(database, 1, { expectsAnswer: true, channel: 'later' });
      network.answer = () => ({ kind: 'answered', contentType: null, headers: {}, body: Buffer.from('?') });
      const { runner, loopback, relay } = unstarted();
      loopback.decide = (delivery) => {
        const attributes = delivery.channel === 'later' ? { retryable: true } : {};
        throw new EngineError('SUTRA.INBOUND.VALIDATION_FAILED', 'amount is missing', { attributes });
      };
      await relay.start();
      await runner.signal.until(
        () => runner.count('reschedule_deliveries') === 1 && runner.count('poison_deliveries') === 1,
      );
      await relay.stop();
      const raised = await incidents(database);
      assert.deepEqual(
        raised.map(({ code, message }) => [code, message]),
        [['SUTRA.INBOUND.VALIDATION_FAILED', 'amount is missing']],
      );
      const states = (await storedRows(database)).map((row) => row.state);
      assert.deepEqual(states.sort(), ['open', 'poisoned']);
    });

    test(`a crash between request and delete repeats the request under the same key (${target.name})`, async () => {
      const [row] = await insertRows(database, 1);
      const first = unstarted({ requestLimits: { drainMs: 0 } });
      first.runner.failing.add('delete_outbox_rows');
      await first.relay.start();
      await first.runner.signal.until(() => first.runner.count('delete_outbox_rows') > 0);
      await first.relay.stop();
      const [stored] = await storedRows(database);
      assert.ok(stored !== undefined && stored.attempts === 1 && stored.due_in_ms > 30_000);
      const second = await started();
      assert.equal(network.requests.length, 1);
      await makeDue(database);
      second.relay.notify();
      await second.runner.signal.until(isEmpty);
      assert.deepEqual(
        network.requests.map((delivery) => [delivery.attempt, delivery.idempotencyKey]),
        [
          [1, row?.idempotencyKey],
          [2, row?.idempotencyKey],
        ],
      );
    });

    test(`Y1: a result outlives a short outage without a second request (${target.name})`, async () => {
      await insertRows(database, 3);
      const { runner, relay } = unstarted();
      runner.failing.add('delete_outbox_rows');
      await relay.start();
      await runner.signal.until(() => runner.count('delete_outbox_rows') >= 6);
      runner.failing.clear();
      await runner.signal.until(isEmpty);
      assert.equal(network.requests.length, 3);
    });

    test(`Y1: a result that cannot be settled in time is dropped, and the row is sent again (${target.name})`, async () => {
      await insertRows(database, 1);
      const { runner, relay } = unstarted({ requestLimits: { requestTimeoutMs: 50, visibilityMs: 250 } });
      runner.failing.add('delete_outbox_rows');
      await relay.start();
      await network.signal.until(() => network.requests.length === 1);
      const lookAgain = setInterval(() => relay.notify(), 20);
      await network.signal.until(() => network.requests.length === 2);
      runner.failing.clear();
      await runner.signal.until(isEmpty);
      clearInterval(lookAgain);
      assert.equal(network.requests[1]?.attempt, 2);
    });

    test(`Y2: under an outage grace, a result outlives the visibility of its row (${target.name})`, async () => {
      await insertRows(database, 1);
      const { runner, relay } = unstarted({ requestLimits: { requestTimeoutMs: 1_000, visibilityMs: 0 } });
      runner.outageGraceMs = 30_000;
      network.answer = () => {
        runner.isAway = true;
        return { kind: 'delivered' };
      };
      await relay.start();
      await runner.signal.until(() => runner.count('delete_outbox_rows') >= 3);
      // The grace would keep the row from this claim.
      runner.failing.add('claim_deliveries');
      runner.isAway = false;
      await runner.signal.until(isEmpty);
      assert.equal(network.requests.length, 1);
    });

    const lateFailures = [
      { kind: 'refused', error: 'the peer answered 422' },
      { kind: 'answered', status: 402, contentType: null, headers: {}, body: Buffer.alloc(0) },
    ];
    for (const late of lateFailures) {
      for (const isOvertaken of [true, false]) {
        test(`Y3: a late ${late.kind} failure ${isOvertaken ? 'yields to a later attempt' : 'reaches its call'} (${target.name})`, async () => {
          await insertRows(database, 1, { expectsAnswer: true });
          const warnings = [];
          const { runner, relay, loopback } = unstarted({
            requestLimits: { requestTimeoutMs: 1_000, visibilityMs: 0 },
            log: { ...silentLog, warn: (event) => warnings.push(event) },
          });
          runner.outageGraceMs = 30_000;
          loopback.takesOver = true;
          network.answer = async () => {
            runner.failing.add('claim_deliveries');
            if (isOvertaken) await claimDeliveries(database, 'net', 1, 60_000);
            return late;
          };
          await relay.start();
          await runner.signal.until(async () => warnings.includes('outbox.result-dropped') || isEmpty());
          assert.equal(loopback.givenUp.length + loopback.taken.length, isOvertaken ? 0 : 1);
          assert.equal(await isEmpty(), !isOvertaken);
        });
      }
    }

    test(`Y3: a late failure yields to the attempt that has its number after a requeue (${target.name})`, async () => {
      await insertRows(database, 1);
      const warnings = [];
      const { runner, relay } = unstarted({
        requestLimits: { requestTimeoutMs: 10_000, visibilityMs: 0 },
        log: { ...silentLog, warn: (event) => warnings.push(event) },
      });
      network.answer = async ({ id }) => {
        runner.failing.add('claim_deliveries');
        await claimDeliveries(database, 'net', 1, 60_000);
        await poisonDeliveries(database, [{ id, attempt: 2, error: 'lost', code: 'LOST', incidentId: id }]);
        await requeueDelivery(database, id);
        await claimDeliveries(database, 'net', 1, 60_000);
        return { kind: 'retry', error: 'the peer answered 503', retryAfterMs: null };
      };
      await relay.start();
      await runner.signal.until(
        () => warnings.includes('outbox.result-dropped') || runner.count('reschedule_deliveries') > 0,
      );
      assert.equal(runner.count('reschedule_deliveries'), 0);
    });

    test(`N4: stop lets requests finish, then ends those that hang, and leaves nothing (${target.name})`, async () => {
      await insertRows(database, 2, { channel: 'finishes' });
      await insertRows(database, 2, { channel: 'hangs' });
      let finish: () => void = () => {};
      const finished = new Promise<void>((resolve) => {
        finish = resolve;
      });
      network.answer = async (delivery, signal) => {
        if (delivery.channel === 'hangs') return hang(signal);
        await finished;
        return { kind: 'delivered' };
      };
      const { runner, relay } = await started({ requestLimits: { drainMs: 200 } });
      await network.signal.until(() => network.active === 4);
      const stopped = relay.stop();
      finish();
      await stopped;
      assert.equal(network.active, 0);
      const left = await storedRows(database);
      assert.equal(left.length, 2);
      assert.ok(left.every((row) => row.last_error === 'no answer in time' && row.due_in_ms > 50_000));
      const statements = runner.names.length;
      relay.wake(net);
      assert.equal(runner.names.length, statements);
    });
  });
}
