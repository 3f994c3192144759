/** JUEL texts and the FEEL that is made of them, by hand. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { Temporal, type Context, type Value } from '../../../definitions/data/values/value.ts';
import { translateJuel } from '../../../definitions/feel/camunda/juel/translate.ts';
import { evaluateFeel, evaluateJuel, feelOf, NOW_MS } from './juel-run.ts';

describe('JUEL texts are written in FEEL', () => {
  const rows: readonly (readonly [juel: string, feel: string])[] = [
    // Texts.
    ['kermit', '"kermit"'],
    ['', '""'],
    [' \n ', '""'],
    ['say "hi" \\ there\n${1}', String.raw`"say \"hi\" \\ there\n1"`],
    ['${a}', 'a'],
    ['\n  #{ a }\n', 'a'],
    ['Order ${id} of ${customer}', 'string join(["Order ", string(id), " of ", string(customer)])'],
    ['${a}${b}', 'string join([string(a), string(b)])'],
    ["${'start'}${'Signal'}", '"startSignal"'],
    ['v${1}${true}${null}${07}', 'string join(["v1true", string(7)])'],
    ['${a > 3}!', 'string join([string(juelCompare(a, ">", 3)), "!"])'],
    ["${f ? 'Mr.' : 'Mrs.'} X", 'string join([if juelBoolean(f) then "Mr." else "Mrs.", " X"])'],
    [
      '\\${a} $5 #1 \\\\ \\#{b} { } ${c}',
      String.raw`string join(["${'${a}'} $5 #1 \\\\ #{b} { } ", string(c)])`,
    ],
    // Literals.
    [String.raw`${'${'}'it\'s "x" \\ y'}`, String.raw`"it's \"x\" \\ y"`],
    [String.raw`${'${'}"a \"b\" 'c' }"}`, String.raw`"a \"b\" 'c' }"`],
    ['${"\v\f\r\t"}', String.raw`"\u000b\u000c\r` + '\t"'],
    ['${12}', '12'],
    ['${007 + 5. + .5 + 1.50 + 1e3 + 1E+3 + 1.e-3}', '7 + 5 + 0.5 + 1.50 + 1e3 + 1e3 + 1e-3'],
    ['${9223372036854775807}', '9223372036854775807'],
    ['${true == false}', 'true = false'],
    ['${a == null}', 'a = null'],
    // Paths.
    ['${a.b.c}', 'a.b.c'],
    ["${a['b'].c['d e']}", 'get value(a.b.c, "d e")'],
    ['${a.for.null}', 'get value(get value(a, "for"), "null")'],
    ['${a.$x}', 'get value(a, "$x")'],
    ['${a[0].b[12]}', 'a[1].b[13]'],
    ['${a[loopCounter]}', 'juelElement(a, loopCounter)'],
    ['${a[b - 1]}', 'juelElement(a, juelNumber(b) - 1)'],
    ['${a[i]}', 'juelElement(a, i)'],
    ["${a[b ? 'x' : 'y']}", 'juelElement(a, if juelBoolean(b) then "x" else "y")'],
    ['${größe.straße}', 'größe.straße'],
    // Operators.
    ['${a + b - c * d / e}', 'juelNumber(a) + juelNumber(b) - juelNumber(c) * juelNumber(d) / juelNumber(e)'],
    ['${a - (b + c)}', 'juelNumber(a) - (juelNumber(b) + juelNumber(c))'],
    ['${(a - b) + c}', 'juelNumber(a) - juelNumber(b) + juelNumber(c)'],
    ['${a * (b / c)}', 'juelNumber(a) * (juelNumber(b) / juelNumber(c))'],
    ['${(a + b) * -c}', '(juelNumber(a) + juelNumber(b)) * -juelNumber(c)'],
    ['${-(a + b)}', '-(juelNumber(a) + juelNumber(b))'],
    ['${- - a}', '-(-juelNumber(a))'],
    [
      '${a div 2 mod 3}',
      '(function(value, other) if value < 0 then -modulo(-value, other) else modulo(value, other))(juelNumber(a) / 2, 3)',
    ],
    ['${a % 2}', 'if juelNumber(a) < 0 then -modulo(-juelNumber(a), 2) else modulo(juelNumber(a), 2)'],
    [
      '${a.b % c}',
      'if juelNumber(a.b) < 0 then -modulo(-juelNumber(a.b), abs(juelNumber(c))) else modulo(juelNumber(a.b), abs(juelNumber(c)))',
    ],
    ['${7 mod a}', 'modulo(7, abs(juelNumber(a)))'],
    ['${7 % 4}', 'modulo(7, 4)'],
    ['${a eq b}', 'juelCompare(a, "=", b)'],
    ['${a ne b}', 'juelCompare(a, "!=", b)'],
    [
      '${a lt 1 or a gt 2 and a le 3 || a ge 4}',
      'juelCompare(a, "<", 1) or juelCompare(a, ">", 2) and juelCompare(a, "<=", 3) or juelCompare(a, ">=", 4)',
    ],
    ['${(a or b) and c}', '(juelBoolean(a) or juelBoolean(b)) and juelBoolean(c)'],
    ['${a && (b && c)}', 'juelBoolean(a) and (juelBoolean(b) and juelBoolean(c))'],
    ['${a == b == c}', 'juelCompare(juelCompare(a, "=", b), "=", c)'],
    ['${1 == 2 == true}', '(1 = 2) = true'],
    ['${a < b == c > d}', 'juelCompare(a, "<", b) = juelCompare(c, ">", d)'],
    ['${!a}', 'juelBoolean(a) != true'],
    ['${not a.b}', 'juelBoolean(a.b) != true'],
    ['${!(a > 3)}', 'not(juelCompare(a, ">", 3))'],
    ['${!(a == null)}', 'not(a = null)'],
    ['${!!a}', 'not(juelBoolean(a) != true)'],
    ['${!a && b}', 'juelBoolean(a) != true and juelBoolean(b)'],
    ['${empty a}', 'juelCollection(a) in (null, "", [], {})'],
    ['${!empty a.b}', 'not(juelCollection(a.b) in (null, "", [], {}))'],
    ['${not empty a and b}', 'not(juelCollection(a) in (null, "", [], {})) and juelBoolean(b)'],
    ['${empty (a > b)}', 'juelCompare(a, ">", b) in (null, "", [], {})'],
    ['${a ? b : c}', 'if juelBoolean(a) then b else c'],
    ['${a ? b : c ? d : e}', 'if juelBoolean(a) then b else (if juelBoolean(c) then d else e)'],
    ['${(a ? b : c) + 1}', 'juelNumber(if juelBoolean(a) then b else c) + 1'],
    ['${a ? b > 1 : c}', 'if juelBoolean(a) then juelCompare(b, ">", 1) else c'],
    ['${a ? b : c.d}', 'if juelBoolean(a) then b else c.d'],
    // What a literal may stand for.
    ["${a == 'x'}", 'juelCompare(a, "=", "x")'],
    ["${a == 'true'}", 'juelCompare(a, "=", "true")'],
    ["${a.b != 'false'}", 'juelCompare(a.b, "!=", "false")'],
    ["${'5' == a}", 'juelCompare("5", "=", a)'],
    ["${a == '-1.5'}", 'juelCompare(a, "=", "-1.5")'],
    ["${a == '05'}", 'juelCompare(a, "=", "05")'],
    ["${'true' == 'false'}", '"true" = "false"'],
    ["${a > '2026-03-01'}", 'juelCompare(a, ">", "2026-03-01")'],
    // Calls.
    [
      '${list.size()}',
      'count(if juelCollection(list) instance of context then get entries(juelCollection(list)) else juelCollection(list))',
    ],
    ['${a.isEmpty()}', 'juelCollection(a) in (null, "", [], {})'],
    ['${a.length()}', 'string length(a)'],
    ['${a.toString().toLowerCase().toUpperCase()}', 'upper case(lower case(string(a)))'],
    ["${a.equals('true')}", 'a = "true"'],
    ["${a.equalsIgnoreCase('X')}", 'lower case(a) = lower case("X")'],
    ["${a.startsWith('x') and a.endsWith('y')}", 'starts with(a, "x") and ends with(a, "y")'],
    ["${'abc'.contains(a)}", 'contains("abc", a)'],
    [
      "${a.contains('x')}",
      'if juelCollection(a) instance of string then contains(juelCollection(a), "x") else list contains(juelCollection(a), "x")',
    ],
    ["${a.containsKey('x')}", 'list contains(get entries(juelCollection(a)).key, "x")'],
    ["${a.get(0).get('b')}", 'a[1].b'],
    ["${'Activiti'.substring(0,3)}", 'substring("Activiti", 1, 3)'],
    ['${a.substring(2)}', 'substring(a, 3)'],
    ['${a.prop("b").prop("c d").stringValue()}', 'get value(a.b, "c d")'],
    [
      '${a["size"]()}',
      'count(if juelCollection(a) instance of context then get entries(juelCollection(a)) else juelCollection(a))',
    ],
    ['${now()}', 'now()'],
    ['${var:lowerThan(x, 10) && vars:gte("y", z)}', 'juelCompare(x, "<", 10) and juelCompare(y, ">=", z)'],
    ["${variables:equals(x, 'true')}", 'x = "true"'],
    ['${variables:ne(x, 1) ? a : not (b)}', 'if x != 1 then a else juelBoolean(b) != true'],
    ["${var:get('x') + var:getOrDefault(x, 1)}", 'juelNumber(x) + juelNumber(if x = null then 1 else x)'],
    [
      '${var:isNotEmpty(x) || var:isEmpty(y)}',
      'not(juelCollection(x) in (null, "", [], {})) or juelCollection(y) in (null, "", [], {})',
    ],
    // What the engines of the source know.
    ["${execution.getVariable('x') > 5}", 'juelCompare(x, ">", 5)'],
    ['${task.getVariable("x")}', 'x'],
    ['${execution.processBusinessKey}', 'execution.processBusinessKey'],
    ['${execution.getProcessBusinessKey()}', 'execution.processBusinessKey'],
    ['${task.name}', 'task.name'],
    [
      '${nrOfCompletedInstances/nrOfInstances >= 0.5 }',
      'juelCompare(nrOfCompletedInstances / nrOfInstances, ">=", 0.5)',
    ],
    // Words that begin a name of FEEL, side by side.
    ['${date and time}', 'juelBoolean(date) and juelBoolean(time)'],
    ['${date && time[0]}', 'juelBoolean(date) and juelBoolean(time[1])'],
    ['${years and months}', 'juelBoolean(years) and juelBoolean(months)'],
  ];
  for (const [juel, feel] of rows) {
    it(JSON.stringify(juel), () => {
      assert.equal(feelOf(juel), feel);
    });
  }
});

describe('JUEL in FEEL gives', () => {
  const order = {
    id: 7,
    total: 120.5,
    'a-b': 'dash',
    for: 'whom',
    items: [
      { i: 1, sku: 'x' },
      { i: 0, sku: 'y' },
    ],
  };
  const scope: Context = {
    order,
    a: 5,
    i: 1,
    key: 'total',
    none: null,
    no: false,
    text: 'true',
    list: [1, 2],
    bare: {},
  };
  const rows: readonly (readonly [juel: string, value: Value])[] = [
    ['Order ${order.id}: ${none}${order.total}', 'Order 7: 120.5'],
    ["${order['a-b']} ${order.for}", 'dash whom'],
    ['${order.items[0].sku}', 'x'],
    // The elements have an i too.
    ['${order.items[i].sku}', 'y'],
    ['${order.items[i + 5]}', null],
    ['${order[key]}', 120.5],
    ["${order[no ? 'id' : key]}", 120.5],
    ['${-7 % 3}', -1],
    ['${7 % -3}', 1],
    ['${(a - 12) % a}', -2],
    ['${-5.5 % 2}', -1.5],
    ['${!none}', true],
    ['${!no}', true],
    ['${!(none > 3)}', true],
    ['${(none > 3) == no}', true],
    ["${text == 'true'}", true],
    ["${no == 'false'}", true],
    ["${no != 'false'}", false],
    ["${a == '5'}", true],
    ["${none == 'true'}", false],
    ['${empty none && empty "" && empty bare && !empty list && !empty a && !empty no}', true],
    ['${list.size() + order.items.size() + bare.size()}', 4],
    ["${list.contains(2) && text.contains('ru') && !list.contains('ru')}", true],
    ['${none ? 1 : 2}', 2],
    ['${no == (none == 1)}', true],
    ['${date and time}', false],
    ['${now()}', new Temporal('date-time', new Date(NOW_MS).toISOString().replace('.000', ''))],
  ];
  for (const [juel, value] of rows) {
    it(`${JSON.stringify(value)} for ${juel}`, () => {
      assert.deepEqual(evaluateJuel(juel, scope), value);
    });
  }
});

describe('a translation', () => {
  it('has FEEL of the caller for what the source calls otherwise', () => {
    const replacements = new Map([
      ['nrOfInstances', 'numberOfInstances'],
      ['loopCounter', 'loopCounter - 1'],
      ['execution.processBusinessKey', 'businessKey'],
    ]);
    const feel = (juel: string): string => feelOf(juel, { replacements });
    assert.equal(feel('${list[loopCounter]}'), 'juelElement(list, (loopCounter - 1))');
    assert.equal(feel('${nrOfInstances * loopCounter}'), 'numberOfInstances * (loopCounter - 1)');
    assert.equal(feel('${execution.getProcessBusinessKey()}'), 'businessKey');
    assert.equal(
      feel('${execution.processBusinessKey.x + a.nrOfInstances}'),
      'juelNumber(businessKey.x) + juelNumber(a.nrOfInstances)',
    );
    assert.equal(feel("${execution.getVariable('nrOfInstances')}"), 'numberOfInstances');
    assert.equal(
      feel("${execution['processBusinessKey'] == 'nrOfInstances'}"),
      'juelCompare(businessKey, "=", "nrOfInstances")',
    );
    assert.equal(evaluateFeel(feel('${list[loopCounter]}'), { list: ['a', 'b'], loopCounter: 2 }), 'b');
  });

  it('knows where in the source each sign comes from', () => {
    const juel = '  Order ${ids[0]} of ${ empty customer ? "none" : customer.name }';
    const translation = translateJuel(juel);
    assert.equal(translation.kind, 'feel');
    const { text, offsets } = translation;
    assert.equal(offsets.length, text.length + 1);
    const rows: readonly (readonly [feel: string, juel: string])[] = [
      ['"Order ', 'Order'],
      ['ids', 'ids'],
      ['[1]', '[0]'],
      ['1]', '0]'],
      ['if ', '? "none'],
      ['customer) in', 'customer ?'],
      [' in (null', 'empty'],
      ['"none"', '"none"'],
      ['customer.name', 'customer.name'],
      ['.name', 'name }'],
    ];
    for (const [feel, source] of rows) {
      assert.equal(offsets[text.indexOf(feel)], juel.indexOf(source), feel);
    }
  });
});
