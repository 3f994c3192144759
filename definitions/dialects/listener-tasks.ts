/**
 * Execution listeners of Camunda 7 and 8, as tasks before and after their element.
 *
 * A listener blocks its element, and so does such a task. What differs is told in a warning; where no
 * task can stand for the listener, it is refused.
 */
import { FLOW_NODES } from '../bpmn/elements.ts';
import { BPMN_NAMESPACE } from '../bpmn/namespaces.ts';
import { bpmnChildren } from '../bpmn/read/context.ts';
import { hasBehaviour } from '../edition.ts';
import { attributeOf, type XmlElement } from '../xml/document.ts';
import { shown } from '../xml/shown.ts';
import { trimmed, writtenText } from '../xml/source-text.ts';
import { camunda7 } from './camunda7/registry.ts';
import { bindScript } from './camunda7/scripts.ts';
import { bindCode } from './camunda7/tasks.ts';
import { type DialectContext, labelOf, made, quietly, warnOfDifference } from './dialect-context.ts';
import { ElementDraft } from './element-draft.ts';
import { camundaElements, ownAttribute, ownChildren, zeebeElement } from './vendor-settings.ts';
import { bindJob } from './zeebe/jobs.ts';
import { enclose, needsOwnScope, scopeObstacleOf } from './zeebe/listener-scope.ts';

export type Side = 'before' | 'after';

/** Whether the element is a listener of Camunda 7 that `addListenerTasks` runs or reports. */
export function becomesTask(context: DialectContext, listener: XmlElement): boolean {
  const isRead =
    hasBehaviour(context, 'listeners') &&
    context.isCamunda7 &&
    (context.listeners === 'refuse' || hasBehaviour(context, 'kept-listeners'));
  return (
    isRead &&
    listener.localName === 'executionListener' &&
    isOfCamunda7(listener) &&
    (['class', 'delegateExpression', 'expression'].some((name) => attributeOf(listener, name) !== null) ||
      ownChildren(listener, 'script').length > 0)
  );
}

function bindListener(context: DialectContext, task: ElementDraft, listener: XmlElement): void {
  const [script] = ownChildren(listener, 'script');
  if (bindCode(context, task, listener, ownAttribute) || script === undefined) return;
  bindScript(context, task, {
    format: attributeOf(script, 'scriptFormat') ?? '',
    text: trimmed(writtenText(context.document, script)),
    at: made(context, script, ''),
    resource: ownAttribute(context, script, 'resource'),
    result: null,
  });
}

/** False: the listener is code that the package does not give to a worker, and is left out with a warning. */
function isKept(context: DialectContext, node: XmlElement, listener: XmlElement): boolean {
  const { listeners, unboundTasks } = context;
  if (listeners === 'refuse' || (listeners === 'ignore-unsupported' && unboundTasks === 'external-task'))
    return true;
  const trial = new ElementDraft(context.make.bpmn('serviceTask', made(context, listener, '')), []);
  bindListener(quietly(context), trial, listener);
  if (trial.localName === 'scriptTask') return true;
  refuseListener(context, node, listener, 'it is code of another engine');
  return false;
}

function isOfCamunda7({ namespace }: XmlElement): boolean {
  return camunda7.namespaces.includes(namespace);
}

/** Adds the tasks for the listeners of the scope's flow nodes, and for those of a process itself. */
export function addListenerTasks(context: DialectContext, scope: ElementDraft): void {
  if (!(context.isCamunda7 || context.isCamunda8)) return;
  const nodes = scope.children.filter(({ namespace }) => namespace === BPMN_NAMESPACE);
  const ofProcess = scope.localName === 'process' ? listenersOf(context, scope.base) : [];
  const atStart = ofProcess.filter((listener) => {
    const isStart = eventTypeOf(context, listener) === 'start';
    if (!isStart) refuseListener(context, scope.base, listener, 'a process has only start listeners here');
    return isStart;
  });
  for (const node of nodes) {
    if (node.localName === 'sequenceFlow') addTasksOnFlow(context, scope, node);
    else addTasksOf(context, scope, node, node.localName === 'startEvent' ? atStart : []);
  }
}

