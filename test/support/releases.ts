/** A package with one call on a versioned channel, and workers that are registered for it. */
import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import type { TestEngine } from './engine.ts';
import { eventually } from './eventually.ts';
import { call, flows, packageFiles, start } from './packages.ts';

export const CHANNEL = 'record@1.0.0';

export const digestOf = (text: string) => `sha256:${createHash('sha256').update(text).digest('hex')}`;

interface Shop {
  readonly module: string;
  readonly version?: string;
  /** The inside of the channel's `task:` block, as YAML in one line. */
  readonly task?: string;
  /** More keys of the channel. */
  readonly channel?: string;
  readonly files?: Readonly<Record<string, string>>;
  /** The process after its start event. Default: one call. */
  readonly process?: string;
}

/** In the tenant `test`. A message to `/channels/<module>` starts an instance. */
export function shop({ module, version = '1.0.0', task = '', channel = '', files = {}, process }: Shop) {
  const oneCall = `${call('record', CHANNEL)}<endEvent id="end"/>${flows('start -> record', 'record -> end')}`;
  return packageFiles({
    module,
    version,
    files,
    channels: `  - { name: orders, transport: http, bind: "POST /channels/${module}", ack-mode: on-persist }
  - { name: ${CHANNEL}, transport: pull, task: { ${task} }, ${channel} }`,
    processes: { [module]: `${start('orders')}${process ?? oneCall}` },
  });
}

export async function order(engine: TestEngine, module: string, body: unknown = { customer: 'Ada' }) {
  const answer = await engine.post(`/channels/${module}`, body);
  assert.equal(answer.status, 202, JSON.stringify(answer.body));
  return answer.body.instanceId;
}

export async function created(answered: ReturnType<TestEngine['call']>) {
  const { status, body } = await answered;
  assert.equal(status, 201, JSON.stringify(body));
  return body;
}

export async function refused(answered: ReturnType<TestEngine['call']>, status: number, code: string) {
  const answer = await answered;
  assert.deepEqual([answer.status, answer.body.code], [status, code], JSON.stringify(answer.body));
  return answer.body;
}

/** A release for the module, whose digest is `digestOf(module)`. */
export function admit(deployer: TestEngine, module: string, more: object = {}) {
  const release = { digest: digestOf(module), tenant: 'test', module, capabilities: [CHANNEL], ...more };
  return created(deployer.post('/admin/releases', release));
}

/** Answers the worker's id. */
export async function register(worker: TestEngine, release: string, capacity = 1): Promise<string> {
  return (await created(worker.post('/sutra/workers', { release, channels: [CHANNEL], capacity }))).id;
}

export async function metric(engine: TestEngine, name: string) {
  return Number(
    new RegExp(`^${name} (\\S+)$`, 'm').exec((await engine.get('/metrics')).body as unknown as string)?.[1] ??
      0,
  );
}

export function untilWaiting(engine: TestEngine, count: number) {
  return eventually(async () => (await metric(engine, 'sutra_fetches_waiting')) === count);
}
