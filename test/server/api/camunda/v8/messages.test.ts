/** Camunda 8's rules for messages: time to live, once per process, and one running instance per start key. */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { testDatabases } from '../../../../support/database.ts';
import type { Answer, TestEngine } from '../../../../support/engine.ts';
import { eventually } from '../../../../support/eventually.ts';
import { flows, packageFiles } from '../../../../support/packages.ts';
import { clientFor, deploy, startCamunda8, type ModelFile } from './fixture.ts';

type Fields = Readonly<Record<string, unknown>>;

const catches = (id: string): string =>
  `<intermediateCatchEvent id="${id}"><messageEventDefinition messageRef="m"/></intermediateCatchEvent>`;
const job = (type: string): string =>
  `<serviceTask id="job"><extensionElements><zeebe:taskDefinition type="${type}"/></extensionElements></serviceTask>`;
const BY_ID = '<startEvent id="start"/>';
const BY_MESSAGE = '<startEvent id="start"><messageEventDefinition messageRef="m"/></startEvent>';

/** A process whose elements follow each other, and whose message `m` has the name `name` and the key `ref`. */
function line(id: string, name: string, elements: readonly string[], more = ''): ModelFile {
  const all = [...elements, '<endEvent id="end"/>'];
  const ids = all.map((element) => /id="(\w+)"/.exec(element)?.[1] ?? '');
  const xml = `<definitions xmlns="http://www.omg.org/spec/BPMN/20100524/MODEL" xmlns:zeebe="http://camunda.org/schema/zeebe/1.0" id="d" targetNamespace="t">
<message id="m" name="${name}"><extensionElements><zeebe:subscription correlationKey="=ref"/></extensionElements></message>
<process id="${id}" isExecutable="true">${all.join('')}${more}
${flows(...ids.slice(1).map((to, index) => `${ids[index] ?? ''} -> ${to}`))}</process></definitions>`;
  return { name: `${id}.bpmn`, xml };
}

const CALL = `<callActivity id="call"><extensionElements><zeebe:calledElement processId="stock" propagateAllChildVariables="true"/></extensionElements></callActivity>`;
const ASIDE = `<boundaryEvent id="aside" attachedToRef="call" cancelActivity="false"><messageEventDefinition messageRef="m"/></boundaryEvent>
${job('parent-heard')}${flows('aside -> job')}`;

const MAPPED_START = `<startEvent id="start"><extensionElements><zeebe:ioMapping><zeebe:output source="=order.id" target="ref"/></zeebe:ioMapping></extensionElements></startEvent>`;
const HANDLER = `<subProcess id="handler" triggeredByEvent="true"><startEvent id="heard"><messageEventDefinition messageRef="m"/></startEvent></subProcess>`;

const models = [
  line('mapped', 'revoked', [MAPPED_START, job('mapped')], HANDLER),
  line('stock', 'cancelled', [BY_ID, catches('wait')]),
  line('billing', 'cancelled', [BY_ID, catches('wait')]),
  line('parent', 'cancelled', [BY_ID, CALL], ASIDE),
  line('gather', 'reading', [BY_MESSAGE, catches('second')]),
  line('single', 'alarm', [BY_MESSAGE, job('single')]),
  line('instant', 'ping', [BY_MESSAGE]),
];

