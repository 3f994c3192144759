/** Parses the value of `sutra serve --processes`. */
import { readFileSync } from 'node:fs';
import { availableParallelism } from 'node:os';
import { InvalidArgumentError } from 'commander';

/** This limit is far more processes than a database has connections for. */
const MAX_PROCESSES = 256;

export function processCount(text: string): number {
  if (text === 'auto') return Math.min(availableParallelism(), coreQuota());
  if (/^[1-9]\d*$/.test(text) && Number(text) <= MAX_PROCESSES) return Number(text);
  throw new InvalidArgumentError(`It must be auto, or a whole number from 1 to ${MAX_PROCESSES}.`);
}

/** Returns the container's CPU limit in cores (cgroup v2), because Node 20 counts all cores of the machine. */
function coreQuota(): number {
  try {
    const [quota, period] = readFileSync('/sys/fs/cgroup/cpu.max', 'utf8').split(' ');
    return Math.ceil(Number(quota) / Number(period)) || Infinity;
  } catch {
    return Infinity;
  }
}
