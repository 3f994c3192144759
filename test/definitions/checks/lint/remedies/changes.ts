/** The remedies of `lint --against`. */
import { modelOf } from '../../../notations/flows/flow-package.ts';
import { calls, flow, IN, receive, remedy, start } from './remedy.ts';

const channel = (name, folder) => `{ name: ${name}, transport: pull, task: { input: 'urn:${folder}' } }`;
const schema = (id) => JSON.stringify({ type: 'object', properties: { id } });
const booking = (id, value) =>
  flow(`{ call: book, input: { id: ${value} } }`, {
    channels: [channel('book', 'old')],
    'schemas/old/default.json': schema(id),
  });
const released = booking({ type: 'string' }, '="A"');

for (const { advice, id, value } of [
  { advice: 'add "book@2" with the new contract.', id: { type: 'number' }, value: '1' },
  { advice: 'unless you know that the change is safe', id: { type: 'string', pattern: '^B' }, value: '="B"' },
]) {
  const both = flow(`{ call: book@2, input: { id: ${value} } }`, {
    channels: [channel('book', 'old'), channel('book@2', 'new')],
    'schemas/new/default.json': schema(id),
  });
  remedy(advice, booking(id, value), { ...released, ...both }, calls(start, 'book@2'), {
    against: modelOf(released),
  });
}

remedy(
  'Keep it in channels.yaml',
  flow('call: pay'),
  { channels: ['{ name: book, transport: pull }'] },
  calls(start, 'pay'),
  {
    against: modelOf(flow('call: book')),
  },
);

const price = (name) => `inputs: { ${name}: number }\nsteps: [{ call: pay, input: { sum: =${name} } }]`;
/** A call in a model of Camunda takes the latest version, also from its own package. */
const calling = (id, name) => ({
  [`flows/${id}.yaml`]: price(name),
  'bpmn/p.bpmn': `<definitions xmlns="http://www.omg.org/spec/BPMN/20100524/MODEL" xmlns:camunda="http://camunda.org/schema/1.0/bpmn" id="d" targetNamespace="t">
    <process id="p" isExecutable="true">
      <startEvent id="start"/><sequenceFlow id="a" sourceRef="start" targetRef="ask"/>
      <callActivity id="ask" calledElement="${id}" camunda:calledElementBinding="latest">
        <extensionElements><camunda:in sourceExpression="#{1}" target="${name}"/></extensionElements>
      </callActivity>
      <sequenceFlow id="b" sourceRef="ask" targetRef="end"/><endEvent id="end"/>
    </process>
  </definitions>`,
});

remedy(
  'give the changed one a new id',
  calling('price', 'cents'),
  { ...calling('price2', 'cents'), 'flows/price.yaml': price('amount') },
  calls(start, 'pay'),
  { against: modelOf(calling('price', 'amount')) },
);

const keyed = (keys) => flow(`{ start: in, variable: o, alias: { ${keys} } }, { call: pay }`, IN);
remedy(
  'A new key can be listed after the old ones',
  keyed('number: =o.id'),
  keyed('id: =o.id, number: =o.id'),
  calls(receive, 'pay'),
  {
    against: modelOf(keyed('id: =o.id')),
  },
);

remedy(
  'leave the key out for it',
  keyed('id: =o.id, note: =o.note'),
  keyed(
    'id: =o.id, note: =if o.note != null and string length(string(o.note)) <= 512 then string(o.note) else null',
  ),
  calls(receive, 'pay'),
  { against: modelOf(keyed('id: =o.id')) },
);

const route = (name, path) => `{ name: ${name}, transport: http, bind: POST /${path} }`;
const served = (path) => flow('{ start: in }, { call: pay }', { channels: [route('in', path)] });
remedy(
  'add another channel for the new one',
  served('v2'),
  {
    channels: [route('in', 'v1'), route('in2', 'v2')],
    'flows/p2.yaml': 'steps: [{ start: in2 }, { call: pay }]',
  },
  calls(receive, 'pay'),
  { against: modelOf(served('v1')) },
);

// This remedy changes no file. Once the old work has ended, the running version is the one with the new address.
const sending = (host) =>
  flow('{ send: out }', { channels: [`{ name: out, transport: http, bind: 'https://${host}.example' }`] });
remedy('until that work has ended', sending('new'), {}, calls(start, 'out'), {
  against: modelOf(sending('old')),
  afterwards: { against: modelOf(sending('new')) },
});
