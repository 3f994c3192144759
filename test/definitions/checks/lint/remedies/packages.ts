/** Applies the remedies for a package's files and templates. */
import assert from 'node:assert/strict';
import { PACKAGE } from '../../../notations/flows/flow-package.ts';
import { bpmn, path, START } from './bpmn-parts.ts';
import { calls, flow, receive, remedy, sends, start } from './remedy.ts';

const CALL = '{ call: a }';
const CALLED = `steps: [${CALL}]`;
const runs = calls(start, 'a');

remedy('Rename the folder', flow(CALL), {}, runs, {
  folderName: 'acme--m--2',
  afterwards: { folderName: 'acme--m--1' },
});
remedy(
  'Move it to where it belongs',
  flow('{ flow: q }', { 'q.yaml': CALLED }),
  { 'q.yaml': null, 'flows/q.yaml': CALLED },
  runs,
);
remedy('where it belongs, or remove it', flow(CALL, { 'flows/q.txt': '' }), { 'flows/q.txt': null }, runs);
remedy(
  'correct calledElement',
  flow('{ flow: chek }', { 'flows/check.yaml': CALLED }),
  ['chek', 'check'],
  runs,
);
const brokenForm = flow(CALL, { 'forms/f.json': '{ "type": "object" }' });
remedy('Correct the file', brokenForm, ['"object"', '$&, "properties": {}'], (_, { forms }) =>
  assert.ok(forms.has('f')),
);
remedy('Correct the file, or remove it', brokenForm, { 'forms/f.json': null }, runs);
remedy(
  'use the nearest name',
  flow(`{ start: in, type: Ordr }, ${CALL}`, {
    channels: ['{ name: in, transport: http, codec: urn:orders }'],
    'schemas/orders/order.xsd':
      '<schema xmlns="http://www.w3.org/2001/XMLSchema"><element name="Order" type="string"/></schema>',
  }),
  ['Ordr', 'Order'],
  calls(receive, 'a'),
);

// --- templates

const rendering = (name, text) =>
  flow(`{ render: ${name}, output: text }, { call: a, input: { text: =text } }`, {
    [`templates/${name}`]: text,
  });
const renders = (text) => sends((p) => start(p, { x: 'a<b' }), { text });
const XML = '<a>{{x}}</a>';
const isEscaped = renders('<a>a&lt;b</a>');
const unrendered = flow(CALL, { 'templates/t.xml.hbs': XML });
remedy('Name it in a task', unrendered, rendering('t.xml.hbs', XML), isEscaped);
remedy('or remove the file', unrendered, { 'templates/t.xml.hbs': null }, runs);
const unknown = rendering('t.edi.hbs', 'A+{{x}}');
remedy(
  "end the file's name in that of a format",
  unknown,
  { 'templates/t.edi.hbs': null, ...rendering('t.txt.hbs', 'A+{{x}}') },
  renders('A+a<b'),
);
remedy('write {{{…}}}', unknown, ['{{x}}', '{{{x}}}'], renders('A+a<b'));
remedy('around it; move it', rendering('t.xml.hbs', '<a {{x}}></a>'), [' {{x}}>', '>{{x}}'], isEscaped);
remedy(
  'hides no variable from this step; remove it',
  {
    ...rendering('t.xml.hbs', XML),
    ...flow('{ render: t.xml.hbs, input: {}, output: text }, { call: a, input: { text: =text } }'),
  },
  ['input: {},', ''],
  isEscaped,
);

// --- the original format

const ORIGINAL = { 'package.yaml': `${PACKAGE}engine: { minContract: 1 }` };
remedy('use escapeXml', { ...rendering('t.xml.hbs', XML), ...ORIGINAL }, ['{{x', '{{escapeXml x'], isEscaped);
remedy(
  'use now()',
  bpmn(
    [
      START,
      `<scriptTask id="s"><script>={ isKnown: event.receivedAt != null }</script></scriptTask><userTask id="u"><extensionElements><q:userTask assignee="ann"/></extensionElements></userTask>`,
      path('start', 's', 'u'),
    ],
    ORIGINAL,
  ),
  ['event.receivedAt', 'now()'],
  (p) => assert.equal(start(p).variables.isKnown, true),
);

remedy(
  'add audit: true',
  {
    ...flow('{ flow: inner, audit: true }'),
    'flows/inner.yaml': 'inputs: {}\nsteps: [{ user-task: Review, assignee: ann }]',
  },
  { 'package.yaml': `${PACKAGE}audit: true` },
  (_, model) => assert.ok(model.processes.get('inner').isAudited),
);

// --- retention

for (const declaration of ['subject-key: true', 'sensitive: true'])
  remedy(
    'say how long',
    { 'flows/p.yaml': `variables: { who: { ${declaration} } }\nsteps: [{ call: a, input: { who: =who } }]` },
    { 'package.yaml': `${PACKAGE}\nretention: { p: P365D }` },
    (_, { retention }) => assert.equal(retention.get('p'), 365 * 86_400_000),
  );

remedy(
  'retention: { p: P365D }',
  flow('{ flow: q, input: { who: Mx Lee } }', {
    'flows/q.yaml':
      'inputs: { who: string }\nvariables: { who: { subject-key: true } }\nsteps: [{ call: a, input: { who: =who } }]',
    'package.yaml': `${PACKAGE}\nretention: { q: P365D }`,
  }),
  { 'package.yaml': `${PACKAGE}\nretention: { p: P365D }` },
  runs,
);
