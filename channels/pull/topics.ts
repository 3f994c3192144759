/** Reports the tasks of each channel, and the fetches that wait for them. */
import type { Scope } from '../../engine/ports/scope.ts';
import type { Database } from '../../engine/store/driver/database.ts';
import { countOpenTasks, countTerminalTasks } from '../../engine/store/tasks/topics.ts';
import type { TaskDispatcher } from './dispatch/dispatcher.ts';

export interface Topic {
  readonly channel: string;
  /** The number of tasks that can be fetched now. Each count stops at 10,000, which then means at least that many. */
  readonly open: number;
  readonly locked: number;
  /** The number of tasks whose retry time has not come yet. */
  readonly delayed: number;
  readonly terminal: number;
  /** How long the oldest open task has been fetchable, or null if no task is open. */
  readonly oldestAgeSeconds: number | null;
  /** Only the fetches on this replica are counted. */
  readonly waitingFetches: number;
}

export interface TopicsAnswer {
  readonly topics: readonly Topic[];
}

/** Reports, in two statements and by name, every channel that is in a live deployment or has a terminal task. */
export async function readTopics(
  database: Database,
  dispatcher: Pick<TaskDispatcher, 'livePairs' | 'waitingByChannel'>,
  scope: Scope,
): Promise<TopicsAnswer> {
  const pairs = dispatcher.livePairs(scope);
  const counts = new Map((await countOpenTasks(database, pairs)).map((row) => [row.channel, row]));
  const terminal = await countTerminalTasks(database, scope);
  const waiting = dispatcher.waitingByChannel(scope);
  const names = new Set([...pairs.map(({ channel }) => channel), ...terminal.keys()]);
  const topics = [...names].sort().map((channel): Topic => {
    const { open = 0, locked = 0, delayed = 0, oldestAgeSeconds = null } = counts.get(channel) ?? {};
    return {
      channel,
      open,
      locked,
      delayed,
      terminal: terminal.get(channel) ?? 0,
      oldestAgeSeconds: oldestAgeSeconds === null ? null : Math.round(oldestAgeSeconds * 1_000) / 1_000,
      waitingFetches: waiting.get(channel) ?? 0,
    };
  });
  return { topics };
}
