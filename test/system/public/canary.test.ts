/** Each check of promises.test.ts and programs.test.ts reports a seeded break, and lets a harmless addition pass. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { cpSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { buffer } from 'node:stream/consumers';
import { after, before, describe, it } from 'node:test';
import { Command, Option } from 'commander';
import { loadSettings } from '../../../config/load.ts';
import { environmentName, settingRows } from '../../../config/schema.ts';
import * as sdk from '../../../worker/index.ts';
import { hasPython, PACKAGE_DIR } from '../../python/python.ts';
import { projectDir } from '../../support/command.ts';
import { anyDatabase } from '../../support/database.ts';
import { sutraCommand } from '../../support/engine-process.ts';
import { TestEngine } from '../../support/engine.ts';
import { commandBreaks } from './command-breaks.ts';
import { unexcused } from './contradictions.ts';
import { openApiBreaks } from './openapi-breaks.ts';
import { pythonBreaks } from './python-breaks.ts';
import { openApiAt } from './release-faces.ts';
import { lintAndSimulate, useCommand, useWorker, WORK_PACKAGE } from './release-programs.ts';
import { settingBreaks } from './setting-breaks.ts';
import { typeBreaks } from './type-breaks.ts';

function temporary(t): string {
  const dir = mkdtempSync(join(tmpdir(), 'sutra-canary-'));
  t.after(() => rmSync(dir, { recursive: true }));
  return dir;
}

function edit(file: string, from: string | RegExp, to: string): void {
  const text = readFileSync(file, 'utf8');
  assert.notEqual(text.replace(from, to), text, `${file} has ${from}`);
  writeFileSync(file, text.replace(from, to));
}

/** The declaration in the release, the declaration today, and what is reported. */
const TYPE_CHANGES = [
  ['function gone(): void', 'function other(): void', 'gone is no longer exported by sample'],
  [
    'function typed<T extends { a: 1 }>(): void',
    'function typed<T extends { a: 1; b: 2 }>(b: 2): void; export declare function typed<T extends { a: 1 }>(): void',
    'typed<T>.b is newly required',
  ],
  ['class Made {}', 'interface Made {}', 'Made is no longer exported by sample'],
  ['interface A { a?: 1 }', 'interface A { a?: 1; b: 2 }', 'A.b is newly required'],
  ['interface B { a?: 1; b?: 2 }', 'interface B { a?: 1 }', 'B.b is gone'],
  ['interface C { run(): void }', 'interface C { run(): void; stop(): void }', 'C.stop is newly required'],
  ['class D { #p; m(x: 1 | 2): void }', 'class D { #p; m(x: 1): void }', 'D.m(x) no longer takes 2'],
  ['class E { constructor() }', 'class E { constructor(a: 1) }', 'E() needs more arguments'],
  ['function f(): Promise<1[]>', 'function f(): Promise<(1 | null)[]>', 'f() may now be null'],
  ['function g(): { a: 1 }', 'function g(): { a?: 1 }', 'g().a may now be absent'],
  ['function h(): 3[]', 'function h(): readonly 3[]', 'h() may now be readonly 3[]'],
  ['function i(): any', 'function i(): unknown', 'i() may now be unknown'],
  [
    'function j(on: (x: 1) => void): void',
    'function j(on: (x: 1 | 2) => void): void',
    'j(on)(x) may now be 2',
  ],
  [
    'function k(o: { deep: { a?: 1 } }): void',
    'function k(o: { deep: { a: 1 } }): void',
    'k(o).deep.a is newly required',
  ],
  ["type L = 'on' | 'off'", "type L = 'on' | 'off' | 'paused'", 'L may now be "paused"'],
  ['type M<T = 1> = { v: T }', 'type M<T> = { v: T }', 'M<T> is newly required'],
  ['function n<T>(x: T): T', 'function n<T extends object>(x: T): T', 'n<T> no longer takes unknown'],
  ['type O<T> = { [K in keyof T]: 1 | 2 }', 'type O<T> = { [K in keyof T]: 1 }', 'O[] no longer takes 2'],
  [
    'class S { #p }; export interface T extends S {}',
    'class S { #p; m(): void }; export interface T extends S {}',
  ],
  ['interface P { a: 1 }', 'interface P { a: 1; b?: 2 }'],
  ['class Q { #p; a(): 1 | 2 }', 'class Q { #p; a(more?: 1): 1; b(): void }'],
  [
    'interface R { a: 1 }; export function r(o: R): void',
    'interface R { a: 1 | 2 }; export function r(o: R): void',
    'R.a may now be 2',
  ],
  [
    'interface U { on: (x: { a: 1 }) => void }; export function u(o: U): void',
    'interface U { on: (x: { a: 1; b: 2 }) => void }; export function u(o: U): void',
    'U.on(x).b is newly required',
  ],
  ['function v(o: { a: 1 }): void', 'function v(o: { a?: 1 | 2 }): void'],
];

