/** `date and time(date, timezone)` in standard FEEL. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { compileExpression, TurnBudget } from '../../../definitions/feel.ts';
import { compilePackage } from '../../../definitions/package/package.ts';

const valueOf = (text, variables = {}, dialect = 'standard') =>
  compileExpression(`string(${text})`, dialect).evaluate(
    (name) => variables[name],
    new TurnBudget(Date.parse('2030-01-08T23:30:00Z')),
  );

for (const [text, value] of [
  ['date(date and time(now(), "Europe/Berlin"))', '2030-01-09'],
  ['date and time(now(), "Z")', '2030-01-08T23:30:00Z'],
  ['date and time(date: now(), timezone: "-05:00")', '2030-01-08T18:30:00-05:00'],
  ['date and time(now(), zone)', '2030-01-09T08:30:00@Asia/Tokyo'],
  ['date and time(@"2030-07-01T10:00:00", "Europe/Berlin")', '2030-07-01T10:00:00@Europe/Berlin'],
  ['date and time(@"2030-10-27T01:30:00Z", "Europe/Berlin")', '2030-10-27T02:30:00+01:00'],
  ['date and time(now(), @"17:00:00")', '2030-01-08T17:00:00'],
  ['date and time(today(), "Europe/Berlin")', null],
  ['date and time(now(), "17:00:00")', null],
]) {
  test(`${text} is ${value} in both dialects`, () => {
    for (const dialect of ['standard', 'camunda'])
      assert.equal(valueOf(text, { zone: 'Asia/Tokyo' }, dialect), value);
  });
}

const compile = (files) =>
  compilePackage(
    Object.entries({
      'package.yaml': 'labels: { tenant: test, module: main, version: 1.0.0 }',
      'flows/other.yaml': 'steps: [{ end: done }]',
      ...files,
    }).map(([path, text]) => ({ path, content: Buffer.from(text) })),
  );
const inFlow = (text) => ({ 'flows/p.yaml': `steps: [{ set: { at: '=${text}' } }]` });
const inChannel = (text) => ({
  'channels.yaml': `channels: [{ name: work, transport: pull, task: { priority: '=${text}.hour' } }]`,
});
const inDecision = (text) => ({
  'rules/d.dmn': `<definitions xmlns="https://www.omg.org/spec/DMN/20191111/MODEL/" id="m" name="m" namespace="urn:m">
    <decision id="d" name="d"><literalExpression><text>${text}</text></literalExpression></decision></definitions>`,
});
const CONVERSION = 'date and time(now(), "Europe/Berlin")';

for (const filesOf of [inFlow, inChannel, inDecision]) {
  test(`the conversion ${filesOf.name} compiles`, () => {
    assert.notEqual(compile(filesOf(CONVERSION)).model, null);
  });
}

for (const [text, message] of [
  ['date and time(now(), "Europe/Berln")', /"Europe\/Berln" is not a known time zone/],
  ['today("Europe/Berlin")', /write date\(date and time\(now\(\), "Europe\/Berlin"\)\)/],
  ['now("Europe/Berlin")', /write date and time\(now\(\), "Europe\/Berlin"\)/],
  ['date and time(now(), "17:00:00")', /not a known time zone.* a time such as @"17:00:00"/],
  [
    'date and time(today(), "Europe/Berlin")',
    /"date" of date and time\(\) must be a date and time, not a date/,
  ],
]) {
  test(`a flow with ${text} is refused`, () => {
    const { model, findings } = compile(inFlow(text));
    assert.equal(model, null);
    assert.match(findings.find(({ severity }) => severity === 'error').message, message);
  });
}
