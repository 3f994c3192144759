/** Records, across replicas, the amounts that workers request and use under the operator's ceilings, and the refused callers. */
import type { Scope } from '../../ports/scope.ts';
import type { Connection, Statement } from '../driver/database.ts';
import { returningNothing } from '../driver/returning.ts';
import { inScopeSql } from '../queries/scope.ts';
import { principalIdOf, workerIdOf } from '../tasks/lock-owner.ts';

/** Usage is kept for a week, so that it includes weekly jobs. */
export const KEPT_HOURS = 7 * 24;
/** Workers choose their own ids, so the refusals stored for a tenant and the callers shown for a ceiling need limits. */
const MAX_REFUSAL_ROWS = 2_000;
const MAX_REFUSED_CALLERS = 20;

/** A row of `ceiling_use`, without its times. */
export interface CeilingCount {
  readonly name: string;
  readonly kind: 'asked' | 'used' | 'refused';
  readonly tenant: string;
  readonly module: string;
  /** This names who was refused. In a row of the kind `asked`, it names what has exceeded the ceiling. */
  readonly caller: string;
  readonly step: number;
  count: number;
  most: number | null;
}

/** Uses `ceiling_use_pkey`. Rows are locked in its order, so two replicas cannot deadlock. */
export const ADD_CEILING_USE: Statement = {
  name: 'add_ceiling_use',
  text: `
INSERT INTO ceiling_use AS u (hour, name, kind, tenant, module, caller, step, count, most, last_at)
SELECT date_trunc('hour', now(), 'UTC'), c.name, c.kind, c.tenant, c.module, c.caller, c.step, c.count, c.most, now()
FROM jsonb_to_recordset($1::jsonb)
  AS c (name text, kind text, tenant text, module text, caller text, step integer, count bigint, most double precision)
ORDER BY c.name, c.kind, c.tenant, c.module, c.caller, c.step
ON CONFLICT (hour, name, kind, tenant, module, caller, step) DO UPDATE
SET count = u.count + excluded.count, most = GREATEST(u.most, excluded.most), last_at = excluded.last_at`,
};

/** Adds counts to the current hour's rows. No two counts may have the same key. */
export async function addCeilingUse(connection: Connection, counts: readonly CeilingCount[]): Promise<void> {
  await connection.run(ADD_CEILING_USE, [JSON.stringify(counts)]);
}

/** Deletes old usage, and each tenant's oldest refusals and excesses over the limit. It scans the table. */
export const FORGET_CEILING_USE: Statement = {
  name: 'forget_ceiling_use',
  text: `
DELETE FROM ceiling_use
WHERE ctid = ANY (ARRAY(
  SELECT ctid
  FROM ceiling_use
  WHERE hour < now() - interval '${KEPT_HOURS + 1} hours'
    OR ctid IN (
      SELECT address
      FROM (
        SELECT ctid AS address, row_number() OVER (PARTITION BY tenant ORDER BY last_at DESC) AS age
        FROM ceiling_use
        WHERE kind = 'refused' OR caller <> '') AS refusals
      WHERE age > ${MAX_REFUSAL_ROWS})
  FOR UPDATE SKIP LOCKED))`,
};

export const forgetCeilingUse = returningNothing(FORGET_CEILING_USE);

/** Matches the rows of the current hour and the $1 hours before it, within the scope $2 unless that is null. */
const VISIBLE = `hour >= date_trunc('hour', now(), 'UTC') - $1::integer * interval '1 hour'
    AND ($2::jsonb IS NULL OR ${inScopeSql('$2', 'ceiling_use', false)})`;

