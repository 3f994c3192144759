/**
 * Stores the waits for signals, and their pending deliveries. Source: BPMN 2.0.2 §10.5.5.
 *
 * D1 A delivery is deleted in the commit of the turn that receives it, so it is delivered once.
 * D2 A signal reaches exactly the waits and start events that were committed before the statement that throws it.
 * D3 A delivery to a failed instance is `held`. The commit that repairs the instance releases it, and the commit that ends the
 *    instance deletes it. All of this happens under the instance's row lock, so no release is missed.
 */
import type { TraceContext } from '../../../base/http/trace-context.ts';
import { derivedId } from '../../../base/new-id.ts';
import type { Secrets } from '../../core/secrets/mark-types.ts';
import type { StatementRunner } from '../../ports/statement-runner.ts';
import { returningCount, returningIds, returningNothing, returningRows } from '../driver/returning.ts';
import { notSetAside } from './set-aside.ts';

/** An instance waits for the signal `name` of its tenant. It has one such row, however many of its tokens wait. */
export interface SignalWait {
  readonly tenant: string;
  readonly name: string;
  readonly instanceId: string;
}

function waitColumns(waits: readonly SignalWait[]): readonly unknown[] {
  return [
    waits.map((wait) => wait.tenant),
    waits.map((wait) => wait.name),
    waits.map((wait) => wait.instanceId),
  ];
}

/** There is no ON CONFLICT clause: only the instance's own turns write these rows, so a duplicate would be a bug. */
export const INSERT_SIGNAL_WAITS = {
  name: 'insert_signal_waits',
  text: `
INSERT INTO signal_wait (tenant, name, instance_id)
SELECT w.tenant, w.name, w.instance_id
FROM unnest($1::text[], $2::text[], $3::uuid[]) AS w (tenant, name, instance_id)`,
};

export const insertSignalWaits = returningNothing(INSERT_SIGNAL_WAITS, { bind: waitColumns });

/** Finds the rows by `signal_wait_pkey`, and deletes them by `ctid`. */
export const DELETE_SIGNAL_WAITS = {
  name: 'delete_signal_waits',
  text: `
DELETE FROM signal_wait
WHERE ctid = ANY(ARRAY(
  SELECT found.ctid
  FROM unnest($1::text[], $2::text[], $3::uuid[]) AS w (tenant, name, instance_id)
  CROSS JOIN LATERAL (
    SELECT s.ctid
    FROM signal_wait AS s
    WHERE s.tenant = w.tenant AND s.name = w.name AND s.instance_id = w.instance_id
    OFFSET 0
  ) AS found))
RETURNING instance_id`,
};

/** Returns the number of deleted rows. The caller has locked the instance, and checks that number. */
export const deleteSignalWaits = returningCount(DELETE_SIGNAL_WAITS, { bind: waitColumns });

export interface ThrownSignal {
  readonly tenant: string;
  readonly name: string;
  /** The signal's payload, encoded as a string. */
  readonly payload: string;
  /** The marks of the payload, if its thrower has any. */
  readonly secrets?: Secrets | undefined;
  /** The instance that threw the signal gets no delivery, because it has already received it. An external signal has no thrower. */
  readonly throwerId: string | null;
  /** Names the throw, if its instance has stable keys. */
  readonly causeId?: string | undefined;
  readonly trace?: TraceContext | undefined;
}

/** A signal went to this many instances and start events. */
export interface SignalReach {
  readonly instances: number;
  readonly starts: number;
}

/** Uses `signal_wait_pkey` and `signal_start_pkey`. The deliveries get their ids in the order in which the signals were thrown. */
export const THROW_SIGNALS = {
  name: 'throw_signals',
  text: `
WITH inserted AS (
  INSERT INTO signal_delivery (tenant, name, payload, trace, cause_id, instance_id, deployment_id, process_id, start_event_id, trigger,
    secrets)
  SELECT t.tenant, t.name, t.payload, t.trace::jsonb, t.cause_id, r.instance_id, r.deployment_id, r.process_id, r.start_event_id,
    r.trigger, t.secrets::jsonb
  FROM unnest($1::text[], $2::text[], $3::text[], $4::uuid[], $5::text[], $6::uuid[], $7::text[]) WITH ORDINALITY
    AS t (tenant, name, payload, thrower_id, trace, cause_id, secrets, number)
  CROSS JOIN LATERAL (
    SELECT w.instance_id, NULL::text AS deployment_id, NULL::text AS process_id, NULL::text AS start_event_id,
      NULL::integer AS trigger
    FROM signal_wait AS w
    WHERE w.tenant = t.tenant AND w.name = t.name AND w.instance_id IS DISTINCT FROM t.thrower_id
    UNION ALL
    SELECT NULL, s.deployment_id, s.process_id, s.start_event_id, s.trigger
    FROM signal_start AS s
    WHERE s.tenant = t.tenant AND s.name = t.name
  ) AS r
  ORDER BY t.number
  RETURNING instance_id
)
SELECT count(instance_id)::integer AS instances, (count(*) - count(instance_id))::integer AS starts
FROM inserted`,
};

