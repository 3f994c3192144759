/** Lists the backfills by the names of their rows in the table `backfill`. */
import { createBackfillLoop, type Backfill, type BackfillLoop } from '../engine/scheduler/backfill-loop.ts';
import { AUDIT_BACKFILL, linkOldEntries } from '../engine/store/audit/chain.ts';
import { VALUE_BACKFILL } from '../engine/store/searchable/searchable-values.ts';
import type { Services } from './api/services.ts';
import { doubtBackfill, searchBackfill, valueBackfill } from './instance-backfill.ts';

export function createBackfills(services: Services): BackfillLoop {
  const { database, log } = services;
  const backfills = new Map<string, Backfill>([
    ['instance-search', searchBackfill(services)],
    ['stored-doubts', doubtBackfill(services)],
    [VALUE_BACKFILL, valueBackfill(services)],
    [AUDIT_BACKFILL, (pass) => linkOldEntries(database, pass)],
  ]);
  return createBackfillLoop(database, backfills, log);
}
