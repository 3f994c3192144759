/** A signal to a process group misses the children of PostgreSQL and Erlang, because each has a session of its own. */
import { spawnSync, type ChildProcess } from 'node:child_process';
import { eventually } from './eventually.ts';

export const isRunning = (child: ChildProcess) => child.exitCode === null && child.signalCode === null;

/** `ps` and `pgrep` exit with 1 if they find nothing. */
function outputOf(program: string, ...args: string[]): string[] {
  const { stdout, error } = spawnSync(program, args, { encoding: 'utf8' });
  if (error !== undefined) throw error;
  return stdout.match(/\S+/g) ?? [];
}

/** Finds processes by a pattern for their command line. */
export const pidsWith = (pattern: string) => outputOf('pgrep', '-f', pattern).map(Number);

export function signalEach(pids: readonly number[], signal: NodeJS.Signals): void {
  for (const pid of pids) {
    try {
      process.kill(pid, signal);
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== 'ESRCH') throw error;
    }
  }
}

/** Stops the processes and their descendants, and returns their ids. Parents stop first, so that they start no further child. */
export function freezeTrees(...pids: number[]): number[] {
  if (pids.length === 0) return [];
  signalEach(pids, 'SIGSTOP');
  const children = outputOf('pgrep', '-P', pids.join()).map(Number);
  return [...freezeTrees(...children), ...pids];
}

/** Kills the process and its descendants, and waits until none of them can write a file. */
export async function killTree(pid: number): Promise<void> {
  const pids = freezeTrees(pid);
  signalEach(pids, 'SIGKILL');
  await eventually(() => haveEnded(pids));
}

/** In a container without an init process, an orphan stays a zombie. */
function haveEnded(pids: readonly number[]): boolean {
  return outputOf('ps', '-o', 'stat=', '-p', pids.join()).every((state) => state.startsWith('Z'));
}
