/** Finds the holder of an external task, for the Camunda APIs whose clients report on a job without saying who they are. */
import type { Sent } from '../../ports/transport.ts';
import type { Database, Statement } from '../driver/database.ts';
import { returningFirst } from '../driver/returning.ts';
import { principalIdOf, workerIdOf } from '../tasks/lock-owner.ts';
import { findReceipts } from '../tasks/receipts.ts';

export interface TaskHolder {
  /** This worker owns the unexpired lock, or has completed the task if that has gone. It is null if there is no such worker. */
  readonly workerId: string | null;
  /** This is the worker's principal, if it has one. */
  readonly principalId: string | null;
  /** The task has failed and has no retries left. */
  readonly isTerminal: boolean;
  /** The element is null if the task has gone. */
  readonly element: TaskElement | null;
}

type TaskElement = Pick<Sent, 'deploymentId' | 'processId' | 'elementId'>;

/** Uses the primary key. An expired lock is reported as having no owner. */
export const READ_TASK_HOLDER: Statement = {
  name: 'read_task_holder',
  text: `
SELECT
  CASE WHEN visible_at > now() THEN lock_owner END AS "lockOwner",
  state = 'failed' AS "isTerminal",
  deployment_id AS "deploymentId", process_id AS "processId", element_id AS "elementId"
FROM external_task
WHERE id = $1::uuid`,
};

/** The result holds only for the moment of the read, so code that acts on it must check again under its own lock. */
export async function readTaskHolder(database: Database, taskId: string): Promise<TaskHolder> {
  const [task] = await database.run<TaskElement & { lockOwner: string | null; isTerminal: boolean }>(
    READ_TASK_HOLDER,
    [taskId],
  );
  const held = task ?? (await findReceipts(database, [taskId])).find(({ status }) => status === 'completed');
  const owner = held?.lockOwner ?? null;
  return {
    workerId: owner === null ? null : workerIdOf(owner),
    principalId: owner === null ? null : principalIdOf(owner),
    isTerminal: task?.isTerminal ?? false,
    element: task ?? null,
  };
}

/** An instance's status and times, without its variables or tokens. */
export interface InstanceStanding {
  readonly deploymentId: string;
  readonly tenant: string;
  readonly processId: string;
  readonly status: 'running' | 'completed' | 'terminated' | 'failed';
  readonly failureCode: string | null;
  readonly createdAt: Date;
  readonly endedAt: Date | null;
  /** The instance has failed, or has an open incident. */
  readonly hasIncident: boolean;
}

/** Uses the primary key and `incident_instance`. */
export const READ_INSTANCE_STANDING: Statement = {
  name: 'read_instance_standing',
  text: `
SELECT i.deployment_id AS "deploymentId", i.tenant, i.process_id AS "processId", i.status,
  i.failure_code AS "failureCode", i.created_at AS "createdAt", i.ended_at AS "endedAt",
  i.status = 'failed' OR EXISTS (
    SELECT FROM incident AS n
    WHERE n.instance_id = i.id AND n.resolved_at IS NULL
  ) AS "hasIncident"
FROM instance AS i
WHERE i.id = $1::uuid`,
};

/** Returns null if there is no such instance, or it has ended and is not kept. */
export const readInstanceStanding = returningFirst<InstanceStanding, [instanceId: string]>(
  READ_INSTANCE_STANDING,
);
