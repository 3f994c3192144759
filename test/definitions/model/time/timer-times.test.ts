/** The times that the text of a timer stands for. Expected values follow from the calendar and the IANA rules. */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import fc from 'fast-check';
import { DateTime } from 'luxon';
import { Temporal } from '../../../../definitions/data/values/value.ts';
import type { TimerDialect, TimerKind } from '../../../../definitions/model/time/timer-definition.ts';
import { parseTimerText, timeOfValue, timerKindOf } from '../../../../definitions/model/time/timer-text.ts';
import { firstTimesOf, nextTimesOf, type FirstTime } from '../../../../definitions/model/time/timer-times.ts';

const shown = (ms: number) => new Date(ms).toISOString().replace(/(:00)?\.000Z$/, '');

/** Up to `count` times after `from`, in UTC. */
function timesOf(
  text: string,
  from: string,
  count: number,
  dialect: TimerDialect | null = null,
  first: FirstTime = 'later',
) {
  const time = parseTimerText(timerKindOf(text), text, dialect);
  if (typeof time === 'string') assert.fail(time);
  const found: string[] = [];
  let times = firstTimesOf(time, Date.parse(`${from}Z`), first);
  for (; times !== null && found.length < count; times = nextTimesOf(times, times.dueAtMs))
    found.push(shown(times.dueAtMs));
  return found;
}

function table(
  rows: readonly (readonly [text: string, from: string, times: string, dialect?: TimerDialect])[],
) {
  for (const [text, from, times, dialect] of rows) {
    test(`${text} from ${from}${dialect === undefined ? '' : ` in ${dialect}`}`, () => {
      const expected = times.split(' ').filter((each) => each !== 'end');
      assert.deepEqual(timesOf(text, from, times.split(' ').length, dialect), expected);
    });
  }
}

// 2030-01-07 is a Monday. Berlin changes its clocks on 2030-03-31 and 2030-10-27, at 01:00 UTC.
describe('cron', () => {
  table([
    ['*/20 * * * *', '2030-01-07T09:00', '2030-01-07T09:20 2030-01-07T09:40 2030-01-07T10:00'],
    ['0/2 * * * * ?', '2030-01-07T09:00:57', '2030-01-07T09:00:58 2030-01-07T09:01'],
    ['0 30 6 * * mon-fri', '2030-01-11T06:00', '2030-01-11T06:30 2030-01-14T06:30'],
    [
      '0 0 22-1 * * ?',
      '2030-01-07T22:30',
      '2030-01-07T23:00 2030-01-08T00:00 2030-01-08T01:00 2030-01-08T22:00',
    ],
    [
      '0 0 0 ? * SAT-MON',
      '2030-01-08T00:00',
      '2030-01-12T00:00 2030-01-13T00:00 2030-01-14T00:00 2030-01-19T00:00',
    ],
    ['0 0 0 31 * ?', '2030-01-31T00:00', '2030-03-31T00:00 2030-05-31T00:00'],
    ['0 0 0 L * ?', '2032-01-31T00:00', '2032-02-29T00:00 2032-03-31T00:00 2032-04-30T00:00'],
    ['0 0 0 L-2 * ?', '2030-02-01T00:00', '2030-02-26T00:00 2030-03-29T00:00'],
    ['0 0 0 LW * ?', '2030-03-01T00:00', '2030-03-29T00:00 2030-04-30T00:00'],
    [
      '0 0 0 1W * ?',
      '2030-05-15T00:00',
      '2030-06-03T00:00 2030-07-01T00:00 2030-08-01T00:00 2030-09-02T00:00',
    ],
    ['0 0 0 15W 6,9 ?', '2030-01-01T00:00', '2030-06-14T00:00 2030-09-16T00:00'],
    ['0 0 0 ? * FRIL', '2030-01-01T00:00', '2030-01-25T00:00 2030-02-22T00:00'],
    ['0 0 0 ? * TUE#5', '2030-01-01T00:00', '2030-01-29T00:00 2030-04-30T00:00'],
    ['0 0 0 29 FEB ?', '2096-03-01T00:00', '2104-02-29T00:00'],
    ['0 0 0 1 1 ? 2046,2099', '2030-01-01T00:00', '2046-01-01T00:00 2099-01-01T00:00 end'],
    ['@weekly', '2030-01-07T00:00', '2030-01-13T00:00'],
    // Both day fields: either in Unix, both in Spring.
    ['0 0 13 * FRI', '2030-01-07T00:00', '2030-01-11T00:00 2030-01-13T00:00'],
    ['0 0 0 13 * FRI', '2030-01-07T00:00', '2030-09-13T00:00'],
    // The day 1 is Sunday in Quartz and Monday elsewhere.
    ['0 0 0 ? * 1', '2030-01-08T00:00', '2030-01-13T00:00', 'camunda7'],
    ['0 0 0 ? * 6L', '2030-01-08T00:00', '2030-01-25T00:00', 'camunda7'],
    ['0 0 0 ? * 1 *', '2030-01-08T00:00', '2030-01-13T00:00'],
    ['0 0 0 ? * 1', '2030-01-08T00:00', '2030-01-14T00:00', 'camunda8'],
    ['0 0 0 * * 1', '2030-01-08T00:00', '2030-01-14T00:00'],
    ['0 0 * * 7', '2030-01-08T00:00', '2030-01-13T00:00'],
  ]);
});

