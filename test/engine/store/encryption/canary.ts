/** Puts one string into every kind of stored payload through the HTTP API, reads it back, and searches the database for it. */
import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import type { Database } from '../../../../engine/store/driver/database.ts';
import type { TestEngine } from '../../../support/engine.ts';
import { eventually } from '../../../support/eventually.ts';
import type { Json } from '../../../system/release/story.ts';

export const CANARY = 'canary-4111-1111-1111-1111';
const LARGE = CANARY.repeat(1_000);
const MESSAGE = { ref: 'early', secret: CANARY };
const HEADERS = { 'x-secret': CANARY };

const files = (peerUrl: string) => ({
  'package.yaml': 'labels: { tenant: acme, module: vault, version: "1" }\n',
  'channels.yaml': `channels:
  - { name: orders, transport: http, bind: POST /orders, ack-mode: on-complete }
  - { name: early, transport: http, bind: POST /early, ack-mode: on-persist, buffer: PT1H }
  - { name: strict, transport: http, bind: POST /strict, ack-mode: on-persist, dead-letters: true }
  - { name: work, transport: pull }
  - { name: risky, transport: pull }
  - { name: peer, transport: http, bind: '${peerUrl}' }
`,
  'flows/answer.yaml': 'steps: [{ start: orders, variable: order }, { reply: =order.secret }]',
  'flows/wide.yaml': `audit: true
steps:
  - { for-each: item, in: =items, steps: [{ call: work, input: { item: =item }, headers: { x-secret: =secret } }] }`,
  'flows/deliver.yaml': 'steps: [{ call: peer, headers: { x-secret: =secret } }]',
  'flows/fail.yaml': `steps:
  - parallel:
      - [{ wait: { signal: news }, variable: news }]
      - [{ call: risky }]`,
  'flows/receive.yaml': `steps:
  - { wait: early, variable: first, alias: { ref: { expression: =ref, message: =first.ref } } }
  - { wait: strict, variable: second, alias: { ref: { expression: =ref, message: =second.ref } } }`,
});

