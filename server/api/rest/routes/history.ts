/** The route for an instance's history, in either order. It also works after the instance has been deleted. */
import { EngineError } from '../../../../base/engine-error.ts';
import { heapLimits } from '../../../../base/heap-limits.ts';
import { jsonSize } from '../../../../definitions/data/values/exact-json.ts';
import type { Database } from '../../../../engine/store/driver/database.ts';
import {
  MAX_HISTORY_PAGE_BYTES,
  readHistory,
  readHistoryBack,
  readInstance,
  readInstanceIncidents,
  type HistoryTurnRow,
} from '../../../../engine/store/queries/instances.ts';
import { decodeCursor, encodeCursor } from '../../../../engine/store/queries/list.ts';
import { readInstanceTasks } from '../../../../engine/store/queries/tasks.ts';
import { jsonAnswer } from '../../http/answer.ts';
import { withoutDecisionValues } from '../../views/decision-view.ts';
import { timelineOf } from '../../views/timeline.ts';
import * as about from '../concerns.ts';
import { instanceParams } from '../path-parameters.ts';
import * as q from '../query-parameters.ts';
import { defineRoute, jsonDoc } from '../rest-route.ts';

const ORDERS = ['oldest', 'newest'] as const;

/** A history cursor: the number and time of the last turn on the previous page. */
interface Position {
  readonly turn: number;
  readonly atMs: number;
}

/** A turn's number fits an `integer` column. */
const TURN_PART = /^\d{1,9}$/;
const AT_PART = /^\d{1,15}$/;
const AFTER_ALL_TURNS = 2_147_483_647;

export const historyRoute = defineRoute({
  method: 'GET',
  path: '/sutra/instances/{id}/history',
  concerns: about.history,
  grant: 'read',
  operationId: 'getInstanceHistory',
  tag: 'instances',
  summary: 'What happened to the instance, in time order. A page holds whole turns.',
  params: instanceParams,
  query: {
    order: q.choice(ORDERS, 'Which comes first. Default: `oldest`.'),
    ...q.paging(200),
  },
  answers: { 200: jsonDoc('A page of the timeline.', 'History') },
  codes: ['SUTRA.INSTANCE.NOT_FOUND'],
  handle: async ({ params: { id }, query: { order, limit, cursor } }, { database }) => {
    const isBack = order === 'newest';
    const list = isBack ? 'history_newest' : 'history';
    const from = cursor === null ? null : positionOf(list, cursor);
    const { turns, hasMore } = await readTurns(database, id, { isBack, from, limit });
    if (turns.length === 0 && (await readInstance(database, id)) === null) throw instanceNotFound(id);
    const last = hasMore ? turns.at(-1) : undefined;
    const end = last?.at.getTime() ?? (isBack ? -Infinity : Infinity);
    const begin = from?.atMs ?? (isBack ? Infinity : -Infinity);
    const [openTasks, incidents] = await Promise.all([
      readInstanceTasks(database, id),
      readInstanceIncidents(database, id),
    ]);
    const entries = timelineOf({
      turns: isBack ? turns.toReversed() : turns,
      openTasks,
      incidents,
      after: isBack ? end : begin,
      until: isBack ? begin : end,
    }).map(withoutDecisionValues);
    return jsonAnswer(200, {
      instanceId: id,
      entries: isBack ? entries.toReversed() : entries,
      nextCursor: last === undefined ? null : encodeCursor(list, [String(last.turn), String(end)]),
    });
  },
});

function positionOf(list: string, cursor: string): Position {
  const [turn, at] = decodeCursor(list, cursor, [TURN_PART, AT_PART]);
  return { turn: Number(turn), atMs: Number(at) };
}

async function readTurns(
  database: Database,
  id: string,
  page: { readonly isBack: boolean; readonly from: Position | null; readonly limit: number },
): Promise<{ readonly turns: readonly HistoryTurnRow[]; readonly hasMore: boolean }> {
  const { isBack, from, limit } = page;
  const read = isBack ? readHistoryBack : readHistory;
  const turns: HistoryTurnRow[] = [];
  // Each query returns a limited number of bytes, so a page may take several, for as long as the entries fit in memory.
  for (let size = 0; size < heapLimits.spareBytes;) {
    const after = turns.at(-1)?.turn ?? from?.turn ?? (isBack ? AFTER_ALL_TURNS : 0);
    const found = await read(database, id, after, limit + 1 - turns.length);
    turns.push(...found);
    const bytes = found.reduce((sum, { entries }) => sum + Buffer.byteLength(entries), 0);
    if (turns.length > limit || bytes < MAX_HISTORY_PAGE_BYTES)
      return { turns: turns.slice(0, limit), hasMore: turns.length > limit };
    size += found.reduce((sum, { entries }) => sum + jsonSize(entries), 2 * bytes);
  }
  return { turns, hasMore: true };
}

export function instanceNotFound(instanceId: string): EngineError {
  return new EngineError('SUTRA.INSTANCE.NOT_FOUND', `there is no instance ${instanceId}`, {
    attributes: { instanceId },
  });
}
