/** A rerun repeats no more than the operator has allowed, however its instances are chosen. */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { deleteInstances } from '../../../engine/store/instances/instances.ts';
import { OPERATIONS } from '../../server/api/operations/stock.ts';
import { accept } from '../../support/accept.ts';
import { sutra } from '../../support/command.ts';
import { anyDatabase } from '../../support/database.ts';
import { eventually } from '../../support/eventually.ts';
import { ADMIN_KEY, startSecured } from '../../support/principals.ts';
import { ask, shopOn, untilNow, untilNowOption, work } from './shop.ts';

const NOTE = '{ set: { seen: true }, id: note }';
const PAY = '{ call: $-pay, id: charge }';
const [LINKED, ONCE] = ['SUTRA.RERUN.MAY_BE_LINKED', 'SUTRA.RERUN.EFFECT_ONCE'];
const TRIGGERS = {
  signal: ['{ signal: ordered }', '{ start: { signal: ordered } }'],
  local: ['{ send: $-next }', '{ start: $-next }'],
  worker: ['{ send: $-work }', '{ start: $-work }'],
};
const MOVES = {
  inlined: { was: TRIGGERS.local, steps: [PAY], review: undefined },
  'to-call': { was: TRIGGERS.local, steps: ['{ flow: review }'], review: [PAY] },
  'to-send': { was: TRIGGERS.signal, steps: [TRIGGERS.local[0]], review: [TRIGGERS.local[1], PAY] },
};

