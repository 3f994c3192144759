/** Runs the tests of Python's `serve()` and async client against a real engine. install-libraries.sh installs what library_cases.py needs. */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { existsSync, readFileSync } from 'node:fs';
import { basename, delimiter, resolve } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { promisify } from 'node:util';
import { postgresqlOnly } from '../support/database.ts';
import { TestEngine } from '../support/engine.ts';
import { recordEvidence } from '../support/evidence.ts';
import { isCompiled } from '../support/program.ts';
import { hasPython, PACKAGE_DIR, PYTHON_ENV, pythonFile } from './python.ts';

// Compiled tests run in .cache/compiled.
const LIBRARIES = resolve(isCompiled ? '..' : '.cache', 'python-libraries');
const RISK = `<definitions xmlns="https://www.omg.org/spec/DMN/20191111/MODEL/" id="d" name="d" namespace="n">
<inputData id="amount" name="amount"><variable name="amount"/></inputData>
<decision id="risk" name="risk"><variable name="risk"/>
<informationRequirement><requiredInput href="#amount"/></informationRequirement>
<literalExpression><text>amount * 2</text></literalExpression></decision></definitions>`;
const suites = ['serve_cases.py', 'core_cases.py', 'async_client_cases.py'].map((name) => ({
  file: pythonFile(name),
  part: 'python',
}));
if (existsSync(LIBRARIES)) suites.push({ file: pythonFile('library_cases.py'), part: 'python-async' });

for (const target of hasPython ? postgresqlOnly() : []) {
  describe(`the Python SDK on its application's loop, on ${target.name}`, () => {
    let engine, env;
    before(async () => {
      engine = await TestEngine.start({ database: await target.open() });
      await engine.deploy({
        'package.yaml': "labels: { tenant: acme, module: shop, version: '1' }",
        'rules/risk.dmn': RISK,
        'channels.yaml': `channels:
  - { name: orders, transport: http, bind: POST /orders, ack-mode: on-persist }
  - { name: once@1, transport: pull, task: { effect: once } }
  - { name: book, transport: pull }
  - { name: unbook, transport: pull }`,
        'flows/trip.yaml':
          'steps: [{ try: [{ call: book, compensate: [call: unbook] }], on-error: { steps: [compensate: all] } }]',
        'flows/order.yaml': 'steps: [{ start: orders, variable: order }]',
        'flows/idle.yaml': 'steps: [{ wait: { signal: go } }]',
      });
      env = {
        ...PYTHON_ENV,
        PYTHONPATH: PACKAGE_DIR + delimiter + LIBRARIES,
        ENGINE_URL: engine.url,
        DATABASE_URL: process.env.SUTRA_TEST_DATABASE_URL,
      };
    });
    after(() => engine.stop());

    for (const { file, part } of suites) {
      it(`passes ${basename(file)}`, async () => {
        const options = { env, timeout: 240_000, killSignal: 'SIGKILL' };
        const { stderr } = await promisify(execFile)('python3', [file, '--verbose'], options);
        const { length } = readFileSync(file, 'utf8').match(/def test_/g);
        assert.match(stderr, new RegExp(`^Ran ${length} tests .*\\n\\nOK$`, 'm'));
        recordEvidence(part);
      });
    }
  });
}
