/** The JSON Schemas of the responses for the lead of a team. */
import { count, flag, instant, listOf, object, orNull, text, uuid, type Schema } from './parts.ts';

const counts = {
  open: count,
  overdue: count,
  unassigned: count,
  ownerless: { ...count, description: 'Open, with neither an assignee nor candidates.' },
  inTime: { ...count, description: 'Completed by their due time.' },
  late: { ...count, description: 'Completed after their due time.' },
  withoutDue: { ...count, description: 'Completed without a due time, so neither in time nor late.' },
};

export const teamSchemas: Readonly<Record<string, Schema>> = {
  TeamFigures: object({
    tenant: text,
    now: instant,
    since: { ...instant, description: 'The start of the period for completed tasks.' },
    firstCompletedAt: { ...orNull(instant), description: 'The earliest completion that was counted.' },
    isPeriodCut: { ...flag, description: 'The retention is shorter than `days`, and so is the period.' },
    isOpenCut: { ...flag, description: 'Only the oldest open tasks were counted.' },
    isCompletedCut: { ...flag, description: 'Counting has stopped at `firstCompletedAt`.' },
    areRowsCut: { ...flag, description: 'A list lacks its last rows. `total` includes their tasks.' },
    total: object(counts),
    processes: listOf(object({ module: text, processId: text, ...counts })),
    groups: listOf(object({ name: text, ...counts })),
    people: listOf(
      object({
        name: text,
        isKnown: { ...orNull(flag), description: 'Null without authentication.' },
        ...counts,
      }),
    ),
  }),
  Reassignment: object({
    movedIds: listOf(uuid),
    notMoved: listOf(
      object({
        id: uuid,
        instanceId: uuid,
        deploymentId: text,
        name: orNull(text),
        businessKey: orNull(text),
        code: text,
        message: text,
      }),
    ),
    warnings: listOf(text),
    nextCursor: orNull(text),
  }),
};
