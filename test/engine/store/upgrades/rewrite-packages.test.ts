/** What the upgrade makes of a stored package's files. `test/system/release` has it on the databases of real releases. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { rewritePackage } from '../../../../engine/store/upgrades/rewrite-packages.ts';

const LABELS = "labels: { tenant: acme, module: m, version: '1.10' }\n";
const WORK = 'channels: [{ name: work, transport: pull }]';

/** `edition` is named in package.yaml, and `format` is that of the release that has stored the files. */
async function rewrite(texts, { edition, format = 8, keys = '' } = {}) {
  const manifest = `${LABELS}${edition === undefined ? '' : `edition: ${edition}\n`}${keys}`;
  const all = Object.entries({ 'package.yaml': manifest, 'channels.yaml': WORK, ...texts });
  const stored = await rewritePackage(
    all.map(([path, text]) => ({ path, content: Buffer.from(text) })),
    format,
  );
  return {
    stored,
    errors: (await stored.compile()).errors.map(({ code }) => code),
    texts: Object.fromEntries(
      stored.files.map(({ path, content }) => [path, Buffer.from(content).toString()]),
    ),
    places: stored.rewrites.map(({ place: { file, line } }) => (line ? `${file}:${line}` : file)),
  };
}

const SAME_IN_ALL = { 'flows/p.yaml': 'steps: [{ call: work, input: { a: =a }, output: b }]' };

test('a package that means what it meant is left alone', async () => {
  for (const options of [{ edition: 6 }, { edition: 5 }, {}, { format: 1 }])
    assert.equal((await rewrite(SAME_IN_ALL, options)).stored.isRewritten, false);
});

test('an edition below 5 is taken out, and needs no acceptance by itself', async () => {
  const { texts, places, errors } = await rewrite(SAME_IN_ALL, { edition: 3.5, keys: 'audit: true # why\n' });
  assert.deepEqual([texts['package.yaml'], places, errors], [`${LABELS}audit: true # why\n`, [], []]);
});

test('every value gets its =, and is a place to check', async () => {
  const flow = (equals) => `steps:
  - set: { a: ${equals}total, b: '${equals}"EUR"' }
  - set: { c: "${equals}4400-100", d: 5, e: =e }
  - choose: [{ when: a > 1, steps: [{ call: work, input: { id: ${equals}order.id } }] }]\n`;
  const { texts, places } = await rewrite({ 'flows/p.yaml': flow('') }, { edition: 6 });
  assert.equal(texts['flows/p.yaml'], flow('='));
  assert.deepEqual(
    places,
    [2, 2, 3, 4].map((line) => `flows/p.yaml:${line}`),
  );
});

const OLD_FLOW = `steps:
  - call: work
  - for-each: item
    in: =items
    steps:
      - choose: [{ when: =item = 2, steps: [{ end: skipped }] }]
  - repeat: { until: =done, at-most: 3 }
    steps: [{ call: work, id: poll, output: done }]
  - end: done
`;

test('a flow below edition 5 becomes BPMN, with a place for each step that has changed', async () => {
  const { texts, places, errors } = await rewrite({ 'flows/p.yaml': OLD_FLOW });
  assert.deepEqual(Object.keys(texts), ['bpmn/flows/p.yaml.bpmn', 'channels.yaml', 'package.yaml']);
  assert.deepEqual([places, errors], [[2, 3, 6, 7].map((line) => `flows/p.yaml:${line}`), []]);
  assert.equal((await rewrite({ 'flows/p.yaml': OLD_FLOW }, { edition: 5 })).stored.isRewritten, false);
});

test('a flow that cannot be read stays, so that its instances are held', async () => {
  const { texts, errors } = await rewrite({ 'flows/p.yaml': 'steps: [{ cal: work }]' });
  assert.deepEqual([texts['flows/p.yaml'], errors.length > 0], ['steps: [{ cal: work }]', true]);
});

