import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import { basename } from 'node:path';
import { test } from 'node:test';
import fc from 'fast-check';
import { checkTables } from '../../../../definitions/checks/tables/check-tables.ts';
import { compileDecisions } from '../../../../definitions/dmn/decisions.ts';
import { lintFile } from '../../../../definitions/package/report/file.ts';
import { corpus, hasCorpus } from '../../../support/corpus.ts';
import { isFullRun } from '../../../support/full-run.ts';
import { lint } from '../../notations/flows/flow-package.ts';
import { file } from '../../notations/flows/program-steps.ts';
import { decide, tableFile } from './table-file.ts';

const fileOf = (rows, options) => file(tableFile(rows, options), 'd.dmn');
const numbered = (rows) => rows.map((row, index) => `${row}|${index + 1}`);
const FIRST = { policy: 'FIRST' };
const of = (...inputs) => ({ inputs });
const standard = (...inputs) => ({ inputs, dialect: 'standard' });
const day = (number) => `date("2030-01-${number}")`;
const LEVEL =
  '<itemDefinition name="level"><typeRef>string</typeRef><allowedValues><text>"x","y"</text></allowedValues></itemDefinition>';

for (const [expected, rows, options] of [
  [/write 1000000,/, ['> 1,000,000|1']],
  [/write 1500,/, ['1,500|1']],
  [/write 250000,/, ['not(250,000)|1']],
  [/write 9\.99,/, ['<= 9,99|1']],
  [/write 2500 or 2\.5/, ['[0..2.500]|1']],
  [/write 10000 or 10\./, ['1|10.000']],
  [/write "very high"/, ['1|"low"', '2|very high']],
  [/write "gold"/, ['"silver", gold|1'], of('a:string')],
  [/write "erho\u0308ht"/, ['1|"low"', '2|erho\u0308ht']],
  [/write true/, ['Yes|1', 'false|2'], of('a:boolean')],
  [/no string equals 5/, ['5|1'], { ...of('a:string'), dialect: 'camunda7' }],
  [/rule 2 is empty/, ['1|1', '|'], FIRST],
  [/rule 1 is empty/, ['-|', '1|1'], FIRST],
  [
    /rules 1 and 2 both match when a is 5 and b is "x"/,
    ['<= 5|"x"|1', '>= 5|-|2'],
    of('a:number', 'b:string'),
  ],
  [/both match when a passes `> limit`/, ['> limit|1', '-|2']],
  [/both match when a is date\("2030-01-10"\)/, [`<= ${day(10)}|1`, `>= ${day(10)}|2`], of('a:date')],
  [/ANY, as their outputs differ/, ['<= 5|1', '>= 5|2'], { policy: 'ANY' }],
  [/rule 1 never matches/, ['> 10|< 5|1'], of('a:number', 'a:number')],
  [/rule 1 never matches/, ['"z"|1'], { ...standard('a:level'), items: LEVEL }],
  [/rule 3 never decides/, numbered(['< 5', '>= 5', '[1..9]']), FIRST],
  [/when a is between 10 and 11/, ['<= 10|1', '>= 11|2']],
  [/when a is between date/, [`<= ${day(10)}|1`, `>= ${day(12)}|2`], of('a:date')],
  [/when b is "y" and a is 5/, numbered(['< 5|-', '>= 5|"x"', '> 5|"y"']), of('a:number', 'b:string')],
]) {
  test(`lint advises ${expected} of the table ${rows.join(' / ')}`, () => {
    const findings = lintFile(fileOf(rows, options));
    assert.equal(findings.length, 1, JSON.stringify(findings));
    assert.match(findings[0].message, expected);
    assert.equal(findings[0].isAdvice, true);
  });
}

