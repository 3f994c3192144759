import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { it } from 'node:test';
import { promisify } from 'node:util';
import { hasPython, PYTHON_ENV, pythonFile } from './python.ts';

if (hasPython)
  it('tells the user to upgrade an engine that is older than the Python SDK, and tries no other way', async () => {
    const options = { env: PYTHON_ENV, timeout: 240_000, killSignal: 'SIGKILL' };
    const { stderr } = await promisify(execFile)('python3', [pythonFile('older_engine_cases.py')], options);
    assert.match(stderr, /^Ran [1-9]\d* tests .*\n\nOK$/m);
  });
