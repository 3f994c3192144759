import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { lintFiles } from '../../../definitions/package/report/lint.ts';
import { CamundaRest, camundaModel, externalTask, inARow } from '../../server/api/camunda/v7/engine-rest.ts';
import { testDatabases } from '../../support/database.ts';
import { decisionModel, inputData, literal } from '../../support/decisions.ts';
import { TestEngine } from '../../support/engine.ts';

const packageOf = (module, edition, steps = [{ call: 'work' }]) => ({
  'package.yaml': JSON.stringify({ edition, labels: { tenant: 'default', module, version: '1' } }),
  'channels.yaml': 'channels: [{ name: work, transport: pull }]',
  [`flows/${module}.yaml`]: JSON.stringify({ steps }),
});
const lint = (files) =>
  lintFiles(Object.entries(files).map(([path, text]) => ({ path, content: Buffer.from(text) })));
const rating = (module) => ({
  ...packageOf(module, undefined, [{ decide: 'rating', output: 'isRich' }, { call: 'work' }]),
  'rules/rating.dmn': decisionModel(
    inputData('income') + literal('rating', 'income > 9', { inputs: ['income'] }),
  ),
});

test('an edition that does not exist is refused at its key', () => {
  for (const edition of [0, 1.5, 2.5, 4.5, 7, '4', 'latest', null])
    assert.deepEqual(
      lint(packageOf('a', edition)).map(({ code, place }) => [code, place.file]),
      [['SUTRA.PACKAGE.VALUE_INVALID', 'package.yaml']],
    );
});

test('a finding that 0.3.0 did not count is advice, unless the package names edition 4', () => {
  const steps = [{ call: 'work', timeout: 'PT1H', retry: { 'max-attempts': 3 } }];
  const advice = (edition) =>
    lint(packageOf('a', edition, steps)).find(({ code }) => code === 'SUTRA.LINT.FAILURE_NOT_RETRIED')
      .isAdvice;
  assert.deepEqual([undefined, 3, 4].map(advice), [true, true, undefined]);
});

