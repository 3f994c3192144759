/**
 * Each command leads its own process group, which has every process that it starts unless one leaves with `setsid`. This set has
 * each group until the group is empty or has been killed. An exit handler kills the remaining groups.
 *
 * Windows has neither groups nor signals. There, the leader and its descendants are killed at once, without a grace period.
 */
import { spawnSync } from 'node:child_process';

const liveGroups = new Set<ProcessGroup>();
let isWatching = false;

/** This is the interval between checks of whether a process group has ended. */
const POLL_MS = 20;
/** This is the wait after SIGKILL. Any process that remains is a zombie, which does nothing until init reaps it. */
const LAST_WAIT_MS = 200;

export class ProcessGroup {
  readonly #leaderId: number;

  /** @param leaderId the leader's process id, which is also the group's id */
  constructor(leaderId: number) {
    this.#leaderId = leaderId;
    liveGroups.add(this);
    if (!isWatching) process.on('exit', killAllGroups);
    isWatching = true;
  }

  /** Signals the whole group, and returns false if no process is left in it. */
  send(signal: NodeJS.Signals | 0): boolean {
    if (process.platform === 'win32') {
      if (liveGroups.delete(this))
        spawnSync('taskkill', ['/pid', String(this.#leaderId), '/t', '/f'], { stdio: 'ignore' });
      return false;
    }
    try {
      return process.kill(-this.#leaderId, signal);
    } catch {
      return false;
    }
  }

  /** Call this on Windows when the leader has ended, because the system may then give its id to another process. */
  forget(): void {
    liveGroups.delete(this);
  }

  /** Ends the group's remaining processes with SIGTERM, and with SIGKILL after the grace period. */
  async end(graceMs: number): Promise<void> {
    if (this.send('SIGTERM') && !(await this.#isGoneWithin(graceMs))) {
      this.send('SIGKILL');
      await this.#isGoneWithin(LAST_WAIT_MS);
    }
    liveGroups.delete(this);
  }

  async #isGoneWithin(ms: number): Promise<boolean> {
    const until = performance.now() + ms;
    while (this.send(0)) {
      if (performance.now() >= until) return false;
      await new Promise((resolve) => setTimeout(resolve, POLL_MS));
    }
    return true;
  }
}

/** Sends SIGKILL to every group, without a grace period. */
export function killAllGroups(): void {
  for (const group of liveGroups) group.send('SIGKILL');
}