/** Scans the period's rows. A percentile is the maximum of its histogram bucket, so it did occur, and is at most 20 % too high. */
export const READ_CEILING_USE: Statement = {
  name: 'read_ceiling_use',
  text: `
SELECT name, kind, max(total)::double precision AS count, min(most) FILTER (WHERE reached >= 0.5 * total) AS p50,
  min(most) FILTER (WHERE reached >= 0.95 * total) AS p95, max(most) AS max
FROM (
  SELECT name, kind, max(most) AS most, sum(sum(count)) OVER (PARTITION BY name, kind ORDER BY step) AS reached,
    sum(sum(count)) OVER (PARTITION BY name, kind) AS total
  FROM ceiling_use
  WHERE ${VISIBLE}
  GROUP BY name, kind, step
) AS steps
GROUP BY name, kind`,
};

/** Reads the most recently refused callers of each ceiling, by scanning the period's rows. */
export const READ_REFUSED_CALLERS: Statement = {
  name: 'read_refused_callers',
  text: `
SELECT r.name, NULLIF(r.tenant, '') AS tenant, r.caller, p.name AS principal, r.count, r.most, r.last_at AS "lastAt"
FROM (
  SELECT name, tenant, caller, sum(count)::double precision AS count, max(most) AS most, max(last_at) AS last_at,
    row_number() OVER (PARTITION BY name ORDER BY max(last_at) DESC, sum(count) DESC, caller) AS age
  FROM ceiling_use
  WHERE kind = 'refused' AND ${VISIBLE}
  GROUP BY name, tenant, caller
) AS r
LEFT JOIN principal AS p ON p.id::text = right(r.caller, 36) AND right(r.caller, 37) LIKE chr(31) || '%'
WHERE r.age <= ${MAX_REFUSED_CALLERS}
ORDER BY r.age`,
};

/** Reads the latest sources of excesses for each ceiling, by scanning the period's rows. */
export const READ_CEILING_EXCESSES: Statement = {
  name: 'read_ceiling_excesses',
  text: `
SELECT name, tenant, NULLIF(module, '') AS module, caller AS source, count, most, last_at AS "lastAt"
FROM (
  SELECT name, tenant, module, caller, sum(count)::double precision AS count, max(most) AS most, max(last_at) AS last_at,
    row_number() OVER (PARTITION BY name ORDER BY max(last_at) DESC, caller) AS age
  FROM ceiling_use
  WHERE kind = 'asked' AND caller <> '' AND ${VISIBLE}
  GROUP BY name, tenant, module, caller
) AS sources
WHERE age <= ${MAX_REFUSED_CALLERS}
ORDER BY age`,
};

export interface ExcessSource extends Pick<CeilingCount, 'name' | 'tenant' | 'count' | 'most'> {
  readonly module: string | null;
  readonly source: string;
  readonly lastAt: Date;
}

/** The distribution of the amounts counted for a ceiling. The percentiles and the maximum can be null only for refusals. */
export interface Spread extends Pick<CeilingCount, 'name' | 'kind' | 'count'> {
  readonly p50: number | null;
  readonly p95: number | null;
  readonly max: number | null;
}

export interface RefusedCaller extends Pick<CeilingCount, 'name' | 'count' | 'most'> {
  readonly tenant: string | null;
  readonly workerId: string | null;
  readonly principalId: string | null;
  /** The principal's name. It is null if the caller had none, used the admin key, or its principal was deleted. */
  readonly principal: string | null;
  readonly lastAt: Date;
}

export interface CeilingReading {
  readonly spreads: readonly Spread[];
  /** The refused callers, most recent first. */
  readonly refused: readonly RefusedCaller[];
  readonly exceeded: readonly ExcessSource[];
}

export async function readCeilingUse(
  connection: Connection,
  scope: Scope,
  hours: number,
): Promise<CeilingReading> {
  const values = [hours, scope === null ? null : JSON.stringify(scope)];
  const spreads = await connection.run<Spread>(READ_CEILING_USE, values);
  const callers = await connection.run<RefusedCaller & { caller: string }>(READ_REFUSED_CALLERS, values);
  const refused = callers.map(({ caller, ...row }) => ({
    ...row,
    workerId: workerIdOf(caller) || null,
    principalId: principalIdOf(caller),
  }));
  return { spreads, refused, exceeded: await connection.run<ExcessSource>(READ_CEILING_EXCESSES, values) };
}