for (const target of testDatabases())
  describe(`the edition of a deployment on ${target.name}`, () => {
    let stored, engine;
    const restart = async (env = {}) => {
      await engine?.stop();
      engine = await TestEngine.start({
        database: await stored.open(),
        env: { SUTRA_COMPAT_CAMUNDA7: 'true', ...env },
      });
    };
    const table = (name) => engine.engine.database.knex(name);
    const editionOf = async (id) => (await engine.get(`/sutra/deployments/${id}`)).body.edition;
    before(async () => {
      stored = await target.createInProcess();
      await restart();
    });
    after(async () => {
      await engine.stop();
      await stored.drop();
    });

    test('is the one that the package names, also after a restart', async () => {
      const ids = [];
      for (const edition of [undefined, 2, 3, 3.5, 4, 5, 6])
        ids.push(await engine.deploy(packageOf(`e${edition}`, edition)));
      assert.deepEqual(await Promise.all(ids.map(editionOf)), [3.5, 2, 3, 3.5, 4, 5, 6]);
      await restart();
      assert.deepEqual(await Promise.all(ids.map(editionOf)), [3.5, 2, 3, 3.5, 4, 5, 6]);
      for (const id of ids)
        assert.deepEqual((await engine.get(`/sutra/deployments/${id}/findings`)).body.findings, []);
    });

    test('gives advice where an earlier edition loses an undo step', async () => {
      const saga = [
        {
          try: [{ call: 'work', id: 'pay', timeout: 'PT1M', compensate: [{ call: 'work', id: 'refund' }] }],
          'on-error': { steps: [{ compensate: 'all' }] },
        },
      ];
      const warningsOf = async (edition) => {
        const files = Object.entries(packageOf(`saga${edition}`, edition, saga)).map(([path, text]) => ({
          path,
          text,
        }));
        const { body } = await engine.post('/admin/deployments', { files });
        assert.ok(body.warnings, JSON.stringify(body));
        return body.warnings.map(({ code, place, isAdvice }) => `${code} ${place.elementId} ${isAdvice}`);
      };
      assert.deepEqual(await warningsOf(undefined), []);
      assert.deepEqual(await warningsOf(3), ['SUTRA.DIALECT.EARLIER_EDITION pay true']);
      assert.deepEqual(await warningsOf(4), []);
    });

    test('is 3.5 without a name, whichever format a release has stored in its place', async () => {
      const ids = [];
      for (const format of [4, 8]) {
        const id = await engine.deploy(packageOf(`in-${format}`));
        await table('deployment').where({ id }).update({ edition: format });
        ids.push(id);
      }
      await restart();
      assert.deepEqual(await Promise.all(ids.map(editionOf)), [3.5, 3.5]);
    });

    test('stays what an earlier release stored when the files are deployed again', async () => {
      const files = packageOf('stored');
      await table('deployment')
        .where({ id: await engine.deploy(files) })
        .update({ edition: 3 });
      await restart();
      assert.equal(await editionOf(await engine.deploy(files)), 3);
    });

    test('is named once as the cause of other rules to a new Camunda 7 upload without one', async () => {
      const process = (id) => camundaModel({ [id]: inARow({ a: externalTask('a', 'one') }) });
      const adviceFor = async (files) => {
        const { warnings = [] } = await new CamundaRest(engine).deploy(files);
        return warnings.filter((warning) => JSON.stringify(warning).includes('0.3.0')).length;
      };
      const files = { 'a.bpmn': process('advisedA'), 'b.bpmn': process('advisedB') };
      assert.deepEqual([await adviceFor(files), await adviceFor(files)], [1, 0]);
      await restart({ SUTRA_COMPAT_EDITION: '3.5' });
      assert.equal(await adviceFor({ 'c.bpmn': process('advisedC') }), 0);
    });

    test('of an upload goes to the files that it carries over, and the upload says so', async () => {
      const process = (id, topic) => camundaModel({ [id]: inARow({ a: externalTask('a', topic) }) });
      await restart();
      await new CamundaRest(engine).deploy({
        'a.bpmn': process('keptA', 'one'),
        'b.bpmn': process('keptB', 'one'),
      });
      await restart({ SUTRA_COMPAT_EDITION: '5' });
      const { warnings } = await new CamundaRest(engine).deploy({ 'a.bpmn': process('keptA', 'two') });
      assert.match(JSON.stringify(warnings), /b\.bpmn moved with the upload from edition 3\.5 to edition 5/);
      await restart();
    });

    test('follows the setting for a changed upload, and stays for a repeated one', async () => {
      const upload = async (topic) =>
        (
          await new CamundaRest(engine).deploy({
            'up.bpmn': camundaModel({ up: inARow({ a: externalTask('a', topic) }) }),
          })
        ).id;
      const first = await upload('one');
      await restart({ SUTRA_COMPAT_EDITION: '3' });
      assert.equal(await upload('one'), first);
      assert.deepEqual([await editionOf(first), await editionOf(await upload('two'))], [3.5, 3]);
    });

    test('keeps the inputs of decisions out of the history if 0.2.0 stored it', async () => {
      const inputsOf = async (module) => {
        const { instanceId } = (
          await engine.post(`/sutra/processes/${module}/start`, { variables: { income: 48 } })
        ).body;
        return (await engine.get(`/sutra/instances/${instanceId}/decisions`)).body.decisions[0].inputs;
      };
      const kept = [{ name: 'income', value: 48 }];
      for (const [module, writerFormat] of [
        ['recent', 3],
        ['old', null],
      ])
        await table('deployment')
          .where({ id: await engine.deploy(rating(module)) })
          .update({ edition: 2, writer_format: writerFormat });
      await restart();
      assert.deepEqual([await inputsOf('old'), await inputsOf('recent')], [[], kept]);
    });
  });
