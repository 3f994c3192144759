/** A cancellation or migration judges a flow of another package by the version that has run, whatever was deployed since. */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { chain, clientOf, element, external, seven } from '../../server/api/camunda/small-models.ts';
import { accept } from '../../support/accept.ts';
import { testDatabases } from '../../support/database.ts';
import { TestEngine } from '../../support/engine.ts';
import { eventually } from '../../support/eventually.ts';
import { call } from '../core/sagas.ts';

const undoable = (id, undoId = 'refund') => call(id, undefined, { compensate: [call(undoId)] });
const flow = (...steps) => ({ steps });
const open = (...steps) => ({ inputs: {}, steps });
const PAYS = flow(undoable('charge'));
const BARE = flow(call('charge'));
const VIA_BANK = flow({ flow: 'bank', id: 'via-bank' });
const pay = (id) => ({ flow: 'pay', id });
const ORDER = [pay('first'), call('gate'), pay('second'), call('ship')];
const ENV = { SUTRA_COMPAT_CAMUNDA7: 'true', SUTRA_COMPAT_CAMUNDA8: 'true' };

/** Each row has two versions of the flow `pay`, and the undo steps that are left. */
const CALLED_ONCE = {
  'has lost its undo step': [PAYS, BARE, 'refund'],
  'has renamed the step': [PAYS, flow(undoable('debit')), 'refund'],
  'has renamed the undo step': [PAYS, flow(undoable('charge', 'repay')), 'refund'],
  'no longer calls a third flow': [VIA_BANK, BARE, 'recall'],
  'has got an undo step': [BARE, PAYS],
  'has got a call of a third flow': [flow(call('wire')), VIA_BANK],
};

const CALLED_TWICE = {
  'differ only in their data': [
    PAYS,
    flow(call('charge', { sum: 2 }, { compensate: [call('refund')] })),
    'refund (2 times)',
  ],
  'have no undo steps': [BARE, flow(call('debit'))],
  'have an undo step in the first': [PAYS, BARE, 'refund'],
  'have an undo step in the second': [BARE, PAYS, 'refund'],
  'have different undo steps': [PAYS, flow(undoable('charge', 'repay')), 'refund, repay'],
  'call a third flow in the first': [VIA_BANK, BARE, 'recall'],
  'have inputs in the second': [PAYS, open(undoable('charge')), 'refund'],
  'leave a record of each run': [open(undoable('charge')), open(undoable('debit'))],
};

/** Each row has the package's own flows before and after a migration. Without its own `pay`, it calls another package's. */
const MIGRATED = {
  'changes nothing': [{ pay: PAYS }, { pay: PAYS }, 'refund'],
  'takes its undo step away': [{ pay: PAYS }, { pay: BARE }, 'refund'],
  'renames its step': [{ pay: PAYS }, { pay: flow(undoable('debit')) }, 'refund'],
  'moves it to a package without the undo step': [{ pay: PAYS }, {}, 'refund'],
  'drops its call': [{}, { order: flow(call('gate'), { flow: 'mail' }), mail: BARE }, 'refund'],
  'drops all calls': [{}, { order: flow(call('gate')) }, 'refund'],
  'drops a flow without undo steps': [{ pay: BARE }, { order: flow(call('gate')) }],
  'takes away the undo step of work that has not run': [
    { pay: flow(call('charge'), { 'for-each': 'n', in: '=[]', steps: [undoable('fee')] }) },
    { pay: BARE },
  ],
};

/** Returns the steps that are left and those in doubt, each in alphabetical order. */
function namedIn(warnings = []) {
  const named = (words) => warnings.find((each) => each.includes(words))?.split(': ')[1];
  return ['leaves', 'may leave'].map((words) => named(words)?.split(', ').toSorted().join(', '));
}

