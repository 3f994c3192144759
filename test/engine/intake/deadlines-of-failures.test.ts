/** An interrupting timer or message around a failed step still fires. */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { testDatabases } from '../../support/database.ts';
import { TestEngine } from '../../support/engine.ts';
import { eventually } from '../../support/eventually.ts';
import { call, flows, packageFiles } from '../../support/packages.ts';

const timer = (duration) =>
  `<timerEventDefinition><timeDuration>${duration}</timeDuration></timerEventDefinition>`;
const broken = (id) => `<intermediateCatchEvent id="${id}">${timer('=pause')}</intermediateCatchEvent>`;
const handled = (on, definition, attributes = '') =>
  `<boundaryEvent id="late" attachedToRef="${on}" ${attributes}>${definition}</boundaryEvent><userTask id="chase"/>${flows('late -> chase')}`;
const CHILD = '<callActivity id="child" calledElement="inner"/>';
const STOP = `<extensionElements><q:source channel="stop" name="stop"/><q:alias name="ref" expression="ref" message="stop.ref"/></extensionElements><messageEventDefinition/>`;
const VARIABLES = `<extensionElements><q:variables>${['pause', 'ref'].map((name) => `<q:variable name="${name}"/>`).join('')}</q:variables></extensionElements>`;
const FORK = `<parallelGateway id="fork"/>${call('trigger', 'trigger')}${broken('fails')}${call('charge', 'charge', '<q:output variable="paid"/>')}`;
const PROCESSES = {
  inner: broken('fails'),
  called: CHILD + handled('child', timer('PT0.2S')),
  message: CHILD + handled('child', STOP),
  early: CHILD + handled('child', STOP.replace('channel="stop"', 'channel="early-stop"')),
  reminded: CHILD + handled('child', timer('PT0.001S'), 'cancelActivity="false"'),
  twice: CHILD + broken('other') + handled('child', timer('PT0.2S')),
  own: call('send', 'ranked') + handled('send', timer('PT1H')),
  loop: `<subProcess id="runs"><multiInstanceLoopCharacteristics><loopCardinality>2</loopCardinality></multiInstanceLoopCharacteristics>${broken('fails')}</subProcess>${handled('runs', timer('PT0.2S'))}`,
  beside: `<subProcess id="both">${FORK}${flows('fork -> trigger', 'trigger -> fails', 'fork -> charge')}</subProcess>${handled('both', timer('PT1H'))}`,
};

function filesOf() {
  return packageFiles({
    module: 'shop',
    channels: `  - { name: stop, transport: http, ack-mode: on-persist }
  - { name: early-stop, transport: http, ack-mode: on-persist, buffer: PT1H }
  - { name: ranked, transport: pull, task: { priority: payload.ref } }
  - { name: trigger, transport: pull }
  - { name: charge, transport: pull, task: { retry: 1 } }`,
    processes: Object.fromEntries(Object.entries(PROCESSES).map(([id, inside]) => [id, VARIABLES + inside])),
  });
}

for (const target of testDatabases()) {
  describe(`a deadline around a failed step on ${target.name}`, () => {
    let api;
    before(async () => {
      api = await TestEngine.start({ database: await target.open() });
      await api.deploy(filesOf());
    });
    after(() => api.stop());

    async function start(processId) {
      const path = `/sutra/processes/${processId}/start`;
      return (await api.post(path, { variables: { ref: processId } })).body.instanceId;
    }
    const chased = (id) =>
      api.until(id, ({ tokens }) => tokens.some(({ elementId }) => elementId === 'chase'));
    const incidentsOf = async (id) =>
      (await api.get(`/sutra/incidents?instanceId=${id}`)).body.incidents.map(({ elementId }) => elementId);
    async function fire(id) {
      const { waits } = await api.instance(id);
      return api.post(
        `/sutra/instances/${id}/timers/${waits.find(({ elementId }) => elementId === 'late').id}/fire`,
        {},
      );
    }

    it('fires while a called process or the runs of a loop have an incident, and ends it', async () => {
      for (const id of [await start('called'), await start('loop')])
        assert.deepEqual([(await chased(id)).status, await incidentsOf(id)], ['running', []]);
    });

    it('can be a message', async () => {
      const id = await start('message');
      assert.equal((await api.post('/channels/test/shop/stop', { ref: 'message' })).status, 202);
      assert.deepEqual([(await chased(id)).status, await incidentsOf(id)], ['running', []]);
    });

    it('can be a message that has come early', async () => {
      await api.post('/channels/test/shop/early-stop', { ref: 'early' });
      await eventually(async () => (await api.engine.database.knex('buffer_check')).length === 0);
      assert.equal((await chased(await start('early'))).status, 'running');
    });

    it('can stand on the failed task itself, and is armed once after a retry', async () => {
      const id = await start('own');
      await api.post(`/admin/instances/${id}/retry`, {});
      assert.deepEqual([(await api.instance(id)).waits.length, await incidentsOf(id)], [1, ['send']]);
      await fire(id);
      assert.deepEqual([(await chased(id)).status, await incidentsOf(id)], ['running', []]);
    });

    it('leaves the failure of another branch, for which the instance goes on waiting', async () => {
      const id = await start('twice');
      assert.deepEqual([(await chased(id)).status, await incidentsOf(id)], ['failed', ['other']]);
    });

    it('first applies a result that came while the instance was failed', async () => {
      const id = await start('beside');
      const charge = await api.fetchTask('charge');
      await api.complete(await api.fetchTask('trigger'), {});
      assert.equal((await api.complete(charge, 'P-1')).status, 200);
      await fire(id);
      assert.equal((await chased(id)).variables.paid, 'P-1');
    });

    it('waits if it does not interrupt, and if the instance is blocked', async () => {
      const blocked = await start('own');
      await api.post(`/admin/instances/${blocked}/block`, { reason: 'a test' });
      for (const id of [await start('reminded'), blocked]) {
        assert.ok((await fire(id)).status >= 400);
        const timers = await api.engine.database.knex('timer').where({ instance_id: id });
        assert.deepEqual(
          timers.map(({ held }) => held),
          [true],
        );
      }
    });
  });
}
