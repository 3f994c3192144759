/** `sutra types` with the real compiler, and the example that is built on it. The tutorial covers `create --typescript`. */
import assert from 'node:assert/strict';
import { cp, mkdir, mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { it } from 'node:test';
import { projectDir, sutra } from '../../support/command.ts';
import { postgresqlOnly } from '../../support/database.ts';
import { sql } from '../../support/own-servers.ts';
import { install, runIn } from '../../support/project.ts';

const example = join(projectDir, 'examples/subscription');

async function projectOf(t, files = {}) {
  const folder = await mkdtemp(join(tmpdir(), 'sutra-typescript-'));
  t.after(() => rm(folder, { recursive: true }));
  for (const [path, content] of Object.entries(files)) {
    await mkdir(dirname(join(folder, path)), { recursive: true });
    await writeFile(join(folder, path), typeof content === 'string' ? content : JSON.stringify(content));
  }
  await install(folder);
  return folder;
}

it('examples/subscription passes its own npm test, and its types are up to date', async (t) => {
  const folder = await projectOf(t);
  await cp(example, folder, { recursive: true, filter: (path) => path !== join(example, 'node_modules') });
  const { isPassed, output } = await runIn(folder, 'npm test');
  assert.ok(isPassed, output);
  assert.match(output, /^src\/generated\/types\.ts is up to date$/m);
  assert.match(output, /pass 5$/m);
});

for (const target of postgresqlOnly()) {
  it('examples/subscription starts a subscription only if its transaction saves the customer', async (t) => {
    const program = await readFile(join(example, 'src/sign-up.ts'), 'utf8');
    const folder = await projectOf(t, { 'package.json': { type: 'module' }, 'sign-up.ts': program });
    const store = await target.create();
    t.after(() => store.drop());
    await sql(store.url, await readFile(join(example, 'shop.sql'), 'utf8'));
    const signUp = (id) =>
      runIn(folder, `SUTRA_DATASOURCE_URL='${store.url}' tsx sign-up.ts ${id} bob@example.com`);
    assert.deepEqual(await signUp('S-2'), { isPassed: true, output: '' });
    assert.match((await signUp('S-3')).output, /duplicate key value/);
    const sent = await sql(store.url, 'SELECT body FROM send_queue');
    assert.deepEqual(
      sent.map(({ body }) => JSON.parse(body).id),
      ['S-2'],
    );
  });
}

const objectOf = (properties, more = {}) => ({
  type: 'object',
  required: Object.keys(properties),
  properties,
  ...more,
});
const ODD = 'a"b */ ${c}';

const FILES = {
  'package.json': { type: 'module' },
  'p/package.yaml': 'labels: { tenant: a, module: b, version: c }',
  'p/channels.yaml': {
    channels: [
      { name: 'orders', transport: 'http', bind: 'POST /orders', codec: 'urn:record' },
      { name: 'score', transport: 'pull', codec: 'urn:types', task: { input: 'urn:record' } },
      { name: ODD, transport: 'pull', codec: 'urn:2-kinds' },
      { name: 'free', transport: 'pull', codec: 'urn:meta' },
    ],
  },
  'p/flows/order.yaml': 'steps: [{ start: orders, variable: order }, { call: score, output: score }]',
  'p/flows/manual.yaml': 'steps: [{ call: score, output: changed }, { set: { changed: 1 } }]',
  'q/package.yaml': 'labels: { tenant: main, module: shop, version: c }',
  'q/flows/review.yaml':
    'steps: [{ id: approve, user-task: Approve, form: approve }, { wait: { signal: go } }]',
  'q/forms/approve.json': objectOf({ approved: { type: 'boolean' } }),
  'r/package.yaml': 'labels: { tenant: main, module: pay, version: c }',
  'r/channels.yaml':
    'channels: [{ name: charge, transport: pull, task: { errors: [DECLINED, EXPIRED] } }, { name: mail, transport: pull }]',
  'r/flows/pay.yaml': 'steps: [{ id: sign, user-task: Sign, form: sign }, { call: charge }, { call: mail }]',
  'r/forms/sign.json': objectOf(
    { signed: { type: 'boolean' }, note: { type: 'string' } },
    { required: ['signed'] },
  ),
  'p/schemas/record/default.json': objectOf(
    {
      description: { type: 'string', description: '*/ throw 1; /*\n@ts-expect-error', readOnly: true },
      [ODD]: { const: '\u2028/** 0 */\u2028' },
      lines: {
        type: 'array',
        items: {
          oneOf: [objectOf({ n: { type: 'number', description: "it's > 0" } }), { $ref: '#/$defs/part' }],
        },
      },
    },
    { $id: 'https://example.com/same', $defs: { part: { type: 'string' } } },
  ),
  'p/schemas/types/default.json': objectOf(
    { value: { $ref: '#/definitions/part' }, note: { type: 'string', nullable: true } },
    {
      $schema: 'http://json-schema.org/draft-07/schema#',
      $id: 'https://example.com/same',
      definitions: { part: { type: 'number' } },
    },
  ),
  'p/schemas/2-kinds/yes.json': { const: true },
  'p/schemas/2-kinds/tree.json': objectOf({ children: { type: 'array', items: { $ref: '#' } } }),
  'p/schemas/meta/default.json': { $ref: 'https://json-schema.org/draft/2020-12/schema' },
};

/** Exactly the lines that end in `// wrong` must be refused. */
const PROGRAM = `import { createTestEngine } from 'sutra-engine/testing';
import { BpmnError, Client, createClient, createWorker, Worker, type CheckedHandlers, type Task, type WorkerOptions } from 'sutra-engine/worker';
import type { Types } from './types.ts';
import type { Types as Shop } from './shop.ts';
import type { Types as Pay } from './pay.ts';
const baseUrl = '';
const order = { description: '', ${JSON.stringify(ODD)}: '\\u2028/** 0 */\\u2028' as const, lines: [{ n: 1 }, 'a'] };
const score = { value: 1, note: null };
new Worker<Types>({ baseUrl, channels: { score: async ({ body }) => ({ ...score, value: body.lines.length }), free: () => {} } });
new Worker<Types>({ baseUrl, channels: { ${JSON.stringify(ODD)}: { handler: () => ({ children: [{ children: [] }] }), maxTasks: 1 } } });
new Worker<Types>({ baseUrl, channels: { scroe: () => score } }); // wrong
new Worker<Types>({ baseUrl, channels: { score: ({ body }) => ({ ...score, value: body.amount }) } }); // wrong
new Worker<Types>({ baseUrl, channels: { score: () => ({ ...score, value: '1' }) } }); // wrong
new Worker<Types>({ baseUrl, channels: { score: () => {} } }); // wrong
const client = createClient<Types & { tasks: { job: { input: number; result: string } } }>({ baseUrl });
await client.send('/orders', order);
await client.send('/order', order); // wrong
await client.send('/orders', { ...order, lines: [1] }); // wrong
await client.inTransaction({ query: async () => {} }).send('orders', order, { idempotencyKey: 'a' });
await client.inTransaction({ query: async () => {} }).send('orders', score); // wrong
await client.start('manual', { any: 1, changed: 'a' });
await client.start('order'); // wrong
await client.enqueue('scroe', order); // wrong
await client.enqueue('score', {}); // wrong
(await client.waitForResult(await client.enqueue('job', 1, { delay: 'PT1H' }))) satisfies string;
(await client.waitForResult(await client.enqueue('score', order))) satisfies string; // wrong
for (const job of await client.enqueueMany('job', [{ input: 1, delay: 'PT1H' }])) (await client.waitForResult(job)) satisfies string;
await client.enqueueMany('job', [{ input: '1' }]); // wrong
await client.sendMany('/orders', [{ body: order, idempotencyKey: 'a' }]);
await client.sendMany('/orders', [{ body: score }]); // wrong
await client.inTransaction({ query: async () => {} }).sendMany('orders', [{ body: order, tenant: 'main' }]);
await client.inTransaction({ query: async () => {} }).enqueueMany('job', [{ input: '1' }]); // wrong
const instance = await client.getInstance('');
if (instance.processId === 'order') instance.variables.score?.value satisfies number | undefined;
if (instance.processId === 'order') instance.variables.scroe; // wrong
const engine = await createTestEngine<Types>({ handlers: { score: ({ body }) => ({ ...score, note: body.description }) } });
await engine.client.send('/order', order); // wrong
await createTestEngine<Types>({ handlers: { scroe: () => score } }); // wrong
await createTestEngine<Types>({ handlers: { score: () => 1 } }); // wrong
const shop = createClient<Types & Shop>({ baseUrl, tenant: 'main', module: 'shop' });
createClient<Shop>({ baseUrl, tenant: 'main', module: 'orders' }); // wrong
for (const task of (await shop.listUserTasks()).userTasks) await shop.completeUserTask(task, { approved: true });
await shop.completeUserTask('id', { approved: 'yes' }); // wrong
await shop.completeUserTask('id', {}); // wrong
const pay = createClient<Pay>({ baseUrl, tenant: 'main', module: 'pay' });
await pay.completeUserTask('id', { signed: true });
await pay.completeUserTask('id', { note: 'later' }); // wrong
await pay.completeUserTask('id', { signed: null }); // wrong
new Worker<Pay>({ baseUrl, channels: { charge: (_, { BpmnError }) => { throw new BpmnError('DECLINED', null, 'no'); } } });
new Worker<Pay>({ baseUrl, channels: { charge: (_, { BpmnError }) => { throw new BpmnError('DECLIND'); } } }); // wrong
new Worker<Pay>({ baseUrl, channels: { charge: { handler: (_, { BpmnError }) => { throw new BpmnError('GONE'); } } } }); // wrong
new Worker<Pay>({ baseUrl, channels: { mail: () => { throw new BpmnError('ANY'); } } });
const handlers: CheckedHandlers<Pay> = { mail: (_, { BpmnError }) => { throw new BpmnError('ANY'); } };
({ charge: (_, ctx) => { throw new ctx.BpmnError('DECLIND'); } }) satisfies CheckedHandlers<Pay>; // wrong
new Worker<Pay>({ baseUrl, channels: handlers });
await createTestEngine<Pay>({ handlers });
await shop.sendSignal('go');
await shop.sendSignal('stop'); // wrong
await shop.findInstances('A-1', { processId: 'reveiw' }); // wrong
createWorker<Pay>({ channels: handlers, baseUrl: process.env.OTHER_URL, auth: null });
createWorker<Types>({ channels: { score: async ({ body }) => ({ ...score, value: body.lines.length }) } });
createWorker<Types>({ channels: { scroe: () => score } }); // wrong
createWorker<Types>({ channels: { score: () => ({ ...score, value: '1' }) } }); // wrong
createWorker<Pay>({ channels: { charge: (_, { BpmnError }) => { throw new BpmnError('DECLIND'); } } }); // wrong
createWorker({ channels: { a: (task: Task<number>) => task.body + 1, b: (task) => task.id } });
createWorker({ channels: handlers, concurency: 1 }); // wrong
await createClient<Types>().send('/orders', order);
await createClient<Types>().send('/order', order); // wrong
createClient<Shop>();
createClient<Pay>({ tenant: 'main', module: 'pay' }) satisfies typeof pay;
createClient<Shop>({ module: 'orders' }); // wrong
await (createClient() as ReturnType<typeof createClient>).enqueue('any', 1);
// Without the types, any name and body fits.
await (await createTestEngine({ handlers: { a: (task: Task<number>) => task.body + 1, b: (task) => task.id } })).client.send('/any', 1);
await (await createTestEngine({ packages: [] })).client.enqueue('any', 1);
new Worker<{ a: number }>({ baseUrl, channels: { a: (task) => task.body + 1 } });
const start = <Bodies extends object>(options: WorkerOptions<Bodies>) => new Worker(options);
class Own extends Client {}
const plain: InstanceType<typeof Client> = new Own({ baseUrl }) satisfies Client;
const Chosen: typeof Client = Own;
const logged = <Base extends new (...args: any[]) => Client>(base: Base) => class extends base { count = 0 };
class Logged extends logged(Client) { override enqueue(channel: string, input: unknown) { return super.enqueue(channel, input); } }
declare module 'sutra-engine/worker' { interface Client { order(id: string): Promise<unknown> } }
Client.prototype.order = function (id) { return this.send('/orders', { id }); };
await Promise.all([client.order('a'), new Chosen({ baseUrl }).order('a'), new Logged({ baseUrl }).order('a')]);
const narrow = (given: unknown) => given instanceof Client && given.order('a');
(await plain.send<number>('/any', 1)).reply satisfies number | undefined;
`;

it('the types of a package make exactly the wrong channels, inputs and results compile errors', async (t) => {
  const tsconfig = await readFile(join(example, 'tsconfig.json'), 'utf8');
  const folder = await projectOf(t, { ...FILES, 'tsconfig.json': tsconfig, 'src/program.ts': PROGRAM });
  const { output } = await runIn(
    folder,
    'sutra types p --out src/types.ts && sutra types q --out src/shop.ts && sutra types r --out src/pay.ts && tsc',
  );
  const refused = [...output.matchAll(/^(\S+)\((\d+),\d+\): error/gm)].map(
    ([, file, line]) => `${file}:${line}`,
  );
  const wrong = PROGRAM.split('\n').flatMap((line, at) =>
    line.endsWith('// wrong') ? [`src/program.ts:${at + 1}`] : [],
  );
  assert.deepEqual([...new Set(refused)], wrong, output);

  const overwriting = await sutra(['types', join(folder, 'p'), '--out', join(folder, 'src/program.ts')]);
  assert.match(overwriting.stderr, /SUTRA\.CLI\.FILE_EXISTS/);
  assert.equal(await readFile(join(folder, 'src/program.ts'), 'utf8'), PROGRAM);

  await writeFile(join(folder, 'p/schemas/meta/default.json'), '{\n]');
  const broken = await sutra(['types', join(folder, 'p')]);
  assert.deepEqual([broken.code, broken.stdout], [1, '']);
  assert.match(broken.stderr, /p\/schemas\/meta\/default\.json:2:1 error/);
});
