/** Starts one instance of a saga that pays, and acts as its workers and its operator. */
import assert from 'node:assert/strict';
import { accept } from '../../support/accept.ts';
import { eventually } from '../../support/eventually.ts';
import { Stage } from './stage.ts';

export const ALL = { compensate: 'all' };
export const DECLINE = { errorCode: 'DECLINED' };
export const pay = (more = {}) => ({
  call: '$pay',
  id: 'pay',
  output: 'paid',
  compensate: [{ call: '$undo', id: 'undo', input: { id: '=paid.id' } }],
  ...more,
});
export const LOOP = {
  'for-each': 'item',
  in: '=["a", "b", "c"]',
  steps: [pay({ input: { item: '=item' } })],
};
/** The step runs beside a call whose BPMN error interrupts it. */
export const saga = (step) => ({
  try: [{ parallel: [[step], [{ call: '$other' }]] }],
  'on-error': { steps: [ALL] },
});

const EVENTS = new Set(['reportAwaited', 'lateSuccess', 'lateFailure', 'outcomeUnknown', 'resultDropped']);
const HARMLESS = { effect: 'harmless' };
let sagaCount = 0;

export class Saga extends Stage {
  /** With `url`, the payment is a request over HTTP, with that `effect`. `child` has the steps of a flow of that name. */
  static async begin(engine, steps, { task = null, url, effect, child } = {}) {
    const run = new this(engine, `saga${(sagaCount += 1)}`);
    const files = run.files({ pay: task, undo: null, other: HARMLESS, beside: HARMLESS }, steps);
    const { channels } = JSON.parse(files['channels.yaml']);
    if (url) {
      channels[1] = { name: run.channel('pay'), transport: 'http', bind: url, effect };
      channels.push({
        name: run.channel('answers'),
        transport: 'http',
        bind: `POST /answers/${run.module}`,
        'ack-mode': 'on-persist',
      });
    }
    files['channels.yaml'] = JSON.stringify({ channels });
    if (child)
      files['flows/child.yaml'] = JSON.stringify({ steps: child }).replaceAll(/\$(\w+)/g, (_, name) =>
        run.channel(name),
      );
    await engine.deploy(files);
    run.deployed = files;
    run.id = await run.start();
    return run;
  }

  channel(name) {
    return `${this.module}-${name}`;
  }

  /** Deploys the same flow as another version, and asks for the instance to be migrated to it. */
  async migrate() {
    const manifest = this.deployed['package.yaml'].replace('"version":"1"', '"version":"2"');
    this.nextVersion ??= await this.engine.deploy({ ...this.deployed, 'package.yaml': manifest });
    return this.engine.post(`/admin/instances/${this.id}/migrate`, {
      deploymentId: this.nextVersion,
      accept,
    });
  }

  async takeThree() {
    const tasks = await this.engine.fetchTasks(this.channel('pay'), { maxTasks: 3, lockDuration: 'PT5M' });
    return tasks.toSorted((one, other) => one.body.item.localeCompare(other.body.item));
  }

  async interrupt() {
    assert.equal((await this.call(await this.take('other'), 'bpmn-error', DECLINE)).status, 200);
  }

  /** Completes undo tasks until the instance has completed, and returns the ids that they had. */
  async undoAll() {
    const ids = [];
    await eventually(async () => {
      for (const task of await this.poll('undo')) {
        ids.push(task.body.id);
        await this.complete(task);
      }
      return (await this.status(this.id)) === 'completed';
    });
    return ids;
  }

  async events() {
    const { entries } = (await this.engine.get(`/sutra/instances/${this.id}/history`)).body;
    return entries.map(({ event }) => event).filter((event) => EVENTS.has(event));
  }

  async numberOf({ idempotencyKey }) {
    const { interruptedCalls } = await this.engine.instance(this.id);
    return interruptedCalls.find((call) => call.idempotencyKey === idempotencyKey).number;
  }

  async resolve(task, body) {
    return this.engine.post(
      `/admin/instances/${this.id}/interrupted-calls/${await this.numberOf(task)}/resolve`,
      body,
    );
  }
}
