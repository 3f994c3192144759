/** Operators cancel, move and resolve around calls that may have had their effect. */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { sutra } from '../../../support/command.ts';
import { anyDatabase } from '../../../support/database.ts';
import { TestEngine } from '../../../support/engine.ts';
import { clientOf } from '../camunda/small-models.ts';
import { openShop } from './unsettled-shop.ts';

for (const target of anyDatabase())
  describe(`unsettled calls on ${target.name}`, () => {
    let engine, shop;
    before(async () => {
      engine = await TestEngine.start({
        database: await target.open(),
        env: { SUTRA_COMPAT_CAMUNDA7: 'true' },
      });
      shop = await openShop(engine);
    });
    after(() => engine.stop().then(shop.close));

    const command = (line) => sutra(line.split(' '), { ENGINE_URL: engine.url });
    const cancel = async (id, body = {}) => (await engine.post(`/sutra/instances/${id}/cancel`, body)).body;
    const resolve = (id, number, body) =>
      engine.post(`/admin/instances/${id}/interrupted-calls/${number}/resolve`, body);
    const placesOf = async (id) => (await engine.instance(id)).tokens.map(({ elementId }) => elementId);
    const naming = (task) => new RegExp(`charge with the key ${task.idempotencyKey}`);

    /** Runs the command that the incident names with this flag. */
    async function follow({ message }, flag, result = '') {
      const [, line] = new RegExp(`\`sutra (instance resolve \\S+ \\d+ ${flag})[ \`]`).exec(message) ?? [];
      assert.ok(line, message);
      const { code, stderr } = await command(`${line} ${result}`.trim());
      assert.equal(code, 0, stderr);
    }

    it('a cancellation waits for a running call, and leaves its success to a person if nothing can undo it', async () => {
      const { id, task } = await shop.charging('order');
      assert.deepEqual(await cancel(id), { instanceId: id, status: 'running' });
      await engine.complete(task, {});
      const incident = await shop.incidentOf(id);
      assert.match(incident.message, /succeeded after it was interrupted, and no undo steps can run/);
      assert.doesNotMatch(incident.message, /--undo/);
      const { stdout, stderr } = await command(`instance show ${id}`);
      assert.match(
        stdout,
        new RegExp(`interrupted call ${incident.callNumber} to be settled, before its flow ends`),
      );
      assert.match(stdout + stderr, /resolve \S+ \d+ --let-go/);
      assert.doesNotMatch(stdout + stderr, /--undo/);
      await follow(incident, '--let-go');
      assert.equal((await engine.instance(id)).status, 'terminated');
    });

    it('a cancellation undoes a call in doubt with the result that a person has found', async () => {
      const { id, task } = await shop.charging('saga');
      await cancel(id);
      await shop.fail(task);
      await follow(await shop.incidentOf(id), '--undo', '{"id":"P-1"}');
      const refund = await engine.fetchTask('second');
      assert.deepEqual(refund.body, { id: 'P-1' });
      await engine.complete(refund, {});
      assert.equal((await engine.instance(id)).status, 'terminated');
    });

    it('a cancellation before any attempt ends at once, and is recorded as an abandonment is', async () => {
      const id = await shop.start('saga');
      assert.deepEqual(await cancel(id), { instanceId: id, status: 'terminated' });
      const { entries } = (await engine.get(`/sutra/instances/${id}/history`)).body;
      assert.deepEqual(
        entries.map(({ event }) => event).filter((event) => /^cancel|^call/.test(event)),
        ['cancelled'],
      );
    });

    it('an abandonment names the call and its key, also after a cancellation', async () => {
      for (const isCancelling of [false, true]) {
        const { id, task } = await shop.charging('order');
        if (isCancelling) await cancel(id);
        assert.match(
          (await cancel(id, { abandon: true, dryRun: true })).preview.warnings.join(),
          naming(task),
        );
        const { stdout, stderr } = await command(`instance cancel ${id} --abandon`);
        assert.equal(stdout, `${id}  terminated\n`);
        assert.match(stderr, naming(task));
        assert.match((await command(`instance show ${id} --all`)).stdout, /abandoned by an operator/);
      }
    });

    it('a result after an abandonment raises an incident that promises no undo', async () => {
      const { id, task } = await shop.charging('saga');
      await cancel(id, { abandon: true });
      await engine.complete(task, { id: 'P-2' });
      const incident = await shop.incidentOf(id);
      assert.match(incident.message, /nothing will undo it/);
      await follow(incident, '--let-go');
      assert.deepEqual(await shop.incidentsOf(id), []);
    });

    it('a blocked instance can only be abandoned, and a cancellation of many says so', async () => {
      const [blocked, other] = [await shop.start('slow'), await shop.start('slow')];
      await engine.post(`/admin/instances/${blocked}/block`, { reason: 'fraud' });
      const { code, stderr } = await command('instance cancel --process slow');
      assert.equal(code, 1);
      assert.match(stderr, new RegExp(`${blocked}  refused: .* can only be abandoned: .* --abandon`));
      assert.equal((await engine.instance(other)).status, 'terminated');
      assert.equal((await cancel(blocked, { abandon: true })).status, 'terminated');
    });

    it('a move of one or of many leaves a running call only if it is told to abandon it', async () => {
      for (const isMany of [false, true]) {
        const { id, task } = await shop.charging('order');
        const move = `instance move ${isMany ? '--process order' : id} --from charge --to sign`;
        assert.match((await command(move)).stderr, /--abandon[^]*SUTRA.CORE.CALL_UNSETTLED/);
        assert.deepEqual(await placesOf(id), ['charge']);
        const { stderr } = await command(`${move} --abandon`);
        assert.equal(stderr.split('\n').filter((line) => naming(task).test(line)).length, 1, stderr);
        assert.deepEqual(await placesOf(id), ['sign']);
      }
    });

    it('a held token names its call, and goes on when that is let go', async () => {
      const { id, task } = await shop.charging('fallback');
      await shop.fireTimer(id);
      const { waits, interruptedCalls } = await engine.instance(id);
      assert.deepEqual(
        waits.map(({ kind, elementId, before: what, callNumbers }) => [kind, elementId, what, callNumbers]),
        [['hold', 'again', 'request', [interruptedCalls[0].number]]],
      );
      assert.match((await command(`instance show ${id} --all`)).stdout, /waits before its request/);
      const tree = await clientOf(engine).rest('GET', `process-instance/${id}/activity-instances`);
      assert.match(JSON.stringify(tree), /"activityId":"again"/);
      await shop.fail(task);
      const incident = await shop.incidentOf(id);
      assert.match(incident.message, /may have had its effect, and no undo steps can run/);
      await follow(incident, '--let-go');
      await engine.complete(await engine.fetchTask('second'), {});
      assert.equal((await engine.instance(id)).status, 'completed');
    });

    it('a call without a response goes on with a result, or times out, and cannot be undone', async () => {
      const [done, notDone] = [await shop.start('accepted'), await shop.start('accepted')];
      const incident = await shop.incidentOf(done);
      assert.equal((await engine.instance(done)).interruptedCalls, undefined);
      const { stdout, stderr } = await command(`instance show ${done}`);
      assert.match(stdout + stderr, /--result <json>[^]*--not-done/);
      const undo = await resolve(done, incident.callNumber, { action: 'undo', result: {} });
      assert.match(undo.body.detail, /was not interrupted.*--result/);
      await follow(incident, '--result', '{"id":"P-3"}');
      assert.deepEqual(
        [(await engine.instance(done)).variables.paid, await placesOf(done)],
        [{ id: 'P-3' }, ['sign']],
      );
      await follow(await shop.incidentOf(notDone), '--not-done');
      assert.equal((await engine.instance(notDone)).failure.code, 'SUTRA.CALL.TIMEOUT');
    });

    it('the incident of a waiting call gives way to that of an interrupted one', async () => {
      const id = await shop.start('accepted');
      await shop.incidentOf(id);
      await cancel(id);
      const incidents = await shop.incidentsOf(id);
      assert.deepEqual(
        incidents.filter(({ message }) => message.includes('--result')),
        [],
      );
      await cancel(id, { abandon: true });
    });

    it('the incident of an overdue attempt cannot be let go, and its report closes it', async () => {
      const { id, task } = await shop.charging('slow');
      await shop.fireTimer(id);
      await shop.fireTimer(id);
      const { message, callNumber } = await shop.incidentOf(id);
      assert.match(message, /Its report closes this incident/);
      assert.equal(
        (await resolve(id, callNumber, { action: 'let-go' })).body.code,
        'SUTRA.CORE.CALL_NOT_RESOLVABLE',
      );
      assert.equal((await shop.incidentsOf(id)).length, 1);
      assert.match(
        (await command(`instance show ${id} --all`)).stdout,
        /timed out, and its running attempt may finish/,
      );
      await engine.complete(task, {});
      assert.deepEqual([await shop.incidentsOf(id), await placesOf(id)], [[], ['sign']]);
    });
  });
