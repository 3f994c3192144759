/** Runs flows on an engine, and reads an instance in every way that a viewer can. */
import assert from 'node:assert/strict';
import { after, before } from 'node:test';
import { anyDatabase } from '../../support/database.ts';
import { TestEngine } from '../../support/engine.ts';

export class Readers {
  engine: TestEngine;

  constructor(env = {}) {
    let stored;
    before(async () => {
      stored = await anyDatabase()[0].createInProcess();
      this.engine = await TestEngine.start({
        database: await stored.open(),
        env: { SUTRA_COMPAT_CAMUNDA7: 'true', ...env },
      });
    });
    after(async () => {
      await this.engine.stop();
      await stored.drop();
    });
  }

  /** The package's first channel has the name of its module. */
  deploy(module, flows, version = 1, { channels = [], files = {} } = {}) {
    return this.engine.deploy({
      ...files,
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

  async start(id, variables) {
    return (await this.post(`/sutra/processes/${id}/start`, { variables })).instanceId;
  }

  report({ id, lockToken }, kind, body) {
    return this.post(`/sutra/external-tasks/${id}/${kind}`, { workerId: 'worker-1', lockToken, ...body });
  }

  async answer(channel, result = {}) {
    await this.report(await this.engine.fetchTask(channel), 'complete', { result });
  }

  /** Reports the text as progress, as published values and as a final failure, and returns the task. */
  async complain(channel, text) {
    const task = await this.engine.fetchTask(channel);
    await this.report(task, 'progress', { progress: text });
    await this.report(task, 'publish', { values: [text, { note: text }] });
    await this.report(task, 'failure', { errorMessage: text, errorDetails: text, retryable: false });
    return task;
  }

  retry({ id }) {
    return this.post(`/admin/external-tasks/${id}/retries`, { retries: 1 });
  }

  async finds(id, query) {
    return (await this.get(`/sutra/instances?${query}`)).instances.some((each) => each.id === id);
  }

  /** Returns the text of all views. */
  async read(id) {
    const list = (name) => this.get(`/sutra/${name}?instanceId=${id}`);
    const [{ tasks }, { userTasks }] = await Promise.all([list('external-tasks'), list('user-tasks')]);
    const paths = [
      ...['', '/history', '/attempts'].map((rest) => `/sutra/instances/${id}${rest}`),
      `/sutra/incidents?instanceId=${id}`,
      `/sutra/deliveries?instanceId=${id}`,
      `/engine-rest/incident?processInstanceId=${id}`,
      `/engine-rest/external-task?processInstanceId=${id}`,
      `/sutra/events/${id}?wait=false`,
      `/engine-rest/history/variable-instance?processInstanceId=${id}`,
      ...tasks.map((task) => `/sutra/external-tasks/${task.id}`),
      ...userTasks.map((task) => `/sutra/user-tasks/${task.id}`),
    ];
    return JSON.stringify([tasks, userTasks, await Promise.all(paths.map((path) => this.get(path)))]);
  }
}
