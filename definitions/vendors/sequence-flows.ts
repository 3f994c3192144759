/**
 * Conditions and default flows, as BPMN and the engine of the file read them.
 *
 * F1 The condition of a default flow is ignored. BPMN 2.0.2, attribute `default` of gateways and activities.
 * F2 Camunda 7 accepts one flow without a condition out of an exclusive gateway that names no default
 *    (BpmnParse, validateExclusiveGateway), and always takes such a flow out of an inclusive gateway.
 * F3 Camunda 7 and 8 ignore conditions after parallel and event-based gateways. Camunda 8 also ignores the conditions and the
 *    default flow of an activity or event.
 */
import { getOrAdd } from '../../base/get-or-add.ts';
import { attributeOf, type XmlElement } from '../data/xml/document.ts';
import { BPMN_NAMESPACE } from '../notations/bpmn/namespaces.ts';
import { bpmnChildren } from '../notations/bpmn/read/context.ts';
import { type DialectContext, labelOf, textAt, warnOfDifference } from './dialect-context.ts';

const SCOPES: ReadonlySet<string> = new Set(['process', 'subProcess', 'transaction', 'adHocSubProcess']);

/** The children of an element, with flows and gateways changed as F1 to F3 say. Runs before they are translated. */
export function withFlowRules(context: DialectContext, scope: XmlElement): readonly XmlElement[] {
  if (!SCOPES.has(scope.localName)) return scope.children;
  const outgoing = new Map<string | null, XmlElement[]>();
  for (const flow of bpmnChildren(scope, 'sequenceFlow')) {
    const sourceId = attributeOf(flow, 'sourceRef');
    getOrAdd(outgoing, sourceId, () => []).push(flow);
  }
  const changed = new Map<XmlElement, XmlElement>();
  for (const node of scope.children) {
    const id = node.namespace === BPMN_NAMESPACE ? attributeOf(node, 'id') : null;
    const flows = id === null ? undefined : outgoing.get(id);
    if (flows === undefined) continue;
    for (const flow of flows) changed.set(flow, flowAsRead(context, node, flow, flows.length));
    if (takesAllFlows(context, node) && attributeOf(node, 'default') !== null)
      changed.set(node, withoutDefault(context, node));
    const open = flowWithoutCondition(context, node, flows);
    if (open === undefined) continue;
    if (hidesLaterFlows(context, node, open, flows)) changed.set(open, alwaysTaken(context, open));
    else changed.set(node, withImplicitDefault(context, node, open, flows));
  }
  return scope.children.map((child) => changed.get(child) ?? child);
}

function takesAllFlows({ rules }: DialectContext, node: XmlElement): boolean {
  return rules.hasConditionsOnlyAtGateways && !node.localName.endsWith('Gateway');
}

function withoutDefault(context: DialectContext, node: XmlElement): XmlElement {
  const message = `${labelOf(node)} is no gateway, so its default flow is always taken, as in Camunda 8`;
  context.report.warning('SUTRA.DIALECT.CONDITION_IGNORED', node, message);
  return { ...node, attributes: node.attributes.filter(({ localName }) => localName !== 'default') };
}

function flowAsRead(
  context: DialectContext,
  source: XmlElement,
  flow: XmlElement,
  flowCount: number,
): XmlElement {
  const [condition] = bpmnChildren(flow, 'conditionExpression');
  const isDefault =
    attributeOf(source, 'default') !== null && attributeOf(source, 'default') === attributeOf(flow, 'id');
  if (condition === undefined) {
    const isAlwaysTaken =
      context.isCamunda7 && source.localName === 'inclusiveGateway' && !isDefault && flowCount > 1;
    return isAlwaysTaken ? alwaysTaken(context, flow) : flow;
  }
  const isAfterFork = /^(?:parallel|eventBased)Gateway$/.test(source.localName);
  const isIgnored =
    takesAllFlows(context, source) || (isAfterFork && (context.isCamunda7 || context.isCamunda8));
  if (isDefault || isIgnored) {
    const why = isDefault ? `is the default of ${labelOf(source)}` : `leaves ${labelOf(source)}`;
    const code = isDefault ? 'SUTRA.BPMN.DEFAULT_FLOW_CONDITION' : 'SUTRA.DIALECT.CONDITION_IGNORED';
    context.report.warning(code, flow, `${labelOf(flow)} ${why}, so its condition is ignored`);
    return { ...flow, children: flow.children.filter((child) => child !== condition) };
  }
  if (
    context.isCamunda7 &&
    condition.text.trim() === '' &&
    condition.attributes.every(({ localName }) => localName === 'type')
  ) {
    const at = textAt(context, condition, 'null');
    warnOfDifference(
      context,
      at,
      `the condition of ${labelOf(flow)} is empty; an instance that reaches it fails, as in Camunda 7`,
    );
    const failing = context.make.bpmnText('conditionExpression', at);
    return { ...flow, children: flow.children.map((child) => (child === condition ? failing : child)) };
  }
  if (context.isCamunda8 && !source.localName.endsWith('Gateway')) {
    const message = `the condition of ${labelOf(flow)} is evaluated here; Camunda 8 evaluates conditions only after exclusive and inclusive gateways`;
    warnOfDifference(context, textAt(context, condition, ''), message);
  }
  return flow;
}

function alwaysTaken(context: DialectContext, flow: XmlElement): XmlElement {
  const always = context.make.bpmnText('conditionExpression', textAt(context, flow, 'true'));
  return { ...flow, children: [...flow.children, always] };
}

/** The only flow without a condition out of an exclusive gateway of Camunda 7 that names no default. */
function flowWithoutCondition(
  context: DialectContext,
  node: XmlElement,
  flows: readonly XmlElement[],
): XmlElement | undefined {
  if (!context.isCamunda7 || node.localName !== 'exclusiveGateway' || flows.length < 2) return undefined;
  const [flow, second] = flows.filter((each) => bpmnChildren(each, 'conditionExpression').length === 0);
  if (flow === undefined || second !== undefined || attributeOf(node, 'default') !== null) return undefined;
  return attributeOf(flow, 'id') === null ? undefined : flow;
}

/** Camunda 7 announces a default flow at deployment, but its ExclusiveGatewayActivityBehavior goes by the file's order. */
function hidesLaterFlows(
  context: DialectContext,
  node: XmlElement,
  flow: XmlElement,
  flows: readonly XmlElement[],
): boolean {
  if (!context.isCamunda7Proper || flow === flows.at(-1)) return false;
  const message = `${labelOf(flow)} leaves ${labelOf(node)} without a condition, so the flows that follow it in the file are never taken, as in Camunda 7`;
  context.report.warning('SUTRA.DIALECT.DEFAULT_FLOW_ASSUMED', flow, message);
  return true;
}

function withImplicitDefault(
  context: DialectContext,
  node: XmlElement,
  flow: XmlElement,
  flows: readonly XmlElement[],
): XmlElement {
  const id = attributeOf(flow, 'id') ?? '';
  const order =
    flow === flows.at(-1)
      ? ''
      : '. Here it is taken only when no condition holds; Camunda 7 takes it without evaluating the flows that follow it in the file';
  const message = `${labelOf(flow)} leaves ${labelOf(node)} without a condition and counts as its default flow${order}`;
  context.report.warning('SUTRA.DIALECT.DEFAULT_FLOW_ASSUMED', flow, message);
  return {
    ...node,
    attributes: [...node.attributes, context.make.attribute('default', textAt(context, flow, id))],
  };
}
