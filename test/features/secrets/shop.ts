/** Runs flows with secrets on an engine, and reads an instance in every way that a viewer can. */
import assert from 'node:assert/strict';
import { after, before } from 'node:test';
import { anyDatabase } from '../../support/database.ts';
import { principalWith, startSecured, type SignedIn } from '../../support/principals.ts';

export const CARD = { number: '4000056655665556', holder: 'Erika Beispiel' };
/** The card as workers and flows write it. */
export const SPELLINGS = {
  grouped: '4000 0566 5566 5556',
  token: btoa(CARD.number),
  name: 'Beispiel, Erika',
};
export const QUOTE = Object.values(SPELLINGS).join(' or ');
/** Finds any of these, outside ids. */
export const TOLD = /(?<![\w-])(?:40000566|0566 5566)|NDAwMDA1|Erika|Beispiel/i;

export const SENSITIVE = { sensitive: true };
/** This keeps an instance running, and shows nothing. */
export const REST = { wait: { timer: 'P1D' } };
export const charge = (call: string, more = {}) => ({ call, input: { card: '=card' }, ...more });

let count = 0;

/** Create it at the top of a file, whose tests then share one engine. */
export class Shop {
  admin: SignedIn;
  viewer: SignedIn;

  /** @param envOf gives more settings when the engine starts */
  constructor(envOf: () => object | Promise<object> = () => ({})) {
    before(async () => {
      const env = { SUTRA_COMPAT_CAMUNDA7: 'true', ...(await envOf()) };
      this.admin = await startSecured({ database: await anyDatabase()[0].open(), env });
      this.viewer = await principalWith(this.admin, [{ role: 'viewer' }]);
    });
    after(() => this.admin.stop());
  }

  /** The package's first channel has the name of its module, and the keys in `channel`. */
  deploy(module: string, flows: object, { version = 1, channel = {}, channels = [], files = {} } = {}) {
    return this.admin.deploy({
      ...files,
      'package.yaml': `labels: { tenant: main, module: ${module}, version: '${version}' }\naudit: true`,
      'channels.yaml': JSON.stringify({
        channels: [{ name: module, transport: 'pull', ...channel }, ...channels],
      }),
      ...Object.fromEntries(
        Object.entries(flows).map(([id, flow]) => [`flows/${id}.yaml`, JSON.stringify(flow)]),
      ),
    });
  }

  /** Deploys a flow whose `card` is sensitive, under a new name that is also its channel's. Starts it with a card and an order. */
  async begin(
    stepsOf: (name: string) => object[],
    { declared = {}, given = {}, flowsOf = (_name) => ({}), ...more } = {},
  ) {
    const name = `shop-${(count += 1)}`;
    const flow = { variables: { card: SENSITIVE, ...declared }, steps: stepsOf(name) };
    await this.deploy(name, { [name]: flow, ...flowsOf(name) }, more);
    return { name, id: await this.start(name, { card: CARD, order: { id: 'A-1', amount: 50 }, ...given }) };
  }

  async start(processId: string, variables: object): Promise<string> {
    return (await this.post(`/sutra/processes/${processId}/start`, { variables })).instanceId;
  }

  async post(path: string, body: unknown) {
    const answer = await this.admin.post(path, body);
    assert.ok(answer.status < 300, `${path}: ${JSON.stringify(answer.body)}`);
    return answer.body;
  }

  /** Reads as the viewer. */
  async get(path: string) {
    const { status, body } = await this.viewer.get(path);
    assert.equal(status, 200, path);
    return body;
  }

  report({ id, lockToken }, kind: string, body: object) {
    return this.post(`/sutra/external-tasks/${id}/${kind}`, { workerId: 'worker-1', lockToken, ...body });
  }

  /** Completes the channel's next task, and returns it. */
  async answer(channel: string, result: unknown = {}) {
    const task = await this.admin.fetchTask(channel);
    await this.report(task, 'complete', { result });
    return task;
  }

  /** Reports the text as progress, as published values and as a final failure. Returns the task, and all that was shown meanwhile. */
  async complain(channel: string, text: string) {
    const task = await this.admin.fetchTask(channel);
    await this.report(task, 'progress', { progress: `note ${text}` });
    await this.report(task, 'publish', { values: [`value ${text}`, { [text]: 1 }] });
    const working = await this.read(task.instanceId);
    const error = { errorMessage: `error ${text}`, errorDetails: `details ${text}` };
    await this.report(task, 'failure', { ...error, retryable: false, outcome: 'failed' });
    return { task, shown: working + (await this.read(task.instanceId)) };
  }

  async variablesOf(id: string) {
    return (await this.viewer.instance(id)).variables;
  }

  async finds(id: string, query: string): Promise<boolean> {
    return (await this.get(`/sutra/instances?${query}`)).instances.some((each) => each.id === id);
  }

  /** Returns the text of all views. */
  async read(id: string): Promise<string> {
    const list = (name: string) => this.get(`/sutra/${name}?instanceId=${id}`);
    const [{ tasks }, { userTasks }] = await Promise.all([list('external-tasks'), list('user-tasks')]);
    const paths = [
      ...['', '/history', '/attempts', '/decisions'].map((rest) => `/sutra/instances/${id}${rest}`),
      `/sutra/incidents?instanceId=${id}`,
      `/sutra/deliveries?instanceId=${id}`,
      `/sutra/events/${id}?wait=false`,
      ...['incident', 'external-task', 'history/variable-instance'].map(
        (name) => `/engine-rest/${name}?processInstanceId=${id}`,
      ),
      ...tasks.map((task) => `/sutra/external-tasks/${task.id}`),
      ...userTasks.map((task) => `/sutra/user-tasks/${task.id}`),
    ];
    return JSON.stringify([tasks, userTasks, await Promise.all(paths.map((path) => this.get(path)))]);
  }

  /** Asserts that no view and no line of the log tells the card. */
  async assertUntold(id: string, pattern = TOLD): Promise<void> {
    assert.doesNotMatch((await this.read(id)) + this.admin.log.lines.join('\n'), pattern);
  }
}
