/** A calendar's times equal those of counting day by day. The oracle reads the clocks with `Intl`, and shares no code with the engine. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import fc from 'fast-check';
import type { OpenDays } from '../../../../definitions/model/time/open-days.ts';
import { NO_OPEN_DAY, openTimesOf } from '../../../../definitions/model/time/open-times.ts';
import type { TimerKind, TimerTime } from '../../../../definitions/model/time/timer-definition.ts';
import { parseTimerText } from '../../../../definitions/model/time/timer-text.ts';

const MINUTE_MS = 60_000;
const DAY_MS = 86_400_000;
const ZONES = [
  'Europe/Berlin',
  'America/New_York',
  'Australia/Lord_Howe',
  'America/Santiago',
  'Asia/Kolkata',
];
const clocks = new Map(
  ZONES.map((timeZone) => [
    timeZone,
    new Intl.DateTimeFormat('sv', { timeZone, dateStyle: 'short', timeStyle: 'medium' }),
  ]),
);

/** Returns what the zone's clocks show, as if that were a time of UTC. */
function clockAt({ zone }: OpenDays, atMs: number): number {
  return Date.parse(`${clocks.get(String(zone))?.format(atMs).replace(' ', 'T') ?? ''}Z`);
}

/** Returns the first instant at which the clocks show this time. A time that they skip has the offset from before the gap. */
function instantShowing(calendar: OpenDays, localMs: number): number {
  const [before = 0, after = 0] = [-DAY_MS, DAY_MS].map(
    (shift) => localMs - (clockAt(calendar, localMs + shift) - localMs - shift),
  );
  return [before, after].find((atMs) => clockAt(calendar, atMs) === localMs) ?? before;
}

function isOpen({ weekdays, closedDays }: OpenDays, localMs: number): boolean {
  return (
    weekdays.includes(new Date(localMs).getUTCDay() || 7) &&
    !closedDays.includes(Math.floor(localMs / DAY_MS))
  );
}

function timeOf(kind: TimerKind, text: string): TimerTime {
  const time = parseTimerText(kind, text);
  if (typeof time === 'string') throw new Error(time);
  return time;
}

/** Each story begins in the weeks before the clocks change, often in the small hours, and has holidays among its days. */
const stories = fc
  .record({
    zone: fc.constantFrom(...ZONES),
    weekdays: fc.subarray([1, 2, 3, 4, 5, 6, 7], { minLength: 1 }),
    month: fc.constantFrom('2027-03-01', '2027-08-20', '2027-10-01'),
    day: fc.nat(35),
    halfHour: fc.oneof(fc.nat(7), fc.nat(47)),
    holidays: fc.uniqueArray(fc.nat(90), { maxLength: 30 }),
  })
  .map(({ zone, weekdays, month, day, halfHour, holidays }) => {
    const firstDay = Date.parse(month) / DAY_MS;
    const weekly: OpenDays = { name: 'office', zone, weekdays, closedDays: [], lastDay: null };
    const closedDays = holidays
      .map((offset) => firstDay + offset)
      .filter((each) => isOpen(weekly, each * DAY_MS))
      .sort((one, other) => one - other);
    const begunAtMs = instantShowing(weekly, (firstDay + day) * DAY_MS + halfHour * 30 * MINUTE_MS);
    return { calendar: { ...weekly, closedDays }, begunAtMs };
  });

const RUNS = { seed: 1, numRuns: 1_000 };

test('a duration ends on the open day that counting reaches, at the same local time', () => {
  const property = fc.property(stories, fc.nat(40), ({ calendar, begunAtMs }, count) => {
    let localMs = clockAt(calendar, begunAtMs);
    for (let left = count; left > 0 || !isOpen(calendar, localMs);) {
      localMs += DAY_MS;
      if (isOpen(calendar, localMs)) left -= 1;
    }
    const expected = { dueAtMs: instantShowing(calendar, localMs), cycle: null };
    assert.deepEqual(openTimesOf(timeOf('duration', `P${count}D`), calendar, begunAtMs, begunAtMs), expected);
    if (count === 0)
      assert.deepEqual(openTimesOf({ kind: 'date', dueAtMs: begunAtMs }, calendar, 0, 0), expected);
  });
  fc.assert(property, RUNS);
});

/** Fires the timer at each of its times, at most `limit` times. */
function firingsOf(time: TimerTime, calendar: OpenDays, begunAtMs: number, limit: number): readonly number[] {
  const firings: number[] = [];
  while (firings.length < limit) {
    const times = openTimesOf(time, calendar, begunAtMs, firings.at(-1) ?? begunAtMs);
    if (times === null || times === NO_OPEN_DAY) break;
    firings.push(times.dueAtMs);
    if (times.cycle === null) break;
  }
  return firings;
}

/** Lists the first `count` open times that are a multiple of `days` after the local time `fromMs`. */
function countedFrom(calendar: OpenDays, fromMs: number, days: number, count: number): readonly number[] {
  const found: number[] = [];
  for (let step = 1; step < 200 && found.length < count; step += 1) {
    const localMs = fromMs + step * days * DAY_MS;
    if (isOpen(calendar, localMs)) found.push(instantShowing(calendar, localMs));
  }
  return found;
}

test('a cycle leaves out the closed days, which are no repetitions', () => {
  const counts = fc.integer({ min: 1, max: 8 });
  const property = fc.property(stories, counts, counts, ({ calendar, begunAtMs }, count, days) => {
    const firings = firingsOf(timeOf('cycle', `R${count}/P${days}D`), calendar, begunAtMs, 20);
    assert.deepEqual(firings, countedFrom(calendar, clockAt(calendar, begunAtMs), days, count));
  });
  fc.assert(property, { ...RUNS, numRuns: 300 });
});

test('a cron expression without a zone fires on each open day, by the clocks of the calendar', () => {
  const property = fc.property(stories, fc.constantFrom(0, 2, 9, 23), ({ calendar, begunAtMs }, hour) => {
    const yesterdayMs = (Math.floor(clockAt(calendar, begunAtMs) / DAY_MS) - 1) * DAY_MS;
    const all = countedFrom(calendar, yesterdayMs + (hour * 60 + 30) * MINUTE_MS, 1, 11);
    const expected = all.filter((atMs) => atMs > begunAtMs).slice(0, 10);
    assert.deepEqual(firingsOf(timeOf('cycle', `30 ${hour} * * *`), calendar, begunAtMs, 10), expected);
  });
  fc.assert(property, { ...RUNS, numRuns: 150 });
});