const bpmn = (namespaces, task) => ({
  'bpmn/p.bpmn': `<definitions xmlns="http://www.omg.org/spec/BPMN/20100524/MODEL" targetNamespace="urn:t" ${namespaces}>
  <process id="p" isExecutable="true">
    <startEvent id="start"/>${task}<endEvent id="end"/>
    <sequenceFlow id="a" sourceRef="start" targetRef="task"/><sequenceFlow id="b" sourceRef="task" targetRef="end"/>
  </process>
</definitions>`,
});
const CAMUNDA = 'xmlns:camunda="http://camunda.org/schema/1.0/bpmn"';

test('a file with our namespace and the marks of Camunda states our dialect', async () => {
  const files = bpmn(`${CAMUNDA} xmlns:q="urn:sutra:q:1.0"`, '<userTask id="task" camunda:assignee="ann"/>');
  const { texts, errors, places } = await rewrite(files, { edition: 4 });
  assert.match(texts['bpmn/p.bpmn'], / q:dialect="sutra">/);
  assert.deepEqual([errors, places], [[], []]);
  const ofCamunda = bpmn(CAMUNDA, '<userTask id="task" camunda:assignee="ann"/>');
  assert.equal((await rewrite(ofCamunda)).stored.isRewritten, false);
});

test('the settings that release 0.1.0 left out are taken out', async () => {
  const task = (listener) =>
    `<userTask id="task" camunda:assignee="ann"><extensionElements>${listener}</extensionElements></userTask>`;
  const files = bpmn(
    CAMUNDA,
    task('<camunda:taskListener event="create" class="a.B"><!-- c --></camunda:taskListener>'),
  );
  const { texts, errors } = await rewrite(files, { format: 1 });
  assert.deepEqual([texts['bpmn/p.bpmn'], errors], [bpmn(CAMUNDA, task(''))['bpmn/p.bpmn'], []]);
  assert.equal((await rewrite(files, { format: 2 })).stored.isRewritten, false);
});

test('a script of Camunda 7 without a language stays FEEL below edition 3', async () => {
  const script = (format) =>
    bpmn(
      CAMUNDA,
      `<scriptTask${format} id="task" camunda:resultVariable="a"><script>1 + 1</script></scriptTask>`,
    );
  const { texts, errors } = await rewrite(script(''), { format: 2 });
  assert.deepEqual([texts['bpmn/p.bpmn'], errors], [script(' scriptFormat="feel"')['bpmn/p.bpmn'], []]);
  assert.equal((await rewrite(script(''), { format: 3 })).stored.isRewritten, false);
});

test('files that were not read below edition 3 are left out', async () => {
  const files = { ...SAME_IN_ALL, 'datastores.yaml': 'notes', 'schemas/a/a.xsd': '<broken' };
  const { places, errors } = await rewrite(files, { format: 2 });
  assert.deepEqual([places, errors], [['datastores.yaml', 'schemas/a/a.xsd'], []]);
  assert.equal((await rewrite(files, { format: 3 })).stored.isRewritten, false);
});

test('a value that is computed from a secret is no longer searchable', async () => {
  const files = {
    'flows/p.yaml': 'variables: { card: { sensitive: true } }\nsteps: [{ set: { copy: =card, id: =order } }]',
  };
  const hidden = await rewrite(files, { keys: 'searchable: [copy, id]\n' });
  assert.deepEqual(
    [hidden.texts['package.yaml'], hidden.errors, hidden.stored.hasLostSearch],
    [LABELS, [], true],
  );
  const kept = await rewrite(files, { keys: 'searchable: [id]\n' });
  assert.deepEqual(
    [kept.texts['package.yaml'], kept.stored.hasLostSearch],
    [`${LABELS}searchable: [id]\n`, false],
  );
});

