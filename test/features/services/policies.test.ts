/** Reading and setting the policy of a service, and what tasks are parked with. */
import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { compilePackage } from '../../../definitions/package/package.ts';
import { anyDatabase } from '../../support/database.ts';
import { principalWith, startSecured } from '../../support/principals.ts';
import { servicePackage, stage } from './stage.ts';

const CUSTOM = {
  preset: 'CUSTOM',
  maxAttempts: 6,
  initialDelay: 'PT10S',
  multiplier: 2,
  maxDelay: 'PT10M',
  jitterPercent: 0,
};

for (const target of anyDatabase()) {
  describe(`policies of services on ${target.name}`, { timeout: 120_000 }, () => {
    let database, engine;
    before(async () => {
      database = await target.open();
      engine = await startSecured({ database });
    });
    after(async () => {
      await engine.stop();
      await database.close();
    });

    const gated = (name) => ({ [name]: { 'max-concurrent': 99 } });
    const delayMs = async (it, task) => {
      await it.fail(task);
      return Date.parse((await it.task(task)).visibleAt) - Date.now();
    };

    test('a rate for each second is set, and is removed if it is null or left out', async () => {
      const it = await stage(engine, 'rate', { rated: null }, { rated: { 'per-second': 10 } });
      for (const [index, rate] of [undefined, 5, 6, null].entries()) {
        const answer = await it.put('rated', {
          expectedVersion: index + 1,
          maxConcurrent: 8,
          rateLimitPerSecond: rate,
        });
        assert.deepEqual([answer.rateLimitPerSecond, answer.warnings], [rate ?? undefined, undefined]);
      }
    });

    test('a policy is replaced as a whole, by the version that was read', async () => {
      const it = await stage(engine, 'version', { mail: null }, gated('mail'));
      const path = '/admin/services/mail/policy';
      const rules = {
        defaultTimeout: 'PT30S',
        maxConcurrent: 4,
        rateLimitPerMinute: null,
        circuit: { failures: 5, openFor: 'PT1M' },
      };
      const { preset, ...retryPolicy } = CUSTOM;
      const expected = {
        tenant: 'test',
        module: 'version',
        name: 'mail',
        policyVersion: 2,
        policyPreset: preset,
        retryPolicy,
        ...rules,
      };
      assert.deepEqual(await it.put('mail', { expectedVersion: 1, ...CUSTOM, ...rules }), expected);
      assert.deepEqual((await engine.get(path)).body, expected);
      const racing = await Promise.all(
        [1, 2].map(() => engine.call('PUT', path, { expectedVersion: 2, preset: 'RELAXED' })),
      );
      assert.deepEqual(racing.map(({ status }) => status).sort(), [200, 409]);
      const {
        policyVersion,
        policyPreset,
        retryPolicy: custom,
        maxConcurrent,
      } = (await engine.get(path)).body;
      assert.deepEqual([policyVersion, policyPreset, custom, maxConcurrent], [3, 'RELAXED', null, null]);
    });

    test('a wrong policy is refused with its field, and nothing is changed', async () => {
      const it = await stage(engine, 'wrong', { wrong: null });
      for (const [field, policy] of [
        ['expectedVersion', { expectedVersion: undefined }],
        ['maxConcurrency', { maxConcurrency: 1 }],
        ['maxConcurrent', { maxConcurrent: 0 }],
        ['maxConcurrent', { maxConcurrent: 10_001 }],
        ['rateLimitPerMinute', { rateLimitPerMinute: 1.5 }],
        ['defaultTimeout', { defaultTimeout: '30s' }],
        ['circuit.openFor', { circuit: { failures: 1 } }],
        ['preset', { preset: 'standard' }],
        ['multiplier', { preset: 'STANDARD', multiplier: 2 }],
        ['jitterPercent', { ...CUSTOM, jitterPercent: undefined }],
        ['maxAttempts', { ...CUSTOM, maxAttempts: 0 }],
        ['preset', { ...CUSTOM, maxAttempts: 1_001 }],
        ['multiplier', { ...CUSTOM, multiplier: 0.5 }],
        ['maxDelay', { ...CUSTOM, maxDelay: 'PT1S' }],
      ]) {
        const { status, body } = await engine.call('PUT', '/admin/services/wrong/policy', {
          expectedVersion: 0,
          ...policy,
        });
        assert.deepEqual([status, body.attributes.field], [400, field], body.detail);
      }
      assert.equal((await it.service('wrong')).policy, null);
    });

    test('a task keeps the backoff and timeout that its service had when it was parked', async () => {
      const it = await stage(engine, 'snapshot', { snapshot: null });
      await it.put('snapshot', { expectedVersion: 0, ...CUSTOM, defaultTimeout: 'PT7S' });
      await it.park(1);
      await it.put('snapshot', { expectedVersion: 1, preset: 'RELAXED' });
      await it.park(1);
      const [earlier, later] = await it.poll({ lockDuration: 'PT10M' });
      assert.deepEqual([earlier.retries, later.retries], [6, 3]);
      assert.ok(Date.parse(earlier.lockExpiresAt) <= Date.now() + 7_000);
      assert.ok(Date.parse(later.lockExpiresAt) > Date.now() + 60_000);
      const [first, second] = [await delayMs(it, earlier), await delayMs(it, later)];
      assert.ok(first > 5_000 && first <= 10_000 && second > 90_000, `${first} and ${second}`);
    });

    test("a channel's own retries, backoff and delay go before its service's", async () => {
      const channels = {
        'own@1': { backoff: 'standard' },
        'own@2': { retries: 2 },
        'own@3': { 'retry-timeout': 'PT1H', retries: 4 },
        'own@4': null,
      };
      const it = await stage(engine, 'own', channels, { own: { backoff: 'aggressive' } });
      for (const channel of Object.keys(channels)) await it.park(1, channel);
      const tasks = await it.poll();
      assert.deepEqual(
        tasks.map(({ retries }) => retries),
        [5, 2, 4, 8],
      );
      const delays = await Promise.all(tasks.map((task) => delayMs(it, task)));
      assert.deepEqual(
        delays.map((ms) => (ms < 6_001 ? 5 : ms < 36_001 ? 30 : Math.round(ms / 60_000) * 60)),
        [30, 5, 3_600, 5],
      );
    });

    const deployOf =
      (name) =>
      async (policy, version, query = '') => {
        const files = Object.entries(
          servicePackage(name, { [name]: null }, policy && { [name]: policy }, version),
        ).map(([path, text]) => ({ path, text }));
        const { warnings } = (await engine.post(`/admin/deployments${query}`, { files })).body;
        return warnings
          .filter(({ code }) => code === 'SUTRA.SERVICE.POLICY_KEPT')
          .map(({ message }) => message);
      };
    const limitsOf = async (name) => {
      const { maxConcurrent, rateLimitPerMinute } = (await engine.get('/sutra/services')).body.services.find(
        (service) => service.name === name,
      ).policy;
      return [maxConcurrent, rateLimitPerMinute];
    };
    async function operatorSets(name, policy) {
      const path = `/admin/services/${name}/policy`;
      const { policyVersion: expectedVersion } = (await engine.get(path)).body;
      assert.equal((await engine.call('PUT', path, { expectedVersion, ...policy })).status, 200);
    }

    test('a later deployment lowers, adds and removes limits, and keeps the pause', async () => {
      const it = await stage(engine, 'again', { again: null }, gated('again'));
      const deploy = deployOf('again');
      await it.pause('again');
      assert.deepEqual(await deploy({ 'max-concurrent': 1, 'per-minute': 50 }, '2.0.0'), []);
      assert.deepEqual([(await it.service('again')).status, await limitsOf('again')], ['paused', [1, 50]]);
      assert.deepEqual(await deploy(undefined, '3.0.0'), []);
      assert.deepEqual(await limitsOf('again'), [null, null]);
    });

    test("a deployment keeps only an operator's value, and says so until the two agree", async () => {
      const deploy = deployOf('kept');
      await deploy({ 'max-concurrent': 10, 'per-minute': 100 }, '1.0.0');
      await operatorSets('kept', { maxConcurrent: 3, rateLimitPerMinute: 100 });
      const lower = { 'max-concurrent': 2, 'per-minute': 50 };
      for (const query of ['?dryRun=true', '', ''])
        assert.match(
          (await deploy(lower, '2.0.0', query))[0],
          /keeps the max-concurrent \(3\) that an operator/,
        );
      assert.deepEqual(await limitsOf('kept'), [3, 50]);
      assert.deepEqual(await deploy({ 'max-concurrent': 3 }, '3.0.0'), []);
      assert.deepEqual(await deploy({ 'max-concurrent': 1 }, '4.0.0'), []);
      assert.deepEqual(await limitsOf('kept'), [1, null]);
    });

    test("a row from before the upgrade tells the first package's values from an operator's", async () => {
      const first = { 'max-concurrent': 10, 'per-minute': 100 };
      const lower = { 'max-concurrent': 2, 'per-minute': 50 };
      for (const [name, version, stored, expected] of [
        ['untouched', 1, 10, [2, 50]],
        ['overridden', 2, 7, [7, 50]],
      ]) {
        const deploy = deployOf(name);
        await deploy(first, '1.0.0');
        await deploy(lower, '2.0.0');
        const text = `UPDATE service SET package_policy = NULL, policy_version = ${version}, revision = revision + 1,
          policy = policy || '{"maxConcurrent": ${stored}, "perMinute": 100}' WHERE name = '${name}'`;
        await engine.engine.database.run({ name: '', text }, []);
        assert.equal((await deploy(lower, '2.0.0')).length, version - 1);
        assert.deepEqual(await limitsOf(name), expected);
      }
    });

    test("a name is looked up in the caller's scope", async () => {
      for (const module of ['north', 'south']) await stage(engine, module, { both: null }, gated('both'));
      const pause = async (caller, query = '') => {
        const { body } = await caller.post(`/admin/services/both/pause${query}`, {});
        return body.code ?? body.module;
      };
      const north = await principalWith(engine, [{ role: 'operator', tenant: 'test', module: 'north' }]);
      const stranger = await principalWith(engine, [{ role: 'operator', tenant: 'other' }]);
      assert.equal(await pause(engine), 'SUTRA.SERVICE.AMBIGUOUS');
      assert.equal(await pause(north, '?module=south'), 'SUTRA.SERVICE.NOT_FOUND');
      assert.equal(await pause(stranger), 'SUTRA.SERVICE.NOT_FOUND');
      assert.equal(await pause(north), 'north');
      assert.deepEqual(
        (await north.get('/sutra/services')).body.services.map(({ module }) => module),
        ['north'],
      );
      assert.deepEqual((await stranger.get('/sutra/services')).body.services, []);
    });
  });
}

for (const [message, task, services] of [
  [/no pull channel .* "mial"; did you mean "mail"/, null, { mial: {} }],
  [/max-concurrent .* 1 to 10000/, null, { mail: { 'max-concurrent': 0 } }],
  [/per-minut/, null, { mail: { 'per-minut': 1 } }],
  [/open-for/, null, { mail: { circuit: { failures: 1 } } }],
  [
    /open-for of circuit is P2D; the limit is P1D/,
    null,
    { mail: { circuit: { failures: 1, 'open-for': 'P2D' } } },
  ],
  [/service of task/, { service: 'two words' }, {}],
  [/fairness-key of channel "mail"/, { 'fairness-key': 'custmer' }, {}],
]) {
  test(`a package is refused with ${message.source}`, () => {
    const files = Object.entries(servicePackage('m', { mail: task }, services)).map(([path, text]) => ({
      path,
      content: Buffer.from(text),
    }));
    const { model, findings } = compilePackage(files);
    assert.equal(model, null);
    assert.match(findings.find(({ severity }) => severity === 'error').message, message);
  });
}
