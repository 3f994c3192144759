/** The calls of runs, for tests. */
import assert from 'node:assert/strict';
import type { TestEngine } from '../../support/engine.ts';
import { eventually } from '../../support/eventually.ts';
import type { Json } from '../../system/release/story.ts';

export const NOW = { asyncResponseTimeout: 'PT0S' };
export const RISK = { acknowledgeDuplicateRisk: true };

export function refusalOf({ status, body }: Json): string {
  return `${status} ${body.code}`;
}

export class TestRun {
  readonly #engine: TestEngine;
  readonly id: string;
  readonly path: string;

  constructor(engine: TestEngine, id: string) {
    this.#engine = engine;
    this.id = id;
    this.path = `/sutra/runs/${id}`;
  }

  static async create(engine: TestEngine, fields: object = {}): Promise<TestRun> {
    const { status, body }: Json = await engine.post('/sutra/runs', { name: 'test', ...fields });
    assert.deepEqual([status, body.status], [201, 'RUNNING'], JSON.stringify(body));
    return new TestRun(engine, body.id);
  }

  enqueue(channel: string, fields: object = {}): Promise<Json> {
    return this.#engine.post(`${this.path}/steps`, { channel, input: {}, ...fields });
  }

  /** Gives the new step's id. */
  async add(channel: string, fields: object = {}): Promise<string> {
    const { status, body } = await this.enqueue(channel, fields);
    assert.equal(status, 201, JSON.stringify(body));
    return body.id;
  }

  post(verb: string): Promise<Json> {
    return this.#engine.post(`${this.path}/${verb}`, undefined);
  }

  async read(stepId?: string): Promise<Json> {
    const { status, body } = await this.#engine.get(
      stepId === undefined ? this.path : `${this.path}/steps/${stepId}`,
    );
    assert.equal(status, 200, JSON.stringify(body));
    return body;
  }

  /** The run's status, then those of its steps. */
  async statuses(): Promise<string> {
    const { status, steps } = await this.read();
    return [status, ...steps.map((step) => step.status)].join(' ');
  }

  until(stepId: string, status: string): Promise<Json> {
    return eventually(async () => {
      const step = await this.read(stepId);
      return step.status === status && step;
    }, `the step is ${status}`);
  }
}

export async function fail(engine: TestEngine, { id, lockToken }: Json, fields: object = {}): Promise<Json> {
  const report = { workerId: 'worker-1', lockToken, errorMessage: 'no', ...fields };
  const answer = await engine.post(`/sutra/external-tasks/${id}/failure`, report);
  assert.equal(answer.status, 200, JSON.stringify(answer.body));
  return answer.body;
}

/** Fetches the channel's next task and exhausts it. */
export async function exhaust(engine: TestEngine, channel: string, errorMessage = 'no'): Promise<Json> {
  const task = await engine.fetchTask(channel);
  await fail(engine, task, { retryable: false, errorMessage });
  return task;
}

export async function succeed(engine: TestEngine, channel: string, result: unknown = {}): Promise<Json> {
  const task = await engine.fetchTask(channel);
  const answer = await engine.complete(task, result);
  assert.equal(answer.status, 200, JSON.stringify(answer.body));
  return task;
}

export function publish(engine: TestEngine, channel: string, fields: object = {}): Promise<Json> {
  return engine.post('/admin/contracts', { channel, ...fields });
}
