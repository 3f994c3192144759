/** Measures the units that a load completes, and the time and the WAL that they take. */
import { familyCpuMs } from '../harness/cpu.ts';
import type { Database } from '../harness/database.ts';
import type { Report } from '../harness/report.ts';
import { sum } from '../harness/statistics.ts';
import type { DriverProcess } from './driver-process.ts';

const COUNTERS = ['units', 'elapsedMs', 'serverCpuMs', 'postgresqlCpuMs', 'clientCpuMs', 'walBytes'] as const;
type Counter = (typeof COUNTERS)[number];

/** A counter is NaN if the system has no such part, or if it cannot be read. */
export type Usage = Readonly<Record<Counter, number>>;

interface System {
  readonly drivers: readonly DriverProcess[];
  readonly serverPid: number | null;
  readonly database: Database | null;
}

function buildUsage(read: (counter: Counter) => number): Usage {
  return Object.fromEntries(COUNTERS.map((counter) => [counter, read(counter)])) as Usage;
}

async function readCounters({ drivers, serverPid, database }: System): Promise<Usage> {
  const walBytes = (await database?.walBytes()) ?? NaN;
  const counts = await Promise.all(drivers.map((driver) => driver.ask({ kind: 'count' })));
  return {
    units: sum(counts.map((count) => count.progress)),
    elapsedMs: performance.now(),
    clientCpuMs: sum(drivers.map((driver) => familyCpuMs(driver.pid))),
    serverCpuMs: familyCpuMs(serverPid),
    postgresqlCpuMs: familyCpuMs(database?.server.postmaster ?? null),
    walBytes,
  };
}

/** For a load that stops by itself, `work` returns its exact units and time. */
export async function measureUsage(
  system: System,
  work: () => Promise<Partial<Usage> | undefined>,
): Promise<Usage> {
  const before = await readCounters(system);
  const exact = await work();
  const after = await readCounters(system);
  return buildUsage((counter) => exact?.[counter] ?? after[counter] - before[counter]);
}

export function totalUsage(parts: readonly Usage[]): Usage {
  return buildUsage((counter) => sum(parts.map((part) => part[counter])));
}

export function perSecond({ units, elapsedMs }: Pick<Usage, 'units' | 'elapsedMs'>): number {
  return (1000 * units) / elapsedMs;
}

export const RATE = 'orders/s';

export const COST_FIGURES: Readonly<Record<string, (usage: Usage) => number>> = {
  'server CPU, ms/order': (usage) => usage.serverCpuMs / usage.units,
  'PostgreSQL CPU, ms/order': (usage) => usage.postgresqlCpuMs / usage.units,
  'client CPU, ms/order': (usage) => usage.clientCpuMs / usage.units,
  'WAL, kB/order': (usage) => usage.walBytes / 1000 / usage.units,
};

export function rateFigure(name: string): string {
  return `${name}: ${RATE}`;
}

export function recordUsage(report: Report, name: string, usage: Usage): void {
  report.record(rateFigure(name), perSecond(usage));
  for (const [figure, read] of Object.entries(COST_FIGURES)) report.record(`${name}: ${figure}`, read(usage));
}