/** @param ofProcess listeners that run after the node, before its own */
function addTasksOf(
  context: DialectContext,
  scope: ElementDraft,
  node: XmlElement,
  ofProcess: readonly XmlElement[],
): void {
  const outer: Record<Side, XmlElement[]> = { before: [], after: [...ofProcess] };
  const inner: Record<Side, XmlElement[]> = { before: [], after: [] };
  for (const listener of listenersOf(context, node)) {
    const eventType = eventTypeOf(context, listener);
    const side =
      isOfCamunda7(listener) && /^(?:start|boundary)Event$/.test(node.localName)
        ? 'after'
        : sideOf(node, eventType);
    const isApart = isApartFromMappings(node, listener);
    const isInner = eventType !== 'beforeAll' && needsOwnScope(node) && !isApart;
    // The sub-process must stand where a task before the element could.
    const obstacle =
      (isApart ? null : mappingObstacleOf(node, listener, eventType)) ??
      (isInner
        ? (obstacleOf(scope, node, eventType, 'before') ?? scopeObstacleOf(scope, node))
        : obstacleOf(scope, node, eventType, side));
    if (obstacle === null) (isInner ? inner : outer)[side].push(listener);
    else refuseListener(context, node, listener, obstacle);
  }
  const insert = (into: ElementDraft, at: XmlElement, sides: typeof outer): void => {
    for (const side of ['before', 'after'] as const) {
      const tasks = sides[side].map((listener, index) => {
        const id = `${attributeOf(at, 'id') ?? ''}.${side}.${index + 1}`;
        return taskOf(context, node, listener, id, sides === inner);
      });
      if (tasks.length > 0) insertTasks(context, into, at, side, tasks);
    }
  };
  const isEnclosed = inner.before.length + inner.after.length > 0;
  const fill = (inside: ElementDraft): void => {
    insert(inside, node, inner);
  };
  insert(scope, isEnclosed ? enclose(context, scope, node, fill) : node, outer);
}

/** The flow keeps its id and its condition, and leads to the first task. */
function addTasksOnFlow(context: DialectContext, scope: ElementDraft, flow: XmlElement): void {
  const id = attributeOf(flow, 'id');
  const target = attributeOf(flow, 'targetRef') ?? '';
  const tasks = listenersOf(context, flow).flatMap((listener, index) => {
    const sourceId = attributeOf(flow, 'sourceRef');
    const isRace = scope.bpmn('eventBasedGateway').some((gateway) => attributeOf(gateway, 'id') === sourceId);
    if (isOfCamunda7(listener) && id !== null && !isRace)
      return [taskOf(context, flow, listener, `${id}.take.${index + 1}`, false)];
    refuseListener(context, flow, listener, 'no task can stand on this flow');
    return [];
  });
  const node = scope.children.find((child) => tasks.length > 0 && attributeOf(child, 'id') === target);
  if (node !== undefined) insertTasks(context, scope, node, 'before', tasks, id);
}

function listenersOf(context: DialectContext, element: XmlElement): readonly XmlElement[] {
  const listeners = context.listeners === 'ignore' ? null : zeebeElement(element, 'executionListeners');
  // Camunda 7 ignores the listeners of other elements, such as data objects.
  const isRun = [...FLOW_NODES, 'process', 'sequenceFlow'].includes(element.localName);
  return [
    ...(listeners === null ? [] : ownChildren(listeners, 'executionListener')),
    ...(isRun ? camundaElements(element, 'executionListener') : []).filter(
      (listener) => becomesTask(context, listener) && isKept(context, element, listener),
    ),
  ];
}

function eventTypeOf(context: DialectContext, listener: XmlElement): string {
  return ownAttribute(context, listener, isOfCamunda7(listener) ? 'event' : 'eventType')?.text ?? '';
}

