/** Compares translated scripts with Node and with Groovy, on generated expressions. */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { test } from 'node:test';
import { isDeepStrictEqual } from 'node:util';
import { createContext, runInContext } from 'node:vm';
import fc from 'fast-check';
import { asObject } from '../../../definitions/data/values/java-object.ts';
import { toPlainJson } from '../../../definitions/data/values/plain-json.ts';
import { TurnBudget } from '../../../definitions/feel.ts';
import { recordEvidence } from '../../support/evidence.ts';
import { file, input, io, scriptTask, started } from './camunda7-file.ts';
import { compileVendor, node } from './vendor-file.ts';

const SCALARS = {
  n: 7,
  zero: 0,
  minus: -2,
  s: 'abc',
  digit: '7',
  blank: '',
  yes: true,
  no: false,
  none: null,
};
const COLLECTIONS = { numbers: [1, 2, 3], names: ['a', 'abc'], entries: { k: 1, abc: 'x' } };
const OPERATORS = ['+', '+', '-', '*', '/', '%', '==', '!=', '<', '>=', '&&', '||'];
const FAILS = 'fails';
const COUNT = 400;

/** In a form, each `_` stands for an operand. */
function expressions(leaves: string[], forms: string[]): string[] {
  const all = [...OPERATORS.map((sign) => `_ ${sign} _`), '!_', '-_', '_ ? _ : _', ...forms];
  const over = (operand: fc.Arbitrary<string>) =>
    fc
      .tuple(fc.constantFrom(...all), operand, operand, operand)
      .map(([form, ...operands]) => `(${form.replaceAll('_', () => operands.pop() ?? '')})`);
  const leaf = fc.constantFrom(...Object.keys(SCALARS), '(1)', '(2)', "'a'", "' b '", '[1, 2]', ...leaves);
  return fc.sample(over(fc.oneof(leaf, leaf, leaf, over(leaf))), { seed: 1, numRuns: COUNT });
}

/** Undefined: the script is refused, or gets a warning. */
function translatedResult(language: string, script: string, variables: object): unknown {
  const { processes, findings } = compileVendor(
    file(scriptTask(language, script, 'camunda:resultVariable="r"')),
  );
  const task = processes[0]?.nodes.get('n');
  // No variable here is a Double, so that warning excuses no difference.
  if (
    task?.kind !== 'scriptTask' ||
    findings.some(({ message }) => !message.startsWith('if a variable here is a Double'))
  )
    return undefined;
  try {
    const result = task.script.evaluate((name) => asObject(variables[name]), new TurnBudget(0));
    return [JSON.parse(toPlainJson(result)).r];
  } catch {
    return FAILS;
  }
}

/** An incident is allowed where the language has a result, but must be rare. Another result is never allowed. */
function assertAgrees(language: string, scripts: string[], wanted: unknown[], variables: object): void {
  const rows = scripts.map((script, index) => ({
    script,
    ours: translatedResult(language, script, variables),
    theirs: wanted[index],
  }));
  const others = rows.filter(({ ours, theirs }) => !isDeepStrictEqual(ours, theirs));
  assert.deepEqual(
    others.filter(({ ours }) => ours !== undefined && ours !== FAILS).map((row) => JSON.stringify(row)),
    [],
  );
  assert.ok(others.length < rows.length / 4, `${others.length} of ${rows.length} scripts have no result`);
}

const METHODS = [
  '_.toString()',
  '_.trim()',
  '_.toUpperCase()',
  '_.indexOf(_)',
  '_.startsWith(_)',
  's.substring(_)',
  's.substring(_, _)',
  's.concat(_)',
];

test('a translated JavaScript expression gives the result that Node gives', () => {
  const scripts = expressions(
    ['(0.1)', '(2.5)'],
    [...METHODS, '_ === _', '_.includes(_)', 's[1]', 's.length'],
  );
  const context = createContext({ ...SCALARS });
  const wanted = scripts.map((script) => {
    try {
      const value = runInContext(script, context);
      return typeof value === 'number' && !Number.isFinite(value)
        ? FAILS
        : JSON.parse(JSON.stringify([value]));
    } catch {
      return FAILS;
    }
  });
  assertAgrees('javascript', scripts, wanted, SCALARS);
});

/** Groovy 2.4's own JSON writer depends on the internals of Java 8. */
const GROOVY_JSON = `def json(value) {
  if (value instanceof List) return '[' + value.collect { json(it) }.join(',') + ']'
  if (value instanceof Map) return '{' + value.collect { key, item -> json(key) + ':' + json(item) }.join(',') + '}'
  value instanceof CharSequence ? '"' + value + '"' : '' + value
}`;

