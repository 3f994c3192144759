/** Files of Camunda 7 alone, and their parts. */
import { element, instanceOf, node, vendorFile } from './vendor-file.ts';

export const UNBOUND = { unboundTasks: 'external-task' };

export const escaped = (text) =>
  text.replaceAll('&', '&amp;').replaceAll('<', '&lt;').replaceAll('"', '&quot;');
export const file = (inside, roots = '') =>
  vendorFile(inside, roots).replace(/\s*xmlns:(?:zeebe|flowable)="[^"]*"/g, '');
export const external = (id, extensions = '') =>
  element('serviceTask', id, `camunda:type="external" camunda:topic="${id}"`, extensions);
export const io = (inside) => `<camunda:inputOutput>${inside}</camunda:inputOutput>`;
export const input = (name, value) =>
  `<camunda:inputParameter name="${name}">${value}</camunda:inputParameter>`;
export const output = (name, value) =>
  `<camunda:outputParameter name="${name}">${value}</camunda:outputParameter>`;
export const script = (format, text) =>
  `<camunda:script scriptFormat="${format}">${escaped(text)}</camunda:script>`;

export const scriptTask = (format, text, attributes = '') =>
  node(
    'scriptTask',
    `${format === null ? '' : `scriptFormat="${format}"`} ${attributes}`,
    '',
    `<bpmn:script>${escaped(text)}</bpmn:script>`,
  );

/** The gateway `n`, which leads to the task `yes` or `no`. */
export const choice = (
  condition,
  language = '',
) => `<bpmn:exclusiveGateway id="n" default="else"/>${external('yes')}${external('no')}
  <bpmn:sequenceFlow id="if" sourceRef="n" targetRef="yes"><bpmn:conditionExpression ${language && `language="${language}"`}>${escaped(condition)}</bpmn:conditionExpression></bpmn:sequenceFlow>
  <bpmn:sequenceFlow id="else" sourceRef="n" targetRef="no"/>`;

export const started = (inside, variables = {}, options = {}) =>
  instanceOf(file(inside), options).start({ variables });
