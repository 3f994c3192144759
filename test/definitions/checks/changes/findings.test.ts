import assert from 'node:assert/strict';
import { test } from 'node:test';
import { compilePackage } from '../../../../definitions/package/package.ts';
import { changeFindings, conflictFindings } from '../../../../definitions/package/report/changes.ts';
import { booking, filesOf, number, object, pause, string } from './versions.ts';

function modelOf(version) {
  const files = Object.entries(filesOf(version)).map(([path, text]) => ({
    path,
    content: Buffer.from(text),
  }));
  const { model, findings } = compilePackage(files);
  assert.ok(model, JSON.stringify(findings));
  return model;
}

const amount = booking('amount');
const call = (input) => ({ call: 'book', input, output: 'got' });
const reading = (answer, seen = '=got.risk') => ({ answer, steps: [call({ id: 1 }), { set: { seen } }] });
const waiting = (message, seen) => ({
  message,
  steps: [pause, { wait: 'paid', variable: 'paid' }, { set: { seen } }],
});
const passing = (field) => ({
  answer: object({ [field]: number }),
  steps: [call({ n: 1 }), { ...call({ n: '=got.n' }), id: 'again' }],
});
const local = { channels: [{ name: 'next', transport: 'local', codec: 'urn:message' }] };
const risk = object({ risk: number });

