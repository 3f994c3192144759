/** Writes the records for operators that a commit stores besides the history, such as incidents. */
import type { StatementRunner } from '../../ports/statement-runner.ts';
import { returningNothing } from '../driver/returning.ts';
import { raising, reportIncidents, type WithIncident } from '../raised-incidents.ts';

/** An instance that ends without leaving a row needs this record, from which the retention of its history counts. */
export const INSERT_HISTORY_ENDS = {
  name: 'insert_history_ends',
  text: `
INSERT INTO history_end (instance_id, ended_at)
SELECT e.instance_id, now()
FROM unnest($1::uuid[]) AS e (instance_id)`,
};

export const insertHistoryEnds = returningNothing<[instanceIds: readonly string[]]>(INSERT_HISTORY_ENDS);

export interface InstanceIncident {
  readonly id: string;
  readonly tenant: string;
  readonly module: string;
  readonly processId: string;
  readonly instanceId: string;
  /** The number of the called instance that has the incident, or 0 for the root instance. */
  readonly callId: number;
  readonly elementId: string;
  readonly code: string;
  readonly message: string;
}

export const RAISE_INSTANCE_INCIDENTS = {
  name: 'raise_instance_incidents',
  text: `
WITH ${raising(`
INSERT INTO incident (id, kind, tenant, module, process_id, instance_id, element_id, code, message, call_id)
SELECT i.id, 'instance-failed', i.tenant, i.module, i.process_id, i.instance_id, i.element_id, i.code, i.message, i.call_id
FROM unnest($1::uuid[], $2::text[], $3::text[], $4::text[], $5::uuid[], $6::text[], $7::text[], $8::text[], $9::integer[])
  AS i (id, tenant, module, process_id, instance_id, element_id, code, message, call_id)`)}`,
};

export async function raiseInstanceIncidents(
  runner: StatementRunner,
  incidents: readonly InstanceIncident[],
): Promise<void> {
  const raised = await runner.run<WithIncident>(RAISE_INSTANCE_INCIDENTS, [
    incidents.map((incident) => incident.id),
    incidents.map((incident) => incident.tenant),
    incidents.map((incident) => incident.module),
    incidents.map((incident) => incident.processId),
    incidents.map((incident) => incident.instanceId),
    incidents.map((incident) => incident.elementId),
    incidents.map((incident) => incident.code),
    incidents.map((incident) => runner.cipher.seal(incident.message, incident.instanceId)),
    incidents.map((incident) => incident.callId),
  ]);
  reportIncidents(runner, raised);
}

/** Uses `incident_instance`. */
export const RESOLVE_INSTANCE_INCIDENTS = {
  name: 'resolve_instance_incidents',
  text: `
UPDATE incident SET resolved_at = now()
WHERE instance_id = ANY($1::uuid[]) AND kind = 'instance-failed' AND resolved_at IS NULL`,
};

export const resolveInstanceIncidents =
  returningNothing<[instanceIds: readonly string[]]>(RESOLVE_INSTANCE_INCIDENTS);

/** Marks the instances that have reached a terminate end event. Uses the primary key. */
export const MARK_TERMINATED_BY_MODEL = {
  name: 'mark_terminated_by_model',
  text: `
UPDATE instance SET is_terminated_by_model = true
WHERE id = ANY($1::uuid[])`,
};

export const markTerminatedByModel =
  returningNothing<[instanceIds: readonly string[]]>(MARK_TERMINATED_BY_MODEL);
