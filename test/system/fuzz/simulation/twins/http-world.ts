/** A world whose calls go to an HTTP API. It shows deliveries as tasks, and turns a worker's report into the response that means the same. */
import { eventually } from '../../../../support/eventually.ts';
import type { Plan } from '../plan.ts';
import { quoteInError } from '../secrets.ts';
import type { Attempt, Report, View } from '../world.ts';
import { secretNameOf } from '../write-package.ts';
import type { HeldRequest } from './held-requests.ts';
import { TenantWorld } from './tenant-world.ts';
import { PATIENCE_MS, type Tenant } from './tenant.ts';

const READ_ROW = `SELECT concat_ws(' ', state, visible_at, judged_attempt) AS state FROM outbox WHERE id = $1`;

export class HttpWorld extends TenantWorld {
  readonly #fetched = new Set<HeldRequest>();

  constructor(tenant: Tenant, plan: Plan) {
    super(tenant, plan, tenant.stage.api.url);
    this.setSecret(true);
  }

  override fetchAll(): Promise<Attempt[]> {
    const { stage, tenant } = this.tenant;
    const fresh = stage.api.all.filter((request) => request.tenant === tenant && !this.#fetched.has(request));
    for (const request of fresh) this.#fetched.add(request);
    return this.withProbes(
      fresh.map((request) => ({ ...request, taskId: stage.deliveryIds.get(request), workerId: 'relay' })),
    );
  }

  /** The engine has accepted a response if its delivery was still there. */
  override async report(attempt: Attempt, report: Report): Promise<boolean> {
    const { stage, sql } = this.tenant;
    const read = async () => (await sql.query(READ_ROW, [attempt.taskId])).rows[0];
    const [before, endedCount] = [await read(), stage.endedCount];
    respond(attempt, report);
    const isStored = async () =>
      stage.endedCount > endedCount && (before === undefined || (await read())?.state !== before.state);
    await eventually(isStored, `the relay stores the response of ${attempt.channel}`, PATIENCE_MS);
    await stage.rest();
    return before !== undefined;
  }

  override setSecret(hasSecret: boolean): void {
    this.tenant.stage.env[secretNameOf(this.tenant.tenant)] = hasSecret ? 'the-token-of-the-api' : '';
  }

  override async retryTask(id: string): Promise<void> {
    await this.#repair(id, 'requeue', {});
  }

  override resolveTask(id: string, result: object): Promise<boolean> {
    return this.#repair(id, 'resolve', { result });
  }

  override async view(): Promise<View> {
    const view = await super.view();
    const { body } = await this.tenant.call('GET', `/sutra/deliveries?instanceId=${view.id}`);
    const tasks = body.deliveries.map((delivery) => ({
      ...delivery,
      state: delivery.state === 'poisoned' ? 'failed' : 'open',
      lockExpiresAt: delivery.visibleAt,
    }));
    const incidents = view.incidents.map((incident) => ({
      ...incident,
      kind: incident.kind.replace('delivery-poisoned', 'task-terminal'),
    }));
    return { ...view, tasks, incidents };
  }

  async #repair(id: string, verb: string, body: object): Promise<boolean> {
    const { status } = await this.tenant.call('POST', `/admin/deliveries/${id}/${verb}`, body);
    await this.tenant.rest();
    return status < 300;
  }
}

function respond(request: Attempt & HeldRequest, { status, result, retryAfterMs }: Report): void {
  const { response } = request;
  if (status === null) return void response.destroy();
  const delay = retryAfterMs && { 'retry-after': retryAfterMs / 1000 };
  response.writeHead(status, { 'content-type': 'application/json', ...delay });
  response.end(
    JSON.stringify(status < 300 ? result : { error: `the target is down${quoteInError(request)}` }),
  );
}
