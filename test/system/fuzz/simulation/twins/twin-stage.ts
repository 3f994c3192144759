/** Two replicas on a database whose clock stands still, so that a story can be played twice. Each world is a tenant with its own keys. */
import { setImmediate as nextTurn } from 'node:timers/promises';
import pg from 'pg';
import { publicKeyOf } from '../../../../../engine/core/keys/public-key.ts';
import { retireDeployments } from '../../../../../engine/store/deployments.ts';
import { postgresqlOnly } from '../../../../support/database.ts';
import { TestEngine } from '../../../../support/engine.ts';
import { eventually } from '../../../../support/eventually.ts';
import { ADMIN_KEY, AUTH_REQUIRED, SignedIn } from '../../../../support/principals.ts';
import { Random } from '../../random.ts';
import type { Plan } from '../plan.ts';
import type { Stage } from '../simulate.ts';
import { GRACE_MS } from '../task-accounts.ts';
import { isDeployable } from '../write-package.ts';
import { HeldRequests } from './held-requests.ts';
import { HttpWorld } from './http-world.ts';
import { Neighbour, NOBODY } from './neighbour.ts';
import { SteppedReplica } from './stepped-replica.ts';
import { StillClock } from './still-clock.ts';
import { TenantWorld } from './tenant-world.ts';
import { PATIENCE_MS, Tenant } from './tenant.ts';
import { twinPlan } from './twin-plans.ts';

const SETTINGS = {
  ...AUTH_REQUIRED,
  SUTRA_HTTP_PORT: '0',
  SUTRA_HTTP_MAX_HOLD: 'PT4M',
  SUTRA_SECRETS_ALLOW: 'env:TOKEN_*',
  SUTRA_EXTERNAL_TASK_OUTAGE_GRACE: `PT${GRACE_MS / 1000}S`,
  SUTRA_OUTBOX_RETRY_MAX_DELAY: 'PT2M',
  SUTRA_OUTBOX_TICK_INTERVAL: 'PT1H',
  // A poll would soon mend what a replica has failed to notice.
  SUTRA_DEPLOYMENTS_POLL_INTERVAL: 'PT1H',
};

/** The tasks of a failed instance wait for its repair. Its requests need not, so here they do. */
const HOLD_BACK = `
SELECT o.id FROM outbox AS o JOIN instance AS i ON i.id = o.instance_id WHERE i.status = 'failed' FOR UPDATE OF o`;

const READ_DELIVERIES = `
SELECT o.id, o.idempotency_key AS key, o.visible_at <= now() AS "isDue", o.attempts <> o.judged_attempt AS "isInFlight"
FROM outbox AS o
JOIN instance AS i ON i.id = o.instance_id AND i.status <> 'failed'
WHERE o.state = 'open' AND (o.deadline IS NULL OR o.deadline > now()) AND o.tenant NOT IN (SELECT tenant FROM removed_tenant)
  AND (o.visible_at > now() OR is_gate_open(o.tenant, o.channel))`;

/** Each channel is a service of its own name. */
const IS_GATE_OPEN = `
CREATE FUNCTION is_gate_open(text, text) RETURNS boolean LANGUAGE sql AS $$
SELECT NOT EXISTS (
  SELECT FROM service AS s
  WHERE s.tenant = $1 AND s.name = $2 AND (s.paused_at IS NOT NULL OR s.open_until > now() OR EXISTS (
    SELECT FROM external_task WHERE id = s.probe_id AND lock_owner IS NOT NULL AND visible_at > now()
    UNION ALL
    SELECT FROM outbox WHERE id = s.probe_id AND state = 'open' AND visible_at > now())))
$$`;

export class TwinStage implements Stage {
  readonly storiesPerPlan = 1;
  readonly maxShrinkingRuns = 60;
  readonly planOf = twinPlan;
  readonly api = new HeldRequests();
  readonly env: Record<string, string> = { ...SETTINGS };
  readonly replicas: SteppedReplica[] = [];
  readonly random: Random;
  readonly sql: pg.Client;
  readonly clock: StillClock;
  /** This maps each request that the relay has made to the id of its delivery. */
  readonly deliveryIds = new WeakMap<object, string>();
  readonly #store;
  #count = 0;
  #sendCount = 0;

  private constructor(store, seed: number) {
    this.#store = store;
    this.random = new Random(seed, 'replicas');
    this.sql = new pg.Client(store.url);
    this.clock = new StillClock(this.sql);
  }