for (const target of testDatabases()) {
  describe(`a flow of another package on ${target.name}`, () => {
    let api, stored, id;
    let [tenant, version] = ['', 0];
    const start = async () => TestEngine.start({ database: await stored.open(), env: ENV });
    before(async () => {
      stored = await target.createInProcess();
      api = await start();
    });
    after(async () => {
      await api.stop();
      await stored.drop();
    });

    const deploy = (module, flows, files = {}) =>
      api.deploy({
        'package.yaml': `labels: { tenant: ${tenant}, module: ${module}, version: '${++version}' }`,
        'channels.yaml': 'channels: [{ name: work, transport: pull }]',
        ...files,
        ...Object.fromEntries(
          Object.entries(flows).map(([name, each]) => [`flows/${name}.yaml`, JSON.stringify(each)]),
        ),
      });
    const deployBank = () => deploy('bank', { bank: flow(undoable('wire', 'recall')) });
    const work = async () => api.complete(await api.fetchTask('work'), {});
    const cancel = async (body) => (await api.post(`/sutra/instances/${id}/cancel`, body)).body;
    const dryWarnings = async (compensate) =>
      (await cancel({ abandon: !compensate, dryRun: true })).preview.warnings;
    const migrate = async (flows) => {
      const deploymentId = await deploy('shop', flows);
      const { status, body } = await api.post(`/admin/instances/${id}/migrate`, { deploymentId, accept });
      assert.equal(status, 200, JSON.stringify(body));
      return body.warnings;
    };

    /** Lets the flow return once, in a new tenant. Returns its deployment. */
    async function charge(first, steps = ORDER, ownFlows = {}) {
      tenant = `tenant-${version}`;
      if (first === VIA_BANK) await deployBank();
      const deploymentId = await deploy('payments', { pay: first });
      await deploy('shop', { order: { steps }, ...ownFlows });
      id = (await api.post(`/sutra/processes/order/start?tenant=${tenant}`, {})).body.instanceId;
      await work();
      return deploymentId;
    }

    async function chargeAgain(second) {
      await deploy('payments', { pay: second });
      await work();
      await work();
    }

    for (const [name, [first, second, left]] of Object.entries(CALLED_ONCE))
      it(`counts as it ran if it ${name} since`, async () => {
        await charge(first);
        if (second === VIA_BANK) await deployBank();
        await deploy('payments', { pay: second });
        const named = [await dryWarnings(true), await dryWarnings(false), (await cancel({})).warnings];
        for (const warnings of named) assert.deepEqual(namedIn(warnings), [left, undefined]);
      });

    for (const [name, [first, second, left]] of Object.entries(CALLED_TWICE))
      it(`counts as it ran in two versions that ${name}`, async () => {
        await charge(first);
        await chargeAgain(second);
        const warnings = await dryWarnings(true);
        const migrationWarnings = await migrate({ order: flow(...ORDER, call('thank')) });
        const later = await dryWarnings(true);
        await cancel({});
        assert.deepEqual(namedIn(warnings), [left, undefined]);
        assert.deepEqual([migrationWarnings, later], [undefined, warnings]);
      });

    it('counts as it ran while another version is running', async () => {
      await charge(PAYS);
      await deploy('payments', { pay: BARE });
      await work();
      assert.deepEqual(namedIn((await cancel({})).warnings), ['refund', undefined]);
    });

    it('counts as it ran beside another tenant with the same names', async () => {
      await charge(PAYS);
      const first = id;
      await api.fetchTask('work');
      await charge(BARE);
      const named = [namedIn((await cancel({})).warnings)];
      id = first;
      named.push(namedIn((await cancel({})).warnings));
      assert.deepEqual(named, [
        [undefined, undefined],
        ['refund', undefined],
      ]);
    });

    it('counts as it ran if an expression has chosen it', async () => {
      await charge(PAYS, [{ flow: '="pay"', id: 'first' }, call('gate')]);
      await deploy('payments', { pay: BARE });
      assert.deepEqual(namedIn((await cancel({ compensate: true })).warnings), ['refund', undefined]);
    });

    it('counts as it ran if the call takes the latest version, which was that of the caller', async () => {
      tenant = `tenant-${version}`;
      const callsPay = element('callActivity', 'first', 'calledElement="pay"');
      const files = {
        'bpmn/order.bpmn': seven('order', 'first', callsPay + chain('first', 'gate') + external('gate')),
      };
      await deploy('shop', { pay: PAYS }, files);
      id = (await api.post(`/sutra/processes/order/start?tenant=${tenant}`, {})).body.instanceId;
      await work();
      await deploy('shop', { pay: BARE }, files);
      assert.deepEqual(namedIn((await cancel({})).warnings), ['refund', undefined]);
    });

    it('counts as it ran in an operation, after its package was removed', async () => {
      await api.call('DELETE', `/admin/deployments/${await charge(PAYS)}`);
      const request = { action: 'cancel', filter: { tenant }, compensate: true };
      const operation = (await api.post('/sutra/operations', request)).body;
      const itemsPath = `/sutra/operations/${operation.id}/items`;
      const warnings = await eventually(
        async () => (await api.get(itemsPath)).body.items[0]?.warnings,
        'the item',
      );
      assert.deepEqual(namedIn(warnings), ['refund', undefined]);
    });

    it('is named by a migration that drops its call', async () => {
      await charge(PAYS);
      await deploy('payments', { pay: BARE });
      const warnings = await migrate({ order: flow(call('gate')) });
      await cancel({});
      assert.match(String(warnings), /^charge in pay has finished .* so refund will not run/);
    });

    it('is named by a migration that moves it out of the package, where a deployment could change it unseen', async () => {
      await charge(PAYS, ORDER, { pay: PAYS });
      const warnings = await migrate({ order: flow(...ORDER) });
      await cancel({});
      assert.match(String(warnings), /^charge in pay has finished .* so refund will not run/);
    });

    for (const [name, [ownFlows, nextFlows, left]] of Object.entries(MIGRATED))
      it(`is judged by a cancellation after a migration that ${name}`, async () => {
        await charge(ownFlows.pay === undefined ? PAYS : BARE, ORDER, ownFlows);
        await migrate({ order: flow(...ORDER), ...nextFlows });
        const named = [await dryWarnings(true), (await cancel({})).warnings];
        for (const warnings of named) assert.deepEqual(namedIn(warnings), [left, undefined]);
      });

    for (const [name, cancelBy] of Object.entries({
      'Camunda 7': (client) => client.rest('DELETE', `process-instance/${id}`),
      'Camunda 8': async (client) => {
        const { items } = await client.ok('POST', '/v2/process-instances/search', {
          filter: { tenantId: tenant },
        });
        await client.ok('POST', `/v2/process-instances/${items[0].processInstanceKey}/cancellation`);
      },
    }))
      it(`is named in the history and the log if a client of ${name} cancels, and a dry run logs nothing`, async () => {
        await charge(PAYS);
        await dryWarnings(false);
        await cancelBy(clientOf(api));
        const { entries } = (await api.get(`/sutra/instances/${id}/history`)).body;
        assert.equal(entries.find(({ event }) => event === 'cancelled').detail.undoStepsLeft, 'refund');
        const lines = api.log.lines.filter((line) => line.startsWith('warn') && line.includes(id));
        assert.equal(lines.length, 1);
        assert.match(lines[0], /instance\.undo-steps-left .* will not run: refund/);
      });

    it('is named although the version that has run can no longer be read', async () => {
      const deploymentId = await charge(PAYS);
      await deploy('payments', { pay: BARE });
      await api.engine.database
        .knex('deployment_file')
        .where({ deployment_id: deploymentId, path: 'flows/pay.yaml' })
        .update({ content: Buffer.from('steps: 1') });
      await api.stop();
      api = await start();
      assert.deepEqual(namedIn((await cancel({})).warnings), ['refund', undefined]);
    });
  });
}
