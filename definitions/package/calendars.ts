/** Reads the key `calendars` of `package.yaml`. */
import { quoteText } from '../../base/quote-text.ts';
import { dayNumber, daysInMonth, weekday } from '../feel/temporal/calendar.ts';
import { isZoneName } from '../model/time/local-time.ts';
import type { OpenDays } from '../model/time/open-days.ts';
import { form, optional, required } from '../notations/yaml/forms.ts';
import { checked, either, listOf, mapOf, mapped, type Kind } from '../notations/yaml/kinds.ts';
import { text } from '../notations/yaml/scalars.ts';

/** A guess: the holidays of a century. A cycle may have to pass them one by one. */
const MAX_CLOSED_DATES = 2_000;

const DAY_NAMES = ['MONDAY', 'TUESDAY', 'WEDNESDAY', 'THURSDAY', 'FRIDAY', 'SATURDAY', 'SUNDAY'];
const MONDAY_TO_FRIDAY = [1, 2, 3, 4, 5];

const zone = checked(text, (name) =>
  isZoneName(name)
    ? null
    : `${quoteText(name)} is not a known time zone; write an IANA name such as Europe/Berlin`,
);

/** Reads the text as it was typed, because YAML makes a number of `20271224`, and under `%YAML 1.1` an instant of a date. */
const date: Kind<number> = {
  what: 'a date, as 2027-12-24',
  schema: { type: 'string', pattern: '^\\d{4}-\\d\\d-\\d\\d$' },
  read: (value) => {
    if (value.source === null || value.isNothing) return value.mustBe(date.what);
    const [year, month = 0, day = 0] =
      /^(\d{4})-(\d\d)-(\d\d)$/.exec(value.source)?.slice(1).map(Number) ?? [];
    const found = `${value.what} is ${quoteText(value.source)}`;
    if (year === undefined)
      return value.invalid(`${found}; write each day as year-month-day without a time, as 2027-12-24`);
    if (month < 1 || month > 12 || day < 1 || day > daysInMonth(year, month))
      return value.invalid(`${found}, but there is no such day; the order is year-month-day`);
    return dayNumber(year, month, day);
  },
};

const dates = either(
  (value) => value.isList,
  listOf(date, (number) => `closed date ${number}`, {
    maxItems: MAX_CLOSED_DATES,
    tooMany: (count) => `closed has ${count} dates, and may have at most ${MAX_CLOSED_DATES}`,
  }),
  mapped(date, (day) => [day]),
);

/** Returns 1 for Monday to 7 for Sunday, or 0 for any other word. */
function weekdayOfName(name: string): number {
  const upper = name.trim().toUpperCase();
  return DAY_NAMES.findIndex((each) => each === upper || each.slice(0, 3) === upper) + 1;
}

/** Reads names and ranges with commas between them. A range may pass the end of the week, as `SUN-THU` does. */
const dayRanges: Kind<readonly number[]> = mapped({ ...text, what: 'days, as MON-FRI' }, (written, value) => {
  const days: number[] = [];
  for (const range of written.split(',')) {
    const [first = 0, last = first, ...others] = range.split('-').map(weekdayOfName);
    if (first === 0 || last === 0 || others.length > 0)
      return value.invalid(
        `days has ${quoteText(range.trim())}; write days from MON to SUN, as MON-FRI or [MON, WED]`,
      );
    for (let offset = 0; offset <= (last - first + 7) % 7; offset += 1)
      days.push(((first - 1 + offset) % 7) + 1);
  }
  return days;
});

const weekdays = either(
  (value) => value.isList,
  mapped(
    listOf(dayRanges, () => 'an entry of days'),
    (ranges, value) =>
      value.isEmptyList
        ? value.invalid('days is empty, so no day would be open; write MON-FRI')
        : ranges.flat(),
  ),
  dayRanges,
);

const calendar = form(
  {
    zone: required(zone, 'The IANA zone in which the days begin and end, as Europe/Berlin.'),
    days: optional(weekdays, 'The open days of the week, as `MON-FRI` or `[MON, WED]`. Default: `MON-FRI`.'),
    closed: optional(dates, 'The dates that are closed too, as `[2027-12-24]`.'),
    until: optional(
      date,
      'The last day for which `closed` is complete. A timer that passes it raises an incident.',
    ),
  },
  {
    hints: {
      hours: 'a calendar has whole days only; name the hours in the cron expression of a timer',
      holidays: 'list the dates under closed',
      timezone: 'write zone',
    },
  },
);

export const calendars: Kind<readonly OpenDays[]> = mapped(mapOf(calendar), (read) =>
  [...read].map(([name, values]) => {
    const open = sortedSet(values.days ?? MONDAY_TO_FRIDAY);
    const closedDays = sortedSet(values.closed ?? []).filter((day) => open.includes(weekday(day)));
    return { name, zone: values.zone, weekdays: open, closedDays, lastDay: values.until };
  }),
);

function sortedSet(numbers: readonly number[]): readonly number[] {
  return [...new Set(numbers)].sort((one, other) => one - other);
}
