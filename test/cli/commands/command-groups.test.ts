/** Commands by noun and verb, and their completion in a real bash. */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { after, before, describe, it } from 'node:test';
import { sutra } from '../../support/command.ts';
import { testDatabases } from '../../support/database.ts';
import { recordEvidence } from '../../support/evidence.ts';
import { ADMIN_KEY, startOperated, terminalTask } from './operate-stock.ts';

describe('a command by noun and verb', () => {
  let engine;
  before(async () => {
    engine = await startOperated(await testDatabases()[0].open());
  });
  after(() => engine.stop());

  const run = (line) => sutra(line.split(' '), { ENGINE_URL: engine.url, ADMIN_API_KEY: ADMIN_KEY });
  const json = async (line) => {
    const { code, stdout, stderr } = await run(`${line} --json`);
    assert.equal(code, 0, stderr);
    return JSON.parse(stdout);
  };

  it('has no second name', async () => {
    const { taskId } = await terminalTask(engine, 'G-1');
    for (const line of [`retry-task ${taskId}`, `task ${taskId}`, 'run list', 'delivery requeue --all']) {
      const { code, stderr } = await run(line);
      assert.notEqual(code, 0);
      assert.match(stderr, /^error: unknown command/);
    }
    assert.equal((await json(`task retry ${taskId} --retries 2`)).doneCount, 1);
    assert.equal((await json(`task show ${taskId}`)).retries, 2);
  });

  it('takes a principal that is named like a verb', async () => {
    await json('principal create list');
    assert.equal((await json('principal show list')).name, 'list');
    assert.equal((await json('principal list')).principals.length, 1);
  });

  it('is suggested for a misspelt verb, with exit code 2', async () => {
    for (const [line, hint] of [
      ['task lsit', /Did you mean list/],
      ['service lsit', /Did you mean list/],
    ]) {
      const { code, stderr } = await run(line);
      assert.equal(code, 2);
      assert.match(stderr, hint);
    }
  });
});

describe('sutra completion bash', () => {
  it('completes commands, verbs, flags and their values', async () => {
    const { code, stdout: script } = await sutra(['completion', 'bash']);
    assert.equal(code, 0);
    assert.match(script, /^complete .* sutra$/m);
    // The words are split as bash splits them. With no offer, bash completes file names.
    const expected = {
      inst: 'instance',
      'instance m': 'move migrate',
      'db re': 'rekey',
      'worker ': 'list revoke ceilings',
      'delivery retry --new': '--new-input',
      'task list --channel retry --st': '--state',
      'lint --format ': 'text json sarif',
      'lint --format = s': 'sarif',
      'lint --format =': 'text json sarif',
      'lint ': '',
      'instance list --process ': '',
      'completion z': 'zsh',
      'retry-': '',
    };
    const calls = Object.keys(expected).map((line) => {
      const words = ['sutra', ...line.split(' ')];
      return `COMP_WORDS=('${words.join("' '")}'); COMP_CWORD=${words.length - 1}; _sutra; echo "\${COMPREPLY[*]}"`;
    });
    const bash = spawnSync('bash', ['--norc', '-u'], {
      input: [script, ...calls].join('\n'),
      encoding: 'utf8',
    });
    if (bash.error?.code === 'ENOENT') return;
    assert.equal(bash.stderr, '');
    assert.deepEqual(bash.stdout.split('\n').slice(0, -1), Object.values(expected));
    recordEvidence('bash');
  });
});
