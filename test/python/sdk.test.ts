/** Runs sdk_cases.py against a real engine that requires authentication. The fault tests of the worker are in test/system/fault. */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { after, before, describe, it } from 'node:test';
import { promisify } from 'node:util';
import { anyDatabase } from '../support/database.ts';
import { recordEvidence } from '../support/evidence.ts';
import { KEPT_LOCK } from '../support/locks.ts';
import { principalWith, startSecured } from '../support/principals.ts';
import { created, digestOf } from '../support/releases.ts';
import { hasPython, PYTHON_ENV, pythonFile } from './python.ts';

const RELEASE = digestOf('python');
const CASES = pythonFile('sdk_cases.py');
const files = {
  'package.yaml': "labels: { tenant: acme, module: shop, version: '1' }",
  'channels.yaml': `channels:
  - { name: quotes, transport: http, bind: 'POST /quotes' }
  - { name: labels, transport: http, bind: 'POST /labels' }
  - { name: orders, transport: http, bind: 'POST /orders', ack-mode: on-persist }
  - { name: plain, transport: pull }
  - { name: once@1, transport: pull, task: { effect: once } }
  - { name: charge@1, transport: pull, task: { effect: once, retry-timeout: PT0S, release: '${RELEASE}', credentials: { api: bank } } }`,
  'flows/quote.yaml':
    'steps:\n  - start: quotes\n    variable: asked\n  - reply: "={ price: asked.count * 3 }"',
  'flows/label.yaml':
    'steps: [{ start: labels, variable: label }, { reply: =label, content-type: application/octet-stream }]',
  'flows/order.yaml': 'steps: [{ start: orders, variable: order }]',
  'flows/plain.yaml': 'steps:\n  - call: plain\n    input: { n: =n }\n    output: result',
  'forms/approve.json': '{"properties":{"approved":{"type":"boolean"}}}',
  'flows/review.yaml':
    'steps: [{ id: approve, user-task: Approve, form: approve }, { wait: { signal: go }, variable: news }]',
  'flows/once.yaml': 'steps:\n  - call: once@1\n    input: { n: 1 }',
  'flows/charge.yaml': 'steps:\n  - call: charge@1\n    input: { n: 1 }',
};

it('has a Python package without dependencies', () => {
  assert.match(readFileSync(pythonFile('../../python/pyproject.toml'), 'utf8'), /^dependencies = \[\]$/m);
});

if (hasPython) {
  const [target] = anyDatabase();
  describe(`the Python SDK, on ${target.name}`, () => {
    let admin, env;

    before(async () => {
      const secrets = {
        BANK_KEY: 'the key of the bank',
        SUTRA_CREDENTIALS_HANDLES: 'acme/shop/bank=env:BANK_KEY',
      };
      admin = await startSecured({ database: await target.open(), env: secrets });
      await admin.deploy(files);
      const capabilities = [{ channel: 'charge@1', credentials: true }];
      await created(
        admin.post('/admin/releases', { digest: RELEASE, tenant: 'acme', module: 'shop', capabilities }),
      );
      const grants = ['producer', 'viewer', 'worker', 'operator', 'revealer'].map((role) => ({
        role,
        tenant: 'acme',
      }));
      env = {
        ...PYTHON_ENV,
        RELEASE,
        KEPT_LOCK,
        ENGINE_URL: admin.url,
        KEY: (await principalWith(admin, grants)).key,
      };
    });
    after(() => admin.stop());

    for (const [, name] of readFileSync(CASES, 'utf8').matchAll(/def test_(\w+)/g)) {
      it(name.replaceAll('_', ' '), async () => {
        const { stderr } = await promisify(execFile)('python3', [CASES, `SdkTest.test_${name}`], { env });
        assert.match(stderr, /^Ran 1 test .*\n\nOK$/m);
        recordEvidence('python');
      });
    }
  });
}
