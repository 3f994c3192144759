/** A package whose channels buffer, for the tests of early messages. */
import { call, flows, packageFiles, start } from './packages.ts';

const post = (name: string, more = ''): string =>
  `  - { name: ${name}, transport: http, bind: "POST /channels/${name}", ack-mode: on-persist, ${more} }`;

const END = '<endEvent id="end"/>';
const REF = '<q:alias name="ref" expression="payload.ref"/>';

export function receive(id: string, channel: string, source = '', alias = ''): string {
  return `<receiveTask id="${id}"><extensionElements><q:source channel="${channel}" name="got" ${source}/>
<q:alias name="ref" expression="ref" message="payload.ref" ${alias}/></extensionElements></receiveTask>`;
}

const begin = (channel: string, alias = ''): string => start(channel, alias, 'merge="true"');

/** Collects the `n` of `wanted` payments, in the order in which it receives them. */
const collect = `${begin('collect')}
<scriptTask id="init"><script>{ seen: [] }</script></scriptTask>${receive('wait', 'payments', 'queue="true"')}
<scriptTask id="note"><script>{ seen: append(seen, got.n) }</script></scriptTask>
<exclusiveGateway id="enough" default="enough-to-wait"/>${END}
${flows('start -> init', 'init -> wait', 'wait -> note', 'note -> enough', 'enough -> wait')}
<sequenceFlow id="done" sourceRef="enough" targetRef="end"><conditionExpression>count(seen) = wanted</conditionExpression></sequenceFlow>`;

/** By the channel that starts each process, which is also its id. */
const processes = {
  collect,
  order: `${begin('order', REF)}${call('work', 'work')}${receive('wait', 'payments')}${END}${flows('start -> work', 'work -> wait', 'wait -> end')}`,
  strict: `${begin('strict')}${receive('wait', 'unbuffered')}${END}${flows('start -> wait', 'wait -> end')}`,
  hasty: `${begin('hasty')}${receive('wait', 'brief')}${END}${flows('start -> wait', 'wait -> end')}`,
  typed: `${begin('typed')}${receive('wait', 'payments', 'messageTypeValue="refund"')}${END}${flows('start -> wait', 'wait -> end')}`,
  each: `${begin('each')}<subProcess id="all"><multiInstanceLoopCharacteristics><extensionElements>
<q:loop collection="refs" item="ref"/></extensionElements></multiInstanceLoopCharacteristics>${receive('wait', 'payments', 'queue="true"')}</subProcess>${END}${flows('start -> all', 'all -> end')}`,
  echo: `${begin('echo')}<sendTask id="ask"><extensionElements><q:send channel="questions"/></extensionElements></sendTask>${call('work', 'work')}
<receiveTask id="wait"><extensionElements><q:source channel="payments" name="got"/></extensionElements></receiveTask>${END}${flows('start -> ask', 'ask -> work', 'work -> wait', 'wait -> end')}`,
  batch: `${begin('batch', '<q:alias name="batch" expression="payload.ref" unique="true" onConflict="correlate"/>')}${call('work', 'work')}
<receiveTask id="wait"><extensionElements><q:source channel="batch" name="got"/><q:alias name="batch" expression="ref" message="payload.ref"/></extensionElements></receiveTask>${END}${flows('start -> work', 'work -> wait', 'wait -> end')}`,
  teller: `${begin('teller')}<sendTask id="tell"><extensionElements><q:send channel="inside" body="{ ref: ref, n: 7 }"/></extensionElements></sendTask>${END}${flows('start -> tell', 'tell -> end')}`,
  listener: `${begin('listener')}${receive('wait', 'inside')}${END}${flows('start -> wait', 'wait -> end')}`,
  fragile: `${begin('fragile')}<parallelGateway id="fork"/>${receive('wait', 'payments')}
<exclusiveGateway id="choice"/>${END}${flows('start -> fork', 'fork -> wait', 'fork -> choice', 'wait -> end')}
<sequenceFlow id="fine" sourceRef="choice" targetRef="end"><conditionExpression>isFine</conditionExpression></sequenceFlow>`,
};

export function bufferPackage(version = '1.0.0', payments = 'buffer: PT1H'): Record<string, string> {
  return packageFiles({
    version,
    channels: [
      ...Object.keys(processes).map((id) => post(id, id === 'batch' ? 'buffer: PT1H' : '')),
      post('payments', payments),
      post('unbuffered'),
      post('brief', 'buffer: PT0.05S'),
      '  - { name: inside, transport: local, buffer: PT1H }',
      '  - { name: work, transport: pull }',
      '  - { name: questions, transport: pull }',
    ].join('\n'),
    processes,
  });
}
