/** A copy hides what its original hid, also on a replica that neither polls nor is notified. */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { postgresqlOnly } from '../../support/database.ts';
import { TestEngine } from '../../support/engine.ts';
import { ask, shopOn, work } from './shop.ts';

const card = '4111222233334444';
const SHOWN = /22223333/;
const CARD = 'card: { sensitive: true }';
const OTHER = 'pin: { sensitive: true }';
const BOOK = work('book', 'input: { number: =card, item: =item }');

for (const target of postgresqlOnly())
  describe(`the hidden values of a copy on ${target.name}`, () => {
    let stored, engine, deaf;
    before(async () => {
      stored = await target.createInProcess();
      engine = await TestEngine.start({ database: await stored.open() });
      const database = await stored.open();
      database.listen = () => Promise.resolve();
      deaf = await TestEngine.start({ database, env: { SUTRA_DEPLOYMENTS_POLL_INTERVAL: 'PT1H' } });
    });
    after(async () => {
      await Promise.all([engine.stop(), deaf.stop()]);
      await stored.drop();
    });

    async function ended(tenant, variables = {}) {
      const shop = shopOn(engine, tenant);
      await shop.deploy(['{ set: { seen: true } }'], { variables: CARD });
      return { ...shop, id: await shop.start({ card, item: 'teapot', ...variables }) };
    }

    async function views(id) {
      const { tasks } = (await deaf.get(`/sutra/external-tasks?instanceId=${id}`)).body;
      const paths = [
        ...['', '/history', '/attempts'].map((rest) => `instances/${id}${rest}`),
        ...['external-tasks', 'user-tasks', 'incidents', 'deliveries'].map(
          (list) => `${list}?instanceId=${id}`,
        ),
        ...tasks.map((task) => `external-tasks/${task.id}`),
        `events/${id}?wait=false`,
        'instances',
      ];
      const answers = await Promise.all(paths.map((path) => deaf.get(`/sutra/${path}`)));
      for (const { status, body } of answers) assert.equal(status, 200, JSON.stringify(body));
      return JSON.stringify([answers.map(({ body }) => body), engine.log.lines, deaf.log.lines]);
    }

    const deployFlows = (tenant, module, flows, manifest = '') =>
      engine.deploy({
        'package.yaml': `labels: { tenant: ${tenant}, module: ${module}, version: "9" }\n${manifest}`,
        ...Object.fromEntries(Object.entries(flows).map(([id, text]) => [`flows/${id}.yaml`, text])),
      });

    it('hides tasks and reports in a version that declares no secret', async () => {
      const { deploy, rerun, id } = await ended('tasks');
      await deploy([BOOK]);
      const { rerunAs } = await rerun(id);
      const { id: taskId, lockToken, body } = await engine.fetchTask('tasks-work');
      assert.equal(body.number, card);
      const reports = {
        progress: { progress: card },
        publish: { values: [card] },
        failure: { errorMessage: `${card} is closed`, retryable: false },
      };
      for (const [kind, report] of Object.entries(reports))
        await deaf.post(`/sutra/external-tasks/${taskId}/${kind}`, {
          workerId: 'worker-1',
          lockToken,
          ...report,
        });
      const text = await views(rerunAs);
      assert.doesNotMatch(text, SHOWN);
      for (const shown of [/teapot/, /it may tell the sensitive card/]) assert.match(text, shown);
    });

    it('shows a variable that the active version declares as not sensitive', async () => {
      const { deploy, rerun, id } = await ended('open');
      await deploy([BOOK], { variables: 'card: { sensitive: false }' });
      assert.match(await views((await rerun(id)).rerunAs), SHOWN);
    });

    it('hides keys and titles', async () => {
      const { deploy, rerun, id } = await ended('keys', { order: { card } });
      const start = '{ start: $-in, variable: order, alias: { paid: { expression: =payload.card } } }';
      await deploy([start, ask('sign', 'title: =card')], { variables: OTHER });
      assert.doesNotMatch(await views((await rerun(id)).rerunAs), SHOWN);
    });

    it('does not match the value at a path that has become searchable', async () => {
      const { rerun, id } = await ended('search');
      const order = `variables: { ${OTHER} }\nsteps: [${ask('sign')}]`;
      await deployFlows('search', 'shop', { order }, 'searchable: [card]');
      assert.ok((await rerun(id)).rerunAs);
      for (const query of [`value=${card}`, `variable=card&value=${card}`]) {
        const { body } = await engine.get(`/sutra/instances?tenant=search&${query}`);
        assert.deepEqual(body.instances, [], JSON.stringify(body));
      }
    });

    it('hides what a called flow computes from the value, also after a migration', async () => {
      const { deploy, start, finish, rerun, id } = await ended('inner');
      await deploy([work('first')], { variables: CARD });
      const migratedId = await start({ card, item: 'teapot' });
      const steps = [work('first'), '{ flow: review, id: call, input: { number: =card, item: =item } }'];
      const review = [
        '{ set: { tail: "=substring(number, 5)", label: =upper case(item) } }',
        work('book', 'input: { end: =tail }'),
      ];
      const deploymentId = await deploy(steps, { variables: OTHER, review });
      await engine.post(`/admin/instances/${migratedId}/migrate`, { deploymentId });
      await finish();
      for (const each of [migratedId, (await rerun(id, { from: 'call' })).rerunAs]) {
        const text = await views(each);
        assert.doesNotMatch(text, SHOWN);
        assert.match(text, /TEAPOT/);
      }
    });

    it('hides a value that only another package has declared', async () => {
      const { deploy, start, rerun } = shopOn(engine, 'foreign');
      await deployFlows('foreign', 'vault', {
        vault: `variables: { ${CARD} }\nsteps: [{ set: { seen: true } }]`,
      });
      await deploy(['{ flow: vault, input: { card: =card } }']);
      const id = await start({ card });
      await deploy([work('book', 'input: { number: =card }')]);
      assert.doesNotMatch(await views((await rerun(id)).rerunAs), SHOWN);
    });

    it('quotes no value in a refusal', async () => {
      const { deploy, rerun, id } = await ended('refused');
      const answers = [];
      for (const step of [ask('late', 'due: =card'), '{ set: { day: =date(card) } }']) {
        await deploy([step, ask('sign')], { variables: OTHER });
        answers.push(await rerun(id, { dryRun: true }));
      }
      const order = `inputs: { card: number }\nvariables: { ${OTHER} }\nsteps: [${ask('sign')}]`;
      await deployFlows('refused', 'shop', { order });
      answers.push(await rerun(id));
      for (const { detail } of answers) assert.doesNotMatch(detail, SHOWN);
    });
  });
