/** Programs compile against the declarations of the SDK, and their mistakes do not. */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { it } from 'node:test';
import { packageTypes } from '../../cli/dev/package-types.ts';
import { compilePackage } from '../../definitions/package/package.ts';
import { call, filesOf } from '../definitions/notations/flows/called/package.ts';
import { projectDir } from '../support/command.ts';

const HEAD = "import { createTestEngine } from 'sutra-engine/testing';\ndeclare const baseUrl: string;\n";

function compilerErrors(t, program: string): string {
  const cwd = mkdtempSync(join(tmpdir(), 'sutra-program-'));
  t.after(() => rmSync(cwd, { recursive: true }));
  mkdirSync(join(cwd, 'node_modules'));
  symlinkSync(projectDir, join(cwd, 'node_modules/sutra-engine'));
  symlinkSync(join(projectDir, 'node_modules/@types'), join(cwd, 'node_modules/@types'));
  writeFileSync(join(cwd, 'program.mts'), HEAD + program);
  const flags =
    '--strict --declaration --noEmit --skipLibCheck --module nodenext --target es2022 --types node'.split(
      ' ',
    );
  const compiler = join(projectDir, 'node_modules/typescript/bin/tsc');
  const { stdout, stderr } = spawnSync(process.execPath, [compiler, ...flags, 'program.mts'], {
    cwd,
    encoding: 'utf8',
  });
  return stdout + stderr;
}

it('a handler gets the type of its context, however it is written', (t) => {
  const program = `
import { Worker, type HandlerContext, type Task } from 'sutra-engine/worker';
declare const say: (context: HandlerContext) => HandlerContext;
const timed = <Args extends unknown[]>(run: (...args: Args) => unknown) => run;
new Worker({
  baseUrl,
  channels: {
    nested: { handler: (_, context) => context.publish(1) },
    inline: async (_, context) => context.publish(1),
    typed: ({ body }: Task<{ n: number }>, context: HandlerContext) => context.publish(body.n),
    annotated: (_, context: HandlerContext) => context.publish(1),
    passed: (_, context) => say({ ...context, idempotencyKey: 'other' }),
    replaced: (_, context) => (context = say(context)),
    rest: (_, { signal, ...others }) => say({ ...others, signal }) && others.publish(1),
    wrapped: timed((_, context) => context.publish(1)),
    // @ts-expect-error
    wrong: (_, context) => context.publishes(1),
  },
});
await createTestEngine({ handlers: { a: (_, context) => context.publish(1) } });
`;
  assert.equal(compilerErrors(t, program), '');
});

it('a start without variables compiles only if no input is required', (t) => {
  const flowOf = (optional) => ({ inputs: { amount: { type: 'number', optional } }, steps: [call('a')] });
  const { model } = compilePackage(filesOf({ book: flowOf(false), look: flowOf(true) }));
  const program = `${packageTypes(model)}
import { createClient } from 'sutra-engine/worker';
export const client = createClient<Types>({ baseUrl, tenant: 't', module: 'm' });
export const engine = await createTestEngine<Types>({ handlers: {} });
await client.start('look');
await client.start('book', { amount: 1 }, {});
// @ts-expect-error
await client.start('book');
// @ts-expect-error
await engine.client.start('book', undefined);
`;
  assert.equal(compilerErrors(t, program), '');
});

