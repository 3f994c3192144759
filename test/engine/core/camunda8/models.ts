/** Builds small Camunda 8 models. Each begins with a flow from its start event to the element `n`. */
import { chain, element, instanceOf, zeebeFile } from '../../../definitions/vendors/vendor-file.ts';

const escaped = (text) => text.replaceAll('&', '&amp;').replaceAll('"', '&quot;').replaceAll('<', '&lt;');
const mappings = (kind, sources) =>
  Object.entries(sources)
    .map(([target, source]) => `<zeebe:${kind} source="=${escaped(source)}" target="${target}"/>`)
    .join('');

export const io = (inputs, outputs = {}) =>
  `<zeebe:ioMapping>${mappings('input', inputs)}${mappings('output', outputs)}</zeebe:ioMapping>`;
export const job = (id, extensions = '', inside = '', attributes = '') =>
  element('serviceTask', id, attributes, `<zeebe:taskDefinition type="${id}"/>${extensions}`, inside);
export const script = (id, expression, result, attributes = '') =>
  element(
    'scriptTask',
    id,
    attributes,
    `<zeebe:script expression="=${escaped(expression)}" resultVariable="${result}"/>`,
  );
export const fork = (...ids) => element('parallelGateway', 'n') + ids.map((id) => chain('n', id)).join('');

/** @param inside has the element `first` */
export const subProcess = (id, first, inside, extensions = '') =>
  element(
    'subProcess',
    id,
    '',
    extensions,
    inside + element('startEvent', `${id}s`) + chain(`${id}s`, first),
  );

/** The start event has the id `<id>s`, and leads to the job `<id>Job`. */
export const eventSubProcess = (id, definition, { isInterrupting = true, extensions = '', more = '' } = {}) =>
  element(
    'subProcess',
    id,
    'triggeredByEvent="true"',
    extensions,
    element('startEvent', `${id}s`, `isInterrupting="${isInterrupting}"`, '', definition) +
      job(`${id}Job`) +
      chain(`${id}s`, `${id}Job`) +
      more,
  );

/** The event `b` leads to the job `caught`. */
export const boundary = (hostId, definition, { isInterrupting = true, extensions = '' } = {}) =>
  element(
    'boundaryEvent',
    'b',
    `attachedToRef="${hostId}" cancelActivity="${isInterrupting}"`,
    extensions,
    definition,
  ) +
  job('caught') +
  chain('b', 'caught');

export const FOR_COMPENSATION = 'isForCompensation="true"';
export const COMPENSATE = '<bpmn:compensateEventDefinition/>';
/** The handler has the id `<hostId>Undo`. */
export const undo = (hostId, handler = job(`${hostId}Undo`, '', '', FOR_COMPENSATION)) =>
  element('boundaryEvent', `${hostId}b`, `attachedToRef="${hostId}"`, '', COMPENSATE) +
  handler +
  `<bpmn:association id="${hostId}a" sourceRef="${hostId}b" targetRef="${hostId}Undo"/>`;

/** Loops over `items`, and collects `r` in `results`. */
export const loop = ({ isSequential = false, until = '' } = {}) =>
  `<bpmn:multiInstanceLoopCharacteristics isSequential="${isSequential}"><bpmn:extensionElements>
    <zeebe:loopCharacteristics inputCollection="=items" inputElement="item" outputCollection="results" outputElement="=r"/>
  </bpmn:extensionElements>${until && `<bpmn:completionCondition>=${escaped(until)}</bpmn:completionCondition>`}
  </bpmn:multiInstanceLoopCharacteristics>`;

export const MESSAGE = '<bpmn:messageEventDefinition messageRef="m"/>';
export const ERROR = '<bpmn:errorEventDefinition errorRef="bad"/>';
export const ANY_ERROR = '<bpmn:errorEventDefinition/>';
export const ESCALATION = '<bpmn:escalationEventDefinition escalationRef="up"/>';
export const timer = (duration) =>
  `<bpmn:timerEventDefinition><bpmn:timeDuration>=${duration}</bpmn:timeDuration></bpmn:timerEventDefinition>`;
export const when = (condition, filter = '') =>
  `<bpmn:conditionalEventDefinition>${filter && `<bpmn:extensionElements><zeebe:conditionalFilter ${filter}/></bpmn:extensionElements>`}
    <bpmn:condition>=${escaped(condition)}</bpmn:condition></bpmn:conditionalEventDefinition>`;

const ROOTS = `<bpmn:error id="bad" errorCode="BAD"/><bpmn:escalation id="up" escalationCode="UP"/>
  <bpmn:message id="m" name="m"><bpmn:extensionElements><zeebe:subscription correlationKey="=key"/></bpmn:extensionElements></bpmn:message>`;

export const file = (inside) => zeebeFile(inside, ROOTS);
export const run = (inside, variables = {}) =>
  instanceOf(file(inside)).start({ variables: { key: 'k', ...variables } });

/** The variables with which the element's latest job was created. */
export const seenBy = (instance, id) => instance.sends.findLast(({ elementId }) => elementId === id).body;