/** Each row has the old version, the new one, and its one finding or null. */
const changes = {
  'a renamed input': [
    amount,
    booking('cents'),
    /BROKEN Channel "book": version 1 .*"cents" is required, and missing \(there is "amount" instead\)\. .*"book@2"/,
  ],
  'a renamed optional input': [
    { ...amount, input: object({ 'amount?': number }) },
    { input: object({ 'cents?': number }) },
    /"cents" is missing \(there is "amount"/,
  ],
  'an optional input with another name and type': [
    { ...amount, input: object({ 'amount?': number }) },
    { input: object({ 'money?': object({ cents: number }) }) },
    /"money" is missing \(there is "amount"/,
  ],
  'a new optional input in the place of one that no step sends': [
    { ...amount, input: object({ amount: number, 'rate?': number }) },
    { input: object({ amount: number, 'note?': string }) },
    null,
  ],
  'an awaited channel that only sends now': [
    waiting(risk, '=paid.risk'),
    {
      channels: [
        { name: 'book', transport: 'pull' },
        { name: 'paid', transport: 'http', bind: 'https://bank.example/paid' },
      ],
    },
    /CHANNEL_GONE Channel "paid"/,
  ],
  'a renamed input of an undo step': [
    {
      ...amount,
      steps: [{ set: { a: 1 }, compensate: [call({ amount: 1 })] }, pause, { compensate: 'all' }],
    },
    booking('cents'),
    /"cents" is required/,
  ],
  'a renamed input of a send': [
    { ...amount, steps: [{ send: 'book', body: '={amount: 1}' }] },
    booking('cents'),
    /"cents" is required/,
  ],
  'a renamed input of jobs': [{ input: amount.input }, booking('cents'), /"cents" is required/],
  'a renamed input without a schema': [
    { steps: amount.steps },
    { steps: booking('cents').steps },
    /NOT_COMPARABLE.*no schema.*"amount".*"cents"/,
  ],
  'a renamed field on a local channel': [
    { ...local, message: amount.input, steps: [{ send: 'next', body: '={amount: 1}' }] },
    { ...local, message: risk },
    /"next".*"risk" is required/,
  ],
  'a new optional input': [amount, { input: object({ amount: number, 'note?': number }) }, null],
  'a new optional input that is already sent with another type': [
    { ...amount, steps: [call({ amount: 1, note: 2 })] },
    { input: object({ amount: number, 'note?': string }) },
    /"note" is an integer, and must be a string/,
  ],
  'requiring an input that every step sends': [
    { ...amount, input: object({ 'amount?': number }) },
    amount,
    null,
  ],
  'a limit that the steps keep': [amount, { input: object({ amount: { ...number, maximum: 100 } }) }, null],
  'a limit that a step breaks': [
    amount,
    { input: object({ amount: { ...number, maximum: 99 } }) },
    /maximum: 99/,
  ],
  'a first schema that the steps keep': [
    passing('n'),
    { ...passing('n'), input: object({ n: number }) },
    null,
  ],
  'a first schema for a value that may be null': [
    passing('n?'),
    { ...passing('n?'), input: object({ n: number }) },
    /"n" may be null/,
  ],
  'a new pattern': [
    { input: object({ id: string }) },
    { input: object({ id: { ...string, pattern: '^A' } }) },
    /NOT_COMPARABLE.*"id" cannot be compared.*"pattern"/,
  ],
  'a renamed answer': [reading(risk), { answer: object({ score: number }) }, /answers .*"risk" is required/],
  'a lost optional answer that is read': [
    reading(object({ 'risk?': number })),
    { answer: object({}) },
    /"risk" is missing/,
  ],
  'a lost optional answer that is not read': [
    reading(object({ risk: number, 'why?': string })),
    { answer: risk },
    null,
  ],
  'a first schema of answers with the field that is read': [reading(), { answer: risk }, null],
  'a first schema of answers without the field that is read': [
    reading(),
    { answer: object({ score: number }) },
    /"risk" is missing/,
  ],
  'a new answer that the old schema forbids': [
    reading({ ...risk, additionalProperties: false }),
    { answer: object({ risk: number, 'why?': string }) },
    /"why" is not allowed/,
  ],
  'a new error': [
    { ...amount, task: { errors: ['A'] } },
    { ...amount, task: { errors: ['A', 'B'] } },
    /new error "B"/,
  ],
  'a worker that is no longer idempotent': [
    { ...amount, task: { effect: 'idempotent' } },
    { ...amount, task: { effect: 'once' } },
    /repeat a task/,
  ],
  'a renamed field of an awaited message': [
    waiting(risk, '=paid.risk'),
    { message: object({ score: number }) },
    /"paid": new messages.*"risk"/,
  ],
  'a new required field of an awaited message': [
    waiting(risk, '=paid.risk'),
    { message: object({ risk: number, by: string }) },
    /may refuse: "by"/,
  ],
  'a new optional field of an awaited message': [
    waiting(risk, '=paid.risk'),
    { message: object({ risk: number, 'by?': string }) },
    null,
  ],
  'a lost field of a message that is not read': [
    waiting(object({ risk: number, by: string }), '=paid.risk'),
    { message: risk },
    null,
  ],
  'a lost field of a message that is passed on': [
    waiting(object({ risk: number, by: string }), '=paid'),
    { message: risk },
    /"by" is required/,
  ],
  'a changed start message': [
    { message: risk, steps: [{ start: 'paid' }, pause] },
    { message: amount.input },
    null,
  ],
  'a channel that is gone': [amount, { channels: [] }, /CHANNEL_GONE Channel "book"/],
};

for (const [name, [before, after, expected]] of Object.entries(changes)) {
  test(`${name} has ${expected === null ? 'no' : 'one'} finding`, () => {
    const lines = changeFindings(modelOf(before), modelOf(after)).map(
      ({ code, message }) => `${code} ${message}`,
    );
    assert.equal(lines.length, expected === null ? 0 : 1, lines.join('\n'));
    if (expected !== null) assert.match(lines[0], expected);
  });
}

test('new conflicts with an older code count from their edition, and neither hide nor crowd out an older one', () => {
  const conflict = (name, more) => ({
    kind: 'channel-gone',
    name,
    mismatches: [],
    place: {},
    version: 'version 1',
    ...more,
  });
  const novel = Array.from({ length: 60 }, (_, index) => conflict(`c${index}`, { countsFrom: 6 }));
  const countedIn = (edition) =>
    conflictFindings([...novel, conflict('c59')], modelOf({ edition })).filter(
      ({ countsFrom }) => countsFrom === undefined,
    );
  assert.match(
    countedIn(5)
      .map(({ message }) => message)
      .join('\n'),
    /^Channel "c59"[^\n]*$/,
  );
  assert.equal(countedIn(6).length, 51);
});
