/** Measures the units that a load completes, and the time and the WAL that they take. */
import { cpuMs, familyCpuMs } from '../harness/cpu.ts';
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
    clientCpuMs: cpuMs(drivers.map((driver) => driver.pid)),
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

export function rateFigure(name: string): string {
  return `${name}: orders/s`;
}

export function recordUsage(report: Report, name: string, usage: Usage): void {
  report.record(rateFigure(name), perSecond(usage));
  report.record(`${name}: server CPU, ms/order`, usage.serverCpuMs / usage.units);
  report.record(`${name}: PostgreSQL CPU, ms/order`, usage.postgresqlCpuMs / usage.units);
  report.record(`${name}: client CPU, ms/order`, usage.clientCpuMs / usage.units);
  report.record(`${name}: WAL, kB/order`, usage.walBytes / 1000 / usage.units);
}
