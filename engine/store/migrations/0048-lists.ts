/**
 * Indexes by which a page of instances or runs costs the same in a large table, and one that the fair claim cannot miss.
 *
 * Shape: a row is written when it starts and when it ends, and each time it enters every index whose predicate it meets. So live
 * and ended rows have separate indexes, each of which serves several filters (`queries/walks.ts`). The time of creation is read
 * from the id. Short ids are indexed within periods of 17 minutes, so that new entries share a few pages. Spread over a whole
 * index, each would put a page image into the WAL.
 *
 * Rejected: one index for each filter, which adds ten entries to an order instead of three.
 *
 * Locks: none.
 */
export const version = 48;
export const name = '0048-lists';

export const sql = '';

const LIVE = '(deployment_id, process_id, id) WHERE ended_at IS NULL';
const ENDED = `(deployment_id, process_id, status, id) WHERE status IN ('completed', 'terminated')`;
const SHORT_ID = `((left(id::text, 7) || right(id::text, 6)) COLLATE "C")`;

export const indexes = {
  // The fair claims. The predicate means `state = 'open'`, in words that `external_task_fetch` does not match.
  external_task_keyed: `external_task (deployment_id COLLATE "C", channel COLLATE "C", priority,
    (policy ->> 'fairnessKey') COLLATE "C", visible_at, id)
    WHERE state NOT IN ('failed', 'blocked') AND NOT held AND policy ->> 'fairnessKey' IS NOT NULL`,
  // The lists of instances, and all that counts or finds a deployment's live instances.
  instance_live_by_process: `instance ${LIVE}`,
  called_instance_live_by_process: `called_instance ${LIVE}`,
  // The lists of instances.
  instance_ended_by_process: `instance ${ENDED}`,
  called_instance_ended_by_process: `called_instance ${ENDED}`,
  instance_short_id: `instance (${SHORT_ID})`,
  // The lists by time. It is empty while the replicas' clocks agree with the database's.
  instance_misdated: `instance (id) WHERE abs(('x' || left(replace(id::text, '-', ''), 12))::bit(48)::bigint
    - date_part('epoch', created_at AT TIME ZONE 'UTC') * 1000) >= 2000`,
  // RETIRE_DEPLOYMENTS and REOPEN_DEPLOYMENTS, which every replica polls.
  outbox_deployment: 'outbox (deployment_id)',
  // The list of runs. The predicates mean that `ended_at` is null or is not, in words that no other statement matches.
  run_open_by_tenant: 'run (tenant, id) WHERE isfinite(ended_at) IS NULL',
  run_ended_by_tenant: 'run (tenant, id) WHERE num_nonnulls(ended_at) > 0',
  run_short_id: `run (${SHORT_ID})`,
};

export const replacedIndexes = ['external_task_fair', 'instance_live', 'called_instance_live'];