/** Camunda 7 runs listeners between the input and output mappings, and for each instance of a loop. */
function mappingObstacleOf(node: XmlElement, listener: XmlElement, eventType: string): string | null {
  const hasOutputs = eventType === 'end' && bpmnChildren(node, 'dataOutputAssociation').length > 0;
  return isOfCamunda7(listener) && (hasOutputs || needsOwnScope(node))
    ? 'the element has mappings or a loop'
    : null;
}

/** A listener that only sets variables may run outside of the mappings if neither names a variable that the other sets. */
function isApartFromMappings(node: XmlElement, listener: XmlElement): boolean {
  const code = attributeOf(listener, 'expression') ?? listener.children[0]?.text ?? '';
  const set = [...code.matchAll(/\bexecution\.setVariable\(\s*['"](\w+)['"]/g)].map(([, name = '']) => name);
  const isLoop = bpmnChildren(node, 'multiInstanceLoopCharacteristics').length > 0;
  const parameters = camundaElements(node, 'inputOutput').flatMap(({ children }) => children);
  if (!isOfCamunda7(listener) || set.length === 0 || isLoop || parameters.length === 0) return false;
  const textOf = ({ text, children }: XmlElement): string => `${text} ${children.map(textOf).join(' ')}`;
  const names = (text: string, name: string): boolean => text.split(/[^\p{L}\p{N}_]+/u).includes(name);
  return parameters.every((parameter) => {
    const [target = ''] = /[\p{L}\p{N}_]+/u.exec(attributeOf(parameter, 'name') ?? '') ?? [];
    return !names(code, target) && !set.some((name) => names(textOf(parameter), name));
  });
}

/** No flow leaves an end event. */
function sideOf(node: XmlElement, eventType: string): Side {
  return eventType === 'end' && node.localName !== 'endEvent' ? 'after' : 'before';
}

/** Why no task can stand for the listener; null: one can. */
export function obstacleOf(
  scope: ElementDraft,
  node: XmlElement,
  eventType: string,
  side: Side,
): string | null {
  const has = (localName: string): boolean => bpmnChildren(node, localName).length > 0;
  const incoming = flowsAt(scope, node, 'targetRef');
  const sourceIds = incoming.map((flow) => attributeOf(flow, 'sourceRef'));
  const isJoin = /^(?:parallel|inclusive)Gateway$/.test(node.localName) && incoming.length > 1;
  const followsEventGateway = scope
    .bpmn('eventBasedGateway')
    .some((gateway) => sourceIds.includes(attributeOf(gateway, 'id')));
  const isOutsideFlow = ['triggeredByEvent', 'isForCompensation'].some(
    (name) => attributeOf(node, name) === 'true',
  );
  if (!FLOW_NODES.some((kind) => kind === node.localName))
    return 'only activities, events and gateways have listeners';
  if (!['start', 'end', 'beforeAll'].includes(eventType)) return `its event is ${shown(eventType)}`;
  if (side === 'before' && (incoming.length === 0 || isJoin || followsEventGateway))
    return 'no task can stand before the element';
  const isDeadEnd =
    node.localName.endsWith('Gateway') || has('compensateEventDefinition') || has('linkEventDefinition');
  const throwsAtEnd =
    node.localName === 'endEvent' &&
    node.children.some(({ localName }) => localName.endsWith('EventDefinition'));
  const cannotFollow = isDeadEnd || isOutsideFlow || throwsAtEnd;
  return eventType === 'end' && cannotFollow ? 'no task can stand after the element' : null;
}

/** Refuses the listener, or leaves it out if the package says so. */
export function refuseListener(
  { report, listeners }: DialectContext,
  node: XmlElement,
  listener: XmlElement,
  why: string,
): void {
  const what = `this ${listener.name} of ${labelOf(node)} is not executed: ${why}`;
  if (listeners !== 'refuse')
    report.warning(
      'SUTRA.DIALECT.LISTENER_IGNORED',
      listener,
      `${what}; it is left out, as the package allows`,
    );
  else
    report.error(
      'SUTRA.DIALECT.CODE_NOT_EXECUTED',
      listener,
      `${what}; make it a service task, or say listeners: ignore-unsupported in package.yaml`,
    );
}

function flowsAt(
  scope: ElementDraft,
  node: XmlElement,
  end: 'sourceRef' | 'targetRef',
): readonly XmlElement[] {
  return scope.bpmn('sequenceFlow').filter((flow) => attributeOf(flow, end) === attributeOf(node, 'id'));
}

/** @param flowId the only flow that gets them. Default: all on that side of the node. */
export function insertTasks(
  context: DialectContext,
  scope: ElementDraft,
  node: XmlElement,
  side: Side,
  tasks: readonly XmlElement[],
  flowId: string | null = null,
): void {
  const { make } = context;
  const nodeId = attributeOf(node, 'id') ?? '';
  const taskIds = tasks.map((task) => attributeOf(task, 'id') ?? '');
  const chain = side === 'before' ? [...taskIds, nodeId] : [nodeId, ...taskIds];
  const text = (value: string): ReturnType<typeof made> => made(context, node, value);
  const links = taskIds.map((id, index) =>
    make.bpmn('sequenceFlow', text(''), {
      id: text(`${id}.flow`),
      sourceRef: text(chain[index] ?? ''),
      targetRef: text(chain[index + 1] ?? ''),
    }),
  );
  const [end, listing, outerId] =
    side === 'before'
      ? (['targetRef', 'incoming', chain[0]] as const)
      : (['sourceRef', 'outgoing', chain.at(-1)] as const);
  const moved = flowsAt(scope, node, end).filter(
    (flow) => flowId === null || attributeOf(flow, 'id') === flowId,
  );
  const defaultFlow = side === 'after' ? attributeOf(node, 'default') : null;
  scope.addChildren(...tasks, ...links);
  scope.changeChildren((child) => {
    const draft = new ElementDraft(child, child.children);
    if (moved.includes(child)) draft.set(make.attribute(end, text(outerId ?? '')));
    else if (attributeOf(child, 'id') === nodeId) {
      draft.dropChildren(({ localName }) => localName === listing);
      if (defaultFlow !== null) draft.drop('default');
    } else if (defaultFlow !== null && child === tasks.at(-1))
      draft.set(make.attribute('default', text(defaultFlow)));
    return draft.build(make, text(''));
  });
}

function taskOf(
  context: DialectContext,
  node: XmlElement,
  listener: XmlElement,
  id: string,
  isEnclosed: boolean,
): XmlElement {
  const at = made(context, listener, id);
  const task = new ElementDraft(context.make.bpmn('serviceTask', at, { id: at }), []);
  if (isOfCamunda7(listener)) {
    const told = { event: eventTypeOf(context, listener) || 'take', element: attributeOf(node, 'id') ?? '' };
    bindListener({ ...context, listener: told }, task, listener);
    // It was refused, as code.
    if (task.localName === 'serviceTask' && context.unboundTasks === 'refuse')
      return task.build(context.make, at);
    const message = `this listener of ${labelOf(node)} runs as the task ${shown(id)}; it does not run when the element is cancelled, and the element's boundary events do not cover it`;
    warnOfDifference(context, at, message);
    return task.build(context.make, at);
  }
  bindJob(context, task, listener, node);
  const more = isEnclosed
    ? "it sees the element's inputs and mapped outputs but not its other local variables"
    : "the element's boundary events do not interrupt it";
  const message = `this listener of ${labelOf(node)} runs as the service task ${shown(id)}: its job has that element id, the variables that it returns are not local to the element, and ${more}`;
  warnOfDifference(context, at, message);
  return task.build(context.make, at);
}
