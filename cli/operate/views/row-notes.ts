/** Notes below a list, about the rows that keep failing or are skipped. */
import { numberOf, shown, stringField, type Row } from '../../client/row.ts';
import { onOneLine } from '../table.ts';

export function isFailing(delivery: Row): boolean {
  return stringField(delivery, 'failingSince') !== null;
}

export function failingNotes(deliveries: readonly Row[]): readonly string[] {
  const count = deliveries.filter(isFailing).length;
  if (count === 0) return [];
  return [
    `${count} of these ${count === 1 ? 'is' : 'are'} failing; to try now: sutra delivery retry --failing`,
  ];
}

export function timerStartNotes(starts: readonly Row[]): readonly string[] {
  return skipNotes(starts, 'processId', (start) => {
    return `its last instance has not ended: sutra instance show ${shown(start, 'runningInstanceId')}`;
  });
}

export function scheduleNotes(schedules: readonly Row[]): readonly string[] {
  return skipNotes(schedules, 'name', (schedule) =>
    schedule['lastOutcome'] === 'SKIPPED'
      ? `its last job is still open: sutra run show ${shown(schedule, 'lastRunId')}`
      : `its job is refused with ${shown(schedule, 'lastOutcome')}`,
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
