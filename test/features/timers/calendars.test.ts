/** Calendars in `package.yaml`: what they refuse, and how timers count on them. 2027-12-20 is a Monday. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { bpmnToFlows, flowToBpmn } from '../../../definitions/package/compile/convert.ts';
import { compilePackage } from '../../../definitions/package/package.ts';
import type { Instance } from '../../engine/core/instance.ts';
import { migrated } from '../../engine/core/migration.ts';
import { betweenPackages, modelOf } from '../../engine/core/package-migration.ts';

const office = (keys: string): string => `{ zone: Europe/Berlin, ${keys} }`;
const OFFICE = office('days: MON-FRI, closed: [2027-12-24], until: 2027-12-31');
const waiting = (time: string): string =>
  `steps: [{ id: due, wait: { timer: { ${time}, calendar: office } } }]`;
const reminding = (time: string, steps = '[]'): string =>
  `steps: [{ try: [{ call: work }], on-timeout: { id: due, ${time}, calendar: office, continue: true, steps: ${steps} } }]`;

function filesOf(flow: string, calendar = OFFICE): Record<string, string> {
  return {
    'package.yaml': `labels: { tenant: acme, module: hire, version: "1" }\ncalendars:\n  office: ${calendar}`,
    'channels.yaml': 'channels: [{ name: work, transport: pull }]',
    'flows/order.yaml': flow,
  };
}

function errorsOf(texts: Record<string, string>): string {
  const files = Object.entries(texts).map(([path, text]) => ({ path, content: Buffer.from(text) }));
  const errors = compilePackage(files).findings.filter(({ severity }) => severity === 'error');
  return errors.map(({ code, message }) => `${code} ${message}`).join('\n');
}

/** Prepares an instance at a time of December 2027 in Berlin. It can be migrated to the calendar `next`. */
function instanceAt(dayAndTime: string, flow: string, next = OFFICE): Instance {
  const instance = betweenPackages(modelOf(filesOf(flow)), modelOf(filesOf(flow, next)));
  instance.nowMs = Date.parse(`2027-12-${dayAndTime}:00+01:00`);
  return instance;
}

/** Shows the due time by the clocks of Berlin, as `12-24T09:00`. */
function dueOf(instance: Instance): string {
  return new Date(instance.wait('timer', 'due').dueAtMs + 3_600_000).toISOString().slice(5, 16);
}

describe('a calendar', () => {
  const REFUSED: readonly (readonly [keys: string, error: RegExp])[] = [
    ['days: []', /no day would be open/],
    ['days: weekdays', /write days from MON to SUN/],
    ['days: 1-5', /write days from MON to SUN/],
    ['closed: [24.12.2027]', /"24.12.2027"; write each day as year-month-day/],
    ['closed: [20271224]', /"20271224"; write each day as year-month-day/],
    ['closed: [12-24]', /year-month-day/],
    ['closed: [2027-12-24T00:00:00Z]', /without a time/],
    ['closed: [2027-24-12]', /there is no such day/],
    ['until: 2027-02-29', /there is no such day/],
    ['until: 2028', /"2028"; write each day/],
    ['hours: 9-17', /whole days only/],
  ];
  for (const [keys, error] of REFUSED)
    it(`with ${keys} is refused, with one error`, () => {
      const errors = errorsOf(filesOf(waiting('after: P1D'), office(keys)));
      assert.match(errors, error);
      assert.doesNotMatch(errors, /\n/);
    });

  it('needs a known zone', () => {
    assert.match(errorsOf(filesOf(waiting('after: P1D'), '{ zone: Berlin }')), /not a known time zone/);
    assert.match(errorsOf(filesOf(waiting('after: P1D'), '{ days: MON }')), /zone/);
  });

  it('takes days and dates in the forms that people write', () => {
    const calendarOf = (keys: string): unknown => {
      const node = modelOf(filesOf(waiting('after: P1D'), office(keys)))
        .processes.get('order')
        .nodes.get('due');
      return node.triggers[0].timer.calendar;
    };
    const plain = calendarOf('days: SUN-THU, closed: [2027-12-23]');
    assert.deepEqual(calendarOf('days: [Sunday, mon - thu], closed: "2027-12-23"'), plain);
    assert.deepEqual(
      calendarOf("days: 'MON,TUE,WED,THU,SUN', closed: [2027-12-24, 2027-12-23, 2027-12-23]"),
      plain,
    );
    assert.deepEqual(calendarOf('days: MON-FRI'), calendarOf('closed: []'));
  });
});

