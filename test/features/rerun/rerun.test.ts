/** Reruns through the API and the command, on encrypted payloads. */
import assert from 'node:assert/strict';
import { createServer } from 'node:http';
import { after, before, describe, it } from 'node:test';
import { deleteInstances } from '../../../engine/store/instances/instances.ts';
import { countsOf, operate, OPERATIONS, reached, reasonsOf } from '../../server/api/operations/stock.ts';
import { checkedCall } from '../../server/fixture.ts';
import { sutra } from '../../support/command.ts';
import { anyDatabase } from '../../support/database.ts';
import { keysEnv } from '../../support/encryption.ts';
import { eventually } from '../../support/eventually.ts';
import { ADMIN_KEY, principalWith, startSecured } from '../../support/principals.ts';
import { ask, shopOn, untilNow, untilNowOption, work } from './shop.ts';

const NOTE = '{ set: { seen: true }, id: note }';
const messagesOf = (answer) => answer.effects?.map(({ message }) => message) ?? answer;

for (const target of anyDatabase())
  describe(`running again on ${target.name}`, () => {
    let engine, database, bankUrl;
    let hasArrived = false;
    const bank = createServer((_, response) => response.writeHead(500).end(() => (hasArrived = true)));
    before(async () => {
      await new Promise((resolve) => bank.listen(0, '127.0.0.1', resolve));
      bankUrl = `http://127.0.0.1:${bank.address().port}`;
      database = await target.open();
      engine = await startSecured({
        database,
        env: { ...keysEnv('one'), SUTRA_OUTBOUND_ALLOW: bankUrl, SUTRA_DEPLOYMENTS_POLL_INTERVAL: 'PT0.2S' },
      });
    });
    after(() => engine.stop().finally(() => bank.close().closeAllConnections()));
    const run = (line) => sutra(line.split(' '), { ENGINE_URL: engine.url, ADMIN_API_KEY: ADMIN_KEY });

    it('lists the effects, starts one linked copy under new keys, and refuses a repeat from another step', async () => {
      const { deploy, start, finish, rerun, list } = shopOn(engine, 'plain');
      await deploy([work('rate', 'output: rate'), work('book')]);
      const id = await start({ businessKey: 'A-1' });
      assert.equal((await rerun(id)).code, 'SUTRA.RERUN.NOT_ENDED');
      const [, booked] = [await finish(), await finish()];
      const deploymentId = await deploy([work('rate', 'output: rate'), work('book'), ask('sign')]);
      const dry = await run(`instance rerun ${id} --from book --dry-run`);
      assert.match(
        dry.stdout,
        /version 2.*\n {2}book calls plain-work again, under a new key\n {2}sign asks a person for the first time\n.*final variables/,
      );
      assert.equal((await rerun(id, { from: 'bok' })).code, 'SUTRA.CORE.POSITION_INVALID');
      assert.equal((await list()).length, 1);
      const { json } = await checkedCall(engine.url)('POST', `/admin/instances/${id}/rerun`, {
        json: { from: 'book' },
        headers: engine.headers,
      });
      assert.deepEqual(json.warnings, []);
      const copy = await engine.instance(json.rerunAs);
      assert.deepEqual(
        [copy.rerunOf, copy.deploymentId, copy.businessKey, copy.variables.rate],
        [id, deploymentId, 'A-1', { ok: true }],
      );
      assert.notEqual((await finish()).idempotencyKey, booked.idempotencyKey);
      assert.match((await run(`instance show ${id}`)).stdout, new RegExp(`rerun as +${copy.id}`));
      await deploy([NOTE]);
      assert.equal(
        (await run(`instance rerun ${id} --from book`)).stdout,
        `${id}  was already run again as ${copy.id}\n`,
      );
      assert.equal((await rerun(id)).code, 'SUTRA.RERUN.ALREADY_COPIED');
    });

    it('copies no copy when a filter is repeated', async () => {
      const { deploy, start, list } = shopOn(engine, 'bulk');
      await deploy(['{ send: $-work, id: tell }', '{ end: completed, id: done }']);
      await Promise.all([start(), start()]);
      const filter = { tenant: 'bulk', ends: 'done', endedAfter: '2020-01-01T00:00:00Z' };
      const { json } = await checkedCall(engine.url)('POST', OPERATIONS, {
        json: { action: 'rerun', filter, dryRun: true, ...untilNow() },
        headers: engine.headers,
      });
      assert.deepEqual(
        json.check.effects.map(({ count }) => count),
        [2],
      );
      const line = `instance rerun --tenant bulk --ends done --ended-after ${filter.endedAfter} ${untilNowOption()}`;
      assert.equal((await run(line)).stdout, '2 instances: 2 done\n');
      assert.equal((await run(line)).stdout, '0 instances: 0 done\n');
      assert.match((await run(`${line} --dry-run`)).stderr, /0 of 0/);
      assert.equal((await run(`${line} --from tell`)).stdout, '2 instances: 0 done, 2 refused\n');
      const again = await reached(engine, await operate(engine, { action: 'rerun', filter, ...untilNow() }));
      assert.deepEqual(
        [countsOf(again), reasonsOf(again)],
        [['done', 4, 2, 2], { 'SUTRA.RERUN.IS_COPY': 2 }],
      );
      assert.equal((await list()).length, 4);
    });

    it('gives the copy the keys and the limit of its start, or refuses', async () => {
      const { deploy, rerun, cancel } = shopOn(engine, 'keys');
      const keyed = (key) =>
        deploy([
          `{ start: $-in, variable: order, alias: { order: { expression: "=${key}", unique: true } } }`,
          ask('sign'),
        ]);
      const send = async (id) => (await engine.post('/keys', { id }, { key: id })).body.instanceId;
      await keyed('payload.id');
      const id = await send('A');
      await cancel(id);
      const [holder] = [await send('A'), await send('B')];
      assert.equal((await rerun(id)).code, 'SUTRA.INBOUND.ALIAS_TAKEN');
      await cancel(holder);
      const other = await send('C');
      assert.equal((await rerun(id)).code, 'SUTRA.INBOUND.CHANNEL_FULL');
      await cancel(other);
      await keyed('header.key');
      assert.equal((await rerun(id)).code, 'SUTRA.RERUN.DATA_MISSING');
      await keyed('lower case(payload.id)');
      assert.match((await rerun(id, { dryRun: true })).warnings[0], /another value/);
      await keyed('payload.id');
      assert.equal((await engine.instance((await rerun(id)).rerunAs)).businessKey, 'A');
    });

    it('refuses variables that are gone or new, and warns of one that the original has changed', async () => {
      const { deploy, start, finish, rerun } = shopOn(engine, 'data');
      const steps = [work('use', 'input: { pin: =pin }'), '{ set: { total: =total + 1 }, id: add }'];
      await deploy(steps, { variables: 'pin: { transient: true }' });
      const id = await start({ pin: 1, total: 1 });
      await finish();
      assert.match((await rerun(id)).detail, /use reads pin/);
      assert.match((await rerun(id, { from: 'add', dryRun: true })).warnings.join(), /final value of total/);
      await deploy([ask('first', 'completed-by: signer'), ask('second', 'excluded-users: =signer'), NOTE]);
      assert.match((await rerun(id, { from: 'second' })).detail, /second reads signer.*begin at first/);
      assert.match(
        (await rerun(id, { from: 'note' })).warnings.join(),
        /skips second, which the original has not/,
      );
    });

    it('asks before it repeats effect: once, and skips no work that was undone', async () => {
      const { deploy, start, finish, rerun, cancel } = shopOn(engine, 'saga');
      await deploy([`{ call: $-pay, id: charge, compensate: [${work('refund')}] }`, ask('sign')]);
      const [kept, undone] = [await start(), await start()];
      await finish('pay');
      await finish('pay');
      await cancel(kept);
      await cancel(undone, {});
      await finish();
      assert.equal((await rerun(kept)).code, 'SUTRA.RERUN.EFFECT_ONCE');
      const { rerunAs, warnings } = await rerun(kept, { from: 'sign' });
      assert.match(warnings.join(), /skips charge.*, and will not run its undo steps/);
      await cancel(rerunAs);
      assert.equal((await rerun(rerunAs, { includeCopies: true })).code, 'SUTRA.RERUN.EFFECT_ONCE');
      assert.equal((await rerun(undone, { from: 'sign' })).code, 'SUTRA.RERUN.WORK_UNDONE');
      assert.equal((await rerun(undone, { includeOnce: true, ...untilNow() })).status, 'running');
    });

    it('skips no undone work whose undo steps the repair has moved or removed, or that lies two calls deep', async () => {
      const { start, finish, rerun, cancel } = shopOn(engine, 'moved');
      const [undo, sign] = [`compensate: [${work('unbook')}]`, ask('sign')];
      let version = 0;
      const deploy = (flows) =>
        engine.deploy({
          'package.yaml': `labels: { tenant: moved, module: shop, version: "${++version}" }`,
          'channels.yaml': 'channels: [{ name: moved-work, transport: pull }]',
          ...Object.fromEntries(
            Object.entries(flows).map(([id, steps]) => [
              `flows/${id}.yaml`,
              `inputs: {}\nsteps: [${steps.join(', ').replaceAll('$', 'moved')}]`,
            ]),
          ),
        });
      const calling = (step, more = '') => ({ order: [`{ flow: inner, ${more} }`, sign], inner: [step] });
      const deep = { ...calling('{ flow: deep }'), deep: [work('book', undo)] };
      const inside = (step) => ({ order: ['{ flow: inner }'], inner: [step, sign] });
      const unfinished = { order: ['{ flow: inner }', sign], inner: [work('book', undo), ask('check')] };
      for (const [before, after, from] of [
        [{ order: [work('book', undo), sign] }, { order: [work('book'), sign] }, 'sign'],
        [calling(work('book', undo)), calling(work('book'), undo), 'sign'],
        [inside(work('book', undo)), inside(work('book')), 'inner/sign'],
        [deep, deep, 'sign'],
        [unfinished, unfinished, 'sign'],
      ]) {
        await deploy(before);
        const [kept, undone] = [await start(), await start()];
        await finish();
        await finish();
        await cancel(kept);
        await cancel(undone, {});
        await finish();
        await deploy(after);
        const codeOf = async (id) => (await rerun(id, { from, dryRun: true })).code;
        assert.deepEqual(
          [await codeOf(kept), await codeOf(undone)],
          [undefined, 'SUTRA.RERUN.WORK_UNDONE'],
          JSON.stringify(before),
        );
      }
    });

    it('asks about effect: once if another step has replaced the call, although its channel is still declared', async () => {
      const { deploy, start, finish, rerun } = shopOn(engine, 'replaced');
      const [charge, calling] = ['{ call: $-pay, id: charge }', '{ flow: review }'];
      await deploy([calling], { review: [charge] });
      const id = await start();
      await finish('pay');
      await deploy([calling], { review: [work('bill')] });
      assert.equal((await rerun(id)).code, 'SUTRA.RERUN.EFFECT_ONCE');
      await deploy([calling, work('bill')], { review: [charge] });
      assert.deepEqual(messagesOf(await rerun(id, { from: 'bill' })), [
        'bill calls replaced-work for the first time',
      ]);
    });

    it('asks about effect: once if the step that has replaced the call is in a new flow, or has the id of a call of a flow', async () => {
      const [charge, calling] = ['{ call: $-pay, id: charge }', '{ flow: review, id: bill }'];
      const [inner, refusal] = [{ review: [work('book')] }, 'SUTRA.RERUN.EFFECT_ONCE'];
      const repairs = {
        outward: { old: [[calling], { review: [charge] }], next: [[work('bill')]], code: refusal },
        inward: { old: [[charge]], next: [[calling], inner], code: refusal },
        beside: { old: [[charge]], next: [[charge, calling], inner], code: undefined },
      };
      for (const [tenant, { old, next, code }] of Object.entries(repairs)) {
        const { deploy, start, finish, rerun } = shopOn(engine, tenant);
        await deploy(...old);
        const id = await start();
        await finish('pay');
        await deploy(...next);
        assert.equal((await rerun(id, { from: 'bill' })).code, code, tenant);
      }
    });

    it('asks about effect: once if only the step that has replaced a call has it', async () => {
      const { deploy, start, finish, rerun } = shopOn(engine, 'stricter');
      const charge = '{ call: $-pay, id: charge }';
      await deploy([work('bill')]);
      const id = await start();
      await finish();
      await deploy([charge]);
      assert.equal((await rerun(id)).code, 'SUTRA.RERUN.EFFECT_ONCE');
      await deploy([work('bill'), charge]);
      assert.match(messagesOf(await rerun(id)).at(-1), /charge .* for the first time/);
    });

    it('warns that the skipped steps of a flow have run only for another call of it', async () => {
      const { deploy, start, finish, rerun, cancel } = shopOn(engine, 'twice');
      await deploy(['{ flow: review, id: one }', ask('sign'), '{ flow: review, id: two }'], {
        review: [work('book'), NOTE],
      });
      const id = await start();
      await finish();
      await cancel(id);
      const warningsOf = async (from) => (await rerun(id, { from, dryRun: true })).warnings.join();
      assert.match(await warningsOf('two/note'), /has not begun two/);
      assert.equal(await warningsOf('one/note'), '');
    });

    it("lists the jobs of a user task's listeners", async () => {
      const { start, rerun, cancel } = shopOn(engine, 'listened');
      await engine.deploy({
        'package.yaml': 'labels: { tenant: listened, module: shop, version: "1" }',
        'bpmn/order.bpmn': `<definitions xmlns="http://www.omg.org/spec/BPMN/20100524/MODEL"
          xmlns:zeebe="http://camunda.org/schema/zeebe/1.0" id="d" targetNamespace="urn:t">
          <process id="order" isExecutable="true">
            <startEvent id="start"/><sequenceFlow id="f" sourceRef="start" targetRef="sign"/>
            <userTask id="sign"><extensionElements><zeebe:userTask/><zeebe:taskListeners>
              <zeebe:taskListener eventType="creating" type="notify"/>
            </zeebe:taskListeners></extensionElements></userTask>
          </process></definitions>`,
      });
      const id = await start();
      await cancel(id);
      assert.deepEqual(messagesOf(await rerun(id)), [
        'sign asks a person again',
        'sign calls notify again, under a new key',
      ]);
    });

    it('names a call without a result although a handler has taken over, and none that got an error', async () => {
      const { deploy, start, rerun } = shopOn(engine, 'handled');
      await deploy([`{ try: [${work('book', 'timeout: PT1H')}], on-error: { steps: [${NOTE}] } }`]);
      const warningsOf = async (id) => (await rerun(id, { dryRun: true })).warnings.join();
      const declined = await start();
      const { id: taskId, lockToken } = await engine.fetchTask('handled-work');
      await engine.post(`/sutra/external-tasks/${taskId}/bpmn-error`, {
        workerId: 'worker-1',
        lockToken,
        errorCode: 'DECLINED',
      });
      assert.equal(await warningsOf(declined), '');
      const late = await start();
      await engine.fetchTask('handled-work');
      const timer = (await engine.instance(late)).waits.find(({ kind }) => kind === 'timer');
      await engine.post(`/sutra/instances/${late}/timers/${timer.id}/fire`, {});
      assert.match(await warningsOf(late), /got no result of book/);
    });

    it('begins at an undone step, and can undo it again', async () => {
      const { deploy, start, finish, rerun, cancel } = shopOn(engine, 'redo');
      await deploy([work('book', `compensate: [${work('unbook')}]`), ask('sign')]);
      const id = await start();
      await finish();
      await cancel(id, {});
      await finish();
      assert.match((await rerun(id, { from: 'sign' })).detail, /would skip book, whose/);
      assert.match((await rerun(id, { from: 'sing' })).detail, /no step "sing"; the nearest is sign/);
      const { rerunAs, warnings, effects } = await rerun(id, { from: 'book' });
      assert.deepEqual([warnings, effects.map(({ step }) => step)], [[], ['book', 'sign']]);
      await finish();
      await cancel(rerunAs, {});
      assert.equal((await finish()).elementId, 'unbook');
      assert.match(
        (await rerun(rerunAs, { includeCopies: true })).warnings.join(),
        /is a copy of .* not checked/,
      );
    });

    it("keeps the original's effect: once, and names undelivered sends and branches that are left out", async () => {
      const { deploy, start, finish, rerun } = shopOn(engine, 'former');
      await deploy(['{ call: $-pay, id: charge }', '{ send: $-work, id: tell }']);
      const id = await start();
      await finish('pay');
      await deploy([work('charge'), `{ parallel: { any: [[${ask('a')}], [${ask('b')}]] } }`, NOTE]);
      assert.equal((await rerun(id)).code, 'SUTRA.RERUN.EFFECT_ONCE');
      const warningsFrom = async (from) => (await rerun(id, { from, dryRun: true })).warnings.join();
      assert.match(await warningsFrom('a'), /tell has not been delivered.*branch that begins at b/);
      await finish();
      assert.doesNotMatch(await warningsFrom('note'), /delivered|branch/);
    });

    it('checks the called version that is bound, a computed job type, and a step that a path leads back to', async () => {
      const { start, rerun, cancel } = shopOn(engine, 'bound');
      const flow = (from, to) => `<sequenceFlow id="${from}-${to}" sourceRef="${from}" targetRef="${to}"/>`;
      const model = (id, body) =>
        `<definitions xmlns="http://www.omg.org/spec/BPMN/20100524/MODEL" xmlns:z="http://camunda.org/schema/zeebe/1.0" id="d-${id}" targetNamespace="urn:t"><process id="${id}" isExecutable="true">${body}</process></definitions>`;
      const extension = (body) => `<extensionElements>${body}</extensionElements>`;
      const deploy = (tag) =>
        engine.deploy({
          'package.yaml': `labels: { tenant: bound, module: shop, version: "${tag}" }`,
          'channels.yaml': 'channels: [{ name: bound-pay, transport: pull, task: { effect: once } }]',
          'bpmn/order.bpmn': model(
            'order',
            `<startEvent id="s"/>${flow('s', 'call')}<callActivity id="call">${extension('<z:calledElement processId="inner" bindingType="versionTag" versionTag="1"/>')}</callActivity>`,
          ),
          'bpmn/inner.bpmn': model(
            'inner',
            `${extension(`<z:versionTag value="${tag}"/>`)}<startEvent id="s"/><userTask id="sign"/>
            <serviceTask id="pay">${extension('<z:taskDefinition type="=kind"/>')}</serviceTask>
            ${flow('s', 'pay')}${flow('pay', 'sign')}${tag === 1 ? flow('sign', 'pay') : ''}`,
          ),
        });
      await deploy(1);
      const id = await start({ kind: 'bound-pay' });
      await cancel(id);
      await deploy(2);
      assert.equal((await rerun(id, { from: 'inner/sign' })).code, 'SUTRA.RERUN.EFFECT_ONCE');
      assert.match(
        (await rerun(id, { from: 'inner/sign', includeOnce: true })).warnings.join(),
        /skips inner\/pay/,
      );
    });

    it('waits for room, and pauses with the cause if none comes', async () => {
      const { deploy, cancel } = shopOn(engine, 'full');
      await deploy(['{ start: $-in }', ask('sign')]);
      const send = async () => (await engine.post('/full', {})).body.instanceId;
      await cancel(await send());
      const [holder] = [await send(), await send()];
      const id = await operate(engine, {
        action: 'rerun',
        filter: { tenant: 'full' },
        onlyApplicable: true,
        ...untilNow(),
      });
      const row = () => database.knex('operation').where({ id });
      await row().update({ updated_at: database.knex.raw("now() - interval '59.7 seconds'") });
      const { pausedBy } = await reached(engine, id, ({ state }) => state === 'paused');
      assert.equal(pausedBy.code, 'SUTRA.INBOUND.CHANNEL_FULL');
      await engine.post(`${OPERATIONS}/${id}/resume`, {});
      await cancel(holder);
      assert.equal((await reached(engine, id)).succeeded, 1);
    });

    it('asks if a call has ended in doubt, or the history cannot tell', async () => {
      const { start, rerun, cancel } = shopOn(engine, 'doubt');
      await engine.deploy({
        'package.yaml': 'labels: { tenant: doubt, module: shop, version: "1" }',
        'channels.yaml': `channels: [{ name: bank, transport: http, direction: outbound, bind: "${bankUrl}/" }]`,
        'flows/order.yaml': 'steps: [{ call: bank, id: charge, timeout: PT1H }]',
      });
      const id = await start();
      await eventually(() => hasArrived);
      await cancel(id);
      assert.equal((await rerun(id, { dryRun: true })).code, 'SUTRA.RERUN.OUTCOME_UNKNOWN');
      assert.match(
        (await rerun(id, { includeUnknown: true, dryRun: true })).warnings[0],
        /charge may or may not/,
      );
      await database.knex('history').where('instance_id', id).delete();
      assert.match((await rerun(id)).detail, /history is damaged/);
    });

    it('begins inside a called flow, but not in one of parallel branches', async () => {
      const { deploy, start, rerun, cancel } = shopOn(engine, 'inner');
      const review = [work('fetch', 'output: file'), work('read', 'input: { file: =file }'), ask('check')];
      await deploy(
        [`{ parallel: [[${ask('a')}], [${ask('b')}]] }`, '{ flow: review, id: reviewing }', ask('pack')],
        { review },
      );
      const id = await start();
      await cancel(id);
      assert.match((await rerun(id, { from: 'a' })).detail, /wait for ever/);
      assert.equal((await rerun(id, { from: 'review/read' })).code, 'SUTRA.RERUN.DATA_MISSING');
      assert.deepEqual(messagesOf(await rerun(id, { from: 'review/check' })), [
        'review/check asks a person for the first time',
        'pack asks a person for the first time',
      ]);
    });

    it('erases a family from any member or by its person, and nobody else', async () => {
      const { deploy, start, rerun, list } = shopOn(engine, 'erase');
      await deploy([NOTE], { variables: 'customer: { subject-key: true }' });
      const ids = await Promise.all(['ann', 'bob', 'cy', 'di'].map((customer) => start({ customer })));
      await deploy([NOTE]);
      const copies = await Promise.all(ids.map(async (id) => (await rerun(id, untilNow())).rerunAs));
      await rerun(copies[0], { includeCopies: true });
      await deleteInstances(database, [copies[0], copies[1], ids[2]], true);
      await database.knex('instance_subject').where('instance_id', ids[2]).delete();
      for (const id of [ids[0], copies[1]]) await engine.post(`/admin/instances/${id}/erase`, {});
      await engine.post('/admin/subjects/erase', { keyId: 'erase', subjectName: 'customer', value: 'cy' });
      assert.deepEqual(
        (await list()).map(({ id }) => id),
        [copies[3], ids[3]],
      );
      assert.equal((await rerun(ids[0])).code, 'SUTRA.INSTANCE.NOT_FOUND');
    });

    it("needs an operator of the instance's tenant, and is audited", async () => {
      const { deploy, start } = shopOn(engine, 'roles');
      await deploy([NOTE]);
      const id = await start();
      for (const [role, tenant, status] of [
        ['producer', 'roles', 403],
        ['operator', 'other', 404],
        ['operator', 'roles', 201],
      ]) {
        const caller = await principalWith(engine, [{ role, tenant }]);
        assert.equal((await caller.post(`/admin/instances/${id}/rerun`, {})).status, status);
      }
      await eventually(async () =>
        JSON.stringify((await engine.get(`/admin/audit?target=${id}`)).body).includes('/rerun'),
      );
    });
  });
