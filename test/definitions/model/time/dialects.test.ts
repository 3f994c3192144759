/** Timers in files of Camunda 7 and Camunda 8, where the two read the same text differently. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { compileExpression, TurnBudget } from '../../../../definitions/feel.ts';
import { parseTimerText } from '../../../../definitions/model/time/timer-text.ts';
import { firstTimesOf, nextTimesOf } from '../../../../definitions/model/time/timer-times.ts';
import { compileBpmn } from '../../../../definitions/package/compile/compile-bpmn.ts';
import { firstTimes } from '../../../../engine/deployments/timers/start-timer-times.ts';

const CAMUNDA7 = 'xmlns:camunda="http://camunda.org/schema/1.0/bpmn"';
const CAMUNDA8 = 'xmlns:zeebe="http://camunda.org/schema/zeebe/1.0"';
const CONVERTED = `${CAMUNDA7} ${CAMUNDA8} xmlns:m="http://camunda.org/schema/modeler/1.0" m:executionPlatform="Camunda Cloud"`;
/** A Tuesday. */
const nowMs = Date.parse('2030-01-08T12:00:00Z');

/** The first time of a start timer, and the codes of the findings. */
function firstOf(namespaces: string, element: string, text: string) {
  const xml = `<definitions xmlns="http://www.omg.org/spec/BPMN/20100524/MODEL" ${namespaces} targetNamespace="t">
    <process id="p" isExecutable="true">
      <startEvent id="s"><timerEventDefinition><${element}>${text}</${element}></timerEventDefinition></startEvent>
    </process></definitions>`;
  const { processes, findings } = compileBpmn({ path: 'p.bpmn', content: new TextEncoder().encode(xml) });
  const node = processes[0]?.nodes.get('s');
  const trigger = node?.kind === 'startEvent' ? node.triggers[0] : undefined;
  const times = trigger?.kind === 'timer' ? firstTimes(trigger.timer, nowMs) : null;
  const codes = findings.map(({ code }) => code.replace('SUTRA.BPMN.TIMER_', ''));
  return [...(times === null ? [] : [new Date(times.dueAtMs).toISOString().slice(0, 16)]), ...codes].join(
    ' ',
  );
}

for (const [dialect, namespaces, element, text, expected] of [
  ['Camunda 7', CAMUNDA7, 'timeCycle', '0 0 6 ? * 1', '2030-01-13T06:00 ZONE_ASSUMED'],
  ['Camunda 8', CAMUNDA8, 'timeCycle', '0 0 6 ? * 1', '2030-01-14T06:00 ZONE_ASSUMED'],
  ['a converted file', CONVERTED, 'timeCycle', '0 0 6 ? * 1 UTC', '2030-01-14T06:00'],
  ['plain BPMN', '', 'timeCycle', '0 0 6 ? * 1', 'INVALID'],
  ['Camunda 7', CAMUNDA7, 'timeCycle', '0 0/5 * * * ?', '2030-01-08T12:05'],
  ['Camunda 7', CAMUNDA7, 'timeCycle', '0 0 ${2 + 4} ? * 1', '2030-01-13T06:00'],
  ['Camunda 7', CAMUNDA7, 'timeDuration', 'P${1 + 1}M', '2030-03-08T12:00'],
  ['Camunda 7', CAMUNDA7, 'timeDate', '2036-11-14T11:12:22', '2036-11-14T11:12 ZONE_ASSUMED'],
  ['Camunda 8', CAMUNDA8, 'timeDate', '2036-11-14T11:12:22', 'INVALID'],
  ['Camunda 7', CAMUNDA7, 'timeCycle', 'R/2020-01-01T09:00:00Z/P1D', '2030-01-09T09:00'],
  ['Camunda 8', CAMUNDA8, 'timeCycle', 'R/2020-01-01T09:00:00Z/P1D', '2030-01-08T12:00'],
  ['Camunda 8', CAMUNDA8, 'timeCycle', '=cycle(3, duration("PT1H"))', '2030-01-08T13:00'],
  ['Camunda 8', CAMUNDA8, 'timeCycle', '=cycle(duration("P1M"))', '2030-02-08T12:00'],
  ['Camunda 7', CAMUNDA7, 'timeDate', 'PT2H', '2030-01-08T14:00'],
  [
    'Camunda 7',
    CAMUNDA7,
    'timeCycle',
    'R/PT5H/2030-02-01T00:00:00Z',
    '2030-01-08T16:00 SUTRA.DIALECT.BEHAVIOUR_DIFFERS',
  ],
  ['Camunda 8', CAMUNDA8, 'timeCycle', 'R/PT5H/2030-02-01T00:00:00Z', 'INVALID'],
  ['Camunda 7', CAMUNDA7, 'timeCycle', 'R/2030-02-01T00:00:00Z/2030-01-01T00:00:00Z', 'INVALID'],
  ['plain BPMN', '', 'timeCycle', 'R3/2020-01-01T09:00:00Z/P1D', ''],
] as const) {
  test(`${text} in ${dialect} gives ${expected || 'no time'}`, () => {
    assert.equal(firstOf(namespaces, element, text), expected);
  });
}

for (const [text, expected] of [
  ['2030-07-01T09:00:00+02:00[Europe/Berlin]', '2030-07-01T09:00:00@Europe/Berlin'],
  ['2030-07-01T09:00:00Z[Europe/Berlin]', '2030-07-01T11:00:00@Europe/Berlin'],
  ['2030-07-01T09:00[Europe/Berlin]', '2030-07-01T09:00:00@Europe/Berlin'],
  ['2030-10-27T02:30:00+01:00[Europe/Berlin]', '2030-10-27T02:30:00+01:00'],
  ['2030-07-01T09:00:00Z[Europe/Nowhere]', null],
] as const) {
  test(`FEEL reads ${text} as ${expected}`, () => {
    const expression = compileExpression('string(date and time(text))');
    assert.equal(
      expression.evaluate(() => text, new TurnBudget(nowMs)),
      expected,
    );
  });
}

for (const [text, expected] of [
  ['R2/P1D/2030-03-10T00:00:00Z', '03-08 03-09 03-10'],
  ['R/P1M/2030-03-31T00:00:00Z', '01-31 02-28 03-31'],
  ['R/P1D/2020-01-01T00:00:00Z', ''],
  ['R2/2030-03-01T00:00:00Z/2030-03-03T00:00:00Z', '03-01 03-03 03-05'],
  ['R2/2030-03-01T00:00:00Z/P1D', '03-01 03-02 03-03'],
  ['R2/P1D', '01-09 01-10'],
] as const) {
  test(`Camunda 7 fires ${text} on ${expected || 'no day'}`, () => {
    const days = [];
    let times = firstTimesOf(parseTimerText('cycle', text, 'camunda7'), nowMs, 'from-now');
    for (; times !== null; times = nextTimesOf(times, times.dueAtMs))
      days.push(new Date(times.dueAtMs).toISOString().slice(5, 10));
    assert.equal(days.join(' '), expected);
  });
}
