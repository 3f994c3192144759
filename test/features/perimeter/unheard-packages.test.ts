/** A replica that has not yet heard of a package with secrets hides them in the work of the plain packages that it knows. */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { postgresqlOnly } from '../../support/database.ts';
import { TestEngine } from '../../support/engine.ts';
import { flowPackage } from './packages.ts';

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
    let stored, database, engine, deaf, plainId;
    before(async () => {
      stored = await target.createInProcess();
      engine = await TestEngine.start({ database: await stored.open() });
      plainId = await engine.deploy(packageOf('moved'));
      for (const name of ['called', 'plain']) await engine.deploy(packageOf(name));
      database = await stored.open();
      database.listen = () => Promise.resolve();
      deaf = await TestEngine.start({ database, env: { SUTRA_DEPLOYMENTS_POLL_INTERVAL: 'PT1H' } });
      await engine.deploy(
        flowPackage(
          ['name: idle, transport: pull'],
          { outer: `${SECRET}steps: [{ flow: called }]` },
          'outer',
        ),
      );
    });
    after(async () => {
      await Promise.all([engine.stop(), deaf.stop()]);
      await stored.drop();
    });

    const start = async (name) =>
      (await engine.post(`/sutra/processes/${name}/start`, { variables: { card, item: 'teapot' } })).body
        .instanceId;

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
      for (const table of ['incident', 'task_attempt', 'instance_event']) {
        const text = `SELECT r::text FROM ${table} AS r WHERE instance_id = $1::uuid`;
        texts.push(await database.run({ name: `test_rows_of_${table}`, text }, [id]));
      }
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
      assert.match(text, /\[withheld\] is closed/);
    });

    it('shows the data of an instance without secrets', async () => {
      const id = await start('plain');
      assert.doesNotMatch(await reportedAndShown(id, await deaf.fetchTask('plain')), /withheld/);
    });
  });
