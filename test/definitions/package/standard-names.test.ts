/** Packages whose files are named and encoded as people save them. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { heapLimits } from '../../../base/heap-limits.ts';
import { compilePackage } from '../../../definitions/package/package.ts';
import { compileSavedPackage } from '../../../definitions/package/standard-names.ts';

const filesOf = (texts) =>
  Object.entries(texts).map(([path, text]) => ({ path, content: Buffer.from(text) }));
const model = (id: string) =>
  `<definitions xmlns="http://www.omg.org/spec/BPMN/20100524/MODEL" id="d" targetNamespace="urn:a"><process id="${id}" isExecutable="true"><startEvent id="s"/></process></definitions>`;

const standard = {
  'package.yaml': "labels: { tenant: acme, module: shop, version: '1' }\n",
  'channels.yaml': "channels:\n  - { name: work, transport: pull, codec: 'urn:r' }\n",
  'flows/a.yaml': 'steps:\n  - call: work\n',
  'bpmn/Order.bpmn': model('order'),
  'rules/r.dmn':
    '<definitions xmlns="https://www.omg.org/spec/DMN/20191111/MODEL/" id="d" name="d" namespace="urn:a"><decision id="x" name="x"><literalExpression><text>1</text></literalExpression></decision></definitions>',
  'schemas/r/default.json': '{"type":"object"}',
};

for (const [path, saved] of [
  ['package.yaml', 'package.yml'],
  ['channels.yaml', 'Channels.YML'],
  ['flows/a.yaml', 'Flows/a.YAML'],
  ['bpmn/Order.bpmn', 'BPMN/Order.BPMN'],
  ['bpmn/Order.bpmn', 'bpmn/Order.bpmn20.xml'],
  ['rules/r.dmn', 'rules/r.dmn11.xml'],
  ['schemas/r/default.json', 'schemas/r/default.JSON'],
]) {
  test(`${saved} gives the same deployment as ${path}`, () => {
    const { [path]: text, ...others } = standard;
    const compiled = compileSavedPackage(filesOf({ ...others, [saved]: text }));
    assert.deepEqual(compiled.findings, []);
    assert.equal(compiled.model.deploymentId, compilePackage(filesOf(standard)).model.deploymentId);
  });
}

test('YAML and JSON may be UTF-16 with CRLF', () => {
  const texts = Object.entries(standard).map(([path, text]) => [
    path,
    Buffer.from(`\ufeff${text.replaceAll('\n', '\r\n')}`, 'utf16le'),
  ]);
  assert.deepEqual(compileSavedPackage(filesOf(Object.fromEntries(texts))).findings, []);
});

test('a finding names the file as it was saved', () => {
  const { 'channels.yaml': _, ...others } = standard;
  const { findings } = compileSavedPackage(filesOf({ ...others, 'channels.yml': 'channels: 1' }));
  assert.deepEqual(
    findings.map(({ place }) => place.file),
    ['channels.yml'],
  );
});

test('a file whose standard name is taken is not read, with a warning', () => {
  const compiled = compileSavedPackage(filesOf({ ...standard, 'bpmn/Order.bpmn20.xml': model('old') }));
  assert.deepEqual([...compiled.model.processes.keys()].sort(), ['a', 'order']);
  assert.deepEqual(
    compiled.findings.map(({ place }) => place.file),
    ['bpmn/Order.bpmn20.xml'],
  );
});

test('a package that is valid only without such a file deploys without it, and is told why', () => {
  const files = filesOf({ ...standard, 'bpmn/draft.BPMN': '<definitions' });
  const compiled = compileSavedPackage(files);
  assert.equal(compiled.model.deploymentId, compilePackage(files).model.deploymentId);
  assert.match(compiled.findings.at(-1).message, /are not read, because .* not well-formed/);
});

test('a schema that would not fit into the heap is refused before it is compiled', () => {
  const schema = Buffer.alloc(heapLimits.spareBytes / 512, ':');
  const { findings } = compileSavedPackage(filesOf({ ...standard, 'schemas/r/large.json': schema }));
  assert.deepEqual(
    findings.map(({ code }) => code),
    ['SUTRA.PACKAGE.TOO_LARGE'],
  );
});

test('the first finding names a no-break space in pasted YAML', () => {
  const pasted = 'channels:\n  - name: work\n    transport:\u00a0pull\n    broadcast: false\n';
  const [{ message, place }] = compileSavedPackage(
    filesOf({ ...standard, 'channels.yaml': pasted }),
  ).findings;
  assert.deepEqual([place.line, /no-break space/.test(message)], [3, true]);
});
