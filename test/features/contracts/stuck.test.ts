/** An instance that has an incident looks stuck, is found by a filter, and is retried by its id. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { resultLine } from '../../../cli/operate/changes.ts';
import { instanceColumns } from '../../../cli/operate/columns.ts';
import { testDatabases } from '../../support/database.ts';
import { eventually } from '../../support/eventually.ts';
import { codeOf, stages } from './stage.ts';

const once = { retry: 1 };
const both = [{ parallel: [[{ call: '$a', id: 'a' }], [{ call: '$b', id: 'b' }]] }];

const list = async ({ engine, module }, query = '') =>
  (await engine.get(`/sutra/instances?module=${module}&${query}`)).body.instances;
const retry = ({ engine }, id, body = {}) => engine.post(`/admin/instances/${id}/retry`, body);

for (const target of testDatabases()) {
  describe(`a stuck instance on ${target.name}`, () => {
    const deploy = stages(target);

    it('keeps its status, names its incident, and is found by the filter until it is retried', async () => {
      const stage = await deploy({ a: once }, [{ call: '$a', id: 'a' }]);
      const id = await stage.start({ n: 1 });
      const task = await stage.take();
      await stage.fail(task, 'failed');
      const healthy = await stage.start({ n: 2 });

      const [row, ...others] = await list(stage, 'stuck=true');
      const incident = { kind: 'task-terminal', code: 'SUTRA.EXTERNAL_TASK.TERMINAL', elementId: 'a' };
      assert.deepEqual(
        [row.id, row.status, row.failure, row.incident, others],
        [id, 'running', null, incident, []],
      );
      assert.deepEqual((await stage.engine.instance(id)).incident, incident);
      assert.deepEqual(
        (await list(stage, 'stuck=false')).map((each) => [each.id, each.incident]),
        [[healthy, null]],
      );
      assert.deepEqual(
        (await list(stage, 'value=1&stuck=true')).map((each) => each.incident),
        [incident],
      );
      const cells = instanceColumns(Date.now()).map((column) => column.value(row));
      assert.deepEqual([cells[1], cells[4], cells[5]], ['stuck', incident.code, 'a']);

      assert.equal((await retry(stage, id, { dryRun: true })).body.retriedCount, 1);
      assert.equal((await list(stage, 'stuck=true')).length, 1);
      assert.equal(codeOf(await retry(stage, healthy)), '409 CORE.NOT_FAILED');
      const { body } = await retry(stage, id);
      assert.deepEqual(body, { instanceId: id, status: 'running', retriedCount: 1, leftCount: 0 });
      assert.deepEqual(await list(stage, 'stuck=true'), []);
      const again = await stage.engine.fetchTasks(stage.channel('a'), { maxTasks: 2 });
      assert.ok(again.some((each) => each.id === task.id && each.idempotencyKey === task.idempotencyKey));
    });

    it('leaves a task of unknown outcome, and says what to do about it', async () => {
      const stage = await deploy({ a: { effect: 'once', ...once }, b: { effect: 'once', ...once } }, both);
      const id = await stage.start();
      const unknown = await stage.take('a');
      await stage.fail(unknown, 'unknown');
      await stage.fail(await stage.take('b'), 'failed');

      const { body: answer } = await retry(stage, id);
      assert.equal(
        resultLine({ id, answer, error: null }),
        `${id}  retried 1 of its tasks and deliveries; 1 incident left: sutra incident list --instance ${id}`,
      );
      assert.deepEqual([(await stage.poll('a')).length, (await stage.poll('b')).length], [0, 1]);
      const refused = await retry(stage, id);
      assert.equal(codeOf(refused), '409 EXTERNAL_TASK.OUTCOME_UNKNOWN');
      assert.match(refused.body.detail, new RegExp(`sutra task resolve ${unknown.id}`));
      assert.deepEqual(await stage.incidents(id), ['EXTERNAL_TASK.OUTCOME_UNKNOWN']);
    });

    it('leaves a task that must not be repeated', async () => {
      const stage = await deploy({ a: { replay: 'forbidden', ...once } });
      const id = await stage.start();
      await stage.fail(await stage.take(), 'failed');
      assert.equal(codeOf(await retry(stage, id)), '409 EXTERNAL_TASK.REPLAY_FORBIDDEN');
    });

    it('never repeats an attempt of unknown outcome that ends while several retries are under way', async () => {
      const stage = await deploy({ a: { effect: 'once', ...once } });
      const id = await stage.start();
      await stage.fail(await stage.take(), 'failed');
      const failing = stage.take().then((task) => stage.fail(task, 'unknown', { completionId: 'second' }));
      await Promise.all([failing, ...Array.from({ length: 20 }, () => retry(stage, id))]);
      assert.deepEqual(await stage.incidents(id), ['EXTERNAL_TASK.OUTCOME_UNKNOWN']);
      assert.deepEqual(await stage.poll(), []);
    });

    it('is left out by an operation that retries by filter', async () => {
      const stage = await deploy({ a: once });
      await stage.start();
      await stage.fail(await stage.take(), 'failed');
      const matched = async (action) => {
        const filter = { module: stage.module, stuck: true };
        const request = { action, filter, onlyApplicable: true, dryRun: true };
        return (await stage.engine.post('/sutra/operations', request)).body.matched;
      };
      assert.deepEqual([await matched('retry'), await matched('cancel')], [0, 1]);
    });

    it('sends a poisoned delivery again', async () => {
      const { engine } = await deploy({ a: null });
      const channels = [
        { name: 'in', transport: 'http', bind: 'POST /channels/poison', 'ack-mode': 'on-persist' },
        { name: 'out', transport: 'http', direction: 'outbound', bind: `${engine.url}/channels/nowhere` },
      ];
      await engine.deploy({
        'package.yaml': 'labels: { tenant: acme, module: poison, version: "1" }',
        'channels.yaml': JSON.stringify({ channels }),
        'flows/p.yaml': JSON.stringify({ steps: [{ start: 'in' }, { call: 'out' }] }),
      });
      const { instanceId } = (await engine.post('/channels/poison', {})).body;
      const incidentId = async () =>
        (await engine.get(`/sutra/incidents?module=poison&kind=delivery-poisoned`)).body.incidents[0]?.id;
      const first = await eventually(incidentId);
      assert.equal((await retry({ engine }, instanceId)).body.retriedCount, 1);
      await eventually(async () => ![first, undefined].includes(await incidentId()));
    });
  });
}
