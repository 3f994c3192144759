/** FEEL, in a script task. */
import { main } from './support/bpmn.ts';
import { line, script } from './support/nodes.ts';

/** The expression gives the value over the variables. */
const feel = (id, source, expression, value, variables = {}) => ({
  id,
  source,
  files: main(line(script('F', `=${expression}`, 'r'), 'A')),
  steps: [
    ['start', variables],
    ['sees A', { r: value }],
  ],
});

export const scenarios = [
  feel(
    'feel-01',
    'feel InterpreterNonExistingVariableExpressionTest',
    '[x = 1, x = null, x < 1, x.y, x between 1 and 3]',
    [false, true, null, null, null],
  ),
  feel('feel-02', 'feel InterpreterExpressionTest, if-then-else', 'if x < 5 then "low" else "high"', 'high', {
    x: 'foo',
  }),
  feel('feel-04', 'feel InterpreterListExpressionTest, projection', 'xs.a', [1, null], {
    xs: [{ a: 1 }, { b: 2 }],
  }),
  feel(
    'feel-05',
    'feel BuiltinFunctionsTest',
    '[is defined(x), is defined(n), get or else(n, 4)]',
    [false, false, 4],
    { n: null },
  ),
  feel(
    'feel-06',
    'feel BuiltinContextFunctionsTest',
    'context merge(context put(c, ["a", "b"], 1), {z: get value(c, ["a", "k"])})',
    { a: { k: 2, b: 1 }, z: 2 },
    { c: { a: { k: 2 } } },
  ),
  feel(
    'feel-07',
    'feel BuiltinStringFunctionsTest',
    '[replace(s, "(\\d{3})(\\d{3})(\\d{4})", "($1) $2-$3"), split("a;b;;", ";"), substring(s, -2)]',
    ['(012) 345-6789', ['a', 'b', '', ''], '89'],
    { s: '0123456789' },
  ),
  feel(
    'feel-09',
    "feel StringBuiltinFunctions: Java's regular expressions",
    'matches(s, "(?i)^urgent")',
    true,
    { s: 'URGENT: call' },
  ),
  feel(
    'feel-10',
    'feel InterpreterDateTimeExpressionTest',
    '[string(date("2012-12-25") - date("2012-12-24")), day of week(date("2019-09-17")), date("2020-09-30").weekday]',
    ['P1D', 'Tuesday', 3],
  ),
  feel(
    'feel-11',
    'feel BuiltinListFunctionsTest',
    '[sum([]), count([]), mean([1, 2, 3]), distinct values([1, 2, 1]), sort([3, 1, 2], function(x, y) x < y)]',
    [null, 0, 2, [1, 2], [1, 2, 3]],
  ),
  feel('feel-12', 'feel InterpreterStringExpressionTest', '"n: " + n', null, { n: 1 }),
  feel(
    'feel-14',
    'feel BuiltinConversionFunctionsTest',
    '[string([1, "a"]), string({a: 1}), string(null), number("1.500", ".")]',
    ['[1, "a"]', '{a:1}', null, 1500],
  ),
  feel(
    'feel-15',
    'feel InterpreterListExpressionTest, for',
    'for o in orders, l in o.lines return o.id + ":" + l',
    ['a:x', 'a:y', 'b:z'],
    {
      orders: [
        { id: 'a', lines: ['x', 'y'] },
        { id: 'b', lines: ['z'] },
      ],
    },
  ),
  feel(
    'feel-16',
    'feel InterpreterExpressionTest: a variable may have the name of a function',
    '[date, count, string(number)]',
    ['d', 2, '3'],
    { date: 'd', count: 2, number: 3 },
  ),
  {
    ...feel(
      'feel-17',
      'feel InterpreterFunctionTest: an unknown function gives null',
      'if true then 1 else unknown(2)',
      1,
    ),
    instead: { refusal: /there is no function 'unknown'/ },
  },
];
