/** A migration warns of fields that later steps would miss, and of finished work that would not be undone. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { migration, reasonsAgainst } from './migration.ts';
import { betweenPackages, modelOf, warningsOf } from './package-migration.ts';
import { call, saga, sagaFiles } from './sagas.ts';

const STRING = { type: 'string' };
const object = (properties, required = Object.keys(properties)) => ({ type: 'object', properties, required });
const scoreWith = (name, type = STRING, required = [name]) =>
  object({ id: STRING, [name]: type, lines: { type: 'array', items: object({ [name]: type }, required) } }, [
    'id',
    'lines',
    ...required,
  ]);
const SCORE = { id: 'S-1', level: 'high', lines: [{ level: 'low' }, { level: 'high' }] };

const ASSESS = { call: 'assess', id: 'assess', input: 'none', output: 'score' };
const HERE = call('here');
const use = (expression) => call('use', { x: `=${expression}` });
const eachLine = (steps, more = {}) => ({
  'for-each': 'line',
  id: 'lines',
  in: '=score.lines',
  'one-by-one': true,
  steps,
  ...more,
});
const INNER = { flow: 'inner', id: 'inner', input: { given: '=score' } };

function packageWith(schema, flows) {
  const { steps, inputs, template, inner = [call('idle')] } = Array.isArray(flows) ? { steps: flows } : flows;
  return modelOf({
    ...sagaFiles(steps),
    ...(template && { 'templates/note.hbs': template }),
    'flows/inner.yaml': JSON.stringify({ inputs, steps: inner }),
    'schemas/score/default.json': JSON.stringify(schema),
    'channels.yaml': `channels:
      - { name: work, transport: pull }
      - { name: assess, transport: pull, schema: score }
      - { name: file, transport: pull, task: { input: "urn:filing" } }`,
    'schemas/filing/default.json': JSON.stringify(object({ score: schema })),
  });
}

function assessed(oldFlows, nextFlows, schema = scoreWith('level'), oldSchema = scoreWith('level')) {
  return betweenPackages(packageWith(oldSchema, oldFlows), packageWith(schema, nextFlows))
    .start()
    .answer('assess', SCORE);
}

const pathsOf = (instance) =>
  warningsOf(instance)
    .map((text) => / reads (\S+),/.exec(text)[1])
    .join(' ');
const later = (...steps) => [ASSESS, HERE, ...steps];
const rendering = (template, ...more) => ({
  template,
  steps: later({ render: 'note.hbs', output: 'note' }, ...more),
});

for (const [name, [flows, expected]] of Object.entries({
  'a condition': [
    (field) => later({ choose: [{ when: `=score.${field} = "high"`, steps: ['end'] }] }),
    'score.risk',
  ],
  'a filter': [(field) => later(use(`count(score.lines[${field} = "high"])`)), 'score.lines.risk'],
  'an index': [(field) => later(use(`score.lines[1].${field}`)), 'score.lines.risk'],
  'a quantifier': [
    (field) => later(use(`some x in score.lines satisfies x.${field} = "a"`)),
    'score.lines.risk',
  ],
  'a template': [(field) => rendering(`{{#if score.${field}}}Stop{{/if}}`), 'score.risk'],
  'a loop of a template': [
    (field) => rendering(`{{#each score.lines}}{{${field}}}{{/each}}`),
    'score.lines.risk',
  ],
  'no tag of a template': [() => rendering('{{score.id}}'), ''],
  'a later copy': [(field) => later({ set: { copy: '={a: score}' } }, use(`copy.a.${field}`)), 'score.risk'],
  'an earlier copy': [
    (field) => [ASSESS, { set: { copy: '=score' } }, HERE, use(`copy.${field}`)],
    'copy.risk',
  ],
  'a later loop': [(field) => later(eachLine([use(`line.${field}`)])), 'score.lines.risk'],
  'the next run of a loop': [(field) => [ASSESS, eachLine([use(`line.${field}`)])], 'line.risk'],
  'the runs of a parallel loop': [
    (field) => [ASSESS, eachLine([HERE, use(`line.${field}`)], { 'one-by-one': false })],
    'line.risk',
  ],
  'a collected list': [
    (field) => [eachLine([ASSESS], { in: '=[1, 2]', collect: { scores: 'score' } }), use(`scores.${field}`)],
    'scores.risk',
  ],
  'a flow that is called later': [
    (field) => ({ steps: later(INNER), inner: [use(`given.${field}`)] }),
    'score.risk',
  ],
  'a running called flow': [
    (field) => ({ steps: [ASSESS, INNER], inner: [HERE, use(`given.${field}`)] }),
    'given.risk',
  ],
  'an undo step': [(field) => [saga({ ...ASSESS, compensate: [use(`score.${field}`)] })], 'score.risk'],
  'a handler of a timeout': [
    (field) => [
      ASSESS,
      { try: [{ ...ASSESS, id: 'again' }], 'on-timeout': { after: 'P1D', steps: [use(`score.${field}`)] } },
    ],
    'score.risk',
  ],
  'a worker that gets the whole value': [() => later(use('score')), 'score.risk score.lines.risk'],
  'the schema of an input': [
    () => later({ call: 'file', input: { score: '=score' } }),
    'score.risk score.lines.risk',
  ],
  'a step that has passed': [
    (field) => [ASSESS, { set: { copy: `=score.${field}` } }, HERE, use('score.id')],
    '',
  ],
  'a step after a new answer': [(field) => later({ ...ASSESS, id: 'again' }, use(`score.${field}`)), ''],
  'a step after its assignment': [
    (field) => later({ set: { [`score.${field}`]: '="low"' } }, use(`score.${field}`)),
    '',
  ],
  'the undo step of a later answer': [
    (field) => later(saga({ ...ASSESS, id: 'again', compensate: [use(`score.${field}`)] })),
    '',
  ],
})) {
  test(`a renamed field that ${name} reads gets ${expected ? 'a' : 'no'} warning, and an optional one gets none`, () => {
    const after = (schema) => pathsOf(assessed(flows('level'), flows('risk'), schema));
    assert.deepEqual([after(scoreWith('risk')), after(scoreWith('risk', STRING, []))], [expected, '']);
  });
}

test('a field of another type, or outside a new enumeration, is named without its value', () => {
  const steps = later(use('score.level'));
  const after = (type) => warningsOf(assessed(steps, steps, scoreWith('level', type))).join();
  assert.match(after({ type: 'number' }), /^use reads score.level, .* holds as a string and not as a number/);
  assert.match(after({ enum: ['low', 'severe'] }), /^(?!.*high).* does not list/);
  assert.equal(after({ enum: ['low', 'high'] }), '');
});

test('without a schema a field is named, unless the flow tests for it or has always missed it', () => {
  const after = (old, next) => pathsOf(assessed(later(use(old)), later(use(next)), {}, {}));
  assert.equal(after('score.level', 'score.risk'), 'score.risk');
  assert.equal(after('score.level', 'if score.risk = null then score.level else score.risk'), '');
  assert.equal(after('score.note', 'score.note'), '');
});

test('without a schema a field of a template is named if it is always printed', () => {
  const after = (...next) => pathsOf(assessed(rendering('Hello'), rendering(...next), {}, {}));
  assert.equal(after('{{vars.score.risk}}'), 'score.risk');
  assert.equal(after('{{score.lines.[0].level}} {{coalesce score.risk "low"}}'), '');
  const conditional = '{{#if score.risk}}{{score.risk}}{{/if}}';
  assert.deepEqual([after(conditional), after(conditional, use('score.risk'))], ['', 'score.risk']);
});

test('the answer of a step that has failed after it is checked too', () => {
  const flows = (field) => [
    { ...ASSESS, throws: [{ when: '=score.id', code: 'ODD' }] },
    use(`score.${field}`),
  ];
  const instance = assessed(flows('level'), flows('risk'), {}, {});
  assert.deepEqual([instance.status, pathsOf(instance)], ['failed', 'score.risk']);
});

test('a plain migration is refused until the variable is corrected', () => {
  const instance = assessed(later(use('score.level')), later(use('score.risk')), scoreWith('risk'));
  const plain = { ...migration(), accepted: [] };
  assert.match(reasonsAgainst(instance, plain)[0].message, /score\.risk/);
  instance.set({ score: { risk: 'high' } }).mustAdvance(plain);
  assert.deepEqual(instance.answer('here').sends.at(-1).body, { x: 'high' });
});

const undone = (step) => ({ ...step, compensate: [call('revoke')] });
const unless = (step) => ({ choose: [{ when: '=score.id = "other"', steps: [step] }] });

for (const [name, [flows, isNamed]] of Object.entries({
  'a finished call': [(change) => [saga(change(ASSESS))], true],
  'a finished call in a loop': [
    (change) => [saga(eachLine([change(ASSESS), HERE], { in: '=[1, 2]' }))],
    true,
  ],
  'a call of a flow that has ended': [
    (change) => ({
      steps: [saga({ ...INNER, input: { given: 1 } })],
      inputs: { given: 'any' },
      inner: [change(ASSESS)],
    }),
    true,
  ],
  'a call that has got another id': [
    (change) => [saga(change({ ...ASSESS, id: change === undone ? 'rate' : 'assess' }))],
    true,
  ],
  'a call that is still to come': [(change) => [saga(ASSESS, HERE, change(call('next')))], false],
  'a call on a path that was not taken': [(change) => [saga(ASSESS, unless(change(HERE)))], false],
  'a call that had it before': [() => [saga(undone(ASSESS))], false],
})) {
  test(`an undo step for ${name} gets ${isNamed ? 'a' : 'no'} warning`, () => {
    const warnings = warningsOf(
      assessed(
        flows((step) => step),
        flows(undone),
      ),
    );
    assert.match(
      warnings.join('\n'),
      isNamed ? /^assess has finished without a record .* revoke will not run.*$/ : /^$/,
    );
  });
}
