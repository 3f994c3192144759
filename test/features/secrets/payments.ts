/** Runs flows with a sensitive `card` on one engine, and collects what a reader gets. */
import assert from 'node:assert/strict';
import { after, before } from 'node:test';
import { anyDatabase } from '../../support/database.ts';
import { keysEnv } from '../../support/encryption.ts';
import { TestEngine } from '../../support/engine.ts';
import { eventually } from '../../support/eventually.ts';

export const CARD = '4111111111111111';
/** No search for the card would find this. */
export const QUOTE = 'no funds on 4111 1111';
export const HIDDEN =
  '[withheld] (it may tell the sensitive card; sutra instance reveal shows the last errors)';
export const HIDDEN_REASON = '[withheld] (it may tell the sensitive card; it is not stored)';
export const variables = { card: { sensitive: true } };
export const look = { 'user-task': 'Look' };

export class Payments {
  engine: TestEngine;

  constructor() {
    let stored;
    before(async () => {
      stored = await anyDatabase()[0].createInProcess();
      const env = { SUTRA_COMPAT_CAMUNDA7: 'true', ...keysEnv('first') };
      this.engine = await TestEngine.start({ database: await stored.open(), env });
    });
    after(async () => {
      await this.engine.stop();
      await stored.drop();
    });
  }

  get database() {
    return this.engine.engine.database;
  }

  /** The package has a channel for workers, with the name of its module. */
  deploy(module, flows, channels = [], version = 1) {
    return this.engine.deploy({
      'package.yaml': `labels: { tenant: main, module: ${module}, version: '${version}' }`,
      'channels.yaml': JSON.stringify({ channels: [{ name: module, transport: 'pull' }, ...channels] }),
      ...Object.fromEntries(
        Object.entries(flows).map(([id, flow]) => [`flows/${id}.yaml`, JSON.stringify(flow)]),
      ),
    });
  }

  async post(path, body) {
    const answer = await this.engine.post(path, body);
    assert.ok(answer.status < 300, `${path}: ${JSON.stringify(answer.body)}`);
    return answer.body;
  }

  async get(path) {
    const { status, body } = await this.engine.get(path);
    assert.equal(status, 200, path);
    return body;
  }

  async start(id, given = { card: CARD, item: 'teapot' }) {
    return (await this.post(`/sutra/processes/${id}/start`, { variables: given })).instanceId;
  }

  report({ id, lockToken }, kind, body) {
    return this.post(`/sutra/external-tasks/${id}/${kind}`, { workerId: 'worker-1', lockToken, ...body });
  }

  incidentOf(id) {
    return eventually(async () => (await this.get(`/sutra/incidents?instanceId=${id}`)).incidents[0]);
  }

  /** Waits for the process's one instance to have the variable. */
  instanceWith(processId, name) {
    return eventually(async () => {
      const [first] = (await this.get(`/sutra/instances?processId=${processId}`)).instances;
      const instance = first && (await this.engine.instance(first.id));
      return instance && (name in instance.variables || name in (instance.hiddenBy ?? {})) && instance;
    });
  }

  /** Returns the text of the instance's views and of the log. */
  async read(id) {
    const { tasks } = await this.get(`/sutra/external-tasks?instanceId=${id}`);
    const paths = [
      ...['', '/history', '/attempts'].map((rest) => `/sutra/instances/${id}${rest}`),
      ...['incidents', 'deliveries'].map((list) => `/sutra/${list}?instanceId=${id}`),
      ...['incident', 'external-task'].map((list) => `/engine-rest/${list}?processInstanceId=${id}`),
      `/sutra/events/${id}?wait=false`,
      ...tasks.map((task) => `/sutra/external-tasks/${task.id}`),
    ];
    const views = await Promise.all(paths.map((path) => this.get(path)));
    return JSON.stringify([tasks, views, this.engine.log.lines]);
  }

  async assertHidden(id) {
    assert.equal(/.{0,80}4111[ -]?1111/.exec(await this.read(id))?.[0], undefined);
  }
}