export class Canary {
  readonly #peer = createServer((request, response) => {
    const chunks: Buffer[] = [];
    request.on('data', (chunk) => chunks.push(chunk));
    request.on('end', () => {
      this.#delivered = { body: String(Buffer.concat(chunks)), secret: request.headers['x-secret'] };
      response
        .writeHead(this.#peerStatus, { 'content-type': 'application/json', connection: 'close' })
        .end('{}');
    });
  });
  #peerStatus = 400;
  #delivered: Json = null;
  #kept: Json = {};
  #engine!: TestEngine;

  async #call(method: string, path: string, body?: unknown, headers = {}): Promise<Json> {
    const answer = await this.#engine.call(method, path, body, headers);
    assert.ok(answer.status < 300, `${method} ${path}: ${JSON.stringify(answer.body)}`);
    return answer.body;
  }

  #get = (path: string) => this.#call('GET', path);
  #first = (path: string, list: string) => eventually(async () => (await this.#get(path))[list][0], path);
  #report = ({ id, lockToken }: Json, verb: string, fields: object) =>
    this.#call('POST', `/sutra/external-tasks/${id}/${verb}`, { workerId: 'worker-1', lockToken, ...fields });
  #order = () => this.#call('POST', '/orders', MESSAGE, { 'idempotency-key': 'order' });
  #start = async (process: string, variables: object) =>
    (await this.#call('POST', `/sutra/processes/${process}/start?tenant=acme&module=vault`, { variables }))
      .instanceId;

  async store(engine: TestEngine): Promise<void> {
    this.#engine = engine;
    await once(this.#peer.listen(0, '127.0.0.1').unref(), 'listening');
    await engine.deploy(files(`http://127.0.0.1:${(this.#peer.address() as AddressInfo).port}/`));
    await this.#order();
    const wide = await this.#start('wide', { secret: CANARY, large: LARGE, items: Array(40).fill(CANARY) });
    const [done, failed, busy] = await engine.fetchTasks('work', { maxTasks: 3, lockDuration: 'PT10M' });
    await this.#report(done, 'complete', { result: MESSAGE });
    await this.#report(failed, 'failure', { errorMessage: CANARY, errorDetails: CANARY, retries: 0 });
    await this.#report(busy, 'progress', { progress: MESSAGE });
    const deliver = await this.#start('deliver', { secret: CANARY });
    await this.#first('/sutra/deliveries?state=poisoned', 'deliveries');
    const fail = await this.#start('fail', {});
    await this.#report(await engine.fetchTask('risky'), 'bpmn-error', {
      errorCode: 'NO',
      errorMessage: CANARY,
    });
    await this.#call('POST', '/sutra/signals/news?tenant=acme', MESSAGE);
    await this.#call('POST', '/early', MESSAGE, HEADERS);
    assert.match((await engine.post('/strict', MESSAGE, HEADERS)).body.code, /NOT_CORRELATED/);
    await this.#call('PUT', '/admin/data-stores/cards/records/one?tenant=acme', { value: MESSAGE });
    this.#kept = { wide, deliver, fail, done, failed, busy };
  }

  /** What the API shows of it. */
  async views(engine: TestEngine): Promise<Json> {
    this.#engine = engine;
    const { wide, deliver, fail, failed, busy } = this.#kept;
    const letter = await this.#first('/admin/dead-letters', 'deadLetters');
    const paths = [
      ...[wide, deliver, fail].flatMap((id) => [`/sutra/instances/${id}`, `/sutra/instances/${id}/history`]),
      ...[failed, busy].map(({ id }) => `/sutra/external-tasks/${id}`),
      ...['instances', 'external-tasks', 'incidents', 'deliveries'].map((list) => `/sutra/${list}`),
      ...['buffered-messages', 'dead-letters', `dead-letters/${letter.id}`].map((path) => `/admin/${path}`),
      ...['', '/one'].map((key) => `/admin/data-stores/cards/records${key}?tenant=acme`),
      `/engine-rest/external-task/${failed.id}`,
      `/engine-rest/external-task/${failed.id}/errorDetails`,
      `/engine-rest/process-instance/${wide}/variables`,
    ];
    const views = {};
    for (const path of paths) views[path] = await this.#get(path);
    assert.doesNotMatch(JSON.stringify(views), /enc1[\w+/]{40}/);
    assert.equal(views[`/sutra/instances/${wide}`].variables.large, LARGE);
    assert.equal(letter.bodyBytes, JSON.stringify(MESSAGE).length);
    return views;
  }

  /** Uses each stored payload for what it was kept for. */
  async finish(engine: TestEngine): Promise<void> {
    this.#engine = engine;
    const { wide, deliver, fail, done, failed, busy } = this.#kept;
    assert.equal(await this.#order(), CANARY);
    await this.#report(done, 'complete', { result: MESSAGE });
    await assert.rejects(this.#report(done, 'complete', { result: {} }), /COMPLETION_CONFLICT/);
    await this.#call('POST', `/admin/external-tasks/${failed.id}/retries`, { retries: 1 });
    await this.#call('POST', `/sutra/instances/${wide}/variables`, { variables: { large: `${LARGE}!` } });
    await this.#call('POST', `/sutra/instances/${wide}/variables`, { variables: { large: LARGE } });
    for (const task of [busy, ...(await engine.fetchTasks('work', { maxTasks: 100 }))]) {
      assert.deepEqual([task.body.item, task.headers['x-secret']], [CANARY, CANARY]);
      await this.#report(task, 'complete', {});
    }
    assert.equal((await engine.until(wide, ({ status }) => status === 'completed')).variables.large, LARGE);

    [this.#peerStatus, this.#delivered] = [200, null];
    await this.#call(
      'POST',
      `/admin/deliveries/${(await this.#first('/sutra/deliveries', 'deliveries')).id}/requeue`,
      {},
    );
    await engine.until(deliver, ({ status }) => status === 'completed');
    assert.deepEqual(this.#delivered, { body: JSON.stringify({ secret: CANARY }), secret: CANARY });

    await this.#call('POST', `/admin/instances/${fail}/retry`, {});
    assert.deepEqual(
      (await engine.until(fail, ({ variables }) => 'news' in variables)).variables.news,
      MESSAGE,
    );

    const receive = await this.#start('receive', { ref: 'early' });
    await engine.until(receive, ({ variables }) => 'first' in variables);
    await this.#call(
      'POST',
      `/admin/dead-letters/${(await this.#first('/admin/dead-letters', 'deadLetters')).id}/replay`,
      {},
    );
    assert.deepEqual((await engine.instance(receive)).variables, {
      ref: 'early',
      first: MESSAGE,
      second: MESSAGE,
    });
    this.#peer.close();
  }
}

const base64Forms = [0, 1, 2].map((skipped) =>
  Buffer.from(CANARY.slice(skipped, skipped + 21)).toString('base64'),
);

/** The canary as text, in hexadecimal and in base64, and the plain hashes of its large value and of its result. */
export const TRACES = [
  CANARY,
  Buffer.from(CANARY).toString('hex'),
  ...base64Forms,
  createHash('sha256').update(JSON.stringify(LARGE)).digest('base64url'),
  createHash('sha256')
    .update(`result\napplication/json\n${JSON.stringify(MESSAGE)}`)
    .digest('hex'),
];

/** The columns of all tables that hold a trace, as `table.column`. */
export async function columnsWithCanary(database: Database): Promise<string[]> {
  const { rows: tables } = await database.knex.raw(
    `SELECT tablename FROM pg_tables WHERE schemaname = 'public'`,
  );
  const found = new Set<string>();
  for (const { tablename } of tables) {
    const { rows } = await database.knex.raw(
      'SELECT c.key, c.value FROM ?? AS t, jsonb_each_text(to_jsonb(t)) AS c',
      [tablename],
    );
    for (const { key, value } of rows) {
      if (TRACES.some((trace) => value?.includes(trace))) found.add(`${tablename}.${key}`);
    }
  }
  return [...found].sort();
}