/** Inserts a delivery for each waiting instance except the thrower, and for each signal start event. */
export async function throwSignals(
  runner: StatementRunner,
  signals: readonly ThrownSignal[],
): Promise<SignalReach> {
  const [reach] = await runner.run<SignalReach>(THROW_SIGNALS, [
    signals.map((signal) => signal.tenant),
    signals.map((signal) => signal.name),
    signals.map((signal) => runner.cipher.seal(signal.payload, signal.tenant)),
    signals.map((signal) => signal.throwerId),
    signals.map(({ trace }) => (trace === undefined ? null : JSON.stringify(trace))),
    signals.map(({ causeId }) => causeId ?? null),
    signals.map(({ secrets }) => (secrets === undefined ? null : JSON.stringify(secrets))),
  ]);
  return reach ?? { instances: 0, starts: 0 };
}

const SELECT_SIGNAL_DELIVERIES = `
SELECT id
FROM signal_delivery
WHERE id = ANY($1::bigint[]) AND NOT held`;

/**
 * Locks deliveries that are not held, without rereading their payloads, which never change. Uses `signal_delivery_due` or the
 * primary key.
 */
export const LOCK_SIGNAL_DELIVERIES = {
  name: 'lock_signal_deliveries',
  text: `${SELECT_SIGNAL_DELIVERIES} FOR UPDATE SKIP LOCKED`,
};

/** Locks signal deliveries without waiting, and returns the ids of the locked ones. */
export const lockSignalDeliveries = returningIds<[ids: readonly number[]], number>(LOCK_SIGNAL_DELIVERIES);

/** Distinguishes a delivery that is locked elsewhere, which it returns, from one that is settled or held. */
export const SIGNAL_DELIVERIES_EXIST = { name: 'signal_deliveries_exist', text: SELECT_SIGNAL_DELIVERIES };

export const signalDeliveriesExist = returningIds<[ids: readonly number[]], number>(SIGNAL_DELIVERIES_EXIST);

/** Uses `signal_delivery_pkey`. */
export const DELETE_SIGNAL_DELIVERIES = {
  name: 'delete_signal_deliveries',
  text: `
DELETE FROM signal_delivery
WHERE id = ANY($1::bigint[])
RETURNING id`,
};

/** Returns the number of deleted rows. The caller holds their locks, and checks that number. */
export const deleteSignalDeliveries = returningCount<[ids: readonly number[]]>(DELETE_SIGNAL_DELIVERIES);

/** Uses `signal_delivery_pkey`. */
export const HOLD_SIGNAL_DELIVERIES = {
  name: 'hold_signal_deliveries',
  text: `
UPDATE signal_delivery
SET held = true
WHERE id = ANY($1::bigint[])
RETURNING id`,
};

/** A turn calls this when it has locked the deliveries and their instance, and found that instance failed (D3). */
export const holdSignalDeliveries = returningCount<[ids: readonly number[]]>(HOLD_SIGNAL_DELIVERIES);

/** Uses `signal_delivery_held`. */
export const RELEASE_SIGNAL_DELIVERIES = {
  name: 'release_signal_deliveries',
  text: `
UPDATE signal_delivery
SET held = false
WHERE instance_id = ANY($1::uuid[]) AND held
RETURNING id`,
};

/** A turn calls this when these instances are no longer failed. It returns the number of deliveries that are due again. */
export const releaseSignalDeliveries =
  returningCount<[instanceIds: readonly string[]]>(RELEASE_SIGNAL_DELIVERIES);

/** Uses `signal_delivery_held`. */
export const LIST_HELD_SIGNALS = {
  name: 'list_held_signals',
  text: `
SELECT name, min(created_at) AS "createdAt"
FROM signal_delivery
WHERE instance_id = $1::uuid AND held
GROUP BY name`,
};

/** Lists each signal that waits for the instance once, with the time of its first throw. */
export const listHeldSignals = returningRows<
  { readonly name: string; readonly createdAt: Date },
  [instanceId: string]
>(LIST_HELD_SIGNALS);

/** Uses `signal_delivery_held`. */
export const DROP_HELD_SIGNAL_DELIVERIES = {
  name: 'drop_held_signal_deliveries',
  text: `
DELETE FROM signal_delivery
WHERE instance_id = ANY($1::uuid[]) AND held`,
};

/** A turn calls this when it ends these failed instances. */
export const dropHeldSignalDeliveries =
  returningNothing<[instanceIds: readonly string[]]>(DROP_HELD_SIGNAL_DELIVERIES);

/** A pending signal delivery that is neither held nor locked by a turn. */
export interface DueSignal {
  readonly id: number;
  readonly tenant: string;
  readonly name: string;
  readonly payload: string;
  readonly secrets?: Secrets;
  readonly target: SignalTarget;
  readonly trace?: TraceContext;
  /** The signal was thrown this long ago. */
  readonly lagMs: number;
}

