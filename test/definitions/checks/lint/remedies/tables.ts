/** Applies the remedies for decision tables. */
import assert from 'node:assert/strict';
import { tableFile } from '../table-file.ts';
import { calls, flow, remedy, start } from './remedy.ts';

const deciding = (rows, options) =>
  flow('{ decide: d, output: r }, { call: use }', { 'rules/d.dmn': tableFile(rows, options) });
const gives = (variables, result) => (p) => assert.deepEqual(start(p, variables).sends[0].body.r, result);
const SECOND_RULE = /(?<=<\/rule>)\n.*/;
const FIRST = { policy: 'FIRST' };

for (const [advice, rows, edit, a, result, options] of [
  ['write 1000,', ['> 1,000|1', '<= 1000|2'], ['1,000', '1000'], 50, 2],
  ['write 9.5,', ['> 9,5|1', '<= 9.5|2'], ['9,5', '9.5'], 9.2, 2],
  ['put a space after the comma', ['50,100|1'], ['50,100', '50, 100'], 100, 1],
  ['write 1500 or 1.5', ['> 1.500|1', '-|2'], ['1.500', '1500'], 2, 2, FIRST],
  ['write 1500 or 1.5', ['> 1.500|1'], ['1.500', '1.5'], 2, 1],
  ['write [10..20]', ['10-20|1'], ['10-20', '[10..20]'], 15, 1],
  [
    'write date("2030-10-10")',
    ['> 2030-10-10|1'],
    ['2030-10-10', 'date("$&")'],
    '2030-10-11',
    1,
    { inputs: ['date(a):date'] },
  ],
  ['write "high"', ['1|"low"', '2|high'], ['high', '"high"'], 2, 'high'],
  ['(high) if you mean the variable', ['1|"low"', '2|high'], ['high', '(high)'], 2, 'of the caller'],
  ['write true', ['yes|1'], ['yes', 'true'], true, 1, { inputs: ['a:boolean'] }],
  ['remove the quotes', ['"7"|1'], ['"7"', '7'], 7, 1],
  ['put it in quotes', ['77|1', '"x"|2'], ['77', '"77"'], '77', 1, { inputs: ['a:string'] }],
  ['correct the type of the column', ['"7"|1'], ['number', 'string'], '7', 1],
  ['fill it in', ['1|1', '|'], [/<text></g, '<text>2<'], 2, 2],
  ['fill it in, or remove it', ['1|1', '|'], [SECOND_RULE, ''], 1, 1],
  ['correct the entry', ['0, > 9|1', '[9..1]|2'], ['[9..1]', '(0..9]'], 5, 2],
  ['or remove the rule', ['0|1', '[9..1]|2'], [SECOND_RULE, ''], 0, 1],
  ['narrow one of them', ['>= 5|1', '<= 5|2'], ['>=', '>'], 5, 2],
  ['choose the hit policy FIRST', ['>= 5|1', '<= 5|2'], ['UNIQUE', 'FIRST'], 5, 1],
  ['move it up', ['> 1|1', '> 5|2'], [/(<rule>.*)\n(.*)/, '$2$1'], 6, 2, FIRST],
  ['move it up, or remove it', ['> 1|1', '> 5|2'], [SECOND_RULE, ''], 6, 1, FIRST],
  ['let the ranges meet', ['> 5|1', '< 5|2'], ['> 5', '>= 5'], 5, 1],
  ['or add a rule', ['> 5|1', '< 5|2'], [/(<rule>.*)> 5(.*)/, '$&$1 5$2'], 5, 1],
]) {
  remedy(advice, deciding(rows, options), edit, gives({ a, high: 'of the caller' }, result));
}

// --- remedies that depend on the type of the values

const TEXT = { inputs: ['a:string'] };
for (const [advice, rows, edit, a, result, options] of [
  ['write true, or correct', ['"yes"|1', 'false|2'], ['"yes"', 'true'], true, 1, { inputs: ['a:boolean'] }],
  ['write a number', ['"ten"|1'], ['"ten"', '10'], 10, 1],
  ['write "2030-10-10"', ['2030-10-10|1', '"x"|2'], ['2030-10-10', '"$&"'], '2030-10-10', 1, TEXT],
  ['write "10-20"', ['10-20|1', '"x"|2'], ['10-20', '"$&"'], '10-20', 1, TEXT],
  ['for a string write "007"', ['1|007'], ['007', '"$&"'], 1, '007'],
  ['write true for a boolean', ['yes|1', 'no|2'], ['yes', 'true', '>no<', '>false<'], true, 1, TEXT],
  ['write [0..5)', ['>= 0, < 5|1', '-|2'], ['>= 0, &lt; 5', '[0..5)'], 7, 2, FIRST],
  ['add a rule or widen one', ['< 5|1', '[5..9]|2'], ['[5..9]', '>= 5'], 10, 2],
]) {
  remedy(advice, deciding(rows, options), edit, gives({ a }, result));
}