for (const target of testDatabases()) {
  describe(`messages of Camunda 8 on ${target.name}`, () => {
    let engine: TestEngine;
    before(async () => {
      engine = await startCamunda8(await target.open(), { SUTRA_BUFFER_MAX_PER_KEY: '10' });
      for (const model of models) await deploy(clientFor(engine.url), model);
    });
    after(() => engine.stop());

    const send = (name: string, correlationKey: string, more: Fields = {}): Promise<Answer> =>
      engine.post('/v2/messages/publication', { name, correlationKey, ...more });
    const publish = async (name: string, ref: string, timeToLive: number, n = 0): Promise<void> => {
      const { status, body } = await send(name, ref, { timeToLive, variables: { ref, n } });
      assert.equal(status, 200, JSON.stringify(body));
    };
    const begin = async (processId: string, ref: string): Promise<string> =>
      (await engine.post(`/sutra/processes/${processId}/start`, { variables: { ref } })).body.instanceId;
    const statusOf = async (id: string): Promise<string> => (await engine.instance(id)).status;
    const receivedBy = async (id: string): Promise<unknown> => (await engine.ended(id)).variables['n'];
    const instancesOf = async (processId: string, ref: string): Promise<Fields[]> => {
      const { instances } = (await engine.get(`/sutra/instances?processId=${processId}&limit=200`)).body;
      const all = await Promise.all(instances.toReversed().map(({ id }) => engine.instance(id)));
      return all
        .filter(({ variables }) => variables['ref'] === ref)
        .map(({ status, variables }) => ({ status, n: variables['n'] }));
    };
    const buffered = async (ref: string): Promise<readonly Fields[]> =>
      (
        (await engine.get(`/admin/buffered-messages?correlationKey=${ref}`)).body as unknown as {
          messages: Fields[];
        }
      ).messages;
    const finishJob = async (type: string): Promise<void> => {
      assert.equal((await engine.complete(await engine.fetchTask(type), {})).status, 200);
    };

    it('keeps a message for its time to live, and gives it once to each process, oldest first', async () => {
      for (const n of [1, 2]) await publish('cancelled', 'a', 60_000, n);
      assert.equal(await receivedBy(await begin('stock', 'a')), 1);
      assert.equal(await receivedBy(await begin('stock', 'a')), 2);
      assert.equal(await receivedBy(await begin('billing', 'a')), 1);
      assert.deepEqual(
        (await buffered('a')).map((row) => row['receivedBy']),
        [['billing', 'stock'], ['stock']],
      );
      const third = await begin('stock', 'a');
      await publish('cancelled', 'a', 60_000, 3);
      assert.deepEqual([await statusOf(third), await receivedBy(third)], ['completed', 3]);
      assert.equal(await receivedBy(await begin('billing', 'a')), 2);
      assert.equal(await receivedBy(await begin('billing', 'a')), 3);
    });

    it('drops a message without a time to live, and one whose time has passed', async () => {
      await publish('cancelled', 'b', 0, 1);
      await publish('cancelled', 'b', 1, 2);
      await eventually(async () => (await buffered('b')).length === 0);
      await publish('cancelled', 'b', 60_000, 3);
      assert.equal(await receivedBy(await begin('stock', 'b')), 3);
    });

    it('gives a message to the oldest waiting instance of each process', async () => {
      const ids = [await begin('stock', 'c'), await begin('stock', 'c'), await begin('billing', 'c')];
      await publish('cancelled', 'c', 0);
      assert.deepEqual(await Promise.all(ids.map(statusOf)), ['completed', 'running', 'completed']);
    });

    it('counts a called process as a process of its own', async () => {
      const id = await begin('parent', 'd');
      await publish('cancelled', 'd', 0, 4);
      await finishJob('parent-heard');
      assert.equal(await receivedBy(id), 4);
    });

    it('gives the next message to the instance that the first one started, also when they come together', async () => {
      await Promise.all([1, 2, 3, 4].map(() => publish('reading', 'e', 0)));
      const done = { status: 'completed', n: 0 };
      assert.deepEqual(await instancesOf('gather', 'e'), [done, done]);
    });

    it('starts no second instance with a key while the first runs, and starts the buffered ones after it', async () => {
      await publish('alarm', 'f', 60_000, 1);
      await publish('alarm', 'f', 0, 2);
      for (const n of [3, 4]) await publish('alarm', 'f', 60_000, n);
      assert.equal(
        (await engine.post('/v2/messages/correlation', { name: 'alarm', correlationKey: 'f' })).status,
        404,
      );
      assert.deepEqual(await instancesOf('single', 'f'), [{ status: 'running', n: 1 }]);
      for (let count = 0; count < 3; count += 1) await finishJob('single');
      assert.deepEqual(
        (await instancesOf('single', 'f')).map(({ n }) => n),
        [1, 3, 4],
      );
    });

    it('holds a start back by a key of any length, and never by the empty key', async () => {
      const long = 'k'.repeat(3000);
      for (const ref of ['', '', long, long]) await publish('alarm', ref, 60_000);
      assert.deepEqual(
        [(await instancesOf('single', '')).length, (await instancesOf('single', long)).length],
        [2, 1],
      );
      for (let count = 0; count < 4; count += 1) await finishJob('single');
    });

    it('fails a wait whose correlation key is null, and delivers the buffered message after the repair', async () => {
      await publish('cancelled', 'm', 60_000, 5);
      const { instanceId } = (await engine.post('/sutra/processes/stock/start', {})).body;
      const { failure } = await engine.instance(instanceId);
      assert.deepEqual([failure?.code, failure?.elementId], ['SUTRA.CORE.ALIAS_VALUE_INVALID', 'wait']);
      await engine.post(`/sutra/instances/${instanceId}/variables`, { variables: { ref: 'm' } });
      await engine.post(`/admin/instances/${instanceId}/retry`, {});
      assert.equal(await receivedBy(instanceId), 5);
    });

    it("reads the key of an event sub-process after the start event's output mappings", async () => {
      const start = async (order) =>
        (await engine.post('/sutra/processes/mapped/start', { variables: { order } })).body.instanceId;
      const [id, keyless] = [await start({ id: 'n' }), await start({})];
      assert.equal((await engine.instance(keyless)).failure?.elementId, 'start');
      await engine.post(`/sutra/instances/${keyless}/variables`, { variables: { order: { id: 'o' } } });
      await engine.post(`/admin/instances/${keyless}/retry`, {});
      for (const ref of ['n', 'o']) await publish('revoked', ref, 0);
      assert.deepEqual([await statusOf(id), await statusOf(keyless)], ['completed', 'completed']);
    });

    it('starts an instance for every message when each ends at once', async () => {
      await Promise.all(Array.from({ length: 30 }, () => publish('ping', 'g', 0)));
      assert.equal((await instancesOf('instant', 'g')).length, 30);
    });

    it('keeps a message for a process that is deployed later, which it does not start', async () => {
      await publish('news', 'h', 60_000, 1);
      await deploy(clientFor(engine.url), line('starter', 'news', [BY_MESSAGE]));
      await deploy(clientFor(engine.url), line('reader', 'news', [BY_ID, catches('wait')]));
      assert.equal(await receivedBy(await begin('reader', 'h')), 1);
      await publish('news', 'h', 60_000, 2);
      assert.deepEqual(await instancesOf('starter', 'h'), [{ status: 'completed', n: 2 }]);
    });

    it('refuses a message id that is buffered or was received, and accepts it again if it expired unreceived', async () => {
      const again = async (timeToLive: number): Promise<number> =>
        (await send('cancelled', 'i', { messageId: 'i-1', timeToLive })).status;
      assert.equal(await again(1), 200);
      await eventually(async () => (await buffered('i')).length === 0);
      assert.deepEqual([await again(60_000), await again(60_000), await again(0)], [200, 409, 409]);
      for (const processId of ['stock', 'billing']) await engine.ended(await begin(processId, 'i'));
      assert.equal(await again(60_000), 409);
    });

    it('refuses a message beyond a ceiling, also if an instance waits for it', async () => {
      const year = { timeToLive: 365 * 86_400_000 };
      const tooLong = await send('cancelled', 'j', year);
      assert.equal(tooLong.status, 400);
      assert.match(tooLong.body.detail, /sutra\.buffer\.max-duration.*P30D/);
      const id = await begin('stock', 'j');
      assert.equal((await send('cancelled', 'j', year)).status, 400);
      assert.equal((await send('cancelled', 'j', { timeToLive: 0 })).status, 200);
      assert.deepEqual([await statusOf(id), await buffered('j')], ['completed', []]);
      for (let count = 0; count < 10; count += 1) await publish('cancelled', 'j', 60_000);
      const full = await send('cancelled', 'j', { timeToLive: 60_000 });
      assert.deepEqual([full.status, full.body.code], [429, 'SUTRA.INBOUND.BUFFER_FULL']);
    });

    it('refuses to keep a message that no model could ever receive', async () => {
      for (const more of [
        { name: 'n'.repeat(5000) },
        { name: 'a\u0000b' },
        { tenantId: 't'.repeat(5000) },
        { tenantId: 'a\u0000' },
      ]) {
        const { status } = await send('cancelled', 'k', { timeToLive: 60_000, messageId: 'k', ...more });
        assert.ok(status === 400 || status === 404, String(status));
      }
    });

    it('leaves a native channel to its own rules: it keeps a message only with a buffer', async () => {
      const wait = (channel: string): string =>
        `<receiveTask id="wait"><extensionElements><q:source channel="${channel}"/><q:alias name="ref" expression="ref" message="payload.ref"/></extensionElements></receiveTask>`;
      await engine.deploy(
        packageFiles({
          channels:
            '  - { name: plain, transport: local }\n  - { name: kept, transport: local, buffer: PT1H }',
          processes: { plain: wait('plain'), kept: wait('kept') },
        }),
      );
      const more = { timeToLive: 60_000, tenantId: 'test', variables: { ref: 'l' } };
      assert.deepEqual(
        [(await send('plain', 'l', more)).status, (await send('kept', 'l', more)).status],
        [404, 200],
      );
      const correlated = await engine.post('/v2/messages/correlation', {
        name: 'kept',
        tenantId: 'test',
        variables: { ref: 'l' },
      });
      assert.deepEqual([correlated.status, (await buffered('l')).length], [404, 1]);
      assert.equal((await engine.ended(await begin('kept', 'l'))).status, 'completed');
    });
  });
}
