/** Timer starts that skip an overlap, and the operator's list and run. */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { sutraOrThrow } from '../../support/command.ts';
import { postgresqlOnly } from '../../support/database.ts';
import { TestEngine } from '../../support/engine.ts';
import { eventually } from '../../support/eventually.ts';

const YEARLY = '{ timer: 0 0 1 1 *, overlap: skip }';

const files = (name, start, { tenant = 'default', version = '1' } = {}) => ({
  'package.yaml': `labels: { tenant: ${tenant}, module: ${name}, version: "${version}" }\n`,
  'channels.yaml': `channels: [{ name: ${name}, transport: pull }]`,
  [`flows/${name}.yaml`]: `steps:\n  - start: ${start}\n  - call: ${name}\n`,
});

for (const target of postgresqlOnly()) {
  describe(`timer starts on two replicas on ${target.name}`, () => {
    let stored, one, other;
    before(async () => {
      stored = await target.createInProcess();
      one = await TestEngine.start({ database: await stored.open() });
      other = await TestEngine.start({ database: await stored.open() });
    });
    after(() => Promise.all([one.stop(), other.stop()]).then(() => stored.drop()));

    const run = (name, query = '', engine = one, headers = {}) =>
      engine.post(`/admin/timer-starts/${name}/run${query}`, undefined, headers);
    const listed = async (name, engine = one) =>
      (await engine.get(`/sutra/timer-starts?processId=${name}`)).body.timerStarts;
    const instances = async (name) => (await one.get(`/sutra/instances?processId=${name}`)).body.instances;
    const logged = (word) => [...one.log.lines, ...other.log.lines].filter((line) => line.includes(word));

    it('leaves out times until the last instance has ended, without an incident', async () => {
      await one.deploy(files('often', '{ timer: R/PT1S, overlap: skip }'));
      const task = await one.fetchTask('often');
      await eventually(
        () => logged('start-timer.skipped').length >= 2,
        () => 'no time was skipped',
      );
      assert.deepEqual(
        (await instances('often')).map(({ id, businessKey }) => [id, businessKey]),
        [[task.instanceId, null]],
      );
      await one.complete(task, {});
      assert.notEqual((await one.fetchTask('often')).instanceId, task.instanceId);
      assert.deepEqual((await one.get('/sutra/incidents')).body.incidents, []);
      assert.deepEqual(logged('fire-failed'), []);
    });

    it('starts one instance when many ask at once, and keeps the next time', async () => {
      await one.deploy(files('race', YEARLY));
      const [first] = await listed('race');
      await eventually(
        async () => (await listed('race', other)).length === 1,
        () => 'one replica lacks the package',
      );
      const answers = await Promise.all([one, other, one, other].map((engine) => run('race', '', engine)));
      const [started, ...refused] = answers.toSorted((a, b) => a.status - b.status).map(({ body }) => body);
      assert.deepEqual(
        refused.map(({ code }) => code),
        Array(3).fill('SUTRA.TIMER_START.STILL_RUNNING'),
      );
      assert.match(first.nextAt, /-01-01T00:00:00/);
      assert.deepEqual(await listed('race'), [
        { ...first, cron: '0 0 1 1 *', runningInstanceId: started.instanceId },
      ]);
    });

    it('counts the instances of a version that allowed overlaps', async () => {
      await one.deploy(files('pile', '{ timer: 0 0 1 1 * }'));
      const earlier = [await run('pile'), await run('pile')];
      await one.deploy(files('pile', YEARLY, { version: '2' }));
      for (const { body } of earlier) {
        assert.equal((await run('pile')).body.attributes.instanceId, body.instanceId);
        await one.post(`/sutra/instances/${body.instanceId}/cancel`, {});
      }
      assert.equal((await run('pile')).status, 201);
    });

    it('does not count the instances of another start, and counts its own in the next version', async () => {
      const starts = '[{ id: a, timer: 0 0 1 1 * }, { id: b, timer: 0 0 2 1 *, overlap: skip }]';
      await one.deploy(files('two', starts));
      assert.equal((await run('two')).body.code, 'SUTRA.TIMER_START.AMBIGUOUS');
      for (const id of 'aba') assert.equal((await run('two', `?elementId=${id}`)).status, 201);
      await one.deploy(files('two', starts, { version: '2' }));
      assert.equal((await run('two', '?elementId=b')).body.code, 'SUTRA.TIMER_START.STILL_RUNNING');
      assert.equal((await run('two', '?elementId=c')).body.code, 'SUTRA.TIMER_START.NOT_FOUND');
    });

    it('keeps tenants apart, pages the list, and gives a repeated key the first answer', async () => {
      for (const tenant of ['a', 'b']) {
        await one.deploy(files('same', YEARLY, { tenant }));
        const send = () => run('same', `?tenant=${tenant}`, one, { 'idempotency-key': 'k' });
        const { status, body } = await send();
        assert.equal(status, 201);
        assert.deepEqual((await send()).body, { ...body, duplicate: true });
      }
      const { timerStarts, nextCursor } = (await one.get('/sutra/timer-starts?processId=same&limit=1')).body;
      const pages = [timerStarts, await listed(`same&cursor=${nextCursor}`)];
      assert.deepEqual(
        pages.map((rows) => rows.map(({ tenant }) => tenant)),
        [['a'], ['b']],
      );
    });

    it('is run and listed by the command', async () => {
      await one.deploy(files('typed', YEARLY));
      const sutra = async (...args) =>
        (await sutraOrThrow(['timer-start', ...args, '--url', one.url])).stdout;
      const [id] = (await sutra('run', 'typed')).split(' ');
      assert.match(
        await sutra('list', '--process', 'typed'),
        new RegExp(`typed .* skip +${id} +default/typed`),
      );
    });
  });
}
