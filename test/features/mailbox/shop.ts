/** Small packages for the tests of the mailbox, each in a module of its own. */
import assert from 'node:assert/strict';
import type { TestEngine } from '../../support/engine.ts';
import { eventually } from '../../support/eventually.ts';

export const START =
  '{ start: open, variable: opened, alias: { ref: { expression: =opened.ref, unique: true } } }';
export const WORK = '{ call: work, input: { ref: =opened.ref } }';
export const keyed = (more = '') => `variable: got, alias: { ref: =got.ref }, ${more}`;

let count = 0;

export class Shop {
  readonly module = `shop${(count += 1)}`;
  readonly engine: TestEngine;

  constructor(engine: TestEngine) {
    this.engine = engine;
  }

  /** `channels` has more keys for the inbound channels, by name. */
  files(
    files: Record<string, string>,
    channels: Record<string, object>,
    version = '1',
  ): Record<string, string> {
    const inbound = Object.entries({ open: {}, ...channels }).map(([name, more]) => ({
      name,
      transport: 'http',
      bind: `POST /${this.module}/${name}`,
      'ack-mode': 'on-persist',
      ...more,
    }));
    const work = { name: 'work', transport: 'pull', task: { effect: 'harmless' } };
    const own = (text: string): string => text.replaceAll(/\bwork\b/g, `${this.module}-work`);
    return {
      'package.yaml': `labels: { tenant: default, module: ${this.module}, version: '${version}' }`,
      'channels.yaml': own(JSON.stringify({ channels: [...inbound, work] })),
      ...Object.fromEntries(Object.entries(files).map(([path, text]) => [path, own(text)])),
    };
  }

  static async open(
    engine: TestEngine,
    flow: string | Record<string, string>,
    channels: Record<string, object>,
  ) {
    const shop = new Shop(engine);
    await engine.deploy(shop.files(typeof flow === 'string' ? { 'flows/p.yaml': flow } : flow, channels));
    return shop;
  }

  send(channel: string, body: object, key?: string) {
    return this.engine.post(
      `/${this.module}/${channel}`,
      body,
      key === undefined ? {} : { 'idempotency-key': key },
    );
  }

  async start(body: object): Promise<string> {
    const answer = await this.send('open', body);
    assert.equal(answer.status, 202, JSON.stringify(answer.body));
    return answer.body.instanceId;
  }

  task() {
    return this.engine.fetchTask(`${this.module}-work`);
  }

  async work(result = {}) {
    const task = await this.task();
    assert.equal((await this.engine.complete(task, result)).status, 200);
    return task.body;
  }

  async kept() {
    return (await this.engine.get(`/admin/buffered-messages?module=${this.module}`)).body.messages;
  }

  untilQueued(wanted: number) {
    return eventually(async () => {
      const queued = (await this.kept()).filter(({ instanceId }) => instanceId !== null);
      return queued.length === wanted && queued;
    }, `${wanted} queued messages`);
  }

  untilLetters(wanted: number) {
    return eventually(async () => {
      const { deadLetters } = (await this.engine.get(`/admin/dead-letters?module=${this.module}`)).body;
      return deadLetters.length === wanted && deadLetters;
    }, `${wanted} dead letters`);
  }
}