describe('cron in a zone', () => {
  table([
    ['0 2 * * * Europe/Berlin', '2030-03-30T00:00', '2030-03-30T01:00 2030-03-31T01:00 2030-04-01T00:00'],
    ['CRON_TZ=Europe/Berlin 30 2 * * *', '2030-03-31T01:10', '2030-03-31T01:30 2030-04-01T00:30'],
    ['0 2,3 * * * Europe/Berlin', '2030-03-30T12:00', '2030-03-31T01:00 2030-04-01T00:00'],
    ['30 2 * * * Europe/Berlin', '2030-10-26T00:00', '2030-10-26T00:30 2030-10-27T00:30 2030-10-28T01:30'],
    ['30 * * * * Europe/Berlin', '2030-10-27T00:00', '2030-10-27T00:30 2030-10-27T01:30 2030-10-27T02:30'],
    ['30 * * * * Europe/Berlin', '2030-03-31T00:00', '2030-03-31T00:30 2030-03-31T01:30 2030-03-31T02:30'],
    ['0 0 1 1,7 * America/New_York', '2030-01-02T00:00', '2030-07-01T04:00 2031-01-01T05:00'],
    ['@daily Asia/Kolkata', '2030-01-07T00:00', '2030-01-07T18:30'],
  ]);

  test('a daily time fires once on each day of a year, at that time unless the clocks skip it', () => {
    const zones = fc.constantFrom(
      'Europe/Berlin',
      'America/Santiago',
      'Australia/Lord_Howe',
      'America/Havana',
    );
    fc.assert(
      fc.property(zones, fc.integer({ min: 0, max: 3 }), fc.constantFrom(0, 20, 30), (zone, hour, minute) => {
        const on = (index: number) =>
          DateTime.fromObject(
            { ...DateTime.utc(2030, 1, 2).plus({ days: index }).toObject(), hour, minute },
            { zone },
          );
        const expected = Array.from({ length: 365 }, (_, index) =>
          shown(
            Math.min(
              ...on(index)
                .getPossibleOffsets()
                .map((each) => each.toMillis()),
            ),
          ),
        );
        const from = shown(on(0).toMillis() - 1_000);
        assert.deepEqual(timesOf(`${minute} ${hour} * * * ${zone}`, from, 365), expected);
        const start = `2030-01-02T0${hour}:${String(minute).padStart(2, '0')}:00[${zone}]`;
        assert.deepEqual(timesOf(`R/${start}/P1D`, from, 365), expected);
      }),
      { numRuns: 8, seed: 27 },
    );
  });
});

