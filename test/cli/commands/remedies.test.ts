/** A remedy that a command prints works when it is run as it is printed. */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { sutra } from '../../support/command.ts';
import { anyDatabase } from '../../support/database.ts';
import { TestEngine } from '../../support/engine.ts';

const FILES = {
  'package.yaml': "labels: { tenant: test, module: main, version: '1' }",
  'channels.yaml': 'channels: [{ name: mail, transport: pull }, { name: ship, transport: pull }]',
  'flows/bill.yaml': `steps:
    - set: { bill: '={parts: [{due: date("2999-01-01")}]}' }
    - { call: mail, input: none }
    - set: { isLate: '=bill.parts[1].due < today()' }`,
  'flows/late.yaml': `steps:
    - set: { due: '=date("2999-01-01")' }
    - { user-task: Ask, id: ask }
    - { set: { isLate: '=due < today()' }, id: judge }`,
  'flows/parcel.yaml': 'steps: [{ call: ship, id: ship, input: none }]',
  'flows/order.yaml': 'steps: [{ for-each: sum, in: =sums, steps: [{ flow: check, input: { sum: =sum } }] }]',
  'flows/check.yaml': `steps: [{ id: gate, choose: [{ when: '=sum > limit + margin', steps: [end] }] }]`,
};

for (const target of anyDatabase())
  describe(`a printed remedy on ${target.name}`, () => {
    let api;
    before(async () => {
      api = await TestEngine.start({ database: await target.open() });
      await api.deploy(FILES);
    });
    after(() => api.stop());

    const run = (line) => sutra(line.trim().split(' ').slice(1), { ENGINE_URL: api.url });
    const start = async (processId, variables = {}) =>
      (await api.post(`/sutra/processes/${processId}/start`, { variables })).body.instanceId;
    const set = async (id, body) => (await api.post(`/sutra/instances/${id}/variables`, body)).body;

    it('is not needed for a date, which stays one', async () => {
      const id = await start('bill');
      const setDue = (due) => run(`sutra instance set ${id} bill={"parts":[{"due":"${due}"}]}`);
      assert.match((await setDue('soon')).stderr, /bill.parts\[1\].due is a date/);
      assert.equal((await setDue('2020-01-31')).stderr, '');
      await api.complete(await api.fetchTask('mail'), {});
      assert.equal((await api.instance(id)).variables.isLate, true);
    });

    it('is not needed for a date among the variables of a move', async () => {
      const id = await start('late');
      const move = (due) =>
        api.post(`/admin/instances/${id}/move`, {
          moves: [{ from: 'ask', to: 'judge' }],
          variables: { due },
        });
      assert.equal((await move('soon')).body.code, 'SUTRA.CORE.TYPE_NOT_KEPT');
      assert.equal((await move('2020-01-31')).status, 200);
      assert.equal((await api.instance(id)).variables.isLate, true);
    });

    it('is not needed for the duration of a record', async () => {
      const put = async (term, more) =>
        (
          await api.call('PUT', '/admin/data-stores/terms/records/a?tenant=test', {
            value: { term },
            ...more,
          })
        ).body;
      await put('P3D', { types: { 'value.term': 'days-time-duration' } });
      assert.deepEqual((await put('P4D')).value, { term: 'P4D' });
      assert.equal((await put('long')).code, 'SUTRA.CORE.TYPE_NOT_KEPT');
      for (const types of [{ 'value.term': 'date' }, { term: 'date' }])
        assert.equal((await put('P3D', { types })).code, 'SUTRA.CORE.TYPE_NOT_KEPT');
    });

    it('retries the stuck instances that a filter has left', async () => {
      for (const _ of [await start('parcel'), await start('parcel')]) {
        const { id, lockToken } = await api.fetchTask('ship');
        await api.post(`/sutra/external-tasks/${id}/failure`, {
          workerId: 'worker-1',
          lockToken,
          errorMessage: 'down',
          retryable: false,
        });
      }
      const [left, remedy] = (await run('sutra instance retry --process parcel --element ship')).stderr.split(
        '\n',
      );
      assert.match(left, /leaves out 2 stuck instances/);
      assert.deepEqual(await run(remedy), { code: 0, stdout: '2 instances: 2 done\n', stderr: '' });
      assert.equal((await api.fetchTasks('ship')).length, 2);
    });

    it("repairs called flows, leaves their callers' variables, and keeps the incident's cause current", async () => {
      const [one, other] = [
        await start('order', { sums: [1], margin: 7 }),
        await start('order', { sums: [1, 2], margin: 7 }),
      ];
      const retry = (id) => api.post(`/admin/instances/${id}/retry`, {});
      assert.equal((await set(one, { variables: { note: 1 } })).warnings, undefined);
      const [warning] = (await set(one, { variables: { limit: 5 } })).warnings;
      await run(/`(.*)`/.exec(warning)[1].replace('<json>', '5'));
      await retry(one);
      const { incidents } = (await api.get(`/sutra/incidents?instanceId=${one}`)).body;
      assert.deepEqual(
        incidents.map(({ message }) => /because (\w+)/.exec(message)[1]),
        ['margin'],
      );

      assert.equal(
        (await set(other, { elementId: 'gate', variables: { sum: 0 } })).code,
        'SUTRA.CORE.VARIABLE_AMBIGUOUS',
      );
      const [, forAll] = /(sutra .*) <name>=<json> +# or for all/.exec(
        (await run(`sutra instance show ${one}`)).stderr,
      );
      assert.equal((await run(`${forAll} limit=5 margin=1`)).stdout, '2 instances: 2 done\n');
      for (const id of [one, other]) {
        assert.equal((await retry(id)).body.status, 'completed');
        assert.equal((await api.instance(id)).variables.margin, 7);
      }
    });
  });
