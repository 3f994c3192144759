/** A flow gets exactly its `inputs`, and gives its `result`. */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { packageTypes } from '../../../../../cli/dev/package-types.ts';
import { compilePackage } from '../../../../../definitions/package/package.ts';
import { inbound } from '../../../../engine/core/instance.ts';
import { call, errorsOf, filesOf, Run } from './package.ts';

const schemas = {
  'schemas/claim/default.json': { type: 'object', required: ['id'], properties: { id: { type: 'string' } } },
};
const book = {
  inputs: { claim: 'urn:claim', amount: 'number', days: { type: 'list<date>', optional: true } },
  result: { total: '=amount * 2', year: '=if days = null then null else days[1].year' },
  steps: [{ call: 'work', id: 'booking' }],
};
const input = { claim: '={id: "C"}', amount: 5 };
const given = { claim: { id: 'C' }, amount: 5 };
const calling = (step, called = book) => ({
  ...schemas,
  book: called,
  main: { steps: [{ flow: 'book', input, ...step }] },
});
const alone = (more) => ({ ...schemas, main: { ...book, ...more } });

describe('a deployment is refused for', () => {
  for (const [name, flows, expected] of [
    ['a call without input', calling({ input: undefined }), /"claim" is missing[^]*"amount" is missing/],
    [
      'a misnamed input',
      calling({ input: { claim: input.claim, amuont: 5 } }),
      /no input "amuont", but there is "amount"/,
    ],
    [
      'an input of a flow that takes none',
      calling({}, { inputs: {}, steps: book.steps }),
      /no input "claim"/,
    ],
    [
      'another type',
      calling({ input: { ...input, amount: '="5"' } }),
      /"amount" is a string, and must be a number/,
    ],
    [
      'another type in a list',
      calling({ input: { ...input, days: '=[1]' } }),
      /"days.\*" is a number, and must be a date/,
    ],
    ['null', calling({ input: { ...input, amount: '=null' } }), /"amount" is null/],
    [
      'a value that breaks the schema',
      calling({ input: { ...input, claim: '={no: 1}' } }),
      /"claim.id" is required/,
    ],
    [
      'an output without a result',
      calling({ output: 'x' }, { steps: book.steps }),
      /no result for the output "x"/,
    ],
    ['an unknown type', alone({ inputs: { a: 'integer' } }), /"integer" is not the type of an input/],
    ['an unknown schema', alone({ inputs: { a: 'urn:clam' } }), /"schemas\/clam" has none/],
    ['a result without inputs', alone({ inputs: undefined }), /result needs inputs/],
    [
      'a timer that cannot give an input',
      alone({ steps: [{ start: { timer: '0 2 * * *' } }] }),
      /"claim" is missing/,
    ],
    ['a message under another name', alone({ steps: [{ start: 'in' }] }), /the message gives only "payload"/],
  ])
    test(name, () => assert.match(errorsOf(flows), expected));
});

test('a called flow sees only its inputs, and its caller takes the result by a name, a mapping or merge', () => {
  for (const [option, expected] of [
    [{ output: 'booking' }, { booking: { total: 10, year: null } }],
    [{ output: { paid: '=amount' } }, { paid: 5 }],
    [{ merge: true }, { total: 10, year: null }],
  ]) {
    const run = new Run(calling(option)).start({ variables: { days: 3 } }).finishCalls('booking');
    assert.deepEqual(run.sends[0].body, { ...given, days: null });
    assert.deepEqual(run.variables, { days: 3, ...expected });
  }
});

test('a call whose input turns out wrong stops at its step until it is corrected', () => {
  const run = new Run(calling({ input: { ...input, amount: '=total' } })).start({
    variables: { total: null },
  });
  assert.equal(run.failureCode, 'SUTRA.CORE.SIGNATURE_MISMATCH');
  assert.deepEqual(run.sends, []);
  assert.equal(run.set({ total: 3 }).retry().sends[0].body.amount, 3);
});

test('a start by id or by a message is refused if it does not fit, and else ends with the result', () => {
  for (const [steps, optionsOf] of [
    [book.steps, (variables) => ({ variables })],
    [[{ start: 'in', merge: true }, ...book.steps], (payload) => ({ message: inbound(payload) })],
  ]) {
    const run = new Run(alone({ steps }));
    const start = (variables) => run.apply(run.startStimulus(optionsOf(variables)));
    assert.match(start({ claim: given.claim }).message, /"amount" is missing/);
    assert.match(start({ ...given, approved: true }).message, /no input "approved"/);
    assert.match(start({ ...given, amount: '5' }).message, /"amount" is a string, and must be a number/);
    assert.match(
      start({ ...given, days: ['2030-02-30'] }).message,
      /"days\[1\]" is a string, and must be a date/,
    );
    start({ ...given, days: ['2030-02-03'] });
    assert.deepEqual(run.finishCalls('booking').variables.result, { total: 10, year: 2030 });
  }
});

test('an instance whose result cannot be evaluated is kept for repair', () => {
  const main = {
    inputs: { n: 'number' },
    result: { sum: '=sum(for i in 1..n return i)' },
    steps: [call('a')],
  };
  const run = new Run({ main }).start({ variables: { n: 1e9 } }).finishCalls('a');
  assert.equal(run.status, 'failed');
  assert.deepEqual([run.set({ n: 3 }).retry().status, run.variables.result], ['completed', { sum: 6 }]);
});

test('lint follows the types into a flow, into its result, and out of it', () => {
  const flows = calling({ output: 'booking' }, { ...book, result: { total: '=amout', id: '=claim.idd' } });
  flows.main.steps.push(call('a', '=booking.totl'));
  const messages = compilePackage(filesOf(flows))
    .findings.map(({ message }) => message)
    .join('\n');
  for (const name of ['amout', 'idd', 'totl']) assert.match(messages, new RegExp(name));
});

test('the generated types have the start and the result', () => {
  const text = packageTypes(compilePackage(filesOf(alone())).model);
  assert.match(text, /"main": \{ "claim": Claim; "amount": number; "days"\?: string\[\] \| null \};/);
  assert.match(text, /"result"\?: \{ "total": number \| null; "year": number \| null \};/);
});

test('a start may give a business key, which is checked only if it is an input', () => {
  const flow = (inputs) => new Run({ main: { inputs, steps: [call('a')] } });
  const variables = { businessKey: 'K-1' };
  assert.deepEqual(flow({}).start({ variables }).variables, variables);
  assert.equal(flow({ businessKey: 'string' }).start({ variables }).status, 'running');
  const typed = flow({ businessKey: 'number' });
  assert.equal(typed.refusalOf(typed.startStimulus({ variables })), 'SUTRA.CORE.SIGNATURE_MISMATCH');
});
