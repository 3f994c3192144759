/** The senders, the reviewer and the worker of one tenant. The senders were written for the first version, and never change. */
import assert from 'node:assert/strict';
import { createHmac } from 'node:crypto';
import { stringify } from 'yaml';
import { eventually } from '../../support/eventually.ts';

export const SECRETS = { SHOP_ONE: 'the-first-secret', SHOP_TWO: 'the-second-secret' };
export const REFUSED = 'refused';
export const STARTED = 'a new instance';

/** Besides the usual sender, these try the edges of what a channel accepts. */
export const HABITS = {
  brief: { fields: { note: undefined } },
  costly: { fields: { amount: 500 } },
  talkative: { fields: { remark: 'more' } },
  long: { fields: { note: 'n'.repeat(2000) } },
  longest: { fields: { note: 'n'.repeat(6000) } },
  yaml: { format: 'yaml' },
  json: { format: 'json' },
  form: { format: 'form' },
  event: { format: 'event' },
  'other type': { type: 'shop.mailed' },
  'foreign type': { type: 'legacy' },
};

const FORMATS = {
  json: (data) => ['application/json', JSON.stringify(data)],
  form: ({ amount: _, ...data }) => ['application/x-www-form-urlencoded', String(new URLSearchParams(data))],
  yaml: (data) => ['application/yaml', stringify(data)],
  event: (data, type) => [
    'application/cloudevents+json',
    JSON.stringify({ specversion: '1.0', id: data.eventId, source: '/shop', type, data }),
  ],
};

/** Returns the body and the headers with which a sender proves who it is. */
function authenticated({ kind, name, reference = '', field, prefix = '', encoding } = {}, body) {
  const secret = SECRETS[reference.slice('env:'.length)];
  if (kind === 'bearer') return [body, { authorization: `Bearer ${secret}` }];
  if (kind === 'api-key') return [body, { [name]: secret }];
  if (kind === 'hmac')
    return [body, { [name]: prefix + createHmac('sha256', secret).update(body).digest(encoding) }];
  const hasField = kind === 'body-secret' && body.startsWith('{');
  return [hasField ? JSON.stringify({ ...JSON.parse(body), [field]: secret }) : body, {}];
}

export class Shop {
  /** The outcome of each act by its label. It has the names of orders in place of ids, so that two runs can be compared. */
  seen = new Map();
  /** The id of each order's instance by the order's name. */
  ids = new Map();
  /** The tasks that the worker has got. */
  tasks = [];
  /** How long to wait for an effect that follows its request. */
  patienceMs = 20_000;

  constructor(engine, tenant, version) {
    this.engine = engine;
    this.tenant = tenant;
    this.version = version;
  }