it('a reply with a schema has its type on the paths whose senders can get it', (t) => {
  const inbound = (name) => ({ name, transport: 'http', bind: `POST /${name}` });
  const schema = (name) => ({ type: 'object', required: [name], properties: { [name]: { type: 'number' } } });
  const alias = { id: '=payload.id' };
  const { model } = compilePackage(
    filesOf({
      'channels.yaml': { channels: ['open', 'ask', 'note', 'plain'].map(inbound) },
      'schemas/opened/default.json': schema('id'),
      'schemas/balance/default.json': schema('total'),
      wallet: {
        steps: [
          { start: 'open', alias },
          { id: 'opened', reply: { body: '={id: 1}', schema: 'urn:opened' } },
          { wait: 'note', alias },
          { wait: 'ask', alias },
          { id: 'balance', reply: { body: '={total: 1}', schema: 'urn:balance' } },
        ],
      },
      other: { steps: [{ start: 'plain' }, { reply: '=1' }] },
    }),
  );
  const program = `${packageTypes(model)}
import { createClient } from 'sutra-engine/worker';
export const client = createClient<Types>({ baseUrl, tenant: 't', module: 'm' });
export const engine = await createTestEngine<Types>({ handlers: {} });
const numbers: (number | undefined)[] = [
  (await client.send('/open', {})).reply?.id,
  (await client.send('/note', {})).reply?.total,
  (await engine.client.send('/ask', {})).reply?.total,
  (await client.sendMany('/ask', [{ body: {} }]))[0]?.reply?.total,
];
const untyped = await client.send('/plain', {});
// @ts-expect-error
untyped.reply?.total;
// @ts-expect-error
const text: string | undefined = (await client.send('/ask', {})).reply?.total;
`;
  assert.equal(compilerErrors(t, program), '');
});

it('a variable has the type of its numbers and texts, and a misspelt one does not compile', (t) => {
  const alias = { id: '=payload.id' };
  const { model, findings } = compilePackage(
    filesOf({
      'channels.yaml': {
        channels: [
          { name: 'open', transport: 'http', bind: 'POST /open' },
          { name: 'work', transport: 'pull' },
        ],
      },
      'schemas/opened/default.json': {
        type: 'object',
        required: ['id'],
        properties: { id: { type: 'number' } },
      },
      'forms/check.json': { properties: { label: { type: 'string' } } },
      plan: {
        steps: [
          { start: 'open', alias },
          { id: 'begin', set: { months: 0, state: '="new"', label: '="none"' } },
          { reply: { body: '={id: 1}', schema: 'urn:opened' } },
          { id: 'check', 'user-task': 'Check', form: 'check' },
          {
            try: [{ call: 'work', input: 'none', output: 'answer' }],
            'on-error': {
              steps: [{ id: 'lapse', set: { state: '=if months > 1 then "lapsed" else "declined"' } }],
            },
          },
          { id: 'count', set: { months: '=months + 1', price: 10 } },
          { repeat: { until: '=price > 99' }, steps: [{ id: 'raise', set: { price: '=price * 2' } }] },
        ],
      },
      given: { steps: [{ set: { before: '=state', state: '="done"', total: 1, sum: '=amount + 1' } }] },
      merging: { steps: [{ set: { state: '="new"' } }, { call: 'work', input: 'none', merge: true }] },
    }),
  );
  assert.ok(model, JSON.stringify(findings));
  const program = `${packageTypes(model)}
import { createClient } from 'sutra-engine/worker';
const client = createClient<Types>({ baseUrl, tenant: 't', module: 'm' });
(await client.sendAndWait('/open', {}, { timeout: 'PT1M' })).reply?.id satisfies number | undefined;
const plan = (await client.getInstanceByKey('A-1', { processId: 'plan' }))?.variables;
plan?.months satisfies number | null | undefined;
plan?.price satisfies number | null | undefined;
plan?.state satisfies 'new' | 'lapsed' | 'declined' | undefined;
plan?.label === 'typed by a person';
// @ts-expect-error
plan?.state === 'lasped';
// @ts-expect-error
plan?.monts;
// @ts-expect-error
await client.getInstanceByKey('A-1', { processId: 'paln' });

await client.start('given', { state: 1, amount: 2, other: 3 });
const given = (await client.getInstanceByKey('A-1', { processId: 'given' }))?.variables;
given?.total satisfies number | undefined;
given?.amount;
// @ts-expect-error: the start may give any value, and the flow reads it
given?.state satisfies string | undefined;
// @ts-expect-error
given?.amuont;

const any = await client.getInstanceByKey('A-1');
// @ts-expect-error: a worker may replace it
if (any?.processId === 'merging') any.variables.state satisfies string | undefined;
`;
  assert.equal(compilerErrors(t, program), '');
});
