/** Where Java and FEEL differ, the JUEL of a Camunda 7 file gives Java's result, fails, or has a warning. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { compileVendor, element, instanceOf, node, vendorFile, zeebeFile } from './vendor-file.ts';

const object = (objectTypeName, value) => ({
  '@camundaType': 'Object',
  value: JSON.stringify(value),
  valueInfo: { objectTypeName, serializationDataFormat: 'application/json' },
});
const variables = {
  list: [{ name: 'a' }],
  order: object('com.example.Order', { total: 5, note: null, tags: ['a', 'b'], buyer: { name: 'b' } }),
  map: object('java.util.HashMap', { a: [1, 'x'], b: { c: null } }),
  text: ' 🙂a ',
  json: '{"a": {"b": 1}}',
  zero: 0,
  none: null,
  price: 5,
  'price@camundaType': 'Double 5',
  'a-b': 2,
  external: 3,
};
const fileOf = (juel) =>
  vendorFile(node('serviceTask', `camunda:expression="${juel}" camunda:resultVariable="the result"`));
const FAILS = Symbol('fails');

for (const [juel, expected] of [
  ['${list.name}', FAILS],
  ['${text.name}', FAILS],
  ['${order.missing}', FAILS],
  ['${order.note}', null],
  ['${none.name}', null],
  ['${map.missing}', null],
  ['${1 == 1 and order.getTotal() == 5}', true],
  ['${order.buyer}', object('java.util.LinkedHashMap', { name: 'b' })],
  ["${'2.5' > 2}", FAILS],
  ["${'2.5' > 2.0}", true],
  ["${'2.5' > 2.25}", true],
  ['${1 / zero}', FAILS],
  ['${1 % 0}', FAILS],
  ['All: ${map} ${order.tags} ${list}${none}', 'All: {a=[1, x], b={c=null}} [a, b] [{"name":"a"}]'],
  ['All: ${order}', FAILS],
  ['${price} or ${zero}', '5.0 or 0'],
  ['${text.length()}', 5],
  ['${text.trim().substring(2).concat(1)}', 'a1'],
  ['${text.substring(9)}', FAILS],
  ['${text.equals(5)}', false],
  ["${S(json).prop('a').prop('b').value()}", 1],
  ["${S(json).prop('b')}", FAILS],
  ["${S(json).hasProp('b')}", false],
  ["${execution.hasVariable('none')}", true],
  ["${execution.hasVariable('count') ? count : 7}", 7],
  ["${execution.getVariable('a-b') + external}", 5],
  ['${dateTime().plusDays(2).minusHours(48) == dateTime()}', true],
  ['${dateTime().plusMonths(1).toDate() > now()}', true],
] as const) {
  test(`${juel} ${expected === FAILS ? 'fails' : `is ${JSON.stringify(expected)}`}`, () => {
    const instance = instanceOf(fileOf(juel)).start({ variables });
    assert.equal(instance.failureCode, expected === FAILS ? 'SUTRA.CORE.EXPRESSION_FAILED' : null);
    if (expected !== FAILS) assert.deepEqual(instance.variables['the result'], expected);
  });
}

for (const [juel, warning] of [
  ['${0.1 + 0.2 == 0.3}', /binary/],
  ['Half: ${10 / 2}', /5\.0/],
  ['${!order.isPaid()}', /bean/],
  ['${tries + 1}', /^$/],
  ['${2 * list.size()}', /^$/],
] as const) {
  test(`the warnings of ${juel} match ${warning}`, () => {
    assert.match(
      compileVendor(fileOf(juel))
        .findings.map(({ message }) => message)
        .join(),
      warning,
    );
  });
}

test('parameters may have any name, and a built list in a text has a warning', () => {
  const parameters = `<camunda:inputOutput>
    <camunda:inputParameter name="Content-Type"><camunda:list><camunda:value>a</camunda:value></camunda:list></camunda:inputParameter>
    <camunda:inputParameter name="in">1</camunda:inputParameter>
    <camunda:inputParameter name="built"><camunda:list/></camunda:inputParameter>
    <camunda:outputParameter name="a b">\${execution.getVariable('Content-Type')[0]}\${in}\${built}</camunda:outputParameter>
  </camunda:inputOutput>`;
  const file = vendorFile(node('serviceTask', 'camunda:type="external" camunda:topic="t"', parameters));
  const instance = instanceOf(file).start();
  assert.deepEqual(instance.sends[0].body, { 'Content-Type': ['a'], in: '1', built: [] });
  assert.equal(instance.answer('n').variables['a b'], 'a1[]');
  assert.match(compileVendor(file).findings[0].message, /JSON/);
});

for (const [format, script, expected] of [
  [
    'groovy',
    `execution.setVariable("a", 'x "y"')\nexecution.setVariable('b', -1); execution.setVariable("c", true);`,
    { a: 'x "y"', b: -1, c: true },
  ],
  ['juel', "${execution.setVariable('a', 1 + 1)}", { a: 2 }],
  ['groovy', 'execution.setVariable("a", "${b()}")', null],
  ['javascript', 'execution.setVariable("a", 010)', null],
  ['javascript', 'execution.setVariable("a", 1); print(a)', null],
] as const) {
  test(`the ${format} script ${JSON.stringify(script)} ${expected ? 'runs' : 'is refused'}`, () => {
    const listener = `<camunda:executionListener event="end"><camunda:script scriptFormat="${format}">${script}</camunda:script></camunda:executionListener>`;
    for (const inside of [
      node('scriptTask', `scriptFormat="${format}"`, '', `<bpmn:script>${script}</bpmn:script>`),
      element('task', 'n', '', listener),
    ]) {
      if (expected) assert.deepEqual(instanceOf(vendorFile(inside)).start().variables, expected);
      else
        assert.deepEqual(
          compileVendor(vendorFile(inside)).findings.map(({ code }) => code),
          ['SUTRA.DIALECT.CODE_NOT_EXECUTED'],
        );
    }
  });
}

test('a pool without isExecutable beside an executable process is a drawing', () => {
  const pool =
    '<bpmn:collaboration id="c"><bpmn:participant id="a" processRef="pool"/></bpmn:collaboration><bpmn:process id="pool"><bpmn:serviceTask id="drawn"/></bpmn:process>';
  const { processes } = compileVendor(zeebeFile(node('task', ''), pool));
  assert.deepEqual(
    processes.map(({ id }) => id),
    ['p'],
  );
});
