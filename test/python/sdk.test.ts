/** Runs sdk_cases.py against a real engine that requires authentication. The fault tests of the worker are in test/system/fault. */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { promisify } from 'node:util';
import { anyDatabase } from '../support/database.ts';
import { recordEvidence } from '../support/evidence.ts';
import { isFullRun } from '../support/full-run.ts';
import { KEPT_LOCK } from '../support/locks.ts';
import { principalWith, startSecured } from '../support/principals.ts';
import { created, digestOf } from '../support/releases.ts';
import { hasReleases, triedReleases } from '../system/release/release-build.ts';
import { hasPython, PACKAGE_DIR, PYTHON_ENV, pythonFile } from './python.ts';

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
  'flows/review.yaml':
    'steps: [{ id: approve, user-task: Approve }, { wait: { signal: go }, variable: news }]',
  'flows/once.yaml': 'steps:\n  - call: once@1\n    input: { n: 1 }',
  'flows/charge.yaml': 'steps:\n  - call: charge@1\n    input: { n: 1 }',
};

it('has a Python package without dependencies', () => {
  assert.match(readFileSync(pythonFile('../../python/pyproject.toml'), 'utf8'), /^dependencies = \[\]$/m);
});

/** The tests of a release are programs written against it: they run with its own package, and with today's. */
const suites = [{ title: 'the Python SDK', cases: CASES, dir: PACKAGE_DIR }];
for (const { version, dir } of hasReleases ? triedReleases : []) {
  const cases = join(dir, 'test/python/sdk_cases.py');
  if (!existsSync(cases)) continue;
  suites.push({ title: `the Python SDK of release ${version}`, cases, dir: join(dir, 'python') });
  // Today's cases include nearly all of these.
  if (isFullRun)
    suites.push({ title: `the Python SDK, in the programs of release ${version}`, cases, dir: PACKAGE_DIR });
}

for (const { title, cases, dir } of hasPython ? suites : []) {
  const [target] = anyDatabase();
  describe(`${title}, on ${target.name}`, () => {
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
      const grants = ['producer', 'viewer', 'worker', 'operator'].map((role) => ({ role, tenant: 'acme' }));
      env = {
        ...PYTHON_ENV,
        PYTHONPATH: dir,
        RELEASE,
        KEPT_LOCK,
        ENGINE_URL: admin.url,
        KEY: (await principalWith(admin, grants)).key,
      };
    });
    after(() => admin.stop());

    for (const [, name] of readFileSync(cases, 'utf8').matchAll(/def test_(\w+)/g)) {
      it(name.replaceAll('_', ' '), async () => {
        const { stderr } = await promisify(execFile)('python3', [cases, `SdkTest.test_${name}`], { env });
        assert.match(stderr, /^Ran 1 test .*\n\nOK$/m);
        recordEvidence('python');
      });
    }
  });
}
