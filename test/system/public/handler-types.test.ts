/** Programs read their own options too. Each program here compiles with its release, and must compile with today's declarations. */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { it } from 'node:test';
import { packageTypes } from '../../../cli/dev/package-types.ts';
import { compilePackage } from '../../../definitions/package/package.ts';
import { call, filesOf } from '../../definitions/notations/flows/called/package.ts';
import { projectDir } from '../../support/command.ts';
import { hasRelease, releases } from '../release/release-build.ts';

const HEAD = `
import { Worker, type ChannelOptions, type Handler, type Task, type TaskContext, type WorkerOptions } from 'sutra-engine/worker';
import { createTestEngine, type TestEngineOptions } from 'sutra-engine/testing';
declare const task: Task<{ n: number }>, plain: TaskContext, baseUrl: string;
const timed = <Args extends unknown[]>(run: (...args: Args) => unknown) => run;
`;

const PROGRAMS = {
  '0.4.0': `
const score: ChannelOptions<{ n: number }> = { handler: ({ body }, { signal }) => [body.n, signal.aborted] };
const logged = <Body,>(handler: Handler<Body>): Handler<Body> => (task, context) => handler(task, context);
new Worker({ baseUrl, channels: { score: { ...score, handler: logged(score.handler) } } });
score.handler(task, plain);
// @ts-expect-error
score.handler(task, {});

const channels: WorkerOptions['channels'] = { a: (_, context) => context.progress(1) };
const options: TestEngineOptions = { handlers: channels };
const again: WorkerOptions['channels'] = options.handlers ?? {};
const all: Handler[] = Object.values(channels).map((each) => (typeof each === 'function' ? each : each.handler));
export const checked = { a: (_, context) => context.progress(1) } satisfies WorkerOptions['channels'];
checked.a(task, plain);
interface Own extends ChannelOptions { handler: Handler }

import { Client, type PackageTypes } from 'sutra-engine/worker';
interface Types extends PackageTypes { starts: { book: {} } }
export const client = new Client<Types>({ baseUrl });
`,
  '0.5.0': `
import type { HandlerContext, WorkerHandler } from 'sutra-engine/worker';
declare const say: (context: HandlerContext) => HandlerContext;
const declared: WorkerHandler<{ n: number }> = (_, context) => context.publish(1);
const channel: ChannelOptions = { handler: (_, context) => context.publish(1) };
const read: WorkerHandler = channel.handler;
const whole: HandlerContext = {} as Parameters<ChannelOptions['handler']>[1];
const options: WorkerOptions = { baseUrl, channels: { channel, a: (_, { publish }) => publish(1) } };
interface Own extends ChannelOptions { handler: WorkerHandler }
new Worker({
  baseUrl,
  channels: {
    declared,
    nested: { handler: declared },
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
await createTestEngine({ handlers: { declared, a: (_, context) => context.publish(1) } });

import { Client, type FollowingClient, type PackageTypes } from 'sutra-engine/worker';
interface ByHand extends PackageTypes { starts: { book: { amount: number } } }
await new Client<ByHand>({ baseUrl }).start('book');
export const shared: Awaited<ReturnType<typeof createTestEngine<ByHand>>> = await createTestEngine<ByHand>({});
async function generic<Types extends PackageTypes>(id: keyof Types['starts']): Promise<FollowingClient<Types>[]> {
  const made = new Client<Types>({ baseUrl } as never);
  const { client } = await createTestEngine<Types>({});
  await Promise.all([made.start(id), client.start(id)]);
  return [made, client];
}
`,
};

function compilerErrors(t, packageDir: string, program: string): string {
  const cwd = mkdtempSync(join(tmpdir(), 'sutra-program-'));
  t.after(() => rmSync(cwd, { recursive: true }));
  mkdirSync(join(cwd, 'node_modules'));
  symlinkSync(packageDir, join(cwd, 'node_modules/sutra-engine'));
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

for (const { version, dir } of releases.filter((each) => each.version in PROGRAMS))
  it(`the handlers of a program of ${version} compile`, (t) => {
    if (hasRelease(version)) assert.equal(compilerErrors(t, dir, PROGRAMS[version]), '', 'with its release');
    assert.equal(compilerErrors(t, projectDir, PROGRAMS[version]), '');
  });

it('a start without variables compiles only if no input is required', (t) => {
  const flowOf = (optional) => ({ inputs: { amount: { type: 'number', optional } }, steps: [call('a')] });
  const { model } = compilePackage(filesOf({ book: flowOf(false), look: flowOf(true) }));
  const program = `${packageTypes(model)}
import { Client, type FollowingClient } from 'sutra-engine/worker';
export const client = new Client<Types>({ baseUrl, tenant: 't', module: 'm' });
export const engine = await createTestEngine<Types>({ handlers: {} });
const earlier: FollowingClient<Types> = client;
class Own extends Client<Types> {}
await client.start('look');
await client.start('book', { amount: 1 }, {});
// @ts-expect-error
await client.start('book');
// @ts-expect-error
await engine.client.start('book', undefined);
`;
  assert.equal(compilerErrors(t, projectDir, program), '');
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
import { Client, createClient, type FollowingClient } from 'sutra-engine/worker';
export const client = createClient<Types>({ baseUrl, tenant: 't', module: 'm' });
export const engine = await createTestEngine<Types>({ handlers: {} });
const earlier: FollowingClient<Types> = client;
class Own extends Client<Types> {}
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
  assert.equal(compilerErrors(t, projectDir, program), '');
});
