/** What a package with templates, schemas and rules is refused for, and what stored packages keep. */
import assert from 'node:assert/strict';
import { before, describe, it } from 'node:test';
import { fileURLToPath } from 'node:url';
import { prepareXsd } from '../../../definitions/data/xsd/libxml.ts';
import { takesMessageType } from '../../../definitions/model/message-types.ts';
import { bpmnToFlows, flowToBpmn } from '../../../definitions/package/compile/convert.ts';
import { compilePackage } from '../../../definitions/package/package.ts';
import { lintPackage } from '../../../definitions/package/report/lint.ts';
import { flowPackage } from '../perimeter/packages.ts';
import { bpmn, node, ORDER, original, xsd } from './files.ts';

const filesOf = (texts) =>
  Object.entries(texts).map(([path, text]) => ({ path, content: Buffer.from(text) }));
const shop = (more, keys = '') => ({
  ...flowPackage([`name: in, transport: http, bind: 'POST /in'${keys}`], {}),
  ...more,
});
const compile = (texts) => compilePackage(filesOf(texts));
const codes = (texts) => compile(texts).findings.map(({ code }) => code.slice('SUTRA.'.length));
const start = (attributes = '', more = '') =>
  node('startEvent', 's', `<q:source channel="in" ${attributes}/>${more}`);
const model = (elements, before) => shop({ 'bpmn/p.bpmn': bpmn('p', elements, before) });

