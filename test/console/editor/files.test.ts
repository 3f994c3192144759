/** Opens, changes and saves files with the library by which the browser reads and writes them. */
import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { it } from 'node:test';
import { BpmnModdle } from 'bpmn-moddle';
import { parse } from 'yaml';
import { applyEdit } from '../../../definitions/package/editing/apply-edit.ts';
import { checkModel } from '../../../definitions/package/editing/check-model.ts';
import { addChannel, setChannelSchema } from '../../../definitions/package/editing/edit-channels.ts';
import { encodeLike } from '../../../definitions/package/editing/encode-like.ts';
import { fileFormats } from '../../../definitions/package/editing/file-kinds.ts';
import { openModel } from '../../../definitions/package/editing/open-model.ts';
import { moddleDescriptor } from '../../../definitions/package/editing/vocabulary.ts';
import { projectDir } from '../../support/command.ts';
import { corpus, hasCorpus } from '../../support/corpus.ts';
import { isFullRun } from '../../support/full-run.ts';

const moddle = new BpmnModdle({ q: moddleDescriptor() });
const file = (path, text) => ({ path, content: Buffer.from(text) });
const template = (path) => readFileSync(join(projectDir, 'cli/templates', path), 'utf8');
const PACKAGE = ['package.yaml', 'channels.yaml', 'schemas/request/default.json'].map((path) =>
  file(path, template(`package/${path}`)),
);
const PLAIN = template('bpmn/bpmn/my-package.bpmn');
const UNUSUAL = PLAIN.replace(
  '<bpmn:definitions',
  '<!-- Für alle -->\n<?tool x?>\n<bpmn:definitions xmlns:x="urn:x"',
)
  .replace('name="Check the request"', `x:cost='a > "b"' name="Check the request"`)
  .replace('<q:param name="amount"', '<!-- in cents </x> -->\n        <q:param name="amount"')
  .replace('<q:timeout', '<q:future a="1"/><x:note>mixed <x:b/> <![CDATA[</text>]]></x:note><q:timeout')
  .replace('</bpmn:serviceTask>', '<bpmn:unheardOf/></bpmn:serviceTask>');

const open = (content, path = 'bpmn/a.bpmn') => openModel(file(path, content), PACKAGE);
const write = async (root) => (await moddle.toXML(root, { format: true })).xml;

/** Also checks that the saved file, opened again, is the changed model. */
async function edited(content, change) {
  const { xml, source = encodeLike(content, xml).toString('base64') } = open(content);
  const { rootElement, elementsById } = await moddle.fromXML(xml);
  const before = await write(rootElement);
  change(elementsById, rootElement);
  const after = await write(rootElement);
  const saved = applyEdit({ source, before, after });
  const reread = async (text) =>
    (await write((await moddle.fromXML(text)).rootElement)).replace(/ xmlns:[\w.-]+="[^"]*"| +(?=<)/g, '');
  assert.equal(await reread(open(saved).xml), await reread(after));
  return saved;
}

const declaring = (name, text) => text.replace('UTF-8', name);
for (const [name, encode] of Object.entries({
  'UTF-8': (text) => Buffer.from(text),
  'UTF-8 with a mark and CRLF': (text) => Buffer.from(`\ufeff${text.replaceAll('\n', '\r\n')}`),
  'UTF-16LE with CRLF': (text) =>
    Buffer.from(`\ufeff${declaring('UTF-16', text).replaceAll('\n', '\r\n')}`, 'utf16le'),
  'UTF-16BE': (text) => Buffer.from(`\ufeff${declaring('UTF-16', text)}`, 'utf16le').swap16(),
  'ISO-8859-1': (text) => Buffer.from(declaring('ISO-8859-1', text).replace('€', '&#8364;'), 'latin1'),
}))
  it(`a save in ${name} changes only the bytes of the changed name`, async () => {
    assert.deepEqual(await edited(encode(UNUSUAL), () => {}), encode(UNUSUAL));
    const saved = await edited(encode(UNUSUAL), ({ check }) => (check.name = 'Prüfe € <b>'));
    assert.deepEqual(saved, encode(UNUSUAL.replace('Check the request', 'Prüfe € &#60;b&#62;')));
  });

it('a comment stays with its setting when the one before is removed, and the step gets another id', async () => {
  const saved = await edited(UNUSUAL, ({ check }) => {
    check.id = 'verify';
    check.extensionElements.values.shift();
    check.extensionElements.values[0].expression = '=1';
  });
  const expected = UNUSUAL.replace(/\s*<q:param name="id".*/, '')
    .replace('=request.amount', '=1')
    .replace(/(id|Ref|Element)="check"/g, '$1="verify"');
  assert.equal(String(saved), expected);
});

