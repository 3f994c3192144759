import { getOrAdd } from '../../../../base/get-or-add.ts';
/** Collects what the core must know to run a process in Camunda 7's order, from the file and its compiled process. */
import { deepFreeze } from '../../../../base/plain-data.ts';
import { attributeOf, type XmlElement } from '../../../data/xml/document.ts';
import {
  NO_MARKS,
  type ChangeFilter,
  type ElementMarks,
  type ListenerTask,
} from '../../../model/element-marks.ts';
import { isConditional, type FlowNode, type ProcessDefinition } from '../../../model/model.ts';
import { BPMN_NAMESPACE } from '../../../notations/bpmn/namespaces.ts';
import { bpmnChildren } from '../../../notations/bpmn/read/context.ts';
import { camundaElements, camundaValue, ownChildren } from '../../vendor-settings.ts';
import { SCOPE_SUFFIX, writtenIdOf } from '../../zeebe/listener-scope.ts';

/** The elements of a file as its author wrote them, by id. */
export type WrittenElements = ReadonlyMap<string, XmlElement>;

export function writtenElementsOf(root: XmlElement): WrittenElements {
  const elements = [root];
  for (const { children } of elements)
    for (const child of children) if (child.namespace === BPMN_NAMESPACE) elements.push(child);
  return new Map(elements.map((element) => [attributeOf(element, 'id') ?? '', element]));
}

/** @param listenerTasks the tasks for the execution listeners of all processes in the file */
export function elementMarksOf(
  process: ProcessDefinition,
  written: WrittenElements,
  listenerTasks: ReadonlyMap<string, ListenerTask>,
): ElementMarks {
  const nodes = [...process.nodes.values()];
  const elementOf = ({ id }: FlowNode): XmlElement | undefined =>
    written.get(id) ?? written.get(writtenIdOf(id));
  const idsOf = (items: readonly { readonly id: string }[]): ReadonlySet<string> =>
    new Set(items.map(({ id }) => id));
  const listeners = new Map([...listenerTasks].filter(([id]) => process.nodes.has(id)));
  const endListenerIds = new Map<string, string[]>();
  for (const [id, { elementId, event }] of listeners)
    if (event === 'end') getOrAdd(endListenerIds, elementId, () => []).push(id);
  const wrappers = nodes.filter(({ id }) => id.endsWith(SCOPE_SUFFIX) && !written.has(id));
  const outputs = nodes.map((node) => [node.id, parameterNames(elementOf(node), 'outputParameter')] as const);
  const model: ElementMarks = {
    ...NO_MARKS,
    inlineIds: idsOf(nodes.filter((node) => isInline(node, elementOf(node)))),
    asyncIds: idsOf([
      ...[...process.flows.values()].filter(({ id }) => isAsyncFlow(written, id)),
      ...nodes.filter((node) => isAsyncBefore(loopOf(elementOf(node)))),
    ]),
    listeners,
    endListenerIds,
    wrappedIds: new Map(wrappers.map(({ id }) => [id, id.slice(0, -SCOPE_SUFFIX.length)])),
    independentInputIds: idsOf(
      nodes.filter((node) => parameterNames(elementOf(node), 'inputParameter').length > 1),
    ),
    loopInputIds: idsOf(nodes.filter((node) => hasLoopInputs(elementOf(node)))),
    keyPassingIds: idsOf(nodes.filter(({ id }) => passesKeyUnasked(written.get(id)))),
    keyReaderIds: Object.freeze(
      (written.get(process.id)?.children ?? [])
        .filter(readsKey)
        .map((child) => attributeOf(child, 'id') ?? process.id),
    ),
    finalOutputs: new Map(outputs.filter(([, names]) => names.length > 0)),
    scriptResults: new Map(nodes.flatMap(({ id }) => scriptResultOf(id, written.get(id)))),
    conditions: new Map(nodes.filter(isConditional).map((node) => [node.id, filterOf(elementOf(node))])),
  };
  for (const map of [listeners, endListenerIds, model.finalOutputs, model.conditions])
    for (const value of map.values()) deepFreeze(value);
  return Object.freeze(model);
}

/** Whether a looping task or call has inputs, but is no scope in Camunda 7. Source: BpmnParse, parseActivityInputOutput. */
function hasLoopInputs(element: XmlElement | undefined): boolean {
  if (element === undefined || loopOf(element) === undefined) return false;
  const isScope =
    !/task$|^callActivity$/i.test(element.localName) ||
    camundaValue(element, 'type') === 'external' ||
    camundaValue(element, 'decisionRef') !== null ||
    (element.localName === 'receiveTask' && attributeOf(element, 'messageRef') !== null);
  return !isScope && parameterNames(element, 'inputParameter').length > 0;
}

function passesKeyUnasked(call: XmlElement | undefined): boolean {
  const mappings = call === undefined ? [] : camundaElements(call, 'in');
  const has = (name: string): boolean => mappings.some((mapping) => attributeOf(mapping, name) !== null);
  return has('variables') && !has('businessKey');
}

function readsKey({ text, attributes, children }: XmlElement): boolean {
  const texts = [text, ...attributes.map(({ value }) => value)];
  return (
    texts.some((code) => /execution\.(?:get)?(?:process)?businessKey/i.test(code)) || children.some(readsKey)
  );
}

function scriptResultOf(id: string, element: XmlElement | undefined): readonly [string, string][] {
  const name = camundaValue(element, 'resultVariable') ?? camundaValue(element, 'resultVariableName');
  return element?.localName === 'scriptTask' && name !== null ? [[id, name]] : [];
}

function parameterNames(element: XmlElement | undefined, kind: string): readonly string[] {
  return (element === undefined ? [] : camundaElements(element, 'inputOutput'))
    .flatMap((mappings) => ownChildren(mappings, kind))
    .map((parameter) => attributeOf(parameter, 'name')?.trim() ?? '');
}

/** An asynchronous mark on a looping activity is for the loop as a whole. Its runs have their own, on the loop's element. */
function isInline(node: FlowNode, element: XmlElement | undefined): boolean {
  if (node.kind === 'userTask') return node.listeners !== undefined;
  if (node.kind !== 'serviceTask' && node.kind !== 'businessRuleTask') return false;
  const isConnector = element !== undefined && camundaElements(element, 'connector').length > 0;
  const isCode = (node.job?.code?.facts.kind ?? 'other') !== 'other';
  return (isCode || isConnector) && !isAsyncBefore(loopOf(element) ?? element);
}

function loopOf(element: XmlElement | undefined): XmlElement | undefined {
  return element && bpmnChildren(element, 'multiInstanceLoopCharacteristics')[0];
}

function isAsyncBefore(element: XmlElement | undefined): boolean {
  return ['asyncBefore', 'async'].some((name) => camundaValue(element, name) === 'true');
}

function isAsyncFlow(written: WrittenElements, id: string): boolean {
  const flow = written.get(id);
  if (flow === undefined) return false;
  const [source, target] = ['sourceRef', 'targetRef'].map((end) => written.get(attributeOf(flow, end) ?? ''));
  const isAsyncStart = source?.localName === 'startEvent' && isAsyncBefore(source);
  return isAsyncStart || camundaValue(source, 'asyncAfter') === 'true' || isAsyncBefore(target);
}

function filterOf(event: XmlElement | undefined): ChangeFilter {
  const definition = event && bpmnChildren(event, 'conditionalEventDefinition')[0];
  const listOf = (name: string): readonly string[] | null =>
    camundaValue(definition, name)
      ?.split(',')
      .map((item) => item.trim()) ?? null;
  return { names: listOf('variableName'), kinds: listOf('variableEvents') };
}