test('only a plain HTTP channel whose calls get a later response keeps waiting for it', async () => {
  const files = {
    'flows/p.yaml': `steps:
  - { call: later, response: answers, output: a }
  - { call: now, output: b }
  - { call: mapped, response: answers, output: c }`,
    'channels.yaml': `channels:
  - { name: answers, transport: http, bind: POST /answers }
  - name: later # acknowledges first
    transport: http
    bind: 'https://example.com/later'
  - { name: now, transport: http, bind: 'https://example.com/now' }
  - { name: mapped, transport: http, bind: 'https://example.com/mapped', response: { statuses: { 202: wait } } }
`,
  };
  const { stored, places, errors } = await rewrite(files, { edition: 5 });
  const { channels } = (await stored.compile()).draft;
  const rules = [...channels.get('later').connector.statuses].map(
    ([status, { kind }]) => `${status} ${kind}`,
  );
  assert.deepEqual(
    [rules, places, errors],
    [['200 accept', '2xx wait', 'empty wait'], ['channels.yaml:3'], []],
  );
  assert.deepEqual(
    [channels.get('now').connector, channels.get('mapped').connector.statuses.size],
    [undefined, 1],
  );
  assert.equal((await rewrite(files, { edition: 6 })).stored.isRewritten, false);
});

const summing = (declaration, first = '') => ({
  'flows/p.yaml': `inputs: { staff: list<number> }
variables:
  total: { ${declaration} }
steps:${first}
  - { for-each: n, in: =staff, one-by-one: true, steps: [{ set: { total: '=sum([total, n][item != null])' } }] }
  - { call: work, input: { total: =total } }
`,
});

test('a sensitive variable that iterations shared stays shared, and is a place to check', async () => {
  const { texts, places, errors } = await rewrite(summing('sensitive: true'), { edition: 6 });
  assert.match(texts['flows/p.yaml'], /total: { sensitive: true, shared: true }/);
  assert.deepEqual([places, errors], [['flows/p.yaml:5'], []]);
  for (const files of [summing('sensitive: true, shared: true'), summing('sensitive: true, type: number')])
    assert.equal((await rewrite(files, { edition: 6 })).stored.isRewritten, false);
});

test('one that is set before its loop stays null at first, and needs no check', async () => {
  const files = summing('sensitive: true', '\n  - { id: first, set: { total: 0 } }');
  const { texts, places } = await rewrite(files, { edition: 6 });
  assert.match(texts['flows/p.yaml'], /shared: true/);
  assert.deepEqual(places, []);
});

test('one that a merge may set stays shared, unless parallel iterations read it', async () => {
  for (const [isOneByOne, input, isShared] of [
    [true, '{ to: =iban }', true],
    [false, 'none', true],
    [false, '{ to: =iban }', false],
  ]) {
    const flow = `variables: { iban: { sensitive: true } }
steps:
  - for-each: who
    in: =staff
    one-by-one: ${isOneByOne}
    steps:
      - { call: work, id: look, input: { who: =who }, merge: true }
      - { call: work, id: pay, input: ${input} }`;
    const { texts, places, errors } = await rewrite({ 'flows/p.yaml': flow }, { edition: 6 });
    assert.deepEqual(
      [texts['flows/p.yaml'].includes('shared: true'), places, errors],
      [isShared, isShared ? ['flows/p.yaml:3'] : [], []],
    );
  }
});

test('one that a sub-process shared with its process stays shared', async () => {
  const task = '<subProcess id="task"><property id="own" name="card"/><task id="inner"/></subProcess>';
  const declaration =
    '<extensionElements><q:variables><q:variable name="card" sensitive="true"/></q:variables></extensionElements>';
  const text = bpmn('xmlns:q="urn:sutra:q:1.0"', task)['bpmn/p.bpmn'];
  const files = { 'bpmn/p.bpmn': text.replace('<startEvent', `${declaration}<startEvent`) };
  const { texts, errors } = await rewrite(files, { edition: 6 });
  assert.match(texts['bpmn/p.bpmn'], /<q:variable shared="true" name="card"/);
  assert.deepEqual(errors, []);
});
