import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { runInNewContext } from 'node:vm';
import { choice, external, file, input, io, script, scriptTask, started, UNBOUND } from './camunda7-file.ts';
import { compileVendor } from './vendor-file.ts';

const FAILS = Symbol('fails');
const variables = {
  n: 5,
  zero: 0,
  five: '5',
  word: 'abc',
  empty: '',
  yes: true,
  none: null,
  list: [1, 2],
  nothing: [],
  order: { id: 7 },
};

function valueOf(language, text, given = variables) {
  const instance = started(scriptTask(language, text, 'camunda:resultVariable="result"'), given);
  return instance.status === 'failed' ? FAILS : instance.variables.result;
}

describe('a translated script', () => {
  test('gives what JavaScript gives, for each operator and pair of plain values', () => {
    const names = ['n', 'zero', 'five', 'word', 'empty', 'yes', 'none'];
    for (const sign of ['==', '!=', '===', '!==', '<', '<=', '>', '>=', '&&', '||', '+', '-', '*']) {
      const texts = names.flatMap((left) => names.map((right) => `${left} ${sign} ${right}`));
      const numbers = texts.filter((text) => !Number.isNaN(runInNewContext(text, { ...variables })));
      const expected = JSON.parse(
        runInNewContext(`JSON.stringify([${numbers.join(', ')}])`, { ...variables }),
      );
      assert.deepEqual(valueOf('javascript', `[${numbers.join(', ')}]`), expected, sign);
    }
  });

  const rows = [
    ['javascript', 'word * 2', FAILS],
    [
      'javascript',
      '[!nothing, list.length, word.length, word.includes("b"), -five]',
      [false, 2, 3, true, -5],
    ],
    ['javascript', 'var o = {id: order.id, n: 1, m: n}; JSON.stringify(o);', '{"id":7,"n":1,"m":5}'],
    ['JavaScript', 'var r = \'{"a": {"b": 2}}\';\nS(r).prop("a").prop("b").numberValue();', 2],
    [
      'groovy',
      '[five == 5, n == 5.0, none < 0, !nothing, !empty, n && word]',
      [false, true, true, true, true, true],
    ],
    ['groovy', 'word > 1', FAILS],
    ['groovy', '"Order ${order.id} of $word" + none + n', 'Order 7 of abcnull5'],
    ['groovy', "'$word'", '$word'],
    [
      'groovy',
      '[none?.isEmpty(), empty ?: "else", list.size(), list[0], list.contains(2), 7 / 2]',
      [null, 'else', 2, 1, true, 3.5],
    ],
    ['groovy', 'none.isEmpty()', FAILS],
    ['groovy', 'missing == null', FAILS],
    [
      'groovy',
      '[execution.getVariable("count") == null, execution.hasVariable("count"), execution.getVariable("wo" + "rd")]',
      [true, false, 'abc'],
    ],
    ['groovy', 'def word = 1\nexecution.getVariable("word")', 'abc'],
    ['groovy', 'String s = n // text\nif (s == "5") { return [a: s] }\nreturn [:]', { a: '5' }],
  ];
  for (const [language, text, expected] of rows)
    test(JSON.stringify([language, text]), () => assert.deepEqual(valueOf(language, text), expected));

  test('sets variables in order, and only on the path that it takes', () => {
    const text = `def old = execution.getVariable("a")
      execution.setVariable("a", b); execution.setVariable("b", old)
      if (a > 1) execution.setVariable("large", true)
      else { execution.setVariable("small", execution.getVariable("a")) }`;
    assert.deepEqual(started(scriptTask('groovy', text), { a: 1, b: 2 }).variables, {
      a: 2,
      b: 1,
      large: true,
    });
    assert.deepEqual(started(scriptTask('groovy', text), { a: 2, b: 1 }).variables, { a: 1, b: 2, small: 1 });
    const computed = scriptTask('groovy', 'execution.setVariable(prefix + "Done", true)');
    assert.deepEqual(started(computed, { prefix: 'x' }).variables, { prefix: 'x', xDone: true });
  });

  test('is a condition or a parameter, whatever the options', () => {
    for (const options of [{}, UNBOUND]) {
      const gateway = choice(
        'execution.getVariable("my-list") != null && !execution.getVariable("my-list").isEmpty()',
        'groovy',
      );
      assert.deepEqual(started(gateway, { 'my-list': [1] }, options).active, ['yes']);
      assert.deepEqual(started(gateway, {}, options).active, ['no']);
      const task = external('n', io(input('twice', script('javascript', 'n * 2'))));
      assert.equal(started(task, { n: 4 }, options).sends[0].body.twice, 8);
    }
  });

  test('stays a worker’s task with unbound-tasks, unless the package says scripts: translate', () => {
    const task = scriptTask('groovy', 'execution.setVariable("b", a + 1)');
    assert.equal(started(task, { a: 1 }, UNBOUND).sends[0].channel, 'p.n');
    assert.equal(started(task, { a: 1 }, { ...UNBOUND, scripts: 'translate' }).variables.b, 2);
  });
});

test('a few `if`s in a row are translated, and many are given up before their text is written', () => {
  const ifs = (count) => `def sum = 0\n${'if (yes) { sum = sum + 1 }\n'.repeat(count)}sum`;
  assert.equal(valueOf('groovy', ifs(5)), 5);
  const [finding] = compileVendor(file(scriptTask('groovy', ifs(12)))).findings;
  assert.match(finding.message, /a script of this size/);
});

test('a script that needs more is refused with the reason, however long or deep', () => {
  const doubling = `def a = n\n${'a = [a, a]\n'.repeat(60)}execution.setVariable("a", a)`;
  for (const text of [
    'new Payment().charge(execution)',
    'println "x"',
    'mailer.getInbox()',
    'list.add(1)',
    'list.isEmpty()',
    'execution.setVariable("a", Status.OK)',
    'execution.setVariable("a", 010)',
    'execution.setVariable("a", "${n + 1}")',
    'execution.removeVariable("a")',
    'int a = n',
    'def a = 1\n- 2',
    'while (true) {}',
    'if (a) {',
    doubling,
    'if (a) { b = 1 }\n'.repeat(100),
    '('.repeat(2_000),
    `a${'.b'.repeat(1_400)}`,
  ]) {
    const errors = compileVendor(file(scriptTask('groovy', text))).findings.filter(
      ({ severity }) => severity === 'error',
    );
    assert.deepEqual(
      errors.map(({ code }) => code),
      ['SUTRA.DIALECT.CODE_NOT_EXECUTED'],
      text.slice(0, 60),
    );
    assert.match(errors[0].message, /the script in "groovy" \(.+\)/);
  }
});
