import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { sutra } from '../../support/command.ts';

const PROJECT = ['--config', 'cli/templates/typescript/sutra.yaml.tmpl'];
const HOSTED = ['--config', 'examples/hosting/sutra.yaml'];
const SERVER = { SUTRA_DATASOURCE_URL: 'postgres://me:hunter2@db/sutra', ADMIN_API_KEY: 'k'.repeat(64) };

const check = (words, env = {}) => sutra(['config', '--check', ...words], env);
const keysIn = (text) => text.match(/^sutra\.\S+/gm) ?? [];

describe('sutra config --check', () => {
  it('names each worse default on one line, with its remedy and its risk', async () => {
    const { code, stdout } = await check([], SERVER);
    assert.equal(code, 1);
    assert.deepEqual(keysIn(stdout), [
      'sutra.external-task.outage-grace',
      'sutra.auth.oidc.outage-tolerance',
      'sutra.auth.mode',
    ]);
    assert.match(stdout, /outage-grace is PT0S \(default\); set it to PT30S\. .*done again\.$/m);
    assert.doesNotMatch(stdout, /hunter2|as recommended/);
  });

  it('accepts the hosting file, also with other spellings, longer durations and further settings', async () => {
    const { code, stdout } = await check(HOSTED, {
      ...SERVER,
      SUTRA_CEILINGS_ENFORCE: 'TRUE',
      SUTRA_AUTH_OIDC_OUTAGE_TOLERANCE: 'PT60M',
      SUTRA_EXTERNAL_TASK_OUTAGE_GRACE: 'PT2M',
      SUTRA_INSTANCE_RETENTION: 'P1D',
    });
    assert.deepEqual([code, keysIn(stdout)], [0, []]);
  });

  it('says that a variable overrides the right value of the file', async () => {
    const env = { ...SERVER, SUTRA_EXTERNAL_TASK_OUTAGE_GRACE: 'PT1S' };
    const { code, stdout } = await check([...HOSTED, '--json'], env);
    const found = JSON.parse(stdout).differences.map(({ value, source, recommended }) => [
      value,
      source,
      recommended,
    ]);
    assert.deepEqual([code, found], [1, [['PT1S', 'environment', 'PT30S']]]);
  });

  it("accepts a new project's file for development, and demands authentication anywhere else", async () => {
    const local = await check(PROJECT);
    assert.equal(local.code, 0);
    assert.match(local.stdout, /^sutra\.auth\.mode is off \(default\); in production, set it to required/m);
    for (const env of [SERVER, { SUTRA_HTTP_HOST: '::' }]) {
      const { code, stdout } = await check(PROJECT, env);
      assert.deepEqual([code, keysIn(stdout)], [1, ['sutra.auth.mode']]);
    }
  });
});
