/** Generates clients from `/openapi.json` with each generator's defaults, and runs the applications of test/fixtures/generated-clients. */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { once } from 'node:events';
import { cpSync, mkdtempSync, readdirSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { tmpdir } from 'node:os';
import { delimiter, join } from 'node:path';
import { text } from 'node:stream/consumers';
import { it } from 'node:test';
import { promisify } from 'node:util';
import { counterpartFolder, hasGenerators } from '../../support/counterparts.ts';
import { anyDatabase } from '../../support/database.ts';
import { recordEvidence } from '../../support/evidence.ts';
import { isFullRun } from '../../support/full-run.ts';
import { ADMIN_KEY, anonymous, principalWith, startSecured } from '../../support/principals.ts';

const WORK_PACKAGE = {
  'package.yaml': "labels: { tenant: acme, module: work, version: '1' }",
  'channels.yaml': `channels:
  - { name: double, transport: pull, task: { retry-timeout: PT0S } }
  - { name: shell, transport: pull }`,
  'flows/shell.yaml': 'steps:\n  - call: shell\n    input: { n: =n }\n    output: result',
  'flows/double.yaml': 'steps:\n  - call: double\n    input: { n: =n }\n    output: result',
};

const QUICK_JAVA = ['-XX:TieredStopAtLevel=1', '-XX:+UseSerialGC'];

async function run(cwd: string, program: string, ...options: string[]): Promise<string> {
  const ran = promisify(execFile)(program, options, { cwd, timeout: 600_000, maxBuffer: 2 ** 26 });
  return (
    await ran.catch((error: unknown) =>
      assert.fail(`${program}: ${error.stderr}${error.stdout}${error.code}`),
    )
  ).stdout;
}

/** Each function generates and compiles a client in `cwd`, and returns the command of its application. */
const generators = {
  async 'oapi-codegen'(cwd: string, installed: string) {
    for (const name of ['go.mod', 'go.sum']) cpSync(join(installed, name), join(cwd, name));
    await run(cwd, join(installed, 'oapi-codegen'), '-package', 'main', '-o', 'client.go', 'openapi.json');
    await run(cwd, 'go', 'build', '-o', 'application');
    return ['./application'];
  },
  async 'openapi-generator'(cwd: string, installed: string) {
    const jar = join(installed, 'openapi-generator-cli.jar');
    await run(cwd, 'java', ...QUICK_JAVA, '-jar', jar, 'generate', '-g', 'java', '-i', 'openapi.json');
    const sources = readdirSync(cwd, { recursive: true }).filter((path) =>
      /^src\/main\/.*\.java$/.test(path),
    );
    const classPath = ['-cp', `classes${delimiter}${join(installed, 'lib/*')}`];
    const options = [...QUICK_JAVA.map((option) => `-J${option}`), '-encoding', 'UTF-8', '-d', 'classes'];
    await run(cwd, 'javac', ...options, ...classPath, 'Main.java', ...sources);
    return ['java', ...QUICK_JAVA, ...classPath, 'Main'];
  },
  async 'openapi-typescript'(cwd: string, installed: string) {
    symlinkSync(join(installed, 'node_modules'), join(cwd, 'node_modules'));
    await run(cwd, 'node_modules/.bin/openapi-typescript', 'openapi.json', '-o', 'client.ts');
    await run(cwd, 'node_modules/.bin/tsc', '--strict', '--skipLibCheck', '--module', 'nodenext', 'main.mts');
    return [process.execPath, 'main.mjs'];
  },
};

/** Serves the engine as a later release might: its answers have more fields, and a task has an unknown `effect`. */
async function asLaterRelease(test, engine): Promise<string> {
  const later = { laterText: 'a', laterNull: null, laterList: [{ a: 1 }] };
  const forward = async (request, response) => {
    const headers = Object.entries(request.headers).filter(([name]) =>
      /^(?:authorization|idempotency-key)$/.test(name),
    );
    const answer = await engine.call(
      request.method,
      request.url,
      (await text(request)) || undefined,
      Object.fromEntries(headers),
    );
    if (request.url.endsWith('/fetch-and-lock'))
      for (const task of answer.body.tasks ?? [])
        Object.assign(task, later, { effect: 'later', undoable: true });
    answer.body.waits?.push({ ...answer.body.waits[0], kind: 'later' });
    response.writeHead(answer.status, { 'content-type': answer.headers.get('content-type') });
    response.end(JSON.stringify({ ...answer.body, ...later }));
  };
  const proxy = createServer(
    (request, response) => void forward(request, response).catch(() => response.destroy()),
  );
  await once(proxy.listen(0, '127.0.0.1'), 'listening');
  test.after(() => once(proxy.close(), 'close'));
  return `http://127.0.0.1:${proxy.address().port}`;
}

if (isFullRun && hasGenerators) {
  for (const [name, build] of Object.entries(generators))
    it(
      `serves an application on a client from ${name}, also after an upgrade`,
      { timeout: 900_000 },
      async (test) => {
        const engine = await startSecured({ database: await anyDatabase()[0].open() });
        test.after(() => engine.stop());
        await engine.deploy(WORK_PACKAGE);
        const principal = await principalWith(engine, [{ role: 'viewer' }], {
          subject: 'ada',
          groups: ['clerks'],
        });
        const cwd = mkdtempSync(join(tmpdir(), 'sutra-generated-'));
        test.after(() => rmSync(cwd, { recursive: true }));
        cpSync(new URL('../../fixtures/generated-clients', import.meta.url), cwd, {
          recursive: true,
          dereference: true,
        });
        writeFileSync(join(cwd, 'openapi.json'), JSON.stringify((await engine.get('/openapi.json')).body));

        const command = await build(cwd, counterpartFolder(name));
        const printed = await run(
          cwd,
          ...command,
          await asLaterRelease(test, anonymous(engine)),
          ADMIN_KEY,
          principal.id,
        );

        const [instanceId, ...lines] = printed.trim().split('\n');
        assert.deepEqual(lines, [
          'true',
          'running',
          'later true',
          'PENDING',
          'COMPLETED',
          'done',
          'false',
          'renamed',
        ]);
        assert.deepEqual((await engine.ended(instanceId)).variables, { n: 21, result: 42 });
        const { subject, groups, grants } = (await engine.get(`/admin/principals/${principal.id}`)).body;
        assert.deepEqual(
          [subject, groups, grants.length],
          ['ada', ['clerks'], 1],
          'fields that were not set stay',
        );
        recordEvidence('generators');
      },
    );
}
