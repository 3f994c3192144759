/** Finds and counts ended instances by the ends that they have reached. Uses `instance_by_ends`. */
import type { Database } from '../driver/database.ts';
import { UNKNOWN_ENDS } from '../instances/writes.ts';
import type { Sql } from './filters.ts';
import { among, countGroups, type Walk } from './walks.ts';

/** An end as the instances of one process list it, in any version of their module. */
export interface EndRef {
  readonly tenant: string;
  readonly module: string;
  readonly processId: string;
  readonly endId: string;
}

/** SQL for the column as a list, which is null if the ends are unknown. */
export const ENDS_LIST = `string_to_array(NULLIF(ends, '${UNKNOWN_ENDS}'), ' ')`;

/**
 * Builds the condition that an instance has reached one of the ends.
 * The offset keeps the planner from making it a join, which may read the whole walk.
 */
export function hasReachedAny(ends: readonly EndRef[]): Sql {
  return [
    `EXISTS (
      SELECT FROM jsonb_to_recordset(?::jsonb) AS e (tenant text, module text, "processId" text, "endId" text)
      WHERE (e.tenant, e.module, e."processId") = (instance.tenant, instance.module, instance.process_id)
        AND e."endId" = ANY (string_to_array(instance.ends, ' '))
      OFFSET 0)`,
    JSON.stringify(ends),
  ];
}

function walkOfEnds(deploymentIds: Sql | null, processIds: readonly string[]): Walk {
  return {
    table: 'instance',
    index: 'instance_by_ends',
    where: 'num_nonnulls(ended_at) > 0',
    keys: { deployment_id: deploymentIds, process_id: among(processIds), ends: null },
  };
}

/** Returns the walk over the combinations that contain one of the ends. */
export function walkToEnds(deploymentIds: Sql | null, ends: readonly EndRef[]): Walk {
  const processIds = ends.map(({ processId }) => processId);
  return {
    ...walkOfEnds(deploymentIds, processIds),
    keysWhere: [`string_to_array(of_ends.value, ' ') && ?::text[]`, ends.map(({ endId }) => endId)],
  };
}

/** So many instances of a process have ended with exactly these ends, which are null if they are unknown. */
export interface EndsCount {
  readonly processId: string;
  readonly ends: readonly string[] | null;
  readonly count: number;
  /** The count has stopped at its limit. */
  readonly isCut: boolean;
}

/** Each combination is counted apart, so a rare end has its exact count beside a common one. Both limits are guesses. */
const COUNT_LIMITS = { each: 10_000, all: 100_000 };

/** Returns null while the index is still being built. */
export async function countEnds(
  database: Database,
  deploymentId: string,
  processIds: readonly string[],
  limits = COUNT_LIMITS,
): Promise<readonly EndsCount[] | null> {
  const walk = walkOfEnds(among(deploymentId), processIds);
  const groups = await countGroups<{ process_id: string; ends: string }>(database, walk, limits);
  if (groups === null) return null;
  return groups.map(({ process_id: processId, ends, count, isCut }) => ({
    processId,
    ends: ends === UNKNOWN_ENDS ? null : (ends.match(/[^ ]+/g) ?? []),
    count,
    isCut,
  }));
}
