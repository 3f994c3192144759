/** Every statement that inserts an incident returns it in one form, so that each incident is logged and counted once. */
import type { StatementRunner } from '../ports/statement-runner.ts';
import type { RaisedIncident } from '../ports/work-event.ts';

export const RETURNING_INCIDENT = `RETURNING subject_id, json_build_object('id', id, 'kind', kind, 'code', code, 'tenant', tenant,
  'module', module, 'processId', process_id, 'elementId', element_id, 'instanceId', instance_id, 'subjectId', subject_id) AS incident`;

export interface WithIncident {
  readonly incident: RaisedIncident | null;
}

export function reportIncidents(runner: StatementRunner, rows: readonly WithIncident[]): void {
  for (const { incident } of rows)
    if (incident !== null) runner.report?.({ kind: 'incidentRaised', incident });
}
