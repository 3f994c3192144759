/** Notes below a list, about the rows that keep failing, are held back or are skipped. */
import { numberOf, rowOf, shown, stringField, type Row } from '../../client/row.ts';
import { onOneLine } from '../table.ts';

export function isFailing(delivery: Row): boolean {
  return stringField(delivery, 'failingSince') !== null;
}

export function deliveryNotes(deliveries: readonly Row[]): readonly string[] {
  return [...failingNotes(deliveries), ...holdNotes(deliveries)];
}

/** Returns one line for each service that holds some of the deliveries back. */
export function holdNotes(deliveries: readonly Row[]): readonly string[] {
  const holds = deliveries.flatMap((delivery) => {
    const hold = rowOf(delivery, 'heldBy');
    return hold === null
      ? []
      : onOneLine(`the service ${shown(hold, 'service')}. ${shown(hold, 'explanation')}`);
  });
  return [...new Set(holds)].map((hold) => {
    const count = holds.filter((each) => each === hold).length;
    return `${count} of these ${count === 1 ? 'waits' : 'wait'} for ${hold}`;
  });
}

function failingNotes(deliveries: readonly Row[]): readonly string[] {
  const count = deliveries.filter(isFailing).length;
  if (count === 0) return [];
  return [
    `${count} of these ${count === 1 ? 'is' : 'are'} failing; to try now: sutra delivery retry --failing`,
  ];
}

export function timerStartNotes(starts: readonly Row[]): readonly string[] {
  const skips = skipNotes(starts, 'processId', (start) => {
    return `its last instance has not ended: sutra instance show ${shown(start, 'runningInstanceId')}`;
  });
  return [...pauseNotes(starts, 'processId'), ...skips];
}

export function scheduleNotes(schedules: readonly Row[]): readonly string[] {
  const skips = skipNotes(schedules, 'name', (schedule) =>
    schedule['lastOutcome'] === 'SKIPPED'
      ? `its last job is still open: sutra job show ${shown(schedule, 'lastRunId')}`
      : `its job is refused with ${shown(schedule, 'lastOutcome')}`,
  );
  return [...pauseNotes(schedules, 'name'), ...skips];
}

function pauseNotes(rows: readonly Row[], nameField: string): ReadonlySet<string> {
  const paused = rows.filter((row) => stringField(row, 'pausedAt') !== null);
  return new Set(
    paused.map((row) => `${onOneLine(shown(row, nameField))} is paused since ${shown(row, 'pausedAt')}`),
  );
}

function skipNotes(rows: readonly Row[], nameField: string, reasonOf: (row: Row) => string): string[] {
  return rows.flatMap((row) => {
    const count = numberOf(row, 'skippedCount') ?? 0;
    if (count === 0) return [];
    const times = count === 1 ? 'once' : `${count} times`;
    return [`${onOneLine(shown(row, nameField))} was skipped ${times}, because ${reasonOf(row)}`];
  });
}
