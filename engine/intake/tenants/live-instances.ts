/**
 * Applies `sutra.tenants.max-live-instances` to the turns that come from outside.
 *
 * L1 Instances are counted before a turn joins a batch, so no other tenant's commit waits for the count.
 * L2 To the last count a replica adds its own starts since then, and those under way. By itself it never exceeds the limit.
 * L3 Without room the turn is still applied, and only its start is refused: a duplicate is still answered as one, and a
 *    message that an instance waits for still reaches it.
 */
import { EngineError } from '../../../base/engine-error.ts';
import { getOrAdd } from '../../../base/get-or-add.ts';
import { limitOf, type TenantLimit } from '../../../config/tenant-limits.ts';
import { countTenantInstances } from '../../store/tenant-use.ts';
import { isQueued, type SubmitTurn, type TurnAnswer, type TurnRequest } from '../../turns/turn.ts';
import type { LimitDeps } from './message-rate.ts';

/** A count of instances is reused for ten times as long as it took, so that counting takes a tenth of one connection. */
const REUSE_FACTOR = 10;
const MAX_REUSE_MS = 5_000;
/** Far from the limit, a count is reused for one millisecond for each free place, up to this time. It is a guess. */
const MAX_ROOMY_REUSE_MS = 1_000;

interface Tally {
  /** This is the last count, plus the instances that this replica has started since. */
  liveCount: number;
  /** The number of instances that this replica has ever started for the tenant. */
  startedCount: number;
  /** The number of admitted starts that have not been answered yet. */
  reservedCount: number;
  countedAt: number;
  reuseMs: number;
  counting: Promise<void> | null;
}

export class LiveInstances {
  readonly #limit: TenantLimit;
  readonly #deps: LimitDeps;
  /** Only a tenant with a deployment gets a tally. */
  readonly #tallies = new Map<string, Tally>();

  constructor(limit: TenantLimit, deps: LimitDeps) {
    this.#limit = limit;
    this.#deps = deps;
  }

  /** Checks the limit and submits the turn. A turn for a stored row, such as a timer, was accepted earlier and is never refused. */
  submit(request: TurnRequest, submit: SubmitTurn): Promise<TurnAnswer> {
    const isNew = request.settles === null || request.settles.kind === 'item' || isQueued(request.settles);
    const starts = isNew ? request.targets.filter((target) => target.kind === 'start') : [];
    const tenant = starts[0]?.tenant;
    const limit = tenant === undefined ? null : limitOf(this.#limit, tenant);
    if (tenant === undefined || limit === null) return submit(request);
    const isForAll = request.isBroadcast || (request.buffer?.inboxKeys ?? null) !== null;
    return this.#submitWithin(tenant, limit, isForAll ? starts.length : 1, request, submit);
  }

  async #submitWithin(
    tenant: string,
    limit: number,
    wantedCount: number,
    request: TurnRequest,
    submit: SubmitTurn,
  ): Promise<TurnAnswer> {
    const tally = getOrAdd(this.#tallies, tenant, newTally);
    const room = (): number => limit - tally.liveCount - tally.reservedCount;
    const reuseMs = Math.max(tally.reuseMs, Math.min(room(), MAX_ROOMY_REUSE_MS));
    // A start also waits for a count that is already running, so that starts keep their order.
    if (performance.now() - tally.countedAt > reuseMs || tally.counting !== null)
      await (tally.counting ??= this.#count(tenant, tally).finally(() => (tally.counting = null)));
    if (room() < wantedCount) return this.#submitWithoutRoom(tenant, limit, request, submit);
    tally.reservedCount += wantedCount;
    try {
      const answer = await submit(request);
      for (const { isNew, status } of answer.kind === 'applied' ? answer.instances : []) {
        if (!isNew || status === 'completed' || status === 'terminated') continue;
        tally.liveCount += 1;
        tally.startedCount += 1;
      }
      return answer;
    } finally {
      tally.reservedCount -= wantedCount;
    }
  }

  async #submitWithoutRoom(
    tenant: string,
    limit: number,
    request: TurnRequest,
    submit: SubmitTurn,
  ): Promise<TurnAnswer> {
    const ceiling = 'sutra.tenants.max-live-instances';
    const refusal = new EngineError(
      'SUTRA.TENANT.INSTANCES_FULL',
      `The start would give tenant ${tenant} more than the ${limit} live instances that ${ceiling} allows.`,
      { attributes: { ceiling, tenant, limit, retryable: true } },
    );
    const targets = request.targets.map((each) => (each.kind === 'start' ? { refusal, ...each } : each));
    const answer = await submit({ ...request, targets });
    if (answer.kind === 'refused' && answer.error.code === refusal.code)
      this.#deps.meter.add('sutra_tenant_refusals_total', 1, { limit: 'live-instances' });
    return answer;
  }

  async #count(tenant: string, tally: Tally): Promise<void> {
    const [beganAt, startedBefore] = [performance.now(), tally.startedCount];
    const { count } = await countTenantInstances(this.#deps.database, tenant);
    // The count may have missed the starts that were answered while it ran, so they are added.
    tally.liveCount = count + tally.startedCount - startedBefore;
    tally.countedAt = performance.now();
    tally.reuseMs = Math.min(REUSE_FACTOR * (tally.countedAt - beganAt), MAX_REUSE_MS);
  }
}

function newTally(): Tally {
  return {
    liveCount: 0,
    startedCount: 0,
    reservedCount: 0,
    countedAt: -Infinity,
    reuseMs: 0,
    counting: null,
  };
}
