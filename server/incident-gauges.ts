/** The gauges of open incidents. They are counted in the database, so all replicas agree, also straight after a restart. */
import type { Database } from '../engine/store/driver/database.ts';
import { countOpenIncidents, INCIDENT_KINDS, type IncidentCount } from '../engine/store/queries/incidents.ts';
import type { GaugeValue, Meter } from '../engine/telemetry/observe.ts';
import { SharedReading } from '../engine/telemetry/shared-reading.ts';
import { MAX_NAMED, OTHER } from '../engine/telemetry/work-metrics.ts';

export function incidentGauges(database: Database, meter: Meter): SharedReading<readonly IncidentCount[]> {
  const reading = new SharedReading(() => countOpenIncidents(database, MAX_NAMED, OTHER));
  reading.gauge(meter, 'sutra_incidents_open', seriesOf('count'));
  reading.gauge(meter, 'sutra_incidents_oldest_age_seconds', seriesOf('oldestAgeSeconds'));
  return reading;
}

/** A kind without incidents has a series of zero, so that "none" differs from "not counted". */
function seriesOf(field: 'count' | 'oldestAgeSeconds'): (counts: readonly IncidentCount[]) => GaugeValue[] {
  return (counts) => [
    ...counts.map(({ kind, tenant, module, process, [field]: value }) => ({
      labels: { kind, tenant, module, process },
      value,
    })),
    ...INCIDENT_KINDS.filter((kind) => counts.every((count) => count.kind !== kind)).map((kind) => ({
      labels: { kind },
      value: 0,
    })),
  ];
}
