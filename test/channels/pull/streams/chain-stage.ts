/** Packages that share channels, and a worker with one slot, for the tests of chains. */
import assert from 'node:assert/strict';

let nameCount = 0;

export function calls(count: number, channel = 'a') {
  return Array.from({ length: count }, (_, index) => ({ call: `$${channel}`, id: `s${index}` }));
}

/** Returns the name of a task's order and its step. */
export const labelOf = ({ body, elementId }) => `${body.order.name} ${elementId}`;

/** The channels of one test. `$name` in a step is such a channel. */
export class ChainStage {
  readonly #prefix = `c${(nameCount += 1)}`;

  constructor(scene) {
    this.scene = scene;
  }

  channel(name: string): string {
    return `${this.#prefix}-${name}`;
  }

  /**
   * Deploys a module, and returns the function that starts an instance of it.
   * @param tasks the `task:` block of each channel, or null
   */
  async deploy(steps, { tenant = 'acme', tasks = { a: null }, flows = {}, services } = {}) {
    const module = `m${(nameCount += 1)}`;
    const pulled = Object.entries(tasks).map(([name, task]) => ({
      name: this.channel(name),
      transport: 'pull',
      ...(task && { task }),
    }));
    const entry = { name: module, transport: 'http', bind: `POST /in/${module}`, 'ack-mode': 'on-persist' };
    const all = { p: { steps: [{ start: module, variable: 'order' }, ...steps] }, ...flows };
    const files = {
      'package.yaml': JSON.stringify({ labels: { tenant, module, version: '1' } }),
      'channels.yaml': JSON.stringify({ channels: [entry, ...pulled], services }),
    };
    for (const [name, flow] of Object.entries(all))
      files[`flows/${name}.yaml`] = JSON.stringify(flow).replaceAll(/\$(\w+)/g, (_, own) =>
        this.channel(own),
      );
    for (const engine of new Set([this.scene.a, this.scene.b])) await engine.deploy(files);
    const start = async (name: string, more = {}, engine = this.scene.a): Promise<string> => {
      const { status, body } = await engine.post(`/in/${module}`, { name, ...more });
      assert.equal(status, 202, JSON.stringify(body));
      return body.instanceId;
    };
    return Object.assign(start, { module });
  }

  /** Opens a stream with a standing fetch for one task. */
  async slot(names = ['a'], options = {}) {
    const channels = names.map((name) => this.channel(name));
    const stream = await this.scene.stream(this.scene.a, { channels }, options);
    stream.send({ type: 'fetch', id: 0, standing: true }, { channels, maxTasks: 1 });
    let total = 1;
    const next = async () => {
      const { tasks } = (await stream.next('tasks', 0)).body;
      assert.equal(tasks.length, 1);
      return tasks[0];
    };
    const report = ({ id: taskId, lockToken }, result = {}) =>
      stream.ask({ type: 'call', call: 'complete', taskId, total: (total += 1) }, { lockToken, result });
    const complete = async (task, result?) => {
      const reply = await report(task, result);
      assert.equal(reply.status, 200, JSON.stringify(reply));
    };
    /** Completes `task` and those that come after it, and returns the labels of the next `count`. */
    const after = async (task, count: number): Promise<string[]> => {
      const tasks = [task];
      while (tasks.length <= count) {
        await complete(tasks.at(-1));
        tasks.push(await next());
      }
      return tasks.slice(1).map(labelOf);
    };
    return { stream, next, report, complete, after };
  }
}
