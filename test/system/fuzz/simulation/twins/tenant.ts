/** One tenant's access to a `TwinStage`. It stands in the place of the stage for a `ReplicaWorld`. */
import assert from 'node:assert/strict';
import { TestEngine, type Answer } from '../../../../support/engine.ts';
import { eventually } from '../../../../support/eventually.ts';
import { principalWith } from '../../../../support/principals.ts';

export const PATIENCE_MS = 30_000;
const WORK = /^\/(channels|sutra\/external-tasks|sutra\/signals)\//;

export class Tenant {
  readonly stage;
  readonly tenant: string;
  readonly module: string;
  #removal = new AbortController();
  #keys;

  /** @param stage the `TwinStage` */
  constructor(stage, tenant: string, module: string) {
    this.stage = stage;
    this.tenant = tenant;
    this.module = module;
  }

  get sql() {
    return this.stage.sql;
  }

  get nowMs(): number {
    return this.stage.clock.nowMs;
  }

  /** Deploys on the first replica. The other must notice that by itself. */
  async deploy(files: Record<string, string>): Promise<string> {
    const keyOf = (...roles: string[]) =>
      principalWith(
        this.stage.admin,
        roles.map((role) => ({ role, tenant: this.tenant })),
        { name: `${this.tenant}-${roles[0]}` },
      );
    this.#keys ??= { operator: await keyOf('admin'), worker: await keyOf('worker', 'producer') };
    const id = await this.#keys.operator.deploy(files);
    const isActive = ({ parts }) =>
      parts.registry.live().some((each) => each.id === id && each.state === 'active');
    await eventually(
      () => this.stage.replicas.every(isActive),
      'both replicas have the deployment',
      PATIENCE_MS,
    );
    return id;
  }

  call(method: string, path: string, body?: object, headers = {}, replica?: number): Promise<Answer> {
    const { replicas, random } = this.stage;
    const api = new TestEngine(replicas[replica ?? random.below(2)], null);
    const key = method === 'POST' && WORK.test(path) ? this.#keys.worker : this.#keys.operator;
    const { signal } = this.#removal;
    return api.call(method, path, body, { ...key.headers, ...headers }, signal).catch((error: unknown) => {
      // A sender may still be waiting for its reply.
      if (signal.aborted) return new Promise(() => {});
      throw error;
    });
  }

  callOnce(path: string, body: object): Promise<Answer> {
    return this.call('POST', path, body);
  }

  async atOnce(call: (replica: number) => Promise<unknown>): Promise<void> {
    await Promise.all([call(1), call(0)]);
  }

  rest(): Promise<void> {
    return this.stage.rest();
  }

  /** Stops the tenant, and deletes its rows. The clock would never end the operation's rests between its steps. */
  async remove(): Promise<void> {
    const { operationId } = await this.#administer('remove', { confirm: this.tenant });
    const hasten = `UPDATE operation SET due_at = now() WHERE id = $1 AND state = 'running'`;
    const isDone = async () => (await this.sql.query(hasten, [operationId])).rowCount === 0;
    await eventually(isDone, 'the tenant is deleted', PATIENCE_MS);
    this.#removal.abort();
    this.#removal = new AbortController();
    this.stage.api.drop(this.tenant);
  }

  async admit(): Promise<void> {
    await this.#administer('admit', {});
  }

  async #administer(verb: string, body: object) {
    const answer = await this.stage.admin.post(`/admin/tenants/${this.tenant}/${verb}`, body);
    assert.ok(answer.status < 300, JSON.stringify(answer.body));
    return answer.body;
  }
}