for (const [name, [rows, options]] of Object.entries({
  'lists of numbers': [numbered(['100,200,300', '01,02', '7,8', '< 0, >= 500'])],
  'fractions of three digits': [['1|1.000', '2|0.125']],
  'separators in strings and calls': [['1|"> 1,000"', '> max(1,000)|"2030-01-01"']],
  'variables as results': [['1|"x"', '2|a', '3|managerId', '4|team', '5|team + "s"']],
  'a variable among numbers': [['1|5', '2|limit']],
  'numbers in a column of the default type': [['1|1', '2|2'], of('a:string')],
  'ranges of integers': [['<= 10|1', '>= 11|2'], { ...of('a:integer'), dialect: 'camunda7' }],
  'ranges of cents': [['<= 9.99|1', '>= 10|2']],
  'ranges of days': [[`<= ${day(10)}|1`, `>= ${day(11)}|2`], of('a:date')],
  'ranges of seconds': [['<= time("11:59:59")|1', '>= time("12:00:00")|2'], of('a:time')],
  'a gap with a default': [['< 1|1', '> 9|2'], { otherwise: '0' }],
  'a gap that a variable may fill': [numbered(['< 1', '> 9', '< limit']), FIRST],
  'a gap of values that are not allowed': [['<= 2|1', '>= 3|2'], standard('a:number:1, 2, 3, 4')],
  'a gap inside one cell': [['< 0, > 100|1', '> 200|1'], { policy: 'ANY' }],
  'overlaps and gaps that are collected': [numbered(['< 1', '< 2', '> 9']), { policy: 'COLLECT' }],
  'bounds in two columns': [['-|< 5|1', '>= 5|-|2'], of('a:number', 'a:number')],
  'inputs that exclude each other': [['true|-|1', '-|true|2'], of('a > 5:boolean', 'a < 3:boolean')],
  'negations of the allowed values': [['not("x")|1', 'not("y")|2'], { ...standard('a:level'), items: LEVEL }],
  'a last rule for null': [['true|1', 'false|2', '-|'], { ...FIRST, ...of('a:boolean') }],
})) {
  test(`lint says nothing of ${name}`, () => assert.deepEqual(lintFile(fileOf(rows, options)), []));
}

test('a word is a variable if a process of the package sets it', () => {
  const flow = 'steps: [{ set: { manager: ="ada" } }, { decide: d, output: who }]';
  assert.deepEqual(lint({ 'flows/p.yaml': flow, 'rules/d.dmn': tableFile(['1|"clerk"', '2|manager']) }), []);
});

// --- the evaluator as the judge

const numRuns = isFullRun ? 300 : 40;
const bound = fc.integer({ min: -1, max: 3 });
const joined = (...parts) => fc.tuple(...parts).map((texts) => texts.join(''));
const range = fc.oneof(
  joined(fc.constantFrom('< ', '<= ', '> ', '>= '), bound),
  joined(fc.constantFrom('[', '('), bound, fc.constant('..'), bound, fc.constantFrom(']', ')')),
);
const numberCell = fc.oneof(
  fc.constantFrom('-', '-', 'null', '1', '= 2', '!= 1', '0, > 2', 'not(0, 2)', 'not([0..2))'),
  range,
);
const textCell = fc.constantFrom('-', '-', '"x"', '"y"', '"x", "y"', 'not("x")');
const rowsOf = (...cells) =>
  fc.array(
    fc.tuple(...cells).map((row) => row.join('|')),
    { minLength: 2, maxLength: 5 },
  );
const NUMBERS = Array.from({ length: 11 }, (_, index) => index / 2 - 1.5);
const COLUMNS = of('a:number', 'b:string', 'c:number');

/** Returns a function that lists the numbers of the rules that match. */
function matcherOf(rows) {
  const compiled = compileDecisions([fileOf(numbered(rows), { ...COLUMNS, policy: 'RULE ORDER' })]);
  return (inputs) => decide(compiled, inputs).value ?? [];
}

function claimsOf(rows, policy, pattern) {
  return lintFile(fileOf(numbered(rows), { ...COLUMNS, policy }))
    .map(({ message }) => pattern.exec(message)?.slice(1).map(Number))
    .filter(Boolean);
}

