/** Every statement that inserts an incident returns it in one form, so that each incident is logged, counted and announced once. */
import { isNoticeIdSql } from '../../base/new-id.ts';
import type { StatementRunner } from '../ports/statement-runner.ts';
import type { RaisedIncident } from '../ports/work-event.ts';

export const RETURNING_INCIDENT = `RETURNING subject_id, json_build_object('id', id, 'kind', kind, 'code', code, 'tenant', tenant,
  'module', module, 'processId', process_id, 'elementId', element_id, 'instanceId', instance_id, 'subjectId', subject_id) AS incident`;

/** A clause of `WITH` that queues a notice for each incident of the clause `raised`, if its module has `on-incident` (`notices.ts`). */
export const QUEUE_NOTICES = `queued AS (
  INSERT INTO incident_notice (tenant, module, id, incident)
  SELECT r.incident ->> 'tenant', r.incident ->> 'module', (r.incident ->> 'id')::uuid, r.incident::jsonb
  FROM raised AS r
  WHERE (SELECT is_on FROM notice_sender WHERE tenant = r.incident ->> 'tenant' AND module = r.incident ->> 'module')
    AND NOT ${isNoticeIdSql("COALESCE(r.incident ->> 'instanceId', r.incident ->> 'id')")}
)`;

/** Builds the end of a `WITH` statement whose last work is this `INSERT` of incidents. */
export const raising = (insert: string): string => `raised AS (${insert}
${RETURNING_INCIDENT}
), ${QUEUE_NOTICES}
SELECT subject_id, incident
FROM raised`;

export interface WithIncident {
  readonly incident: RaisedIncident | null;
}

export function reportIncidents(runner: StatementRunner, rows: readonly WithIncident[]): void {
  for (const { incident } of rows)
    if (incident !== null) runner.report?.({ kind: 'incidentRaised', incident });
}