const pathOf = (program: string) => spawnSync('which', [program], { encoding: 'utf8' }).stdout.trim();

if (pathOf('groovy') !== '') {
  test('a translated Groovy expression gives the result that Groovy gives', () => {
    const variables = { ...SCALARS, ...COLLECTIONS };
    const forms = [
      '_.size()',
      '_.isEmpty()',
      '_.contains(_)',
      '_.containsKey(_)',
      '_.equals(_)',
      '_.get(1)',
      '_[_]',
      '_[0]',
      '_.k',
      '_?.k',
      '_ ?: _',
    ];
    const scripts = expressions(
      [...Object.keys(COLLECTIONS), '[k: 2]', '"<$entries>"'],
      [...METHODS, ...forms],
    );
    const program = [
      GROOVY_JSON,
      ...Object.entries(variables).map(
        ([name, value]) => `${name} = ${JSON.stringify(value).replace('{', '[').replace('}', ']')}`,
      ),
      ...scripts.map((script, index) => `def e${index}() { return ${script} }`),
      `for (i in 0..<${scripts.length}) { try { println json([invokeMethod("e$i", null)]) } catch (e) { println '"${FAILS}"' } }`,
    ];
    const run = spawnSync('groovy', ['-e', 'evaluate(System.in.text)'], {
      input: program.join('\n'),
      encoding: 'utf8',
      // Debian's launcher looks only for the default JRE, which its package does not always install.
      env: { ...process.env, JAVACMD: pathOf('java'), JAVA_OPTS: '-XX:TieredStopAtLevel=1 -XX:+UseSerialGC' },
    });
    assert.equal(run.status, 0, run.stdout + run.stderr);
    assertAgrees(
      'groovy',
      scripts,
      run.stdout
        .trim()
        .split('\n')
        .map((line) => JSON.parse(line)),
      variables,
    );
    recordEvidence('groovy');
  });
}

for (const [language, script, result] of [
  ['groovy', 's.size()', 3],
  ['groovy', 'blank.empty', true],
  ['groovy', '"v" + 1.0', 'v1.0'],
  ['groovy', '2 / 3 == 0.6666666667', true],
  ['groovy', 'if (yes) { def n = 2 }\nn', 7],
  ['javascript', 'let k = 1; if (s) { let k = 2; } k', 1],
  ['javascript', '0.1 + 0.2 > 0.3', true],
  ['juel', '${none.isEmpty()}', 'SUTRA.CORE.EXPRESSION_FAILED'],
]) {
  test(`${JSON.stringify(script)} has the result of ${language}`, () => {
    const instance = started(scriptTask(language, script, 'camunda:resultVariable="r"'), SCALARS);
    assert.deepEqual(instance.failureCode ?? instance.variables.r, result);
  });
}

test('the key of a map parameter may be an expression', () => {
  const map =
    '<camunda:map><camunda:entry key="${s}">low</camunda:entry><camunda:entry key="s">${n}</camunda:entry></camunda:map>';
  assert.deepEqual(started(node('userTask', '', io(input('prices', map))), SCALARS).variablesIn('n'), [
    { prices: { abc: 'low', s: 7 } },
  ]);
});

test('a data object that is named like a function of FEEL gets its first value', () => {
  const value = '<bpmn:extensionElements><camunda:value>250</camunda:value></bpmn:extensionElements>';
  const object = `<bpmn:dataObject id="d" name="ceiling" itemSubjectRef="int">${value}</bpmn:dataObject>`;
  assert.deepEqual(started(node('userTask', '') + object).variables, { ceiling: 250 });
});

const isWarned = (script) =>
  compileVendor(file(scriptTask('groovy', script, 'camunda:resultVariable="r"'))).findings.length > 0;

test('a script gets a warning for a value that nothing uses, if computing it can fail', () => {
  const unused = ['def x = missing; 1', 'order.id; 1', 'def x = order; def y = x.id; x'];
  const others = [
    'def x = []; 1',
    'def x = execution.getVariable("a"); 1',
    'def x = order.lines; x[0].id',
    'def x = late; if (x) { 1 } else { 2 }',
    'def x = order.id; execution.setVariable("a", [id: "${x}"])',
  ];
  assert.deepEqual([...unused, ...others].filter(isWarned), unused);
});

test('Groovy gets a warning where it may calculate with a Double, and not where it counts or joins strings', () => {
  const withDouble = ['net + tax', 'total - 5', 'price * 3', 'price.equals(2.5)'];
  const without = ['tries + 1', 'first + " " + last', 'items + [4]', 'items.size() * 2'];
  assert.deepEqual([...withDouble, ...without].filter(isWarned), withDouble);
});
