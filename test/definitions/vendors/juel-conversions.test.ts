/** JUEL's type conversions and Camunda 7's Object values. The results follow Camunda 7's JUEL sources. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { compileExpression, TurnBudget } from '../../../definitions/feel.ts';
import { translateJuel } from '../../../definitions/feel/camunda/juel/translate.ts';
import { feelOf, NOW_MS } from './juel-run.ts';

const object = (objectTypeName, value, serializationDataFormat = 'application/json') => ({
  '@camundaType': 'Object',
  value,
  valueInfo: { objectTypeName, serializationDataFormat },
});

const variables = {
  n: 250,
  text: '250',
  nine: '9',
  word: 'secret',
  blank: '',
  none: null,
  yes: 'TRUE',
  no: false,
  one: '1',
  list: ['a', 'b'],
  due: '2026-03-02T10:00:00.000-00:00',
  map: object('java.util.HashMap', '{"GIFT":true,"value":7,"7":"x","inner":{"ids":[4,5]}}'),
  items: object('java.util.ArrayList', '["a","b"]'),
  nothing: object('java.util.ArrayList', '[]'),
  unset: object('com.example.Order', null),
  price: object('java.math.BigDecimal', '12.50'),
  level: object('com.example.Level', '"GOLD"'),
  nested: { map: object('java.util.HashMap', '{"a":1}') },
  binary: object('java.util.ArrayList', 'rO0AB', 'application/x-java-serialized-object'),
  broken: object('java.util.HashMap', '{'),
};

const run = (feel, dialect, turn = new TurnBudget(NOW_MS)) =>
  compileExpression(feel, dialect).evaluate((name) => variables[name], turn);

describe('JUEL gives the result that Camunda 7 gives', () => {
  const rows = {
    '${text > 100 && 100 < text && text == n && text >= 250.0 && text != 25}': true,
    "${n > '99'}": true,
    '${text > nine}': false,
    "${'007' == 7 && '+1.e-1' == 0.1 && ' .5 ' == 0.5}": true,
    '${blank == 0 && blank < 1 && blank == false}': true,
    '${yes == true && word == false && yes != no}': true,
    "${no == 'no'}": true,
    '${yes && !word && !none && !blank}': true,
    "${word || none ? 'a' : 'b'}": 'b',
    '${text + nine}': 259,
    '${text * 2 - -nine + none + blank}': 509,
    '${text % nine + text / 100}': 9.5,
    "${'5' + 1}": 6,
    '${none > 1 || none < 1 || none == 0 || none == false || none == blank}': false,
    '${none <= none && none != 0}': true,
    "${list == ''}": false,
    '${list[one]}': 'b',
    "${list['0']}": 'a',
    '${list[n - 252]}': null,
    '${!text.equals(n)}': true,
    "${execution.getVariable('count') > 5}": false,
    '${due > now() && now() != due}': true,
    '${!empty blank && blank > word}': false,
    "${!empty map.GIFT && map.GIFT && map['GIFT'] && map.get('GIFT') && map.containsKey('GIFT')}": true,
    '${map.value + map.inner.ids[1] + map.size() + nested.map.a}': 17,
    '${map[n - 243]}': 'x',
    '${map.valueInfo}': null,
    "${items.contains('b') && items.size() == 2 && items[0] == 'a' && !items.isEmpty()}": true,
    '${empty nothing && unset == null && binary != null}': true,
    "${price > 12 && level == 'GOLD'}": true,
  };
  for (const [juel, value] of Object.entries(rows)) {
    it(juel, () => {
      assert.deepEqual(run(feelOf(juel), 'camunda'), value);
      if (juel !== '${map.valueInfo}') assert.deepEqual(run(feelOf(juel), 'standard'), value);
    });
  }
});

describe('JUEL that has no result fails in a file of Camunda, without naming the value', () => {
  const rows = [
    ['${word > 100}', /compare a string with a number/],
    ['${n == no}', /compare a number with a boolean/],
    ['${word + 1}', /read a string as a number/],
    ['${n && true}', /read a number as a boolean/],
    ['${list[word]}', /index a list with a string/],
    ...['binary.a', 'binary.size()', 'empty binary', 'binary[n]', 'binary > 1', 'broken.a'].map((inner) => [
      `\${${inner}}`,
      /not serialised as JSON/,
    ]),
  ];
  for (const [juel, message] of rows) {
    it(juel, () => {
      assert.throws(
        () => run(feelOf(juel), 'camunda'),
        (error) => message.test(error.message) && !error.message.includes('secret'),
      );
      assert.notEqual(run(feelOf(juel), 'standard'), true);
    });
  }
});

describe('a file with standard FEEL', () => {
  it('joins strings with +, and reads the stored fields of an Object', () => {
    assert.equal(run(feelOf('${word + word}'), 'standard'), 'secretsecret');
    assert.equal(
      run('items.value + items.valueInfo.objectTypeName', 'standard'),
      '["a","b"]java.util.ArrayList',
    );
  });
});

it('a turn pays once for parsing an Object', () => {
  const turn = new TurnBudget(NOW_MS);
  const cost = () => {
    const before = turn.unitsLeft;
    run('map.GIFT', 'standard', turn);
    return before - turn.unitsLeft;
  };
  assert.equal(cost() - cost(), variables.map.value.length);
});