describe('a timer with a calendar', () => {
  const REFUSED: readonly (readonly [time: string, error: RegExp])[] = [
    ['after: PT8H', /whole days only/],
    ['after: PT24H', /whole days only/],
    ['after: P1W', /whole days only/],
    ['after: P1M', /whole days only/],
    ['every: R/PT4H', /has no hours/],
    ['every: R2000/P1D', /at most 1000/],
    ['every: "0 9 * * SAT,SUN"', /all its times are on closed days/],
    ['every: "R/2027-12-25T09:00:00Z/P1W"', /all its times are on closed days/],
  ];
  for (const [time, error] of REFUSED)
    it(`is refused with ${time}`, () => assert.match(errorsOf(filesOf(reminding(time))), error));

  it('is refused if the package lacks the calendar', () => {
    const errors = errorsOf(filesOf(waiting('after: P1D').replace('office', 'ofice')));
    assert.match(errors, /^SUTRA.BPMN.CALENDAR_UNKNOWN .*did you mean "office"/);
  });

  it('stays the same as BPMN, and as a flow again', () => {
    for (const flow of [waiting('after: P3D'), reminding('every: R/P1D')]) {
      const { text: bpmn } = flowToBpmn({ path: 'flows/order.yaml', content: Buffer.from(flow) });
      assert.match(bpmn ?? '', /<q:calendar name="office" ?\/>/);
      const [back] = bpmnToFlows({ path: 'bpmn/order.bpmn', content: Buffer.from(bpmn ?? '') }).flows;
      const { 'flows/order.yaml': _flow, ...others } = filesOf(flow);
      const dueTimes = [filesOf(flow), filesOf(back?.text ?? ''), { ...others, 'bpmn/order.bpmn': bpmn }].map(
        (files) => {
          const instance = betweenPackages(modelOf(files), modelOf(files));
          instance.nowMs = Date.parse('2027-12-23T09:00:00Z');
          return dueOf(instance.start());
        },
      );
      assert.equal(new Set(dueTimes).size, 1);
    }
  });

  it('counts open days', () => {
    assert.equal(dueOf(instanceAt('22T15:30', waiting('after: P3D')).start()), '12-28T15:30');
  });

  it('fails for a computed duration with hours', () => {
    const instance = instanceAt('22T15:30', waiting('after: =grace')).start({ variables: { grace: 'PT4H' } });
    assert.match(instance.snapshot.failure?.message ?? '', /whole days only/);
  });

  it('fires for each value of a date, although closed days move several to one day', () => {
    const next = `[{ set: { fees: =fees + 1, until: '=date and time(until) + @"P1D"' } }]`;
    const instance = instanceAt('22T09:00', reminding('at: =until', next));
    instance.start({ variables: { until: '2027-12-24T10:00:00+01:00', fees: 0 } });
    const dueTimes = [1, 2, 3, 4, 5].map(() => dueOf(instance.fire('due')));
    assert.deepEqual(dueTimes, ['12-27T10:00', '12-27T10:00', '12-27T10:00', '12-28T10:00', '12-29T10:00']);
  });

  it('raises an incident past until, which a migration and a retry resolve', () => {
    const instance = instanceAt('30T09:00', waiting('after: P2D'), office('closed: [2028-01-03]')).start();
    assert.equal(instance.retry().failureCode, 'SUTRA.CORE.CALENDAR_ENDED');
    assert.equal(dueOf(migrated(instance).retry()), '01-04T09:00');
  });

  it('raises an incident when its cycle passes until, and then goes on with its count', () => {
    const instance = instanceAt(
      '30T09:00',
      reminding('every: R2/P1D'),
      office('closed: [2028-01-03]'),
    ).start();
    assert.equal(instance.fire('due').failureCode, 'SUTRA.CORE.CALENDAR_ENDED');
    assert.equal(dueOf(migrated(instance).retry()), '01-04T09:00');
    assert.deepEqual(
      [instance.fire('due').status, instance.allWaits.map(({ kind }) => kind)],
      ['running', ['call']],
    );
  });

  it('raises no incident if its last handler ends the flow', () => {
    const instance = instanceAt('30T09:00', reminding('every: R/P1D', '[end]')).start();
    assert.equal(instance.fire('due').failureCode, null);
  });

  it('gets new holidays by a migration, counted from its beginning with its first value', () => {
    const instance = instanceAt('20T09:00', waiting('after: =grace'), office('closed: [2027-12-21]'));
    instance.start({ variables: { grace: 'P2D' } }).set({ grace: 'P9D' });
    instance.nowMs += 3_600_000;
    assert.equal(dueOf(instance), '12-22T09:00');
    assert.equal(dueOf(migrated(instance)), '12-23T09:00');
    assert.deepEqual(instance.ofKind('warning'), []);
  });

  it('keeps the time that an operator has set through a migration', () => {
    const instance = instanceAt('20T09:00', waiting('after: P2D'), office('closed: [2027-12-21]')).start();
    const dueAtMs = Date.parse('2027-12-25T12:00:00+01:00');
    instance.mustAdvance({ kind: 'setTimer', waitId: instance.wait('timer', 'due').id, dueAtMs });
    assert.equal(dueOf(migrated(instance)), '12-25T12:00');
  });
});
