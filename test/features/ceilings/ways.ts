/** The ways of asking for something that a ceiling bounds. Each `Asker` has a module and a channel of its own. */
import { once } from 'node:events';
import { HandMadeStream } from '../../channels/pull/streams/scene.ts';
import { node, zeebeFile } from '../../definitions/vendors/vendor-file.ts';
import { project } from '../../server/api/weave/project.ts';
import { DEPLOY_ANYWAY } from '../../support/accept.ts';
import { eventually } from '../../support/eventually.ts';
import { principalWith } from '../../support/principals.ts';

const TASKS = '/sutra/external-tasks';
const workerId = 'worker-1';
let moduleCount = 0;

/** Each method returns an answer with `status` and `body`. */
export class Asker {
  constructor(engine) {
    this.engine = engine;
    this.name = `m${(moduleCount += 1)}x`;
    this.place = { module: this.name, channel: this.name };
  }

  deploy(given, manifest = {}) {
    const labels = { tenant: 'default', module: this.name, version: '1' };
    const files = Object.entries({ 'package.yaml': { labels, ...manifest }, ...given }).map(
      ([path, content]) => ({ path, text: typeof content === 'string' ? content : JSON.stringify(content) }),
    );
    return this.engine.post(DEPLOY_ANYWAY, { files });
  }

  channel(task, more = {}) {
    return this.deploy({
      'channels.yaml': { channels: [{ name: this.name, transport: 'pull', task }], ...more },
    });
  }

  service(policy) {
    return this.channel({ timeout: 'PT1H' }, { services: { [this.name]: policy } });
  }

  step(keys, manifest = {}) {
    const channels = [{ name: this.name, transport: 'pull' }];
    return this.deploy(
      { 'channels.yaml': { channels }, 'flows/p.yaml': { steps: [{ call: this.name, ...keys }] } },
      manifest,
    );
  }

  inbound(keys) {
    const channels = [{ name: this.name, transport: 'http', bind: `POST /channels/${this.name}`, ...keys }];
    const wait = { wait: this.name, alias: { key: { expression: '=key', message: '=payload.key' } } };
    return this.deploy({
      'channels.yaml': { channels },
      'flows/p.yaml': { steps: [wait] },
    });
  }

  /** Deploys a flow that a message starts. */
  starter() {
    const channels = [{ name: this.name, transport: 'http', bind: `POST /channels/${this.name}` }];
    return this.deploy({ 'channels.yaml': { channels }, 'flows/p.yaml': { steps: [{ start: this.name }] } });
  }

  start(variables = {}) {
    return this.engine.post(`/sutra/processes/p/start?module=${this.name}`, { variables });
  }

  zeebeRetries(retries) {
    const definition = `<zeebe:taskDefinition type="${this.name}" retries="${retries}"/>`;
    return this.deploy({ 'bpmn/p.bpmn': zeebeFile(node('serviceTask', '', definition)) });
  }

  zeebeWait() {
    const key =
      '<bpmn:extensionElements><zeebe:subscription correlationKey="=key"/></bpmn:extensionElements>';
    const message = `<bpmn:message id="m" name="${this.name}">${key}</bpmn:message>`;
    return this.deploy({ 'bpmn/p.bpmn': zeebeFile(node('receiveTask', 'messageRef="m"'), message) });
  }

  /** A value that is only known at run time is refused by failing its instance. */
  async computedRetries(tries) {
    await this.zeebeRetries('=tries');
    const { failure } = await this.engine.instance((await this.start({ tries })).body.instanceId);
    return { status: failure === null ? 200 : 422, body: failure };
  }

  job(fields = {}) {
    return this.engine.post('/sutra/jobs', { input: {}, ...this.place, ...fields });
  }

  async jobOfRun(fields) {
    const run = await this.engine.post('/sutra/runs', { name: 'run', module: this.name });
    return this.engine.post(`/sutra/runs/${run.body.id}/steps`, { channel: this.name, input: {}, ...fields });
  }

  async jobOfBatch(fields) {
    const body = JSON.stringify({ input: {}, ...this.place, ...fields });
    return firstOf(await this.engine.post('/sutra/jobs/batch', { jobs: [{ idempotencyKey: 'k', body }] }));
  }

  jobBySql(fields) {
    return this.bySql('job', 'sutra_enqueue($1)', { channel: this.name, input: {}, ...fields });
  }

  /** A refusal is a dead letter. */
  async bySql(kind, call, value) {
    const sql = (text, ...values) => this.engine.engine.database.run({ name: '', text }, values);
    await sql('SELECT sutra_grant(current_user, $1, $2)', kind, `default/${this.name}/${this.name}`);
    const [{ id }] = await sql(`SELECT ${call} AS id`, JSON.stringify(value));
    await eventually(async () => (await sql('SELECT id FROM send_queue')).length === 0);
    const { status, body } = await this.engine.get(`/admin/dead-letters/${id}`);
    return { status: status === 200 ? 422 : 200, body };
  }

