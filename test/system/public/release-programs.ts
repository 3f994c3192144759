/** What users of a release run: its SDK, its command and its example packages. Each function fails if one does not work. */
import assert from 'node:assert/strict';
import { execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, readdirSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { promisify } from 'node:util';
import { NEWEST_EDITION } from '../../../definitions/edition.ts';
import { sutraCommand } from '../../support/engine-process.ts';
import { eventually } from '../../support/eventually.ts';
import { programArguments } from '../../support/program.ts';

const environment = (url?: string) => ({ PATH: process.env['PATH'], ENGINE_URL: url });

/** Gives the standard output. */
export async function run(
  command: readonly string[],
  args: readonly string[],
  url?: string,
): Promise<string> {
  const running = promisify(execFile)(process.execPath, [...command, ...args], { env: environment(url) });
  const { stdout } = await running.catch((error: unknown) => assert.fail(`${error.message}${error.stdout}`));
  return stdout;
}

export function packagesIn(dir: string): string[] {
  const files = readdirSync(dir, { recursive: true, encoding: 'utf8' });
  return files.filter((path) => path.endsWith('package.yaml')).map((path) => join(dir, dirname(path)));
}

/** A new warning fails too, as it would in a user's pipeline. */
export async function lintAndSimulate(packages: readonly string[]): Promise<void> {
  await run(sutraCommand, ['lint', ...packages]);
  const withScenarios = packages.filter((dir) => existsSync(join(dir, 'scenarios')));
  await run(programArguments(new URL('./simulate-packages.ts', import.meta.url)), withScenarios);
}

export const WORK_PACKAGE = {
  'package.yaml': "labels: { tenant: acme, module: work, version: '1' }",
  'channels.yaml': `channels:
  - { name: quotes, transport: http, bind: 'POST /quotes' }
  - { name: double, transport: pull, task: { retry-timeout: PT0S } }
  - { name: shell, transport: pull }`,
  'flows/quote.yaml':
    'steps:\n  - start: quotes\n    variable: asked\n  - reply: "={ price: asked.count * 3 }"',
  'flows/double.yaml': 'steps:\n  - call: double\n    input: { n: =n }\n    output: result',
  'flows/shell.yaml': 'steps:\n  - call: shell\n    input: { n: =n }\n    output: result',
};

/** This package needs the newest format. Add each key of the coming release that changes what a program gets. */
export const NEWEST_WORK_PACKAGE = {
  ...WORK_PACKAGE,
  'package.yaml': `edition: ${NEWEST_EDITION}\n${WORK_PACKAGE['package.yaml']}`,
};

async function start(url: string, process: string, n: number): Promise<string> {
  const response = await fetch(`${url}/sutra/processes/${process}/start`, {
    method: 'POST',
    headers: { 'content-type': 'application/json' },
    body: JSON.stringify({ variables: { n } }),
  });
  return (await response.json()).instanceId;
}

/** Extends a lock, reports progress, fails once, and completes. `options` are more options of the worker. */
export async function useWorker({ Worker, RetryableError }, url: string, options = {}): Promise<void> {
  const double = async ({ body, attempts }, context) => {
    await context.extend('PT1M');
    assert.equal(await context.progress({ attempts }), true);
    if (attempts === 1) throw new RetryableError('once more');
    return { doubled: 2 * body.n };
  };
  const worker = new Worker({ baseUrl: url, channels: { double }, log: () => {}, ...options });
  const events = [];
  const ended = new Promise((resolve) => {
    worker.on('failed', ({ error, status }) => events.push(`${status}: ${error.message}`));
    for (const name of ['completed', 'lock-lost', 'poll-failed'])
      worker.on(name, ({ outcome, error }) => resolve(events.push(`${name}: ${outcome ?? error?.message}`)));
    worker.on('failed', ({ status }) => status === 'PENDING' || resolve());
  });
  const id = await start(url, 'double', 21);
  try {
    await worker.start();
    await ended;
  } finally {
    await worker.stop();
  }
  assert.deepEqual(events, ['PENDING: once more', 'completed: ACCEPTED']);
  const { status, variables } = await (await fetch(`${url}/sutra/instances/${id}`)).json();
  assert.deepEqual([status, variables.result], ['completed', { doubled: 42 }]);
}

/** Calls every method of the client. */
export async function useClient({ Client, Worker, NonRetryableError }, url: string): Promise<void> {
  const client = new Client({ baseUrl: url });
  const job = ({ body }) => {
    if (body.n < 0) throw new NonRetryableError('negative');
    return body.n + 1;
  };
  const worker = new Worker({ baseUrl: url, channels: { job, double: () => 'done' }, log: () => {} });
  await worker.start();
  try {
    const idempotencyKey = crypto.randomUUID();
    assert.deepEqual((await client.send('/quotes', { count: 2 }, { idempotencyKey })).reply, { price: 6 });
    assert.equal((await client.send('/quotes', { count: 2 }, { idempotencyKey })).duplicate, true);
    const { instanceId } = await client.start('double', { n: 1 }, { businessKey: 'B-1' });
    assert.equal((await client.waitForInstance(instanceId)).variables.result, 'done');
    assert.equal((await client.getInstance(instanceId)).status, 'completed');

    const { id: runId } = await client.createRun('jobs');
    const first = await client.enqueue(
      'job',
      { n: 1 },
      { runId, maxAttempts: 2, timeout: 'PT1M', priority: 1 },
    );
    const second = await client.enqueue('job', { n: -1 }, { runId, after: first.id });
    await client.finishRun(runId);
    assert.equal(await client.waitForResult(first), 2);
    await assert.rejects(client.waitForResult(second), { name: 'StepFailedError' });
    assert.equal((await client.getStep(first)).maxAttempts, 2);
    assert.deepEqual(
      (await client.getRun(runId)).steps.map(({ status }) => status),
      ['SUCCEEDED', 'EXHAUSTED'],
    );
    await assert.rejects(client.start('no-such'), { code: 'SUTRA.PROCESS.NOT_FOUND', status: 404 });
  } finally {
    await worker.stop();
  }
}

/** An operator's script, in the spellings of 0.1.0: a task fails for good, is retried, and is done by a shell command. */
export async function useCommand(command: readonly string[], url: string): Promise<void> {
  const json = async (...args) => JSON.parse(await run(command, [...args, '--json'], url));
  const instanceOf = async (id) => (await fetch(`${url}/sutra/instances/${id}`)).json();
  const [kept, cancelled] = [await start(url, 'shell', 1), await start(url, 'shell', 2)];
  await run(command, ['cancel', cancelled, '--reason', 'not needed'], url);
  assert.equal((await instanceOf(cancelled)).status, 'terminated');

  const script = '[ "$SUTRA_ATTEMPTS" != 1 ] || exit 65; cat';
  const worker = spawn(process.execPath, [...command, 'work', 'shell', '--exec', script], {
    env: environment(url),
    stdio: 'ignore',
  });
  const exit = once(worker, 'exit');
  try {
    const failed = ['tasks', '--instance', kept, '--state', 'failed'];
    const { id } = await eventually(async () => (await json(...failed)).tasks[0]);
    await run(command, ['retry-task', id], url);
    await eventually(async () => (await instanceOf(kept)).status === 'completed');
  } finally {
    worker.kill('SIGTERM');
  }
  assert.deepEqual(await exit, [0, null]);
  assert.match(await run(command, ['instance', kept], url), /completed/);
  assert.deepEqual((await instanceOf(kept)).variables.result, { n: 1 });
}
