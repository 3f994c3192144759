/** A tenant's shop under load: its package, its senders and its workers, and a record of what they have seen. */
import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import { BpmnError, Worker } from '../../../worker/index.ts';
import { sql } from '../../support/own-servers.ts';

const ORDER = `steps:
  - { start: orders, variable: order }
  - try:
      - call: charge
        input: { id: =order.id }
        compensate: [{ call: refund, input: { id: =order.id } }]
      - wait: { timer: PT1S }
      - choose:
          - when: =order.isManual
            steps: [{ call: approve, input: { id: =order.id } }]
          - else: [{ call: ship, input: { id: =order.id, fails: =order.fails } }]
    on-error:
      steps: [compensate: all]
  - { send: notify, body: '={id: order.id}' }`;

/** Each side has its own value of `SIDE`, so the receiver sees which one has sent a message. */
export function shopFiles(tenant, receiverUrl) {
  const channels = [
    { name: 'orders', transport: 'http', bind: `POST /channels/${tenant}/orders`, 'ack-mode': 'on-persist' },
    ...['charge', 'refund', 'ship', 'approve'].map((name) => ({ name, transport: 'pull' })),
    {
      name: 'notify',
      transport: 'http',
      bind: `${receiverUrl}/${tenant}`,
      auth: { kind: 'bearer', reference: 'env:SIDE' },
    },
  ];
  return Object.entries({
    'package.yaml': `labels: { tenant: ${tenant}, module: shop, version: 1.0.0 }`,
    'channels.yaml': JSON.stringify({ channels }),
    'flows/order.yaml': ORDER,
    'flows/pulse.yaml': `steps: [start: { timer: '* * * * * *' }, { send: notify, body: '={id: "pulse"}' }]`,
  }).map(([path, text]) => ({ path, text }));
}

/** Repeats a request while the proxy or the engine is unavailable, as every client must. */
export async function call(origin, key, method, path, body?, more = {}) {
  const headers = { authorization: `Bearer ${key}`, 'content-type': 'application/json', ...more };
  for (const deadline = Date.now() + 600_000; ; await sleep(250)) {
    const request = fetch(`${origin}${path}`, { method, headers, body: JSON.stringify(body) });
    const answer = await request.catch(() => null);
    const text = await answer?.text();
    if (answer !== null && ![429, 502, 503].includes(answer.status))
      return { status: answer.status, text, body: text.startsWith('{') ? JSON.parse(text) : null };
    assert.ok(Date.now() < deadline, `${path} stays unavailable: ${text}`);
  }
}

export class Shop {
  /** The acknowledged orders by their ids. Those that were sent by SQL have no `instanceId`. */
  readonly orders = new Map<string, { fails?: boolean; instanceId?: string }>();
  /** Each run of a handler, as `<channel> <order>`. */
  readonly handled: string[] = [];
  readonly tenant: string;
  readonly #origin: string;
  readonly #key: string;
  #worker: Worker;
  #count = 0;

  constructor(tenant, origin, key) {
    this.tenant = tenant;
    this.#origin = origin;
    this.#key = key;
  }

  call(method, path, body?, headers?) {
    return call(this.#origin, this.#key, method, path, body, headers);
  }

  async order(fields = {}) {
    const order = { ...this.#nextOrder(), ...fields };
    const { status, body, text } = await this.send(order);
    assert.equal(status, 202, text);
    this.orders.set(order.id, { ...order, instanceId: body.instanceId });
    return this.orders.get(order.id);
  }

  send({ id, fails, isManual }) {
    return this.call(
      'POST',
      `/channels/${this.tenant}/orders`,
      { id, fails, isManual },
      { 'idempotency-key': id },
    );
  }

  /** An application repeats a transaction that the database refuses, and its operator corrects its URL meanwhile. */
  async orderBySql(urlOf) {
    const order = this.#nextOrder();
    const text = `SELECT sutra_send('orders', '${JSON.stringify(order)}', '${order.id}', tenant => '${this.tenant}')`;
    const isRefused = (error) => ['53000', 'SU410'].includes(error.code) || assert.fail(error);
    while (await sql(urlOf(), text).then(() => false, isRefused)) await sleep(250);
    this.orders.set(order.id, order);
  }

  async startWorker(transport) {
    const handler = (task) => {
      this.handled.push(`${task.channel} ${task.body.id}`);
      if (task.body.fails) throw new BpmnError('NO_STOCK');
      return {};
    };
    const channels = { charge: handler, refund: handler, ship: handler };
    const options = { transport, lockDuration: 'PT5M', maxBackoff: 'PT1S', log: () => {} };
    this.#worker = new Worker({
      transport: 'poll',
      baseUrl: this.#origin,
      auth: this.#key,
      channels,
      ...options,
    });
    await this.#worker.start();
  }

  stopWorker() {
    return this.#worker?.stop();
  }

  #nextOrder() {
    this.#count += 1;
    return { id: `${this.tenant}-${this.#count}`, fails: this.#count % 3 === 0, isManual: false };
  }
}

/** Repeats `work` until the returned function is called, which waits for the last round. */
export function repeat(work, pauseMs) {
  let isStopped = false;
  const loop = async () => {
    for (; !isStopped; await sleep(pauseMs)) await work();
  };
  const running = loop();
  // The returned function reports a failure.
  running.catch(() => {});
  return () => {
    isStopped = true;
    return running;
  };
}
