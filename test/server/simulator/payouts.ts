/** This package has sagas that pay sellers, as flows and as BPMN. */
const TRANSFER = `call: transfer, input: { seller: =seller }, output: sent, timeout: PT1H,
          compensate: [{ call: reverse, input: { id: =sent.id } }]`;

const drawn = (id: string, extension: string) => `
<definitions xmlns="http://www.omg.org/spec/BPMN/20100524/MODEL" xmlns:q="urn:sutra:q:1.0" targetNamespace="urn:payouts">
  <process id="${id}" isExecutable="true">
    <startEvent id="start"/>
    <sequenceFlow id="to-pay" sourceRef="start" targetRef="pay"/>
    <serviceTask id="pay" implementation="channel:transfer">
      <multiInstanceLoopCharacteristics><loopCardinality>3</loopCardinality></multiInstanceLoopCharacteristics>
    </serviceTask>
    <boundaryEvent id="undone" attachedToRef="pay"><compensateEventDefinition/></boundaryEvent>
    <serviceTask id="undo" isForCompensation="true" implementation="channel:reverse"/>
    <boundaryEvent id="declined" attachedToRef="pay"><errorEventDefinition/></boundaryEvent>
    <sequenceFlow id="to-cancel" sourceRef="declined" targetRef="cancel"/>
    <endEvent id="cancel"><compensateEventDefinition>${extension}</compensateEventDefinition></endEvent>
    <association id="link" sourceRef="undone" targetRef="undo"/>
  </process>
</definitions>`;

export const PAYOUTS = {
  'package.yaml': "labels: { tenant: acme, module: payouts, version: '1' }",
  'channels.yaml': `channels:
  - { name: payouts, transport: http, bind: POST /payouts, ack-mode: on-persist }
  - { name: transfer, transport: pull }
  - { name: reverse, transport: pull }`,
  'flows/payout.yaml': `steps:
  - { start: payouts, variable: payout }
  - try:
      - for-each: seller
        in: =payout.sellers
        steps: [{ ${TRANSFER} }]
    on-error: { steps: [{ compensate: all }] }`,
  'flows/repeated.yaml': `steps:
  - set: { seller: ="a" }
  - { retry: { max-attempts: 2 }, ${TRANSFER} }
  - compensate: all`,
  'bpmn/standard.bpmn': drawn('standard', ''),
  'bpmn/extended.bpmn': drawn('extended', '<extensionElements><q:compensate/></extensionElements>'),
};