for (const target of anyDatabase())
  describe(`work that a rerun could double on ${target.name}`, () => {
    let engine, database;
    before(async () => {
      database = await target.open();
      engine = await startSecured({ database });
    });
    after(() => engine.stop());
    const run = (line) =>
      sutra(`instance rerun ${line}`.split(' '), { ENGINE_URL: engine.url, ADMIN_API_KEY: ADMIN_KEY });

    /** Returns the outcomes of a command, which must be those of its dry run. */
    async function outcomesOf(line) {
      const read = ({ stdout }) =>
        JSON.parse(stdout)
          .results.map(({ error }) => error?.code ?? 'done')
          .sort();
      const dry = read(await run(`${line} --json --dry-run`));
      assert.deepEqual(read(await run(`${line} --json`)), dry);
      return dry;
    }

    it('takes an instance that a copy may have started from outside only up to a past time', async () => {
      const [{ deploy, start, rerun }, other] = [shopOn(engine, 'outside'), shopOn(engine, 'other')];
      await deploy(['{ send: $-work }']);
      await other.deploy([NOTE]);
      const first = await start();
      await rerun(first, { dryRun: true });
      await start();
      const earlier = untilNowOption();
      const { rerunAs } = await rerun(first);
      const caused = await start();
      await deleteInstances(database, [first, rerunAs], true);
      await deploy([NOTE]);
      assert.deepEqual(await outcomesOf(`--tenant outside --process order ${earlier}`), [LINKED, 'done']);
      assert.ok((await other.rerun(await other.start())).rerunAs);
      assert.match((await rerun(caused, { includeUntil: '2999-01-01T00:00:00Z' })).detail, /in the past/);
      const early = { action: 'rerun', filter: { tenant: 'outside' }, includeUntil: '2999-01-01T00:00:00Z' };
      assert.equal((await engine.post(OPERATIONS, early)).body.code, LINKED);
      assert.equal((await rerun(caused, { includeUntil: 'soon' })).status, 400);
      const [, until] = /--include-until\) (\S+)/.exec((await rerun(caused)).detail);
      assert.deepEqual(await outcomesOf(`--tenant outside --include-until ${until}`), ['done']);
      await start();
      assert.deepEqual(await outcomesOf(`--tenant outside --include-until ${until}`), [LINKED]);
      await eventually(async () =>
        JSON.stringify((await engine.get('/admin/audit')).body).includes(`"includeUntil":"${until}"`),
      );
    });

    it('refuses a filter that takes two processes, of which one may have started the other from outside', async () => {
      const { deploy, start, list } = shopOn(engine, 'pair');
      await deploy(['{ send: $-work }'], { review: [NOTE] });
      await start();
      await engine.post('/sutra/processes/review/start?tenant=pair', {});
      for (const more of ['', ' --dry-run', ' --limit 1', ' --include-triggered'])
        assert.match(
          (await run(`--tenant pair${more}`)).stderr,
          /shop\/order, shop\/review.*each in turn.*SEVERAL_PROCESSES/,
        );
      assert.match((await run((await list()).map(({ id }) => id).join(' '))).stderr, /SEVERAL_PROCESSES/);
      assert.equal((await list()).length, 2);
      assert.deepEqual(await outcomesOf(`--tenant pair --process order ${untilNowOption()}`), ['done']);
      assert.match((await run('--tenant pair')).stderr, /SEVERAL_PROCESSES/);
      assert.deepEqual(await outcomesOf(`--tenant pair --process review ${untilNowOption()}`), ['done']);
    });

    it('tells apart two processes that have the same id in different modules', async () => {
      for (const module of ['billing', 'sales']) {
        await engine.deploy({
          'package.yaml': `labels: { tenant: twins, module: ${module}, version: "1" }`,
          'flows/main.yaml': `steps: [${NOTE}]`,
        });
        await engine.post(`/sutra/processes/main/start?tenant=twins&module=${module}`, {});
      }
      for (const more of ['', ' --process main'])
        assert.match(
          (await run(`--tenant twins${more}`)).stderr,
          /billing\/main, sales\/main.*SEVERAL_PROCESSES/,
        );
      for (const module of ['billing', 'sales'])
        assert.deepEqual(
          await outcomesOf(`--tenant twins --module ${module} --process main ${untilNowOption()}`),
          ['done'],
        );
    });

    it('runs no second instance again until the operator has ruled out a start through another system', async () => {
      const { deploy, start, rerun, list } = shopOn(engine, 'several');
      await deploy(['{ send: $-work }']);
      const ids = [await start(), await start()];
      for (const line of ['--tenant several', '--tenant several --dry-run', ids.join(' ')])
        assert.match((await run(line)).stderr, /outside system.*--include-until.*MAY_BE_LINKED/);
      assert.equal((await list()).length, 2);
      assert.equal((await run(ids[0])).stderr.split('Do not run both').length, 2);
      assert.equal((await rerun(ids[0])).duplicate, true);
      assert.equal((await rerun(ids[1])).code, LINKED);
      assert.deepEqual(await outcomesOf(`--tenant several ${untilNowOption()}`), ['done']);
    });

    it('takes only one of several first reruns that come at once', async () => {
      const { deploy, start, rerun } = shopOn(engine, 'racing');
      await deploy([NOTE]);
      const ids = await Promise.all(Array.from({ length: 6 }, () => start()));
      const answers = await Promise.all(ids.map((id) => rerun(id)));
      assert.equal(answers.filter(({ code }) => code === LINKED).length, 5);
    });

    for (const [tenant, [send, trigger]] of Object.entries(TRIGGERS)) {
      it(`repeats a sender's work once, however often a script runs: ${tenant}`, async () => {
        const { deploy, start, finish, rerun, list } = shopOn(engine, tenant);
        const delivered = async (count) => {
          if (tenant === 'worker') await finish();
          await eventually(async () => (await list()).length === count);
        };
        await deploy([send], { review: [trigger, NOTE] });
        await start();
        await delivered(2);
        const { id } = (await list()).find(({ processId }) => processId === 'review');
        assert.deepEqual(await outcomesOf(`--tenant ${tenant} ${untilNowOption()}`), [
          'SUTRA.RERUN.HAS_SENDER',
          'done',
        ]);
        await delivered(4);
        for (const each of await list()) await rerun(each.id, untilNow());
        assert.equal((await list()).length, 4);
        assert.ok((await rerun(id, { includeTriggered: true, ...untilNow() })).rerunAs);
      });

      it(`takes an imported instance for one that a sender may have started: ${tenant}`, async () => {
        const name = `${tenant}-imported`;
        const { deploy, start } = shopOn(engine, name);
        await deploy([send], { review: [trigger, NOTE] });
        await start();
        const imported = await engine.post(`/admin/processes/review/start?tenant=${name}`, {
          elements: ['note'],
        });
        const { body } = await engine.post(`/admin/instances/${imported.body.instanceId}/rerun`, {});
        assert.equal(body.code, 'SUTRA.RERUN.HAS_SENDER');
        assert.deepEqual(await outcomesOf(`${imported.body.instanceId} --include-triggered`), ['done']);
      });

      it(`sees effect: once in the instance that the copy starts again: ${tenant}`, async () => {
        const { deploy, start, finish, rerun, cancel } = shopOn(engine, `${tenant}-once`);
        await deploy(['{ call: $-check }', send], { review: [trigger, PAY] });
        const unsent = await start();
        await cancel(unsent);
        const sent = await start();
        await finish('check');
        assert.match((await rerun(sent)).detail, /effect: once at review\/charge/);
        assert.ok((await rerun(unsent)).rerunAs);
      });
    }

    for (const [tenant, { was, steps, review }] of Object.entries(MOVES))
      it(`sees effect: once in a step that a started instance has run before it moved: ${tenant}`, async () => {
        const { deploy, start, finish, rerun, cancel } = shopOn(engine, tenant);
        const [send, trigger] = was;
        await deploy(['{ call: $-check }', send], { review: [trigger, PAY] });
        const unsent = await start();
        await cancel(unsent);
        const sent = await start();
        await finish('check');
        await finish('pay');
        await deploy(steps, { review });
        assert.equal((await rerun(sent)).code, ONCE);
        assert.match((await rerun(unsent)).effects.at(-1).message, /for the first time/);
      });

    it('sees the effect: once of another module, from which a step has moved without it', async () => {
      const { deploy, start, finish, rerun } = shopOn(engine, 'taken');
      await engine.deploy({
        'package.yaml': 'labels: { tenant: taken, module: bank, version: "1" }',
        'channels.yaml': 'channels: [{ name: taken-bill, transport: pull, task: { effect: once } }]',
        'flows/bill.yaml': `steps: [${TRIGGERS.signal[1]}, { call: taken-bill }]`,
      });
      await deploy([TRIGGERS.signal[0]]);
      const id = await start();
      await finish('bill');
      await engine.deploy({
        'package.yaml': 'labels: { tenant: taken, module: shop, version: "2" }',
        'channels.yaml': 'channels: [{ name: taken-bill, transport: pull }]',
        'flows/order.yaml': 'steps: [{ call: taken-bill }]',
      });
      assert.equal((await rerun(id)).code, ONCE);
    });

    it('sees effect: once in a step that an imported instance had passed in its old engine', async () => {
      const { deploy, start, rerun, cancel } = shopOn(engine, 'imported');
      await deploy([ask('sign'), PAY, NOTE]);
      const unpaid = await start();
      await cancel(unpaid);
      const request = { importId: '1', elements: ['note'] };
      const { instanceId } = (await engine.post('/admin/processes/order/start?tenant=imported', request))
        .body;
      assert.equal((await rerun(instanceId)).code, ONCE);
      assert.match((await rerun(instanceId, { includeOnce: true })).effects.at(-1).message, /perhaps again/);
      assert.match((await rerun(unpaid, untilNow())).effects.at(-1).message, /for the first time/);
    });

    it('copies a copy only when it is named and allowed', async () => {
      const { deploy, start, rerun } = shopOn(engine, 'copies');
      await deploy([NOTE]);
      const { rerunAs } = await rerun(await start());
      assert.equal((await rerun(rerunAs)).code, 'SUTRA.RERUN.IS_COPY');
      assert.match((await run('--tenant copies --include-copies --dry-run')).stderr, /goes with ids/);
      const request = { action: 'rerun', filter: { tenant: 'copies' }, includeCopies: true };
      assert.equal((await engine.post(OPERATIONS, request)).status, 400);
      assert.deepEqual(await outcomesOf(`${rerunAs} --include-copies`), ['done']);
    });

    it('sees effect: once in a retired version of a called package, unless that had retired before', async () => {
      const { start, finish, rerun } = shopOn(engine, 'called');
      const labels = (module, version) =>
        `labels: { tenant: called, module: ${module}, version: "${version}" }`;
      const bank = (version, name, more) =>
        engine.deploy({
          'package.yaml': labels('bank', version),
          'channels.yaml': `channels: [{ name: called-${name}, transport: pull, ${more} }]`,
          'flows/payment.yaml': `steps: [{ call: called-${name}, id: ${name} }]`,
        });
      const formerId = await bank(1, 'pay', 'task: { effect: once }');
      await engine.deploy({
        'package.yaml': labels('shop', 1),
        'bpmn/order.bpmn': `<definitions xmlns="http://www.omg.org/spec/BPMN/20100524/MODEL" xmlns:z="http://camunda.org/schema/zeebe/1.0" id="d" targetNamespace="urn:t">
          <process id="order" isExecutable="true"><startEvent id="s"/><sequenceFlow id="f" sourceRef="s" targetRef="call"/>
          <callActivity id="call"><extensionElements><z:calledElement processId="payment"/></extensionElements></callActivity></process></definitions>`,
      });
      const old = await start();
      await finish('pay');
      await bank(2, 'pay', '');
      await database
        .knex('deployment')
        .where({ id: formerId })
        .update({ state: 'retired', retired_at: database.knex.fn.now() });
      assert.equal((await rerun(old)).code, ONCE);
      const recent = await start();
      await finish('pay');
      await bank(3, 'renamed', '');
      assert.equal((await rerun(old)).code, ONCE);
      assert.ok((await rerun(recent)).rerunAs);
    });

    it('sees effect: once in a version from which the original was migrated', async () => {
      const { deploy, start, finish, rerun, cancel } = shopOn(engine, 'moved');
      await deploy([PAY, ask('sign')]);
      const id = await start();
      await finish('pay');
      const deploymentId = await deploy([work('charge'), ask('sign')]);
      assert.equal(
        (await engine.post(`/admin/instances/${id}/migrate`, { deploymentId, accept })).status,
        200,
      );
      await cancel(id);
      assert.equal((await rerun(id)).code, ONCE);
      assert.ok((await rerun(id, { from: 'sign' })).rerunAs);
    });

    it('takes no instance that a copy may have started in another tenant of the same filter', async () => {
      const own = await startSecured({ database: await target.open() });
      try {
        const [east, west] = [shopOn(own, 'east'), shopOn(own, 'west')];
        for (const shop of [east, west]) await shop.deploy([NOTE]);
        await east.start();
        await own.post(OPERATIONS, { action: 'rerun', filter: { processId: 'order' }, ...untilNow() });
        await eventually(async () => (await east.list()).length === 2);
        assert.equal((await west.rerun(await west.start())).code, LINKED);
      } finally {
        await own.stop();
      }
    });
  });
