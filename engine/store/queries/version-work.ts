/** Counts the work of a live deployment that a change can reach. Each count stops at a limit, so a backlog makes no deployment slow. */
import { returningOne } from '../driver/returning.ts';
import { JOB_ELEMENT } from '../runs/jobs.ts';

export interface VersionWork {
  /** These are the live instances of the processes, and those of other deployments that have called a process of this one. */
  readonly instances: number;
  /** This many of those instances stand only at elements that are past the change. */
  readonly past: number;
  readonly jobs: number;
  /** These are the channel's open tasks that are no jobs. The task of a send can outlive its instance. */
  readonly tasks: number;
  /** These are the channel's messages in the outbox. They are not counted if `allDeliveries` has reached the limit. */
  readonly deliveries: number;
  /** This counts the version's messages in the outbox on all channels. */
  readonly allDeliveries: number;
}

/**
 * Uses `instance_live_by_process`, `instance_call_pkey`, `outbox_deployment`, `external_task_fetch` and `external_task_instance`. A job that waits for
 * another has a held task, and its run is recorded as a caller. The orders keep the planner on those indexes, as long as the
 * limited parts read no other columns.
 */
export const COUNT_VERSION_WORK = {
  name: 'count_version_work',
  text: `
WITH own AS (
  SELECT i.id, p.id AS process_id
  FROM unnest($2::text[]) AS p (id)
  CROSS JOIN LATERAL (
    SELECT id
    FROM instance
    WHERE deployment_id = $1::text AND process_id BETWEEN p.id AND p.id AND ended_at IS NULL
    ORDER BY process_id, id
    LIMIT $4::integer
  ) AS i
  LIMIT $4::integer
), caller AS (
  SELECT c.instance_id AS id, EXISTS (SELECT FROM run AS r WHERE r.id = c.instance_id OFFSET 0) AS is_run
  FROM instance_call AS c
  WHERE c.deployment_id BETWEEN $1::text AND $1::text
  ORDER BY c.deployment_id, c.instance_id
  LIMIT $4::integer
), delivery AS (
  SELECT deployment_id
  FROM outbox
  WHERE deployment_id BETWEEN $1::text AND $1::text AND $3::text IS NOT NULL
  ORDER BY deployment_id
  LIMIT $4::integer
), task AS (
  (
    SELECT element_id
    FROM external_task
    WHERE deployment_id = $1::text COLLATE "C" AND channel = $3::text COLLATE "C" AND state = 'open' AND NOT held
    ORDER BY priority DESC, visible_at, id
    LIMIT $4::integer
  )
  UNION ALL
  (
    SELECT t.element_id
    FROM caller AS c
    CROSS JOIN LATERAL (SELECT element_id, deployment_id, channel, held FROM external_task WHERE instance_id = c.id OFFSET 0) AS t
    WHERE c.is_run AND t.held AND t.deployment_id = $1::text AND t.channel = $3::text
    LIMIT $4::integer
  )
)
SELECT
  (SELECT count(*) FROM own) + (SELECT count(*) FROM caller WHERE NOT is_run AND cardinality($2::text[]) > 0) AS instances,
  (
    SELECT count(*)
    FROM own
    CROSS JOIN LATERAL (SELECT active_elements FROM instance WHERE id = own.id OFFSET 0) AS i
    WHERE i.active_elements <> '' AND $5::jsonb -> own.process_id @> to_jsonb(string_to_array(i.active_elements, ' '))
  ) AS past,
  (
    SELECT count(*)
    FROM outbox
    WHERE deployment_id BETWEEN $1::text AND $1::text AND channel = $3::text
      AND (SELECT count(*) FROM delivery) BETWEEN 1 AND $4::integer - 1
  ) AS deliveries,
  (SELECT count(*) FROM delivery) AS "allDeliveries",
  (SELECT count(*) FROM task WHERE element_id = '${JOB_ELEMENT}') AS jobs,
  (SELECT count(*) FROM task WHERE element_id <> '${JOB_ELEMENT}') AS tasks`,
};

export const countVersionWork = returningOne<
  VersionWork,
  [
    deploymentId: string,
    processIds: readonly string[],
    channel: string | null,
    limit: number,
    pastElementsJson: string,
  ]
>(COUNT_VERSION_WORK);
