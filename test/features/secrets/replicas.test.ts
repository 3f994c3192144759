/** A replica that has not yet heard of a package with secrets hides them in the work of the plain packages that it knows. */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { startService } from '../../channels/http/service.ts';
import { postgresqlOnly } from '../../support/database.ts';
import { eventually } from '../../support/eventually.ts';
import { principalWith, startSecured } from '../../support/principals.ts';
import { flowPackage } from '../perimeter/packages.ts';

const card = '4111222233334444';
const SECRET = 'variables: { card: { sensitive: true } }\n';
const stepsOn = (name) => `steps:
  - parallel:
      - [{ call: ${name}, id: book, input: { number: =card, item: =item } }]
      - [{ user-task: Check, title: '="Check " + card' }]`;
const packageOf = (name, head = '', version = '1') =>
  flowPackage([`name: ${name}, transport: pull`], { [name]: head + stepsOn(name) }, name, version);

for (const target of postgresqlOnly())
  describe(`a replica that neither polls nor is notified, on ${target.name}`, () => {
    let stored, database, engine, deaf, plainId, service;
    before(async () => {
      service = await startService();
      const env = { SUTRA_OUTBOUND_ALLOW: service.url };
      stored = await target.createInProcess();
      engine = await startSecured({ database: await stored.open(), env });
      plainId = await engine.deploy(packageOf('moved'));
      for (const name of ['called', 'plain']) await engine.deploy(packageOf(name));
      const bank = `name: bank, transport: http, bind: '${service.url}/bank'`;
      const posting = 'steps: [{ send: bank, body: "={number: card}" }, { wait: { timer: P1D } }]';
      // Only a task with a contract keeps a late report.
      const desk = 'name: desk, transport: pull, task: { retry: 3 }';
      const asking = `steps:
  - try: [{ call: desk, input: { number: =card } }]
    on-error: { code: CLOSED, message-variable: why, steps: [{ call: desk, id: tell, input: { why: =why } }] }`;
      await engine.deploy(flowPackage([bank, desk], { posting, asking }, 'others'));
      database = await stored.open();
      database.listen = () => Promise.resolve();
      deaf = await startSecured({ database, env: { ...env, SUTRA_DEPLOYMENTS_POLL_INTERVAL: 'PT1H' } });
      await engine.deploy(
        flowPackage(
          ['name: idle, transport: pull'],
          {
            outer: `${SECRET}steps: [{ flow: called }]`,
            sender: `${SECRET}steps: [{ flow: posting }]`,
            asker: `${SECRET}steps: [{ flow: asking }]`,
          },
          'outer',
        ),
      );
    });
    after(async () => {
      service.server.close().closeAllConnections();
      await Promise.all([engine.stop(), deaf.stop()]);
      await stored.drop();
    });

    const start = async (name) =>
      (await engine.post(`/sutra/processes/${name}/start`, { variables: { card, item: 'teapot' } })).body
        .instanceId;

    function rowsOf(table, id) {
      const text = `SELECT r::text FROM ${table} AS r WHERE instance_id = $1::uuid`;
      return database.run({ name: `test_rows_of_${table}`, text }, [id]);
    }

    /** Reports to the replica, and returns what it shows, with the rows that outlast the instance's variables. */
    async function reportedAndShown(id, { id: taskId, lockToken }, ending = 'failure') {
      const error = { errorMessage: `${card} is closed` };
      const reports = {
        progress: { progress: card },
        publish: { values: [card] },
        [ending]: ending === 'failure' ? { ...error, retryable: false } : { ...error, errorCode: 'CLOSED' },
      };
      const texts = [(await deaf.get(`/sutra/external-tasks/${taskId}`)).body];
      for (const [kind, report] of Object.entries(reports)) {
        const sent = { workerId: 'worker-1', lockToken, ...report };
        const { status, body } = await deaf.post(`/sutra/external-tasks/${taskId}/${kind}`, sent);
        assert.equal(status, 200, JSON.stringify(body));
      }
      for (const path of [
        ...['', '/history', '/attempts'].map((rest) => `instances/${id}${rest}`),
        ...['external-tasks', 'user-tasks', 'incidents'].map((list) => `${list}?instanceId=${id}`),
        `events/${id}?wait=false`,
      ])
        texts.push((await deaf.get(`/sutra/${path}`)).body);
      for (const table of ['incident', 'task_attempt', 'instance_event']) texts.push(await rowsOf(table, id));
      return JSON.stringify(texts);
    }

    it("hides a new caller's secrets, whichever replica has handed the task out", async () => {
      for (const fetcher of [engine, deaf])
        for (const ending of ['failure', 'bpmn-error']) {
          const id = await start('outer');
          const text = await reportedAndShown(id, await fetcher.fetchTask('called'), ending);
          assert.doesNotMatch(text, /22223333/);
          assert.match(text, /teapot/);
        }
    });

    it('hides the secrets that a migration has brought', async () => {
      // This instance keeps the plain version from retiring.
      await start('moved');
      await engine.complete(await engine.fetchTask('moved'), {});
      await engine.deploy(packageOf('moved', SECRET, '2'));
      const id = await start('moved');
      assert.equal(
        (await engine.post(`/admin/instances/${id}/migrate`, { deploymentId: plainId })).status,
        200,
      );
      const text = await reportedAndShown(id, await engine.fetchTask('moved'));
      assert.doesNotMatch(text, /22223333/);
      assert.match(text, /\[withheld\]/);
    });

    it('shows the data of an instance without secrets', async () => {
      const id = await start('plain');
      assert.doesNotMatch(await reportedAndShown(id, await deaf.fetchTask('plain')), /withheld/);
    });

    function reportClosed({ id, lockToken }, ending, more = {}) {
      const report = { workerId: 'worker-1', lockToken, errorMessage: `${card} is closed`, ...more };
      return deaf.post(`/sutra/external-tasks/${id}/${ending}`, report);
    }

    it('gives a handler the error as it was reported', async () => {
      await start('asker');
      await reportClosed(await engine.fetchTask('desk'), 'bpmn-error', { errorCode: 'CLOSED' });
      assert.match(JSON.stringify(await engine.fetchTask('desk')), /4111222233334444 is closed/);
    });

    it('withholds a failure that comes after its task was withdrawn', async () => {
      const id = await start('asker');
      const task = await engine.fetchTask('desk');
      assert.equal((await engine.post(`/sutra/instances/${id}/cancel`, {})).status, 200);
      assert.equal((await reportClosed(task, 'failure')).status, 200);
      const text = JSON.stringify(await rowsOf('task_attempt', id));
      assert.doesNotMatch(text, /22223333/);
      assert.match(text, /ignored.*withheld/);
    });

    it('hides secrets in the error of a delivery, and in a dead letter', async () => {
      const pay = `${SECRET}steps: [{ wait: in, alias: { id: =payload.id } }]`;
      await engine.deploy(
        flowPackage(["name: in, transport: http, bind: 'POST /in', dead-letters: true"], { pay }),
      );
      const { deadLetterId } = (await engine.post('/in', { id: 1, card })).body.attributes;
      const refusal = [400, JSON.stringify({ message: `${card} is closed` })];
      service.script = [refusal, refusal];
      const id = await start('sender');
      const incidents = (count) =>
        eventually(async () => {
          const rows = await rowsOf('incident', id);
          return rows.length === count && rows;
        });
      await incidents(1);
      const [{ subjectId }] = (await engine.get(`/sutra/incidents?instanceId=${id}`)).body.incidents;
      // Only the replica is left to send the retry.
      await engine.stop();
      assert.equal((await deaf.post(`/admin/deliveries/${subjectId}/requeue`, {})).status, 200);
      for (const { r } of await incidents(2)) assert.match(r, /\[withheld\]/);

      // This route makes the replica catch up, so it comes last.
      const operator = await principalWith(deaf, [{ role: 'operator', tenant: 't' }]);
      const { status, body } = await operator.get(`/admin/dead-letters/${deadLetterId}`);
      assert.equal(status, 200);
      assert.doesNotMatch(JSON.stringify(body), /22223333/);
    });
  });