  static async start(seed: number): Promise<TwinStage> {
    const [target] = postgresqlOnly();
    if (target === undefined) throw new Error('twins need a server in SUTRA_TEST_DATABASE_URL');
    const stage = new TwinStage(await target.createInProcess(), seed);
    await Promise.all([stage.sql.connect(), stage.api.start()]);
    await stage.clock.install();
    await stage.sql.query(IS_GATE_OPEN);
    stage.env['SUTRA_OUTBOUND_ALLOW'] = stage.api.url;
    while (stage.replicas.length < 2) {
      stage.replicas.push(new SteppedReplica(await stage.#store.open(), stage.env));
      await stage.replicas.at(-1).start();
    }
    return stage;
  }

  async stop(): Promise<void> {
    await this.api.stop();
    await Promise.all([this.sql.end(), ...this.replicas.map((replica) => replica.stop())]);
    await this.#store.drop();
  }

  /** The administrator of all tenants uses only the first replica. */
  get admin(): SignedIn {
    return new SignedIn(new TestEngine(this.replicas[0], null), ADMIN_KEY);
  }

  get endedCount(): number {
    return this.replicas.reduce((sum, { endedCount }) => sum + endedCount, 0);
  }

  worldsFor(plan: Plan): (() => TenantWorld) | null {
    if (!isDeployable(plan)) return null;
    const tenantOf = (name: string) => new Tenant(this, `${name}${this.#count}x`, `story${this.#count}x`);
    const first = (World) => {
      this.#count += 1;
      return new World(tenantOf('first'), plan);
    };
    if (plan.twin === 'transport')
      return () => Object.assign(first(TenantWorld), { makeTwin: () => first(HttpWorld) });
    const World = plan.isPortable ? HttpWorld : TenantWorld;
    const makeTwin = () => Object.assign(first(World), { neighbour: NOBODY });
    return () => {
      const world = first(World);
      const second = tenantOf('second');
      const neighbour = new Neighbour(plan, () => new World(second, plan));
      return Object.assign(world, { neighbour, makeTwin });
    };
  }

  async pass(durationMs: number, isOutage: boolean): Promise<void> {
    await this.#quiet();
    await this.clock.move(durationMs, isOutage);
    await this.rest();
  }

  /** Does all that is due, on either replica. The relay comes last, as a worker would. */
  async rest(): Promise<void> {
    do {
      await this.#quiet();
      while (await this.random.pick(this.replicas).step());
      await this.#quiet();
    } while (await this.#send());
  }

  /** Replicas would get slower with every story whose deployments stayed live. */
  async retire(): Promise<void> {
    await this.clock.move(1_000, false);
    await retireDeployments(this.replicas[0].database, 0, []);
  }

  /** Lets the relays take all due deliveries, until the API holds each or it has been put off. Returns whether there were any. */
  async #send(): Promise<boolean> {
    const read = async () => (await this.sql.query({ name: 'deliveries', text: READ_DELIVERIES })).rows;
    const before = await read();
    if (!before.some(({ isDue }) => isDue)) return false;
    const heldIds = before.flatMap(({ id, isDue, isInFlight }) => (isInFlight && !isDue ? id : []));
    const heldCount = this.api.all.length;
    const replicas = (this.#sendCount += 1) % 2 === 0 ? this.replicas : this.replicas.toReversed();
    let waiting = [];
    const isSent = async (): Promise<boolean> => {
      // Two relays at once skip each other's rows, so either of two due requests could become a circuit's probe.
      for (const replica of replicas) {
        replica.maySend = true;
        replica.parts.services.relay.wake(new Set(['http']));
        await this.#quiet();
        replica.maySend = false;
        await this.#quiet();
      }
      waiting = (await read()).filter(({ id, key, isDue, isInFlight }) => {
        const request = this.api.all
          .slice(heldCount)
          .find((each) => each.idempotencyKey === publicKeyOf(key));
        if (request !== undefined) this.deliveryIds.set(request, id);
        return isDue || (isInFlight && !heldIds.includes(id) && request === undefined);
      });
      return waiting.length === 0;
    };
    await this.sql.query(`BEGIN; ${HOLD_BACK}`);
    try {
      await eventually(isSent, () => `the relay does not send ${JSON.stringify(waiting)}`, PATIENCE_MS);
    } finally {
      await this.sql.query('ROLLBACK');
    }
    return true;
  }

  /** Some statements follow the answer to a request, such as those for a circuit. */
  async #quiet(): Promise<void> {
    const isQuiet = async (): Promise<boolean> => {
      for (let turn = 0; turn < 3; turn += 1) {
        await nextTurn();
        if (this.replicas.some(({ busyCount }) => busyCount > 0)) return false;
      }
      return true;
    };
    await eventually(isQuiet);
  }
}