remedy(
  'write false, or (no)',
  {
    ...deciding(['yes|1', 'no|2'], TEXT),
    'flows/p.yaml': 'inputs: { a: boolean }\nsteps: [{ decide: d, output: r }, { call: use }]',
  },
  ['yes', 'true', '>no<', '>false<'],
  gives({ a: false }, 2),
);

const setting = (value) => flow(`{ set: { r: ${value} } }, { call: use }`);
remedy('write ="4100-20"', setting('=4100-20'), ['4100-20', '"$&"'], gives({}, '4100-20'));
remedy('write PT5M', setting('="P5M"'), ['P5M', 'PT5M'], gives({}, 'PT5M'));
remedy('P0Y5M if you mean months', setting('="P5M"'), ['P5M', 'P0Y5M'], gives({}, 'P0Y5M'));

// --- choices

const choosing = (first, second) => ({
  'flows/p.yaml': `inputs: { a: number }
steps: [{ choose: [{ when: =${first}, steps: [{ call: one }] }, { when: =${second}, steps: [{ call: two }] }] }, { call: use }]`,
});
const takes = (a, channel) => calls((p) => start(p, { a }), channel);
remedy('add a case or widen one', choosing('a < 5', 'a > 5'), ['> 5', '>= 5'], takes(5, 'two'));
remedy('add `else: []`', choosing('a < 5', 'a > 5'), ['] }] }', '] }, { else: [] }] }'], takes(5, 'use'));
remedy(
  'move it before them',
  choosing('a > 5', 'a > 9'),
  [/(\{ when.*?\] \}), (\{ when.*?\] \})/, '$2, $1'],
  takes(10, 'two'),
);
remedy('join them with `or`', choosing('a < 1 and a > 9', 'a = 5'), [' and ', ' or '], takes(10, 'one'));
remedy(
  'with `and` in place of `or`',
  choosing('a = null', 'a > 2 or a < 9'),
  [' or a < 9', ' and a < 9'],
  takes(10, 'use'),
);

remedy(
  'give this path an end of its own',
  flow(
    '{ try: [{ call: book, compensate: [{ call: undo }] }, { call: ship }], on-error: { steps: [{ compensate: all }] } }, { end: shipped }',
  ),
  ['{ compensate: all }', '$&, { end: cancelled }'],
  (_, { processes }) => {
    const { nodes, flows } = processes.get('p');
    assert.equal(nodes.get(flows.get(nodes.get('end-shipped').incoming[0]).sourceId).kind, 'subProcess');
  },
);

// --- warnings of the compiler

const RIGHT = tableFile(['1|2']);
const changed = (from, to) => ({ ...deciding([]), 'rules/d.dmn': RIGHT.replace(from, to) });
const IMPORT = '<import name="x" namespace="urn:x" importType="http://www.w3.org/2001/XMLSchema"/>';
for (const [advice, files] of [
  ['add rules', deciding([])],
  ['write its expression', changed(/<decisionTable.*<\/decisionTable>/s, '')],
  ['take it away', changed('<decision ', `${IMPORT}$&`)],
]) {
  remedy(advice, files, { 'rules/d.dmn': RIGHT }, gives({ a: 1 }, 2));
}
remedy(
  'the parameters that the finding names',
  deciding(['1|abs(-2, 1)']),
  ['-2, 1', '-2'],
  gives({ a: 1 }, 2),
);
remedy('Use a built-in function', deciding(['1|"abs"(-2)']), ['"abs"', 'abs'], gives({ a: 1 }, 2));
remedy(
  'correct these first',
  deciding(Array(50).fill(`1|max(${Array(10).fill('[2][0]')})`), { policy: 'ANY' }),
  [/\[0\]/g, '[1]'],
  gives({ a: 1 }, 2),
);