it('canary: types', (t) => {
  const dirs = [0, 1].map((side) => {
    const dir = temporary(t);
    writeFileSync(
      join(dir, 'package.json'),
      '{ "name": "sample", "exports": { ".": { "types": "index.d.ts" } } }',
    );
    writeFileSync(
      join(dir, 'index.d.ts'),
      TYPE_CHANGES.map((change) => `export ${change[side]};`).join('\n'),
    );
    return dir;
  });
  assert.deepEqual(typeBreaks(...dirs), TYPE_CHANGES.flatMap((change) => change.slice(2)).sort());
});

it("canary: a required member in today's own declarations", (t) => {
  const dir = temporary(t);
  cpSync(join(projectDir, 'dist/worker'), join(dir, 'dist/worker'), { recursive: true });
  const exports = { './worker': { types: 'dist/worker/index.d.ts' } };
  writeFileSync(join(dir, 'package.json'), JSON.stringify({ name: 'sutra-engine', type: 'module', exports }));
  edit(join(dir, 'dist/worker/options.d.ts'), 'readonly maxTasks?: number;', '');
  edit(join(dir, 'dist/worker/task.d.ts'), 'readonly signal: AbortSignal;', '');
  assert.deepEqual(typeBreaks(dir, projectDir), [
    'CheckedHandler(context).signal is newly required',
    'HandlerContext.signal is newly required',
    'TaskContext.signal is newly required',
  ]);
});

it('canary: an excuse holds for its releases alone, and only while it is needed', () => {
  const found = ['TaskContext.credential is newly required'];
  assert.ok(unexcused('0.2.0', 'types', found).includes(found[0]));
  assert.deepEqual(unexcused('0.5.0', 'types', found), found);
  assert.match(unexcused('0.1.0', 'routes', []).join('\n'), /excuses nothing/);
});

it('canary: settings', () => {
  const port = { 'sutra.http.port': settingRows['sutra.http.port'] };
  const breaks = (change) =>
    settingBreaks({ settingRows: port, environmentName, loadSettings }, (options) =>
      loadSettings(change(options)),
    );
  const withEnv = (change) => breaks((options) => ({ ...options, env: change(options.env) }));
  assert.deepEqual(
    breaks((options) => options),
    [],
  );
  assert.deepEqual(
    withEnv((env) => ({ SUTRA_EXTERNAL_TASK_RETRIES: '4', ...env })),
    ['by default: settings.externalTask.retries was 3, and is 4'],
  );
  const renamed = withEnv(({ SUTRA_HTTP_PORT: value }) =>
    value === '0' ? { SUTRA_HTTP_DOOR: value } : { SUTRA_HTTP_PORT: value },
  );
  assert.match(renamed.join('\n'), /^SUTRA_HTTP_PORT=0: is refused with SUTRA\.CONFIG\.\w+$/);
  assert.deepEqual(
    breaks(({ configFile: _, ...options }) => options),
    [
      'sutra.http.port: 0: settings.http.port was 0, and is 8080',
      'sutra.http.port: 65535: settings.http.port was 65535, and is 8080',
    ],
  );
});

it('canary: commands', async () => {
  const lint = new Command('lint')
    .option('--pedantic')
    .option('--max-warnings')
    .addOption(new Option('--format <format>').choices(['text', 'xml']).default('xml'));
  const db = new Command('db').addCommand(new Command('status')).addCommand(new Command('shrink'));
  assert.deepEqual(await commandBreaks([lint, db, new Command('frobnicate')]), [
    'sutra lint: argument 1 is newly required',
    'sutra lint: --pedantic is gone',
    'sutra lint: --max-warnings now takes a value',
    'sutra lint: --format no longer takes xml',
    'sutra lint: --format no longer defaults to "xml"',
    'sutra db shrink: is gone',
    'sutra frobnicate: is gone',
  ]);
});