describe('periods and dates', () => {
  table([
    ['P1M', '2030-01-31T09:00', '2030-02-28T09:00 end'],
    ['P1Y', '2032-02-29T09:00', '2033-02-28T09:00 end'],
    ['P3Y6M4DT12H30M5S', '2030-01-01T00:00', '2033-07-05T12:30:05 end'],
    ['R3/P1M', '2030-01-31T09:00', '2030-02-28T09:00 2030-03-31T09:00 2030-04-30T09:00 end'],
    ['R2/2030-01-31T09:00:00Z/PT1H', '2030-01-01T00:00', '2030-01-31T09:00 2030-01-31T10:00 end'],
    ['R3/2030-01-01T09:00:00Z/P1D', '2030-01-02T12:00', '2030-01-03T09:00 end'],
    ['R3/2020-01-01T09:00:00Z/P1D', '2030-01-01T00:00', 'end'],
    ['R/2020-01-01T00:00:00Z/PT2S', '2030-01-01T00:00:03', '2030-01-01T00:00:04'],
    ['R/2000-01-31T00:30:00+02:00/P1M', '2030-02-01T00:00', '2030-02-27T22:30 2030-03-30T22:30'],
    ['R/2030-03-30T09:00:00+01:00[Europe/Berlin]/P1D', '2030-03-30T12:00', '2030-03-31T07:00'],
    ['R/2030-03-30T09:00:00+01:00[Europe/Berlin]/PT24H', '2030-03-30T12:00', '2030-03-31T08:00'],
    ['R/2030-03-30T09:00:00+01:00/P1D', '2030-03-30T12:00', '2030-03-31T08:00'],
    ['2030-07-01T09:00:00[Europe/Berlin]', '2030-01-01T00:00', '2030-07-01T07:00 end'],
    ['2030-07-01T09:00:00@Europe/Berlin', '2030-01-01T00:00', '2030-07-01T07:00 end'],
    ['2030-10-27T02:30:00+01:00[Europe/Berlin]', '2030-01-01T00:00', '2030-10-27T01:30 end'],
    ['2030-07-01T09:00:00Z[Europe/Berlin]', '2030-01-01T00:00', '2030-07-01T09:00 end'],
    ['2030-07-01T09:00:00', '2030-01-01T00:00', '2030-07-01T09:00 end', 'camunda7'],
    ['2030-07-01T09:00:00.000+0200', '2030-01-01T00:00', '2030-07-01T07:00 end', 'camunda7'],
  ]);

  test('a start in the past fires at once where the caller catches up, and then keeps to its times', () => {
    const times = timesOf('R/2020-01-01T09:00:00Z/P1D', '2030-01-01T12:00', 2, null, 'catch-up');
    assert.deepEqual(times, ['2030-01-01T12:00', '2030-01-02T09:00']);
  });

  test('times that were missed fire once and count', () => {
    const time = parseTimerText('cycle', 'R5/2030-01-31T09:00:00Z/P1M');
    assert.ok(typeof time !== 'string');
    const first = firstTimesOf(time, 0, 'later');
    const next = first && nextTimesOf(first, Date.parse('2030-04-01T00:00:00Z'));
    assert.deepEqual([shown(next?.dueAtMs ?? 0), next?.cycle?.remaining], ['2030-04-30T09:00', 1]);
  });

  test('a computed value may be negative, finer than a millisecond, or in a zone', () => {
    assert.deepEqual(timeOfValue('duration', new Temporal('years-months-duration', '-P1Y')), {
      kind: 'duration',
      durationMs: -0,
      months: -12,
    });
    assert.deepEqual(timeOfValue('duration', 'PT0.3333333333H'), { kind: 'duration', durationMs: 1_200_000 });
    const zoned = new Temporal('date-time', '2030-07-01T09:00:00.123456@Europe/Berlin');
    assert.deepEqual(timeOfValue('date', zoned), {
      kind: 'date',
      dueAtMs: Date.parse('2030-07-01T07:00:00.123Z'),
    });
  });
});

describe('is refused', () => {
  const rows: readonly (readonly [TimerKind, string, RegExp])[] = [
    ['cycle', 'R0/PT1S', /at least 1/],
    ['cycle', 'R/PT0S', /longer than PT0S/],
    ['cycle', 'R/P0M', /longer than PT0S/],
    ['cycle', `R${'9'.repeat(30)}/PT1S`, /too large/],
    ['cycle', 'R3/5m', /write a duration/],
    ['cycle', 'R3/', /write a duration/],
    ['cycle', 'R-1/PT1S', /write a repeating interval/],
    ['cycle', 'PT5M', /write a repeating interval/],
    ['cycle', 'R3/PT1H/2030-01-01T00:00:00Z', /write a repeating interval/],
    ['cycle', 'R/2030-01-01T00:00:00/P1D', /offset/],
    ['cycle', '0 2 * *', /five, six or seven fields/],
    ['cycle', '0 24 * * *', /the hour is "24", and must be from 0 to 23/],
    ['cycle', '*/0 * * * *', /step of the minute/],
    ['cycle', '*/90 * * * *', /step of the minute/],
    ['cycle', '0 2,,3 * * *', /is not a value/],
    ['cycle', '0 0 30 2 *', /never fires/],
    ['cycle', '0 0 2 ? * 2-6', /Quartz and Spring.*write names/],
    ['cycle', '0 2 * * * Europe/Berlim', /"Europe\/Berlim" is not a known time zone/],
    ['cycle', '0 2 * * * BST', /"BST" is not a known time zone/],
    ['cycle', '0 2 * * MONDAY', /from SUN to SAT/],
    ['duration', 'P1.5M', /whole years, months and days/],
    ['duration', '-P1M', /negative/],
    ['duration', '0 2 * * *', /is a cycle/],
    ['date', '2030-02-30T09:00:00[Europe/Berlin]', /no such date/],
    ['date', '2030-01-01T09:00:00[Mars/Olympus]', /not a known time zone/],
    ['date', '2030-01-01T09:00:00', /offset/],
  ];
  for (const [kind, text, message] of rows) {
    test(`the ${kind} ${text}`, () => {
      const result = parseTimerText(kind, text);
      assert.match(typeof result === 'string' ? result : 'accepted', message);
    });
  }
});
