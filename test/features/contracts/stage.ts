/** Deploys a small package for each test, and acts as its workers and its operator, over HTTP. */
import assert from 'node:assert/strict';
import { after, before } from 'node:test';
import { DEPLOY_ANYWAY } from '../../support/accept.ts';
import { TestEngine } from '../../support/engine.ts';
import { eventually } from '../../support/eventually.ts';

let moduleCount = 0;

export const OUTPUT_SCHEMA = {
  type: 'object',
  properties: { id: { type: 'string' }, pan: { 'x-secret': true }, pin: { writeOnly: true } },
};

export function codeOf({ status, body }) {
  return `${status} ${body.code?.replace('SUTRA.', '') ?? body.status}`;
}

/** One engine for the suite. The function that it returns deploys a package and gives its stage. */
export function stages(target, env = {}) {
  let engine;
  before(async () => {
    engine = await TestEngine.start({ database: await target.open(), env });
  });
  after(() => engine.stop());
  return (channels, steps, schemas) => Stage.deploy(engine, channels, steps, schemas);
}

export class Stage {
  /**
   * @param channels the `task:` block by name; null for a plain channel. `$name` in `steps` is that channel.
   * @param schemas by folder. `out` is the output schema of every channel.
   */
  static async deploy(engine, channels, steps = [{ call: '$a', output: 'a' }], schemas = {}) {
    const stage = new Stage(engine, `m${(moduleCount += 1)}`);
    stage.deploymentId = await engine.deploy(stage.files(channels, steps, schemas));
    return stage;
  }

  constructor(engine, module) {
    this.engine = engine;
    this.module = module;
  }

  channel(name) {
    return name.includes('@') ? `${this.module}-${name}` : `${this.module}-${name}@1`;
  }

  files(channels, steps, schemas = {}, version = '1') {
    const declared = Object.entries(channels).map(([name, task]) => ({
      name: this.channel(name),
      transport: 'pull',
      ...('out' in schemas ? { codec: 'urn:out' } : {}),
      ...(task === null ? {} : { task }),
    }));
    const start = {
      name: this.module,
      transport: 'http',
      bind: `POST /channels/${this.module}`,
      'ack-mode': 'on-persist',
    };
    const flow = JSON.stringify({ steps: [{ start: this.module, variable: 'order' }, ...steps] });
    return {
      'package.yaml': JSON.stringify({ labels: { tenant: 'acme', module: this.module, version } }),
      'channels.yaml': JSON.stringify({ channels: [start, ...declared] }),
      'flows/p.yaml': flow.replaceAll(/\$([\w@]+)/g, (_, name) => this.channel(name)),
      ...Object.fromEntries(
        Object.entries(schemas).map(([name, schema]) => [
          `schemas/${name}/default.json`,
          JSON.stringify(schema),
        ]),
      ),
    };
  }

  redeploy(...parts) {
    const files = Object.entries(this.files(...parts)).map(([path, text]) => ({ path, text }));
    return this.engine.post(DEPLOY_ANYWAY, { files });
  }

  async start(order = {}) {
    const answer = await this.engine.post(`/channels/${this.module}`, order);
    assert.equal(answer.status, 202, JSON.stringify(answer.body));
    return answer.body.instanceId;
  }

  take(name = 'a', options = {}) {
    return this.engine.fetchTask(this.channel(name), { lockDuration: 'PT5M', ...options });
  }

  /** What a fetch gets without waiting. */
  poll(name = 'a') {
    return this.engine.fetchTasks(this.channel(name), { asyncResponseTimeout: 'PT0S' });
  }

  call(task, verb, body = {}) {
    const lock = { workerId: 'worker-1', lockToken: task.lockToken };
    return this.engine.post(`/sutra/external-tasks/${task.id}/${verb}`, { ...lock, ...body });
  }

  complete(task, result = {}, more = {}) {
    return this.call(task, 'complete', { result, completionId: 'c', ...more });
  }

  fail(task, outcome, more = {}) {
    return this.call(task, 'failure', {
      errorMessage: 'no',
      completionId: 'f',
      retryTimeout: 'PT0S',
      outcome,
      ...more,
    });
  }

  admin(task, verb, body = {}) {
    return this.engine.post(`/admin/external-tasks/${task.id}/${verb}`, body);
  }

  /** Lets the lock run out, and waits until the engine has settled that. */
  async lose(task, proof = {}) {
    assert.equal((await this.call(task, 'extend-lock', { lockDuration: 'PT0.001S', ...proof })).status, 200);
    await this.lost(task);
  }

  lost({ id, instanceId, attempts }) {
    const isIt = (each) => each.taskId === id && each.generation === attempts && each.status === 'lost';
    return eventually(async () => (await this.attempts(instanceId)).some(isIt));
  }

  async task({ id }) {
    return (await this.engine.get(`/sutra/external-tasks/${id}`)).body;
  }

  async attempts(instanceId) {
    return (await this.engine.get(`/sutra/instances/${instanceId}/attempts`)).body.attempts;
  }

  /** The codes of the open ones. */
  async incidents(instanceId) {
    const { incidents } = (await this.engine.get(`/sutra/incidents?instanceId=${instanceId}`)).body;
    return incidents.map(({ code }) => code.replace('SUTRA.', '')).sort();
  }

  /** Its status, or the code of its failure. */
  async status(instanceId) {
    const { status, failure } = await this.engine.instance(instanceId);
    return failure?.code.replace('SUTRA.', '') ?? status;
  }

  async variables(instanceId) {
    return (await this.engine.instance(instanceId)).variables;
  }

  /** Every row of every table, as text. Bytes are in hex. */
  async dump() {
    const { knex } = this.engine.engine.database;
    const tables = await knex('pg_tables')
      .where('schemaname', knex.raw('current_schema()'))
      .pluck('tablename');
    const rows = [];
    for (const table of tables) rows.push(...(await knex({ t: table }).select(knex.raw('t::text AS row'))));
    return rows.map(({ row }) => row).join('\n');
  }
}
