import assert from 'node:assert/strict';
import { mkdir, mkdtemp, rm, symlink, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { describe, test } from 'node:test';
import { runInNewContext } from 'node:vm';
import { assess } from '../../cli/assess/assessment.ts';
import { modelPaths } from '../../cli/assess/project-files.ts';
import { reportPage, reportText } from '../../cli/assess/report.ts';
import { workerFiles } from '../../cli/assess/worker-skeletons.ts';
import {
  escaped,
  external,
  file,
  input,
  io,
  script,
  scriptTask,
} from '../definitions/vendors/camunda7-file.ts';
import { node } from '../definitions/vendors/vendor-file.ts';
import { decisionModel, literal } from '../support/decisions.ts';

const of = (files) =>
  assess(Object.entries(files).map(([path, text]) => ({ path, content: Buffer.from(text) })));
const HOSTILE = '</pre><script>alert(1)</script>\u2028*/ process.exit(1) `${x}` \u202e';

describe('an assessment', () => {
  const connector = `<camunda:connector>${io(input('url', 'https://crm.example.com/a'))}<camunda:connectorId>http-connector</camunda:connectorId></camunda:connector>`;
  const assessment = of({
    'plain.bpmn': file(external('n')),
    'rest.bpmn20.xml': file(node('serviceTask', '', connector)),
    'calls.bpmn': file(node('callActivity', 'calledElement="elsewhere"')),
    'decides.bpmn': file(
      node('businessRuleTask', 'camunda:decisionRef="fee" camunda:decisionRefBinding="deployment"'),
    ),
    'fee.dmn': decisionModel(literal('fee', '1')),
    'class.bpmn': file(
      node('serviceTask', 'camunda:class="com.acme.Pay"', '<camunda:field name="mode" stringValue="fast"/>'),
    ),
    'script.bpmn': file(scriptTask('groovy', `println "a"\n${HOSTILE}`, `name="${escaped(HOSTILE)}"`)),
    'listens.bpmn': file(
      node(
        'userTask',
        '',
        '<camunda:taskListener event="timeout" class="com.acme.Notify"/>' +
          `<camunda:taskListener event="create">${script('groovy', 'a()')}</camunda:taskListener>`,
      ),
    ),
    'case.bpmn': file(node('callActivity', 'camunda:caseRef="claim"')),
    '<b>broken.bpmn': '<definitions',
    'drawing.bpmn': file(node('task', '')).replace('isExecutable="true"', 'isExecutable="false"'),
  });

  test('says of each file whether it runs, and why not', () => {
    assert.deepEqual(
      assessment.models.map(({ status }) => status),
      [
        ...['runs', 'runs', 'runs', 'runs', 'runs', 'needs-settings', 'needs-settings', 'needs-settings'],
        ...['refused', 'refused', 'not-executable'],
      ],
    );
    const text = reportText(assessment);
    assert.match(text, /case\.bpmn\n +line \d+: .*call a process/s);
    assert.match(text, /leave out\n +listens\.bpmn\n +line \d+: .*"timeout"/);
    assert.match(text, /p\/n\.create\.1\n +listens\.bpmn:\d+ n \(create listener\)\n +a\(\)/);
    assert.match(text, /com\.acme\.Pay\n.*\n.*\n +field mode = fast/);
    assert.deepEqual(
      [assessment.topics, assessment.hosts, assessment.missing],
      [['n'], ['https://crm.example.com'], ['process elsewhere']],
    );
  });

  test('lists as differences only the places that can run otherwise than in Camunda', () => {
    const { models, missing } = of({
      'caller.bpmn': file(node('callActivity', 'calledElement="q"')),
      'called.bpmn': file(node('userTask', '', '', '<bpmn:standardLoopCharacteristics/>')).replace(
        'id="p"',
        'id="q"',
      ),
      'decides.bpmn': file(node('businessRuleTask', 'camunda:decisionRef="fee"')),
      'fee.dmn': decisionModel(literal('fee', '1')),
      'divides.bpmn': file(external('n', io(input('share', '${total / 3}')))),
    });
    assert.deepEqual(missing, []);
    assert.deepEqual(
      models.map(({ differences }) => differences.length),
      [0, 0, 0, 0, 1],
    );
  });

  test('follows a business key into the called process of another file', () => {
    const differencesWith = (expression) =>
      of({
        'caller.bpmn': file(node('callActivity', 'calledElement="q"', '<camunda:in variables="all"/>')),
        'called.bpmn': file(external('n', io(input('key', expression)))).replace('id="p"', 'id="q"'),
      }).models.flatMap(({ differences }) => differences.map(({ message }) => message));
    assert.match(
      differencesWith('${execution.processBusinessKey}').join(),
      /reads the caller's business key/,
    );
    assert.deepEqual(differencesWith('${orderId}'), []);
  });

  test('names only the settings that are needed', () => {
    assert.deepEqual(Object.keys(assessment.settings.package), [
      'unbound-tasks',
      'code-channel',
      'scripts',
      'connectors',
      'listeners',
    ]);
    assert.deepEqual(of({ 'a.bpmn': file(scriptTask('groovy', 'execution.setVariable("a", b)')) }).settings, {
      package: {},
      engine: {},
    });
    assert.equal(
      of({ 'a.bpmn': file(scriptTask('groovy', 'new A().b()')) }).settings.engine[
        'sutra.compat.ignore-listeners'
      ],
      undefined,
    );
  });

  test('keeps what the models say as text, in the page and in the terminal', () => {
    const page = reportPage(assessment, '<i>');
    assert.match(page, /&#60;script&#62;alert/);
    assert.doesNotMatch(page, /<(?:script|b|i)>/);
    assert.doesNotMatch(reportText(assessment), /[\u2028\u202e]/);
  });

  test('gives handlers that fail, in which what the models say is no code', async () => {
    const files = workerFiles(assessment.handlers);
    assert.deepEqual(
      [...files.keys()],
      ['worker.ts', 'work.ts', 'handlers/com-acme-pay.ts', 'handlers/p.ts'],
    );
    const text = files
      .get('handlers/p.ts')
      .replaceAll(/^import .*/gm, '')
      .replace('export const handlers: Handlers', 'handlers');
    await assert.rejects(
      runInNewContext(text, { NonRetryableError: Error })['p/n'](),
      /p\/n is not written yet/,
    );
  });
});

test('the models of a project are found without the copies of its build, and without following links', async (t) => {
  const folder = await mkdtemp(join(tmpdir(), 'assess-'));
  t.after(() => rm(folder, { recursive: true }));
  for (const path of [
    'pom.xml',
    'target/classes/a.bpmn',
    'src/a.bpmn',
    'src/build/B.DMN',
    'src/c.bpmn20.xml',
    'node_modules/d.bpmn',
  ]) {
    await mkdir(dirname(join(folder, path)), { recursive: true });
    await writeFile(join(folder, path), '');
  }
  await symlink(folder, join(folder, 'src/loop'));
  assert.deepEqual(await modelPaths(folder), ['src/a.bpmn', 'src/build/B.DMN', 'src/c.bpmn20.xml']);
  await assert.rejects(modelPaths(join(folder, 'none')), { code: 'SUTRA.CLI.FILE_UNREADABLE' });
});

test('the report says that other branches wait for the repair of a failed step', () => {
  const report = reportText(
    assess([{ path: 'a.bpmn', content: Buffer.from(file(scriptTask('groovy', 'a'))) }]),
  );
  assert.match(report, /In every process\n.*other branches of its instance wait for the repair/);
});