test('lint finds the overlaps and the idle rules that the evaluator finds, and no others', () => {
  const values = [...NUMBERS, null];
  const points = values.flatMap((a) => values.flatMap((c) => ['x', 'y', 'z'].map((b) => ({ a, b, c }))));
  const property = fc.property(rowsOf(numberCell, textCell, numberCell), (rows) => {
    const hits = points.map(matcherOf(rows));
    const idle = rows.map((_, index) => index + 1).filter((rule) => !hits.some(([first]) => first === rule));
    assert.deepEqual(claimsOf(rows, 'FIRST', /^rule (\d) never/).flat(), idle);
    const pairs = claimsOf(rows, 'UNIQUE', /^rules (\d) and (\d) both/);
    for (const pair of pairs) assert.ok(hits.some((rules) => pair.every((rule) => rules.includes(rule))));
    const isLeft = (rule) => !pairs.some(([, reported]) => reported === rule);
    assert.ok(hits.every((rules) => rules.filter(isLeft).length < 2));
  });
  fc.assert(property, { numRuns });
});

test('lint finds a gap exactly if the evaluator matches nothing between two ranges', () => {
  const property = fc.property(rowsOf(range, textCell, fc.oneof(fc.constant('-'), range)), (rows) => {
    const match = matcherOf(rows);
    const hasGap = (pointAt) =>
      /10+1/.test(NUMBERS.map((value) => Math.sign(match(pointAt(value)).length)).join(''));
    const isFound = ['x', 'y', 'z'].some((b) =>
      NUMBERS.some((fixed) => hasGap((a) => ({ a, b, c: fixed })) || hasGap((c) => ({ a: fixed, b, c }))),
    );
    assert.equal(claimsOf(rows, 'FIRST', /^no rule matches.*in the gap/).length > 0, isFound);
  });
  fc.assert(property, { numRuns });
});

// --- large tables

test('one gap, one overlap and the missing last band are found in a long table', () => {
  // A file may have 10,000 expressions.
  const rows = Array.from({ length: isFullRun ? 4_999 : 500 }, (_, index) => `[${index}..${index + 1})`);
  const findings = lintFile(fileOf(numbered(rows.with(400, '(400..401]'))));
  assert.deepEqual(
    findings.map(({ message }) => /a is \d+/.exec(message)[0]),
    [`a is ${rows.length}`, 'a is 400', 'a is 401'],
  );
});

test('a table with 2^40 regions is given up with a note and no false alarm, and its findings are limited', () => {
  const inputs = Array.from({ length: 41 }, (_, index) => `a${index}:number`);
  const row = (cellAt) => inputs.map((_, column) => cellAt(column) || '-').join('|');
  const rows = inputs.slice(1).map((_, rule) => row((column) => (column === rule || column === 40) && '< 1'));
  // The last rule wins only where no other column is below 1, which the search reaches last.
  const all = numbered([...rows, row((column) => column === 40 && '< 1')]);
  assert.deepEqual(
    lintFile(fileOf(all, { inputs, ...FIRST, otherwise: '0' })).map(({ code }) => code),
    ['SUTRA.PACKAGE.TYPES_NOT_FOLLOWED'],
  );
  assert.equal(lintFile(fileOf(all, { inputs })).length, 20);
});

if (hasCorpus) {
  test('the only finding in the tables of the TCK is a real gap, between [120..130) and > 130', () => {
    const findings = readdirSync(`${corpus}/dmn-tck`, { recursive: true })
      .filter((path) => path.endsWith('.dmn'))
      .map((path) => ({ path: basename(path), content: readFileSync(`${corpus}/dmn-tck/${path}`) }))
      .filter(({ content }) => content.includes('decisionTable'))
      .flatMap((each) => compileDecisions([each]).models)
      .flatMap(({ source }) => checkTables(source));
    assert.deepEqual(
      findings.map(({ code, place }) => `${place.file} ${code}`),
      ['0004-lending.dmn SUTRA.LINT.RULES_LEAVE_GAP'],
    );
  });
}