export type SignalTarget =
  | { readonly kind: 'instance'; readonly instanceId: string }
  | {
      readonly kind: 'start';
      readonly deploymentId: string;
      readonly module: string;
      readonly processId: string;
      readonly startEventId: string;
      readonly trigger: number;
      /** Names the throw, or else this delivery. */
      readonly causeId: string;
    };

/**
 * Uses `signal_delivery_due` from its start, since every id is above zero. The row locks end with the statement, and only skip
 * the rows that a turn is delivering. A running sum of bytes bounds memory, but the first row is always returned.
 */
const selectDue = (filter: string): string => `
SELECT s.id, s.tenant, s.name, s.payload, s.secrets, s.instance_id AS "instanceId", s.deployment_id AS "deploymentId",
  d.module, s.process_id AS "processId", s.start_event_id AS "startEventId", s.trigger, s.trace, s.cause_id AS "causeId",
  (extract(epoch FROM s.created_at) * 1000)::double precision AS "thrownAtMs",
  (extract(epoch FROM now() - s.created_at) * 1000)::double precision AS "lagMs"
FROM (
  SELECT f.id, f.tenant, f.name, f.payload, f.instance_id, f.deployment_id, f.process_id, f.start_event_id,
    f.trigger, f.trace, f.cause_id, f.created_at, f.secrets,
    sum(octet_length(f.payload)) OVER (ORDER BY f.id) - octet_length(f.payload) AS bytes_before
  FROM (
    SELECT id, tenant, name, payload, instance_id, deployment_id, process_id, start_event_id, trigger, trace, cause_id, created_at,
      secrets
    FROM signal_delivery
    WHERE NOT held AND id > 0 AND ${filter}
    ORDER BY id
    LIMIT $2::integer
    FOR UPDATE SKIP LOCKED
  ) AS f
) AS s
LEFT JOIN deployment AS d ON d.id = s.deployment_id
WHERE s.bytes_before < $3::double precision
ORDER BY s.id`;

export const DUE_SIGNAL_DELIVERIES = {
  name: 'due_signal_deliveries',
  text: selectDue('id <> ALL($1::bigint[])'),
};

export const DUE_SIGNAL_DELIVERIES_EXCEPT = {
  name: 'due_signal_deliveries_except',
  text: selectDue(notSetAside('$1', 'id', "COALESCE(instance_id::text, '')")),
};

interface DueSignalRow {
  readonly id: number;
  readonly tenant: string;
  readonly name: string;
  readonly payload: string;
  readonly secrets: Secrets | null;
  readonly instanceId: string | null;
  readonly deploymentId: string | null;
  readonly module: string | null;
  readonly processId: string | null;
  readonly startEventId: string | null;
  readonly trigger: number | null;
  readonly trace: TraceContext | null;
  readonly causeId: string | null;
  readonly thrownAtMs: number;
  readonly lagMs: number;
}

/** Reads at most `limit` deliveries and about `maxBytes` of payload, oldest first. `excludedKeys` names deliveries and instances. */
export async function dueSignalDeliveries(
  runner: StatementRunner,
  excludedKeys: readonly string[],
  limit: number,
  maxBytes: number,
): Promise<readonly DueSignal[]> {
  const statement = excludedKeys.length === 0 ? DUE_SIGNAL_DELIVERIES : DUE_SIGNAL_DELIVERIES_EXCEPT;
  const rows = await runner.run<DueSignalRow>(statement, [excludedKeys, limit, maxBytes]);
  return rows.map((row) => ({
    id: row.id,
    tenant: row.tenant,
    name: row.name,
    // The payload is decrypted when it is used, so that a damaged one fails only its own delivery.
    get payload() {
      return runner.cipher.open(row.payload, row.tenant);
    },
    target: targetOf(row),
    lagMs: row.lagMs,
    ...(row.secrets && { secrets: row.secrets }),
    ...(row.trace && { trace: row.trace }),
  }));
}

/** The table's constraints ensure that a row names either an instance or a complete start event. */
function targetOf(row: DueSignalRow): SignalTarget {
  const { instanceId, deploymentId, module, processId, startEventId, trigger } = row;
  if (instanceId !== null) return { kind: 'instance', instanceId };
  return {
    kind: 'start',
    deploymentId: deploymentId ?? '',
    module: module ?? '',
    processId: processId ?? '',
    startEventId: startEventId ?? '',
    trigger: trigger ?? 0,
    causeId: row.causeId ?? derivedId(row.thrownAtMs, [row.thrownAtMs, row.id], row.id),
  };
}

/** Uses `signal_delivery_due`, from its beginning. */
export const IS_SIGNAL_DUE = {
  name: 'is_signal_due',
  text: `
SELECT EXISTS (
  SELECT FROM (
    SELECT FROM signal_delivery WHERE NOT held AND id > 0 ORDER BY id LIMIT 1
  ) AS first
) AS "isDue"`,
};

/** A due delivery counts even if another transaction holds it. */
export async function isSignalDue(runner: StatementRunner): Promise<boolean> {
  const [row] = await runner.run<{ isDue: boolean }>(IS_SIGNAL_DUE, []);
  return row?.isDue === true;
}