it('a step that moves into a sub-process takes its unknown parts along', async () => {
  const saved = await edited(UNUSUAL, ({ check, 'my-package': { flowElements } }) => {
    flowElements.splice(flowElements.indexOf(check), 1);
    flowElements.push(moddle.create('bpmn:SubProcess', { id: 'inner', flowElements: [check] }));
  });
  const [task] = /<bpmn:serviceTask[^]*<\/bpmn:serviceTask>/.exec(UNUSUAL);
  assert.equal(/id="inner">([^]*)<\/bpmn:subProcess>/.exec(String(saved))[1].trim(), task);
});

it('a file without a diagram is laid out, and keeps its own prefix for our namespace', async () => {
  const bare = PLAIN.replace(/<bpmndi:BPMNDiagram[^]*Diagram>/, '').replace(/\bq(?=[:=][a-z"])/g, 's');
  const saved = String(
    await edited(bare, ({ check }) =>
      check.extensionElements.values.push(moddle.create('q:Retry', { attempts: '2' })),
    ),
  );
  assert.match(saved, /<s:retry attempts="2" \/>[^]*bpmnElement="check"/);
  assert.deepEqual(checkModel(file('bpmn/a.bpmn', saved), PACKAGE, '', {}).findings, []);
});

it("a model stays ours, and editable, when an edit gives it another engine's marks", () => {
  const save = (text, change) => {
    const { source, xml } = open(text);
    return String(fileFormats.process.apply({ source, before: xml, after: change(xml) }));
  };
  const juel = (xml) => xml.replace(/(<bpmn:conditionExpression[^>]*>)[^<]*/, '$1${check.approved}');
  const pasted = (namespace) => (xml) => xml.replace('id="check"', `$& xmlns:x="${namespace}" x:a="1"`);
  const withoutQ = PLAIN.replace(
    /<bpmn:extensionElements>[^]*?<\/bpmn:extensionElements>|xmlns:q="[^"]*"/g,
    '',
  );
  for (const text of [PLAIN, withoutQ, withoutQ.replace('<bpmn:definitions', '$& xmlns:q="urn:x"')]) {
    for (const change of [
      juel,
      pasted('http://camunda.org/schema/1.0/bpmn'),
      pasted('http://camunda.org/schema/zeebe/1.0'),
    ]) {
      const saved = save(text, change);
      assert.match(saved, /q:dialect="sutra"/);
      assert.equal(open(saved).kind, 'editable');
    }
    assert.doesNotMatch(
      save(text, (xml) => xml.replace('Check the', 'See the')),
      /dialect/,
    );
  }
  assert.equal(open(juel(PLAIN)).kind, 'editable');
  assert.equal(open(juel(withoutQ)).kind, 'shown');
  assert.equal(open(pasted('http://camunda.org/schema/1.0/bpmn')(PLAIN)).kind, 'shown');
  const misspelt = save(PLAIN, (xml) => juel(xml).replace('{check.', '{chek.'));
  const { findings } = checkModel(file('bpmn/a.bpmn', misspelt), PACKAGE, '', {});
  assert.deepEqual(
    findings.map(({ elementId, fieldId }) => `${elementId} ${fieldId}`),
    // Each spelling occurs once, so lint also marks the task that sets the variable.
    ['check null', 'decide-to-end-accepted conditionExpression'],
  );
});

it("the author's diagram stays first, and a process without steps gets none", () => {
  const others = `<bpmn:process id="told"><bpmn:documentation>Not drawn.</bpmn:documentation></bpmn:process>
    <bpmn:process id="bare"><bpmn:startEvent id="begin" /></bpmn:process>`;
  const { xml } = open(PLAIN.replace('<bpmn:process', `${others}$&`));
  assert.deepEqual(xml.match(/(?<=BPMNPlane[^>]*bpmnElement=")[^"]*/g), ['my-package', 'bare']);
});

it('a step that the diagram lacks is named', () => {
  assert.deepEqual(open(PLAIN.replace('</bpmn:process>', '<bpmn:task id="unseen"/>$&')).undrawn, ['unseen']);
});

it('a character that XML cannot hold is refused', async () => {
  await assert.rejects(
    edited(PLAIN, ({ check }) => (check.name = 'a\u0001')),
    /not valid XML/,
  );
});

it('lint locates a finding in its field, and knows the variables of a model with errors', () => {
  const broken = file('bpmn/a.bpmn', PLAIN.replace('=request.amount', '=request.').replace('= true', '= '));
  const at = (id) => checkModel(broken, PACKAGE, id, {});
  const paths = (id) =>
    at(id)
      .variables.before.map(({ path }) => path)
      .sort();
  assert.deepEqual(
    at('').findings.map(({ elementId, fieldId }) => `${elementId} ${fieldId}`),
    ['check param-1-expression', 'decide-to-end-accepted conditionExpression'],
  );
  assert.deepEqual(paths('check'), ['request', 'request.amount', 'request.id']);
  assert.deepEqual(paths('decide-to-end-accepted'), ['check', ...paths('check')]);
});

it('a new channel leaves every comment, in each form of channels.yaml', () => {
  const add = (text, name = 'true') =>
    String(addChannel([PACKAGE[0], file('channels.yml', text)], 'a', { name, kind: 'pull' }).content);
  const usual = template('package/channels.yaml');
  assert.equal(add(usual, 'mail'), `${usual}\n  - name: mail\n    transport: pull\n`);
  assert.throws(() => add(usual, 'checks'), { code: 'SUTRA.EDITOR.CHANNEL_REFUSED', message: /checks/ });
  assert.throws(() => add('channels: ['), { code: 'SUTRA.EDITOR.CHANNEL_REFUSED' });
  for (const text of [
    '# one\n# two',
    'channels: # one\n  # two\n',
    '# one\nchannels: [] # two\n',
    'channels: [{ name: a, transport: pull }] # one\n# two\n',
    'channels:\r\n- name: a # one\r\n  transport: pull\r\n# two\r\nservices: {}',
  ]) {
    assert.match(add(text), /# one[^]*# two/);
    assert.deepEqual(parse(add(text)).channels.at(-1), { name: 'true', transport: 'pull' });
  }
});

it("a channel's schema is set, changed and removed, and nothing else changes", () => {
  const set = (text, schema) =>
    String(setChannelSchema([PACKAGE[0], file('channels.yaml', text)], 'a', 'in', schema).content);
  for (const [text, added] of [
    ['channels:\r\n- transport: http\r\n  name: in # one', '\r\n  codec: urn:order'],
    ['channels: [{ name: in, transport: http }] # one\n', ', codec: urn:order'],
    ['channels:\n  - name: "in"\n    codec: yaml # one\n    transport: http\n', '\n    schema: order'],
  ]) {
    const checked = set(set(text, 'other'), 'order');
    assert.ok(checked.includes(added), checked);
    assert.equal(checked.replace(added, ''), text);
    assert.equal(set(checked, null), text);
  }
  assert.throws(() => set('channels: []', 'order'), /does not declare it/);
  assert.throws(() => set('channels: [{ name: in, transport: http }]', 'a, bind: x'), /no valid name/);
  const shared =
    'channels:\n- { name: in, transport: http, codec: &c urn:a }\n- { name: b, transport: http, codec: *c }';
  assert.throws(() => set(shared, 'order'), /anchor/);
});

if (hasCorpus)
  it("other modelers' files take an edit, and keep their comments", async (t) => {
    // The library warns of each attribute that it cannot write.
    t.mock.method(console, 'warn', () => {});
    const paths = readdirSync(corpus, { recursive: true })
      .filter((path) => /\.bpmn/.test(path))
      .sort();
    const comments = (content) =>
      String(content)
        .replaceAll('\r', '')
        .match(/<!--[^]*?-->/g);
    let count = 0;
    for (const path of paths.filter(
      (each, index) => index % (isFullRun ? 3 : 15) === 0 || each.includes('with_extensions'),
    )) {
      const content = readFileSync(join(corpus, path));
      const { xml } = open(content);
      if (xml === null) continue;
      const saved = await edited(content, (_, { rootElements }) => {
        for (const process of rootElements.filter(({ flowElements }) => flowElements)) {
          process.flowElements[0].name = 'Renamed';
          const extensionElements = moddle.create('bpmn:ExtensionElements', {
            values: [moddle.create('q:Local')],
          });
          process.flowElements.push(moddle.create('bpmn:Task', { id: `added${count++}`, extensionElements }));
        }
      }).catch((cause: unknown) => assert.fail(`${path}: ${String(cause)}`));
      assert.deepEqual(comments(saved), comments(content), path);
    }
    assert.ok(count > 20);
  });