describe('packages that read and write messages', () => {
  before(() => prepareXsd([{ path: 'schemas/a/a.xsd' }]));

  for (const [step, code] of [
    ['{ start: in }, { render: a.hbs }', 'RESOLVE.TEMPLATE.UNKNOWN'],
    ['{ start: in, redactors: [a] }', 'VALIDATE.REDACTOR_NOT_FOUND'],
    ['{ start: in, validators: [a.dmn] }', 'BPMN.DECISION_UNKNOWN'],
    ['{ start: in, on-validation: ignore }', 'FLOWS.VALUE_INVALID'],
  ])
    it(`refuses ${step}`, () =>
      assert.deepEqual(codes(shop({ 'flows/f.yaml': `steps: [${step}]` })), [code]));

  it('refuses rules that no message meets, and a send of a task that renders nothing', () => {
    assert.deepEqual(codes(model([start(), node('userTask', 'u', '<q:onValidation mode="route"/>')])), [
      'Q.ELEMENT_MISPLACED',
    ]);
    assert.deepEqual(
      codes(
        model([start(), node('serviceTask', 't', '<q:send channel="in"/>', 'implementation="registered:f"')]),
      ),
      ['Q.ELEMENT_MISPLACED'],
    );
  });

  for (const [schema, reason] of [
    [xsd('<xs:element name="A" type="Missing"/>'), /Missing' does not resolve/],
    ...['../../package.yaml', '/etc/a.xsd', 'http://schemas.invalid/a.xsd', 'other.xsd'].map((location) => [
      xsd(`<xs:import namespace="urn:b" schemaLocation="${location}"/><xs:element name="A"/>`),
      /is no .xsd file under schemas/,
    ]),
    [`<!DOCTYPE a SYSTEM "a.dtd">${ORDER}`, /DOCTYPE/],
    ['<a/>', /not a schema document/],
  ])
    it(`refuses a schema: ${schema.slice(-100)}`, () => {
      const { findings } = compile(
        shop({ 'flows/f.yaml': 'steps: [{ start: in }]', 'schemas/a/a.xsd': schema }, ', codec: urn:a'),
      );
      assert.deepEqual(
        findings.map(({ code, place }) => [code, place.file]),
        [['SUTRA.CONFIG.SCHEMA.INVALID', 'schemas/a/a.xsd']],
      );
      assert.match(findings[0].message, reason);
    });

  it('keeps the JSON Schemas of a folder that also has an XSD', () => {
    const files = shop(
      { 'flows/f.yaml': 'steps: [{ start: in }]', 'schemas/a/a.xsd': ORDER, 'schemas/a/a.json': '{}' },
      ', codec: urn:a',
    );
    assert.equal(compile(files).model.channels.get('in').folder, undefined);
    assert.deepEqual(codes(files), ['PACKAGE.FILE_UNUSED']);
  });

  it('reads a type pattern as the format of the package says', () => {
    const taken = (pattern, change = (files) => files) => {
      const [{ source }] = compile(change(model([start(`messageTypePattern="${pattern}"`)])))
        .model.processes.get('p')
        .nodes.get('s').triggers;
      return ['a.b', 'axb', 'c'].filter((type) => takesMessageType(source, type));
    };
    assert.deepEqual([taken('a.*'), taken('a.*', original)], [['a.b'], ['a.b', 'axb']]);
    assert.deepEqual(
      [taken('a\\.b|c'), taken('*b', original)],
      [
        ['a.b', 'c'],
        ['a.b', 'axb'],
      ],
    );
  });

  const inner = node(
    'subProcess',
    'sub',
    '',
    '',
    '<dataObject id="o" name="x"/><serviceTask id="set"><dataInputAssociation><assignment><from>1</from><to>o</to></assignment></dataInputAssociation></serviceTask>',
  );
  const DECLARED = '<extensionElements><q:variables><q:variable name="x"/></q:variables></extensionElements>';

  it('joins a data object with a declared variable only if that would stay null', () => {
    const isOwn = (elements) =>
      compile(model(elements, DECLARED)).model.processes.get('p').nodes.get('sub').variables.has('x');
    assert.equal(isOwn([start(), inner]), false);
    assert.equal(isOwn([start('name="x"'), inner]), true);
  });

  it('names our way for each word of the original format that it does not support', () => {
    const plain = model([start()]);
    const sending = (attributes) => model([start(), node('sendTask', 't', `<q:send ${attributes}/>`)]);
    for (const [files, ourWay] of [
      [{ ...plain, 'package.yaml': `${plain['package.yaml']}\nentryProcesses: [p]\naudit: {}` }, /q:audit/],
      [{ ...plain, 'channels.yaml': 'channels: [{ name: in, transport: http, path: /in }]' }, /bind: POST/],
      [
        { ...plain, 'channels.yaml': 'channels: [{ name: in, transport: aws-sqs, region: x }]' },
        /http channel/,
      ],
      [
        { ...plain, 'channels.yaml': 'channels: [{ name: in, transport: http, auth: { scheme: mtls } }]' },
        /tls/,
      ],
      [{ ...plain, 'datastores.yaml': 'datastores: [{ name: a, type: file }]' }, /type: sql/],
      [sending('channel="in" mode="cloudevent-binary"'), /cloudevents/],
      [sending('channel="in" messageType="a"'), /message-type/],
      [sending('destination="kafka://orders"'), /outbound channel/],
      [model([start('dedupKey="body.Id"')]), /begin it with payload/],
      [model([start('dedupKey="ce.id"')]), /key by default/],
      [model([start('dedupKey="header.X-Request-Id"')]), /idempotency-key-header/],
      [model([start('dedupKey="event.receivedAt"')]), /now\(\)/],
      [
        {
          ...model([start(), node('serviceTask', 't', '', 'implementation="a.hbs"')]),
          'templates/a.hbs': 'a',
        },
        /q:reply/,
      ],
    ]) {
      const messages = compile(original(files))
        .findings.map(({ message }) => message)
        .join('\n');
      assert.match(messages, /not supported/);
      assert.match(messages, ourWay);
      assert.doesNotMatch(messages, /nearest/);
    }
  });

  it('warns of a date or code that FEEL would compute as a number', () => {
    const codesOf = (value) => codes(shop({ 'flows/f.yaml': `steps:\n- start: in\n- reply: ${value}` }));
    for (const value of ['=2030-01-08', '=08/01/2030', '=01234'])
      assert.deepEqual(codesOf(value), ['PACKAGE.TEXT_READ_AS_NUMBER']);
    for (const value of ['="2030-01-08"', '"2030-01-08"', '"01234"', '=3600 / 60 / 2', '0', '0.5'])
      assert.deepEqual(codesOf(value), []);
  });

  it('converts the new keys of a flow to BPMN and back', () => {
    const text = `id: f
steps:
  - start: in
    validators:
      - a.dmn
    on-validation:
      error: BAD
    redactors:
      - card
  - render: a.xml.hbs
    input:
      n: =1
    output: text
    reply: true
    send: out
`;
    const [file] = filesOf({ 'f.bpmn': flowToBpmn(filesOf({ 'f.yaml': text })[0]).text });
    assert.equal(bpmnToFlows(file).flows[0].text, text);
  });

  it('finds nothing to say about the example', async () => {
    assert.deepEqual(
      await lintPackage(fileURLToPath(new URL('../../../examples/payment-message', import.meta.url))),
      [],
    );
  });
});
