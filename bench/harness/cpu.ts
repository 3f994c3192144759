/** Reads the CPU time and memory of processes from Linux's /proc. The time is NaN on other systems, and for a server on another machine. */
import { readdirSync, readFileSync } from 'node:fs';
import { sum } from './statistics.ts';

/** /proc counts in USER_HZ, which is 100 on every architecture that Node runs on. */
const MS_PER_TICK = 10;

interface Stat {
  readonly name: string;
  readonly parent: number;
  readonly ownMs: number;
  readonly endedChildrenMs: number;
}

function readStat(pid: number | `${number}/task/${string}`): Stat | null {
  try {
    const text = readFileSync(`/proc/${pid}/stat`, 'utf8');
    // The name in parentheses may contain anything. Field 3 of proc(5) follows it.
    const nameEnd = text.lastIndexOf(')');
    const fields = text.slice(nameEnd + 2).split(' ');
    const field = (number: number): number => Number(fields[number - 3]);
    return {
      name: text.slice(text.indexOf('(') + 1, nameEnd),
      parent: field(4),
      ownMs: (field(14) + field(15)) * MS_PER_TICK,
      endedChildrenMs: (field(16) + field(17)) * MS_PER_TICK,
    };
  } catch {
    return null;
  }
}

/** The CPU time of these processes, without their children. */
export function cpuMs(pids: readonly number[]): number {
  return sum(pids.map((pid) => readStat(pid)?.ownMs ?? NaN));
}

/** The CPU time of those running threads of a process whose names match. */
export function threadCpuMs(pid: number, name: RegExp): number {
  const threads = readdirSync(`/proc/${pid}/task`).map((id) => readStat(`${pid}/task/${id}`));
  return sum(threads.map((stat) => (stat !== null && name.test(stat.name) ? stat.ownMs : 0)));
}

export function residentBytes(pid: number): number {
  return 1024 * Number(/^VmRSS:\s*(\d+)/m.exec(readFileSync(`/proc/${pid}/status`, 'utf8'))?.[1]);
}

/** The CPU time of a process with its running and ended children, such as a whole PostgreSQL server. */
export function familyCpuMs(parent: number | null): number {
  const own = parent === null ? null : readStat(parent);
  if (own === null) return NaN;
  const all = readdirSync('/proc').map(Number).filter(Number.isInteger).map(readStat);
  return own.ownMs + own.endedChildrenMs + sum(all.map((stat) => (stat?.parent === parent ? stat.ownMs : 0)));
}

/** Returns the pid of a PostgreSQL backend's postmaster, or null if it does not run on this machine. */
export function postmasterOf(backend: number): number | null {
  const stat = readStat(backend);
  return stat?.name.startsWith('postgres') === true ? stat.parent : null;
}