  schedule(fields) {
    return this.engine.call('PUT', '/sutra/schedules/s', {
      input: {},
      cron: '0 0 29 2 *',
      ...this.place,
      ...fields,
    });
  }

  contract(policy) {
    const contract = {
      module: this.name,
      channel: `${this.name}@1`,
      retryPreset: 'CUSTOM',
      retryPolicy: policy,
    };
    return this.engine.post('/admin/contracts', contract);
  }

  async policy(policy) {
    await this.step({});
    return this.engine.call('PUT', `/admin/services/${this.name}/policy`, {
      expectedVersion: 0,
      preset: 'CUSTOM',
      ...policy,
    });
  }

  /** Parks a task, so that no fetch waits. */
  async park() {
    await this.step({});
    await this.start();
  }

  async take() {
    await this.park();
    return this.engine.fetchTask(this.name, { lockDuration: 'PT2M' });
  }

  async fetch(fields) {
    await this.park();
    return this.engine.post(`${TASKS}/fetch-and-lock`, { workerId, channels: [this.name], ...fields });
  }

  async report(verb, fields, task = this.take()) {
    const { id, lockToken } = await task;
    return this.engine.post(`${TASKS}/${id}/${verb}`, { workerId, lockToken, ...fields });
  }

  async failInBatch(fields) {
    const { id, lockToken } = await this.take();
    return firstOf(
      await this.engine.post(`${TASKS}/failure`, { workerId, tasks: [{ id, lockToken, ...fields }] }),
    );
  }

  batchOf(verb, length) {
    const tasks = Array.from({ length }, () => ({ id: crypto.randomUUID() }));
    return this.engine.post(`${TASKS}/${verb}`, { workerId, tasks });
  }

  async repair(verb, fields) {
    const { body } = await this.report('failure', { errorMessage: 'no', retries: 0 });
    return this.engine.post(`/admin/external-tasks/${body.taskId}/${verb}`, fields);
  }

  async stream(call, fields, slots = 20) {
    await this.park();
    const stream = new HandMadeStream(this.engine, { headers: this.engine.headers });
    try {
      await once(stream.socket, 'open');
      stream.send({ type: 'register', version: 1 }, { workerId, slots, channels: [this.name] });
      const first = await eventually(() => stream.frames[0]);
      if (first.type === 'rejected') return first;
      const fetched = await stream.ask(
        { type: 'fetch' },
        { channels: [this.name], ...(call === 'fetch' && fields) },
      );
      return call === 'fetch' ? fetched : await stream.call(call, fetched.body.tasks[0], fields);
    } finally {
      stream.socket.terminate();
    }
  }

  async camunda7Fetch({ lockDuration = 1_000, ...fields }) {
    await this.park();
    const topics = [{ topicName: this.name, lockDuration }];
    return this.engine.post('/engine-rest/external-task/fetchAndLock', {
      workerId,
      maxTasks: 1,
      topics,
      ...fields,
    });
  }

  async camunda7(verb, fields) {
    const path = `/engine-rest/external-task/${(await this.take()).id}/${verb}`;
    return verb === 'retries'
      ? this.engine.call('PUT', path, fields)
      : this.engine.post(path, { workerId, ...fields });
  }

  async camunda8Fetch(fields) {
    await this.park();
    return this.engine.post('/v2/jobs/activation', {
      type: this.name,
      timeout: 120_000,
      maxJobsToActivate: 1,
      ...fields,
    });
  }

  async camunda8(method, verb, fields) {
    const [{ jobKey }] = (await this.camunda8Fetch({})).body.jobs;
    return this.engine.call(method, `/v2/jobs/${jobKey}${verb}`, fields);
  }

  async camunda8Start(fields) {
    await this.deploy({ [`flows/${this.name}.yaml`]: { steps: [{ set: { a: 1 } }] } });
    return this.engine.post('/v2/process-instances', {
      processDefinitionId: this.name,
      awaitCompletion: true,
      ...fields,
    });
  }

  camunda8Message(timeToLive) {
    return this.engine.post('/v2/messages/publication', {
      name: this.name,
      correlationKey: 'k',
      timeToLive,
      variables: { key: 'k' },
    });
  }

  async weaveClaim(limit) {
    const worker = await principalWith(this.engine, [{ role: 'worker', tenant: 'test' }]);
    return (await project(this.engine, worker, this.name)).claim(limit);
  }

  /** The function `fail` throws a `RetryableError` with these options. */
  async registered(options, keys = {}) {
    await this.step({ call: 'registered:fail', input: { options: '=options' }, ...keys });
    const { instanceId } = (await this.start({ options })).body;
    await eventually(async () => {
      const { tasks } = (await this.engine.get(`${TASKS}?instanceId=${instanceId}`)).body;
      return tasks.every(({ attempts, state }) => attempts > 0 && state !== 'locked');
    });
    return { status: 200, body: {} };
  }
}

/** Returns the answer to the only item of a batch. */
function firstOf(answer) {
  return /"status":4\d\d/.test(JSON.stringify(answer.body)) ? { ...answer, status: 400 } : answer;
}
