/** Sends the notices of incidents that are due. `due-loop.ts` describes how replicas share the rows, sleep and recover. */
import { databaseNowMs } from '../../base/database-time.ts';
import { dueNoticeSenders, nextNoticeDue, senderKey, type NoticeSender } from '../store/notices.ts';
import type { SettledTurn } from '../turns/ports.ts';
import { DueLoop, type DueLoopOptions } from './due-loop.ts';
import { pageOf } from './due-rows.ts';
import { errorLabel } from './refusal.ts';

export type NoticeLoop = DueLoop<NoticeSender>;

export interface NoticeLoopOptions extends DueLoopOptions {
  readonly send: (sender: NoticeSender) => Promise<SettledTurn>;
  /** Tells whether a live deployment has `on-incident`. Otherwise the loop runs no statement. */
  readonly isInUse: () => boolean;
}

export function createNoticeLoop(options: NoticeLoopOptions): NoticeLoop {
  const { database, send, isInUse, log } = options;
  return new DueLoop<NoticeSender>(
    {
      take: async (setAside, count) =>
        pageOf(isInUse() ? await dueNoticeSenders(database, count, setAside) : [], count),
      concurrency: 1,
      next: async () =>
        isInUse() ? nextNoticeDue(database) : { nowMs: databaseNowMs(), isOneDue: false, nextDueAtMs: null },
      keyOf: senderKey,
      settle: send,
      failed: (sender, error) => log.error('notice.failed', { ...sender, cause: errorLabel(error) }),
      passFailure: { of: 'notices', event: 'notice.pass-failed' },
    },
    options,
  );
}
