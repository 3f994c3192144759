/** The gauges of work that has an incident, keeps failing, is stopped, is skipped or is overdue. They are counted in the database. */
import type { DeploymentRegistry } from '../engine/deployments/registry.ts';
import { timerStartsOf, withBlockers } from '../engine/deployments/timers/timer-starts.ts';
import type { Database } from '../engine/store/driver/database.ts';
import { countFailingDeliveries } from '../engine/store/queries/deliveries.ts';
import { readLateness } from '../engine/store/queries/lateness.ts';
import { countScheduleSkips } from '../engine/store/runs/schedules.ts';
import { listStoppedServices, type StoppedService } from '../engine/store/services/gates.ts';
import type { GaugeValue, Meter } from '../engine/telemetry/observe.ts';
import { SharedReading } from '../engine/telemetry/shared-reading.ts';
import { MAX_NAMED } from '../engine/telemetry/work-metrics.ts';
import { incidentGauges } from './incident-gauges.ts';

/** Each has a reading of its own, so that a slow count leaves the others in the scrape. */
export function workGauges(
  database: Database,
  registry: Pick<DeploymentRegistry, 'live'>,
  meter: Meter,
): readonly SharedReading<unknown>[] {
  const failing = new SharedReading(() => countFailingDeliveries(database, null, MAX_NAMED));
  failing.gauge(meter, 'sutra_outbox_failing', byChannel('count'));
  failing.gauge(meter, 'sutra_outbox_failing_seconds', byChannel('failingSeconds'));

  const schedules = new SharedReading(() => countScheduleSkips(database, MAX_NAMED));
  schedules.gauge(meter, 'sutra_schedule_skips', byChannel('skippedCount'));

  const starts = new SharedReading(() => {
    const active = registry.live().filter(({ state }) => state === 'active');
    return withBlockers(
      database,
      active.flatMap(({ model }) => timerStartsOf(model)),
    );
  });
  starts.gauge(meter, 'sutra_start_timer_skips', (rows) =>
    rows
      .filter(({ skippedCount }) => skippedCount > 0)
      .toSorted((one, other) => other.skippedCount - one.skippedCount)
      .slice(0, MAX_NAMED)
      // Of a process's several starts the last value wins, which is then the highest.
      .toReversed()
      .map(({ tenant, module, processId: process, skippedCount: value }) => ({
        labels: { tenant, module, process },
        value,
      })),
  );

  const lateness = new SharedReading(() => readLateness(database));
  lateness.gauge(meter, 'sutra_overdue_seconds', (rows) =>
    rows.map(({ work, seconds: value }) => ({ labels: { work }, value })),
  );

  const services = new SharedReading(() => listStoppedServices(database, MAX_NAMED));
  services.gauge(meter, 'sutra_service_circuit_open', byService('isCircuitOpen'));
  services.gauge(meter, 'sutra_service_paused', byService('isPaused'));
  return [incidentGauges(database, meter), failing, schedules, starts, lateness, services];
}

function byService(state: 'isCircuitOpen' | 'isPaused'): (rows: readonly StoppedService[]) => GaugeValue[] {
  return (rows) =>
    rows
      .filter((row) => row[state])
      .map(({ tenant, module, name: service }) => ({ labels: { tenant, module, service }, value: 1 }));
}

type OfChannel = Readonly<Record<'tenant' | 'module' | 'channel', string>>;

function byChannel<Field extends string>(
  field: Field,
): (rows: readonly (OfChannel & Readonly<Record<Field, number>>)[]) => GaugeValue[] {
  return (rows) =>
    rows.map((row) => ({
      labels: { tenant: row.tenant, module: row.module, channel: row.channel },
      value: row[field],
    }));
}
