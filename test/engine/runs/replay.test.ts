import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { testDatabases } from '../../support/database.ts';
import { TestEngine } from '../../support/engine.ts';
import { eventually } from '../../support/eventually.ts';
import { exhaust, fail, NOW, publish, refusalOf, RISK, succeed, TestRun } from './run-calls.ts';

const requiring = (...required: string[]) => ({ type: 'object', required });
const upgrade = (from: string, to: string) => ({
  ...RISK,
  expectedHandlerVersion: from,
  targetContractVersion: to,
  acknowledgeVersionChange: true,
});

const shop = (module: string, version: string, task = 'effect: idempotent') => ({
  'package.yaml': `labels: { tenant: default, module: ${module}, version: "${version}" }`,
  'channels.yaml': `channels:
  - { name: ${module}@${version}, transport: pull, codec: 'urn:result', task: { ${task} } }
  - { name: hook, transport: local }`,
  'schemas/result/default.json': JSON.stringify(requiring(`v${version}`)),
  [`flows/${module}.yaml`]: `variables: { card: { sensitive: true } }\nsteps: [{ call: ${module}@${version}, id: pay, input: { card: =card }, output: answer }]`,
});

for (const target of testDatabases()) {
  describe(`contracts and replays on ${target.name}`, () => {
    let engine: TestEngine;
    const replay = (id: string, fields?: object) => engine.post(`/admin/external-tasks/${id}/replay`, fields);
    const preview = async (id: string) => (await engine.get(`/admin/external-tasks/${id}/replay`)).body;
    const start = async (process: string) =>
      (await engine.post(`/sutra/processes/${process}/start`, { variables: { card: '4111-1111' } })).body
        .instanceId;
    before(async () => {
      engine = await TestEngine.start({
        database: await target.open(),
        env: { SUTRA_DEPLOYMENTS_POLL_INTERVAL: 'PT0.1S' },
      });
    });
    after(() => engine.stop());

    it('publishes a contract once, and checks input and output by it', async () => {
      const schemas = { inputSchema: requiring('amount'), outputSchema: requiring('receipt') };
      const run = await TestRun.create(engine);
      const early = await run.add('charge@1', { input: 'before the contract' });
      assert.equal((await publish(engine, 'charge@1', schemas)).status, 201);
      assert.equal(
        (
          await publish(engine, 'charge@1', {
            ...schemas,
            inputSchema: { required: ['amount'], type: 'object' },
          })
        ).status,
        200,
      );
      assert.equal(
        refusalOf(await publish(engine, 'charge@1', { ...schemas, timeout: 'PT1M' })),
        '409 SUTRA.CONTRACT.CONFLICT',
      );
      const [listed] = (await engine.get('/sutra/contracts?module=default')).body.contracts;
      assert.deepEqual(
        [listed.channel, listed.source, listed.inputSchema],
        ['charge@1', 'published', schemas.inputSchema],
      );
      assert.deepEqual((await engine.get('/sutra/deployments')).body.deployments, []);

      assert.equal((await succeed(engine, 'charge@1', 'anything')).id, early);
      assert.equal(refusalOf(await run.enqueue('charge@1')), '422 SUTRA.RUN.INPUT_INVALID');
      await run.add('charge@1', { input: { amount: 5 } });
      await succeed(engine, 'charge@1', { wrong: true });
      assert.equal(await run.statuses(), 'FAILED SUCCEEDED EXHAUSTED');
    });

    it("names every difference of an upgrade, also from the step's own timeout, and shows the new values", async () => {
      const tasks = [
        '',
        'lock-duration: PT7S, retry-timeout: PT9S, sticky: PT1S, service: other',
        'effect: idempotent, lost-lock: spends, bad-result: refuse, timeout: PT5S',
      ];
      await engine.deploy({
        'package.yaml': "labels: { tenant: default, module: differ, version: '1' }",
        'channels.yaml': `channels:\n${tasks.map((task, index) => `  - { name: d@${index}, transport: pull, task: { ${task} } }`).join('\n')}`,
        'flows/differ.yaml': 'steps: [{ call: d@0 }]',
      });
      const id = await (await TestRun.create(engine, { module: 'differ' })).add('d@0', { timeout: 'PT5S' });
      await exhaust(engine, 'd@0');
      const { timeout, upgrades } = await preview(id);
      assert.deepEqual([timeout, ...upgrades.map((each) => each.timeout)], ['PT5S', null, 'PT5S']);
      assert.deepEqual(
        upgrades.map(({ changes }) => changes.toSorted()),
        [
          ['lock duration', 'retry delay', 'retry policy', 'service', 'sticky', 'timeout'],
          ['bad-result', 'effect'],
        ],
      );
    });

    it("records in each step the version of its service's policy", async () => {
      const run = await TestRun.create(engine);
      const first = await run.add('versioned@1', { input: 1 });
      const policy = { expectedVersion: 0, preset: 'RELAXED' };
      const { body } = await engine.call('PUT', '/admin/services/versioned/policy', policy);
      assert.equal(body.policyVersion, 1, JSON.stringify(body));
      const second = await run.add('versioned@1', { input: 2 });
      await succeed(engine, 'versioned@1');
      assert.deepEqual(
        [(await run.read(first)).policyVersion, (await run.read(second)).policyVersion],
        [0, 1],
      );
    });

    it('refuses a contract that cannot be used', async () => {
      const policy = {
        maxAttempts: 6,
        initialDelay: 'PT10S',
        multiplier: 2,
        maxDelay: 'PT10M',
        jitterPercent: 20,
      };
      const custom = (change: object) => ({ retryPreset: 'CUSTOM', retryPolicy: { ...policy, ...change } });
      for (const [fields, refusal] of [
        [{ channel: 'unversioned' }, '400 SUTRA.HTTP.FIELD_INVALID'],
        [{ retryPreset: 'CUSTOM' }, '400 SUTRA.HTTP.FIELD_INVALID'],
        [{ retryPolicy: policy }, '400 SUTRA.HTTP.FIELD_INVALID'],
        [custom({ multiplier: undefined }), '400 SUTRA.HTTP.FIELD_INVALID'],
        [custom({ maxDelay: 'PT1S' }), '422 SUTRA.CONTRACT.INVALID'],
        [{ inputSchema: { type: 'thing' } }, '422 SUTRA.CONTRACT.INVALID'],
      ] as const) {
        assert.equal(refusalOf(await publish(engine, 'broken@1', fields)), refusal, JSON.stringify(fields));
      }
      assert.deepEqual((await publish(engine, 'broken@1', custom({}))).body.retryPolicy, policy);
    });

    it("takes a step's attempts and timeout before those of its contract", async () => {
      await publish(engine, 'quick@1', { retryPreset: 'AGGRESSIVE', timeout: 'PT1M' });
      const run = await TestRun.create(engine);
      await run.add('quick@1');
      await run.add('quick@1', { input: 2, maxAttempts: 2, timeout: 'PT5S' });
      assert.deepEqual(
        (await run.read()).steps.map(({ maxAttempts, policy }) => [
          maxAttempts,
          policy.timeout,
          policy.retryPolicy.initialDelay,
        ]),
        [
          [8, 'PT1M', 'PT5S'],
          [2, 'PT5S', 'PT5S'],
        ],
      );
    });

    it("gives steps and replays their service's policy and pause", async () => {
      assert.equal((await publish(engine, 'transfer@1', { service: 'bank' })).body.service, 'bank');
      const policy = { expectedVersion: 0, preset: 'AGGRESSIVE', defaultTimeout: 'PT1M' };
      assert.equal((await engine.call('PUT', '/admin/services/bank/policy', policy)).status, 200);
      const run = await TestRun.create(engine);
      const first = await run.add('transfer@1');
      const step = await run.read(first);
      assert.deepEqual([step.maxAttempts, step.policy.timeout], [8, 'PT1M']);
      await exhaust(engine, 'transfer@1');

      await engine.post('/admin/services/bank/pause', {});
      assert.equal((await replay(first, RISK)).status, 200);
      await run.add('transfer@1', { input: 2 });
      assert.deepEqual(await engine.fetchTasks('transfer@1', NOW), []);
      await engine.post('/admin/services/bank/resume', {});
      await succeed(engine, 'transfer@1');
      await succeed(engine, 'transfer@1');
      assert.equal(await run.statuses(), 'RUNNING SUCCEEDED SUCCEEDED');
    });

    it("orders steps by their channel's priority and fairness key", async () => {
      await engine.deploy({
        'package.yaml': 'labels: { tenant: default, module: mail, version: "1" }',
        'channels.yaml':
          'channels: [{ name: mail, transport: pull, task: { priority: payload.rank, fairness-key: payload.to } }]',
        'flows/mail.yaml': `steps: [{ call: mail, id: send, input: { rank: 0, to: '="nobody"' } }]`,
      });
      const run = await TestRun.create(engine, { module: 'mail' });
      for (const input of [{ rank: 0 }, { to: 'a' }])
        assert.equal(refusalOf(await run.enqueue('mail', { input })), '422 SUTRA.RUN.INPUT_INVALID');
      for (const [n, to] of ['a', 'a', 'a', 'b'].entries())
        await run.add('mail', { input: { n, to, rank: 0 } });
      await run.add('mail', { input: { to: 'urgent', rank: 1 } });
      await run.add('mail', { input: { to: 'wished', rank: 0 }, priority: 2 });
      const order: string[] = [];
      while (order.length < 4) order.push((await succeed(engine, 'mail')).body.to);
      assert.deepEqual([...order.slice(0, 2), ...order.slice(2).sort()], ['wished', 'urgent', 'a', 'b']);
    });

    it('tests a contract with one attempt', async () => {
      await publish(engine, 'probe@1', { retryPreset: 'AGGRESSIVE', inputSchema: requiring('n') });
      const test = (channel: string, input: object) =>
        engine.post(`/admin/contracts/${channel}/test`, { input });
      assert.equal(refusalOf(await test('probe@1', {})), '422 SUTRA.RUN.INPUT_INVALID');
      assert.equal(refusalOf(await test('probe@2', {})), '404 SUTRA.CONTRACT.NOT_FOUND');
      const { runId } = (await test('probe@1', { n: 1 })).body;
      await fail(engine, await engine.fetchTask('probe@1'));
      assert.equal(await new TestRun(engine, runId).statuses(), 'FAILED EXHAUSTED');
      assert.equal((await engine.get('/sutra/runs?name=contract-test')).body.runs.length, 1);
    });

    it('replays only a terminal step, only with the acknowledgement, and keeps its earlier attempts', async () => {
      const retryPolicy = {
        maxAttempts: 1,
        initialDelay: 'PT10S',
        multiplier: 2,
        maxDelay: 'PT10M',
        jitterPercent: 0,
      };
      await publish(engine, 'again@1', { retryPreset: 'CUSTOM', retryPolicy });
      const run = await TestRun.create(engine);
      const id = await run.add('again@1', { input: { n: 1 } });
      assert.equal((await preview(id)).isReplayable, false);
      assert.equal(refusalOf(await replay(id, RISK)), '409 SUTRA.EXTERNAL_TASK.NOT_TERMINAL');
      const first = await exhaust(engine, 'again@1', 'first');
      for (const fields of [undefined, { acknowledgeDuplicateRisk: false }])
        assert.equal(refusalOf(await replay(id, fields)), '400 SUTRA.REPLAY.NOT_ACKNOWLEDGED');

      const answers = await Promise.all([1, 2].map(() => replay(id, { ...RISK, maxAttempts: 2 })));
      assert.deepEqual(new Set(answers.map(({ status }) => status)), new Set([200, 409]));
      const second = await engine.fetchTask('again@1');
      assert.deepEqual(
        [second.id, second.attempts, second.idempotencyKey, second.body],
        [id, 2, first.idempotencyKey, { n: 1 }],
      );
      await fail(engine, second, { errorMessage: 'second' });
      const { maxAttempts, executions, dueAt } = await run.read(id);
      assert.deepEqual([maxAttempts, executions.map(({ error }) => error)], [3, ['first', 'second']]);
      assert.equal(Math.round((Date.parse(dueAt) - Date.parse(executions[1].endedAt)) / 1000), 20);
    });

    it('upgrades a step to a version that its input fits, and to no other', async () => {
      await publish(engine, 'send@1');
      await publish(engine, 'send@2', {
        inputSchema: requiring('to'),
        outputSchema: requiring('id'),
        timeout: 'PT1M',
        retryPreset: 'RELAXED',
      });
      await publish(engine, 'send@3', { inputSchema: requiring('recipient') });
      await publish(engine, 'send@4', { replaySafety: 'FORBIDDEN' });
      await publish(engine, 'send@5', { module: 'elsewhere' });
      const run = await TestRun.create(engine);
      const id = await run.add('send@1', { input: { to: 'private@example.com' } });
      await exhaust(engine, 'send@1');
      const shown = await preview(id);
      assert.doesNotMatch(JSON.stringify(shown), /private@/);
      assert.deepEqual(
        shown.upgrades.map((each) => [
          each.contractVersion,
          each.isInputCompatible,
          each.isSelectable,
          each.changes,
        ]),
        [
          ['2', true, true, ['input schema', 'output schema', 'timeout', 'retry policy']],
          ['3', false, false, ['input schema']],
          ['4', true, false, ['replay safety']],
        ],
      );
      for (const version of ['3', '4', '5'])
        assert.equal(refusalOf(await replay(id, upgrade('1', version))), '409 SUTRA.REPLAY.UPGRADE_REFUSED');
      assert.equal(refusalOf(await replay(id, upgrade('0', '2'))), '409 SUTRA.REPLAY.VERSION_CHANGED');
      for (const field of ['acknowledgeVersionChange', 'expectedHandlerVersion'])
        assert.equal(
          refusalOf(await replay(id, { ...upgrade('1', '2'), [field]: undefined })),
          '400 SUTRA.REPLAY.NOT_ACKNOWLEDGED',
        );

      assert.equal((await replay(id, upgrade('1', '2'))).body.channel, 'send@2');
      assert.deepEqual(await engine.fetchTasks('send@1', NOW), []);
      await succeed(engine, 'send@2', { id: 1 });
      const { channel, policy, executions, result } = await run.read(id);
      assert.deepEqual(
        [channel, policy.timeout, policy.retryPolicy.initialDelay, result],
        ['send@2', 'PT1M', 'PT2M', { id: 1 }],
      );
      assert.equal(policy.retryPolicy.maxAttempts, 2, 'one earlier attempt and one further');
      assert.deepEqual(
        executions.map((each) => each.channel),
        ['send@1', 'send@2'],
      );
    });

    it('does not reopen a task whose contract forbids replays, by any route', async () => {
      await publish(engine, 'wire@1', { replaySafety: 'FORBIDDEN' });
      const id = await (await TestRun.create(engine)).add('wire@1');
      await exhaust(engine, 'wire@1');
      assert.match((await preview(id)).reason, /forbids/);
      for (const answer of [
        await replay(id, RISK),
        await engine.post(`/admin/external-tasks/${id}/retries`, {}),
      ])
        assert.equal(refusalOf(answer), '409 SUTRA.EXTERNAL_TASK.REPLAY_FORBIDDEN');
    });

    for (const [module, task] of [
      ['plain', 'retries: 1'],
      ['suspending', 'on-terminal: suspend'],
    ]) {
      it(`replays and upgrades the task of a process on a ${module} channel`, async () => {
        const old = await engine.deploy(shop(module, '1', task));
        const instanceId = await start(module);
        const { id } = await exhaust(engine, `${module}@1`);
        await replay(id, RISK);
        await exhaust(engine, `${module}@1`, 'card 4111-1111 refused');
        assert.match((await preview(id)).lastError, /^\[withheld\] \(it may tell the sensitive card;/);

        await engine.deploy(shop(module, '2'));
        assert.equal((await replay(id, upgrade('1', '2'))).status, 200);
        const other = await engine.deploy({ ...shop(module, '1', task), 'README.md': 'again' });
        const migrated = await engine.post(`/admin/instances/${instanceId}/migrate`, { deploymentId: other });
        assert.equal(migrated.body.code, 'SUTRA.CORE.MIGRATION_REFUSED');
        const upgraded = await engine.fetchTask(`${module}@2`);
        assert.equal((await engine.complete(upgraded, { v1: true })).status, 422);
        assert.equal((await engine.complete(upgraded, { v2: true })).status, 200);
        const { status, hiddenBy, deploymentId } = await engine.instance(instanceId);
        assert.deepEqual([status, hiddenBy.answer, deploymentId], ['completed', 'card', old]);
        const { entries } = (await engine.get(`/sutra/instances/${instanceId}/history`)).body;
        assert.deepEqual(
          entries
            .filter(({ event }) => event === 'taskReplayed')
            .map(({ detail }) => [detail.channel, detail.toChannel]),
          [
            [`${module}@1`, undefined],
            [`${module}@1`, `${module}@2`],
          ],
        );
      });
    }

    it("puts steps on a package's channel, and keeps the package until they are done", async () => {
      const old = await engine.deploy(shop('store', '1'));
      const run = await TestRun.create(engine, { module: 'store' });
      assert.equal(refusalOf(await run.enqueue('hook')), '422 SUTRA.RUN.CHANNEL_INVALID');
      assert.equal(
        refusalOf(await publish(engine, 'store@1', { module: 'store' })),
        '409 SUTRA.CONTRACT.CONFLICT',
      );
      const id = await run.add('store@1', { after: await run.add('before-store') });
      const unused = await engine.deploy(shop('store', '2'));
      await engine.deploy(shop('store', '3'));
      const stateOf = async (deploymentId: string) =>
        (await engine.get(`/sutra/deployments/${deploymentId}`)).body.state;
      await eventually(async () => (await stateOf(unused)) === 'retired');
      assert.equal(await stateOf(old), 'draining');
      await eventually(
        async () => (await engine.get('/sutra/contracts?module=store')).body.contracts.length === 2,
      );
      assert.equal(refusalOf(await run.enqueue('store@2')), '422 SUTRA.RUN.CHANNEL_INVALID');

      await succeed(engine, 'before-store');
      await succeed(engine, 'store@1', { v1: true });
      assert.deepEqual((await run.read(id)).result, { v1: true });
      await run.post('finish');
      await eventually(async () => (await stateOf(old)) === 'retired');
    });
  });
}