if (hasPython)
  it('canary: the Python package', (t) => {
    const dir = temporary(t);
    cpSync(PACKAGE_DIR, dir, { recursive: true });
    edit(join(dir, 'sutra/__init__.py'), '    "DrainError",\n', '');
    edit(join(dir, 'sutra/worker.py'), /def start\(self/, 'def start(self, mode');
    const found = pythonBreaks(PACKAGE_DIR, dir);
    assert.deepEqual(
      [found[0], found.at(-1)],
      ['DrainError is gone', 'Worker.start(mode) is newly required'],
    );
  });

it('canary: an example that no longer lints, and a scenario that ends otherwise', async (t) => {
  const dir = join(temporary(t), 'example');
  mkdirSync(dir);
  cpSync(join(projectDir, 'examples/order-scoring'), dir, { recursive: true });
  edit(join(dir, 'bpmn/order-scoring.bpmn'), /score (?:&gt;|>)= 50/, 'score = 12345');
  await assert.rejects(lintAndSimulate([dir]), /simulate/);
  edit(join(dir, 'channels.yaml'), 'retry: {', 'tries: {');
  await assert.rejects(lintAndSimulate([dir]), /lint/);
});

describe('with an engine', { timeout: 300_000 }, () => {
  let engine: TestEngine;
  before(async () => {
    engine = await TestEngine.start({ database: await anyDatabase()[0].open() });
    await engine.deploy(WORK_PACKAGE);
  });
  after(() => engine.stop());

  it('canary: the OpenAPI document', async () => {
    const old = await openApiAt(engine.url);
    const now = structuredClone(old);
    const { FetchAndLockRequest: request, LockedTask: task } = now.components.schemas;
    request.properties.more = task.properties.more = { type: 'string' };
    request.properties.workerId.maxLength = 1000;
    assert.deepEqual(openApiBreaks(old, now), []);

    delete now.paths['/sutra/incidents'];
    now.paths['/sutra/instances'].get.parameters = now.paths['/sutra/instances'].get.parameters.filter(
      ({ name }) => name !== 'limit',
    );
    delete request.properties.lockDuration;
    request.required.push('more');
    request.properties.channels.maxItems = 5;
    request.properties.maxTasks = { type: 'string' };
    delete task.properties.priority;
    task.required = task.required.filter((name) => name !== 'attempts');
    task.properties.id = { anyOf: [task.properties.id, { type: 'null' }] };
    assert.deepEqual(openApiBreaks(old, now), [
      'FetchAndLockRequest.channels now has maxItems 5',
      'FetchAndLockRequest.lockDuration is gone',
      'FetchAndLockRequest.maxTasks no longer takes integer',
      'FetchAndLockRequest.maxTasks no longer takes null',
      'FetchAndLockRequest.more is newly required',
      'GET /sutra/incidents is gone',
      'GET /sutra/instances limit is gone',
      'LockedTask.attempts may now be absent',
      'LockedTask.id may now be null',
      'LockedTask.priority is gone',
    ]);
  });

  it('canary: a worker and a command whose routes have moved', async (t) => {
    const proxy = createServer((request, response) => {
      const path = request.url.replace(/\/(?:progress|cancel)$/, '/moved');
      const forward = async () => {
        const body = request.method === 'GET' ? undefined : String(await buffer(request));
        const answer = await engine.call(request.method, path, body);
        response.writeHead(answer.status, { 'content-type': 'application/json', connection: 'close' });
        response.end(JSON.stringify(answer.body));
      };
      forward().catch(() => response.destroy());
    });
    await once(proxy.listen(0, '127.0.0.1'), 'listening');
    t.after(() => proxy.close().closeAllConnections());
    const url = `http://127.0.0.1:${proxy.address().port}`;
    await assert.rejects(useWorker(sdk, url), /completed: ACCEPTED/);
    await assert.rejects(useCommand(sutraCommand, url), /cancel/);
  });
});