  #pathOf(channel) {
    const path =
      this.version[`${channel}.path`] ?? `/channels/TENANT/shop/${this.version[`${channel}.name`]}`;
    return path.replace('TENANT', this.tenant);
  }

  async #send(channel, fields, habit) {
    const of = (name) => this.version[`${channel}.${name}`];
    const usualFormat = of('events') === 'structured' ? 'event' : (of('codec') ?? 'json');
    const { format = usualFormat, type = of('type').type ?? 'shop.sent' } = habit;
    const data = { amount: 5, note: 'fragile', ...fields, ...habit.fields };
    const [contentType, text] = FORMATS[format](data, type);
    const [body, credentials] = authenticated(of('auth'), text);
    const answer = await this.engine.post(`${this.#pathOf(channel)}?shop=north&till=2`, body, {
      'content-type': contentType,
      'message-type': type,
      [of('dedup')['idempotency-key-header'] ?? 'idempotency-key']: `request for ${data.eventId}`,
      ...credentials,
    });
    assert.ok(answer.status < 500, JSON.stringify(answer.body));
    return answer;
  }

  #outcomeOf({ status, body }, newName) {
    if (status >= 400 || body.deadLetterId) return REFUSED;
    if (body.buffered) return 'buffered';
    const [known] = [...this.ids].find(([, id]) => id === body.instanceId) ?? [];
    // A message for several instances names any one of them.
    if (known !== undefined)
      return `${body.duplicate ? 'duplicate of' : 'reached'} ${known.replace('twin of ', '')}`;
    this.ids.set(newName, body.instanceId);
    return STARTED;
  }

  async order(id, habit = {}, name = id) {
    const fields = { id, number: `N-${id}`, customer: `C-${id}`, eventId: `order ${id}` };
    this.seen.set(`order ${name}`, this.#outcomeOf(await this.#send('orders', fields, habit), name));
  }

  async pay(id, habit = {}, name = id) {
    const [ofOrder, ofPayment] = this.version.keyValue.map((text) => text.includes('number'));
    const values = [id, `N-${id}`];
    const [reference, number] = ofOrder === ofPayment ? values : values.toReversed();
    const answer = await this.#send('payments', { reference, number, eventId: `payment ${id}` }, habit);
    this.seen.set(`pay ${name}`, this.#outcomeOf(answer, `payment of ${name}`));
  }

  async subscribe(channel) {
    const { method, echo } = this.version[`${channel}.handshake`] ?? {};
    if (method === undefined) return;
    const { body } = await this.engine.call(method, `${this.#pathOf(channel)}?${echo}=hello`);
    this.seen.set(`handshake of ${channel}`, body === 'hello' ? 'accepted' : REFUSED);
  }

  async userTaskOf(name) {
    if (!this.ids.has(name)) return undefined;
    return (await this.engine.get(`/sutra/user-tasks?instanceId=${this.ids.get(name)}`)).body.userTasks[0];
  }

  async review(name) {
    const task = await this.userTaskOf(name);
    if (task) await this.engine.post(`/sutra/user-tasks/${task.id}/complete`, { user: 'maria' });
  }

  /** Takes a new order as far as its wait for the payment. */
  async open(id, habit = {}, name = id) {
    await this.order(id, habit, name);
    await this.review(name);
  }

  /** Says whether the probe comes true. */
  happens(probe) {
    return eventually(probe, 'an effect', this.patienceMs).then(
      () => true,
      () => false,
    );
  }

  async fetch() {
    const tasks = await this.engine.fetchTasks(`book-${this.tenant}`, {
      maxTasks: 50,
      asyncResponseTimeout: 'PT0S',
    });
    this.tasks.push(...tasks);
    return tasks;
  }

  async finish(tasks) {
    for (const task of tasks) await this.engine.complete(task, {});
    for (const task of tasks) await this.engine.ended(task.instanceId);
  }

  async instances(query) {
    return (await this.engine.get(`/sutra/instances?tenant=${this.tenant}&limit=100&${query}`)).body
      .instances;
  }

  async cancelAll() {
    for (const status of ['running', 'failed'])
      for (const { id } of await this.instances(`status=${status}`))
        await this.engine.post(`/sutra/instances/${id}/cancel`, { abandon: true });
  }

  /** Setting a schedule checks its input as each of its times does. */
  async schedule(phase) {
    for (const name of ['brief', 'costly', 'talkative']) {
      const { status } = await this.engine.call('PUT', `/sutra/schedules/${name}`, {
        cron: '0 0 29 2 *',
        channel: `report-${this.tenant}`,
        input: { id: 'R', amount: 5, note: 'daily', ...HABITS[name].fields },
        tenant: this.tenant,
        module: 'shop',
      });
      this.seen.set(`${phase} schedule ${name}`, status < 400 ? 'accepted' : REFUSED);
    }
  }

  async refund(key, name = key) {
    const { refundProcess, refundInputs = { price: 'number', shop: 'string' } } = this.version;
    const required = Object.entries(refundInputs).filter(([, type]) => !type.optional);
    const variables = Object.fromEntries(
      required.map(([input, type]) => [input, type === 'number' ? 5 : 'five']),
    );
    const path = `/sutra/processes/${refundProcess}/start?tenant=${this.tenant}`;
    const answer = await this.engine.post(path, { variables }, { 'idempotency-key': key });
    this.seen.set(`start ${name}`, this.#outcomeOf(answer, name));
  }

  async quote() {
    const { status, body } = await this.engine.post(`/channels/${this.tenant}/shop/quotes`, {
      item: 'hat',
      size: 7,
    });
    this.seen.set('quote', status < 400 ? status : REFUSED);
    for (const field of ['price', 'cost', 'item', 'tax', 'instanceId'])
      this.seen.set(`${field} of the quote`, status < 400 && field in body ? typeof body[field] : REFUSED);
  }

  async askForLeave() {
    for (const variables of [{ days: 5 }, { days: 2, note: 'moving' }, { days: 2, cover: 'tom' }]) {
      const request = { processId: 'leave', tenant: this.tenant, user: 'maria', variables };
      const { status } = await this.engine.post('/sutra/requests', request);
      this.seen.set(`request ${JSON.stringify(variables)}`, status < 400 ? 'accepted' : REFUSED);
    }
  }

  async holdAndRelease() {
    const send = (channel) => this.engine.post(`/channels/${this.tenant}/shop/${channel}`, { id: 'H' });
    await send('holds');
    this.seen.set('prompt release', (await send('releases')).status < 400 ? 'accepted' : REFUSED);
  }

  async recall() {
    await this.engine.post(`/sutra/signals/${this.version.signal}?tenant=${this.tenant}`, {});
    this.seen.set(
      'recall',
      await this.happens(async () => (await this.instances('processId=recall')).length > 0),
    );
  }
}
