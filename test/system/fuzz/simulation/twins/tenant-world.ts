/** A world that is a tenant of a `TwinStage`, and whose calls go to workers. */
import assert from 'node:assert/strict';
import { eventually } from '../../../../support/eventually.ts';
import type { Plan } from '../plan.ts';
import { ReplicaWorld } from '../replica-world.ts';
import type { Attempt } from '../world.ts';
import { packageOf } from '../write-package.ts';
import { PATIENCE_MS, type Tenant } from './tenant.ts';

const DUE_CHANNELS = `
SELECT DISTINCT channel
FROM external_task
WHERE tenant = $1 AND state = 'open' AND NOT held AND visible_at <= now() AND (deadline IS NULL OR deadline > now())
  AND is_gate_open(tenant, channel)`;

/** None of these requests names the tenant, so only its key keeps the others out. */
const LISTS = [
  '/sutra/instances',
  '/sutra/external-tasks',
  '/sutra/external-tasks/topics',
  '/sutra/user-tasks',
  '/sutra/incidents',
  '/sutra/incidents/summary',
  '/sutra/deliveries',
  '/sutra/deliveries/failing',
  '/sutra/runs',
  '/sutra/queues',
  '/sutra/services',
  '/sutra/processes',
  '/sutra/deployments',
  '/sutra/tenants',
  '/admin/dead-letters',
];

export class TenantWorld extends ReplicaWorld {
  readonly tenant: Tenant;
  /** A worker that lacks the secret of its target does not start. */
  hasSecret = true;

  constructor(tenant: Tenant, plan: Plan, apiUrl?: string) {
    const filesOf = (version: string) =>
      packageOf(plan, tenant.module, version, { tenant: tenant.tenant, apiUrl });
    super(tenant, plan, tenant.module, (version) => tenant.deploy(filesOf(version)));
    this.tenant = tenant;
  }

  /** Asks both replicas. One may take a moment to hear that a gate has opened, but a task that is due must come. */
  override async fetch(channel: string, lockMs: number, workerId: string): Promise<Attempt | null> {
    let attempt = null;
    const isAnswered = async (): Promise<boolean> => {
      const first = this.tenant.stage.random.below(2);
      for (const replica of [first, 1 - first])
        attempt ??= await super.fetch(channel, lockMs, workerId, replica);
      return attempt !== null || !(await this.#dueChannels()).includes(channel);
    };
    await eventually(isAnswered, `a due task of ${channel} is handed out`, PATIENCE_MS);
    return attempt;
  }

  async fetchAll(lockMs: number): Promise<Attempt[]> {
    const attempts = [];
    while (this.hasSecret) {
      const [channel] = await this.#dueChannels();
      if (channel === undefined) break;
      attempts.push(await this.fetch(channel, lockMs, 'worker'));
    }
    return this.withProbes(attempts);
  }

  async withProbes(attempts: Attempt[]): Promise<Attempt[]> {
    if (attempts.length === 0) return attempts;
    const { rows } = await this.tenant.sql.query(
      'SELECT probe_id AS id FROM service WHERE probe_id IS NOT NULL',
    );
    return attempts.map((attempt) => ({ ...attempt, isProbe: rows.some(({ id }) => id === attempt.taskId) }));
  }

  /** Deployments of the same instant would have no order. A neighbour must not move the clock. */
  override async migrate(): Promise<void> {
    if (this.neighbour !== undefined) await this.pass(1);
    await super.migrate();
  }

  override pass(durationMs: number): Promise<void> {
    return this.tenant.stage.pass(durationMs, false);
  }

  suffer(outageMs: number): Promise<void> {
    return this.tenant.stage.pass(outageMs, true);
  }

  async setPaused(service: string, isPaused: boolean): Promise<void> {
    const path = `/admin/services/${service}/${isPaused ? 'pause' : 'resume'}`;
    const { status, body } = await this.tenant.call('POST', path, {}, {}, 0);
    assert.equal(status, 200, JSON.stringify(body));
    await this.tenant.rest();
  }

  setSecret(hasSecret: boolean): void {
    this.hasSecret = hasSecret;
  }

  /** Some lists make their replica catch up, so the second replica gets none. */
  async readLists(): Promise<Record<string, unknown>> {
    const read = async (path: string) => {
      const { status, body } = await this.tenant.call('GET', path, undefined, {}, 0);
      assert.equal(status, 200, `${path}: ${JSON.stringify(body)}`);
      return [path, body];
    };
    return Object.fromEntries(await Promise.all(LISTS.map(read)));
  }

  override async close(): Promise<void> {
    const { stage, tenant } = this.tenant;
    await super.close().finally(() => stage.api.drop(tenant));
    await stage.retire();
  }

  async #dueChannels(): Promise<string[]> {
    const { rows } = await this.tenant.sql.query({
      name: 'due',
      text: DUE_CHANNELS,
      values: [this.tenant.tenant],
    });
    return rows.map(({ channel }) => channel);
  }
}
