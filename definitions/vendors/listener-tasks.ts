/**
 * Translates the execution listeners of Camunda 7 and 8 into tasks before and after their element.
 *
 * A listener blocks its element, and so does such a task. Each remaining difference gets a warning. A listener is refused if no
 * task can replace it.
 */
import { getOrAdd } from '../../base/get-or-add.ts';
import { attributeOf, type XmlElement } from '../data/xml/document.ts';
import { shown } from '../data/xml/shown.ts';
import { trimmed, writtenText } from '../data/xml/source-text.ts';
import { FLOW_NODES } from '../notations/bpmn/elements.ts';
import { BPMN_NAMESPACE } from '../notations/bpmn/namespaces.ts';
import { bpmnChildren } from '../notations/bpmn/read/context.ts';
import {
  flowsAt,
  isJoin,
  leavesEventGateway,
  type ListenerPlace,
  otherPlaceOf,
  runsAllListeners,
  type Side,
  runsScopeListeners,
} from './camunda7/listener-places.ts';
import { camunda7 } from './camunda7/registry.ts';
import { bindScript } from './camunda7/scripts.ts';
import { bindCode } from './camunda7/tasks.ts';
import { type DialectContext, labelOf, textAt, quietly, warnOfDifference } from './dialect-context.ts';
import { ElementDraft } from './element-draft.ts';
import { bindPlaceholder } from './task-drafts.ts';
import { camundaElements, ownAttribute, ownChildren, zeebeElement } from './vendor-settings.ts';
import { bindJob } from './zeebe/jobs.ts';
import { enclose, isScopeOf, needsOwnScope, scopeObstacleOf, writtenIdOf } from './zeebe/listener-scope.ts';

/** The listeners of a gateway that run on one of its flows, each with that gateway. */
type FlowListeners = Map<string | null, (readonly [XmlElement, XmlElement])[]>;
type OnFlows = Readonly<Record<'incoming' | 'outgoing', FlowListeners>>;

/** Whether the element is a listener of Camunda 7 that `addListenerTasks` or `mapCodeListeners` runs or reports. */
export function becomesTask(context: DialectContext, listener: XmlElement): boolean {
  const { listeners, unboundTasks } = context;
  const isRead =
    listener.localName === 'taskListener'
      ? runsAllListeners(context) && unboundTasks === 'external-task' && listeners !== 'ignore'
      : listener.localName === 'executionListener' && context.isCamunda7;
  return (
    isRead &&
    isOfCamunda7(listener) &&
    (['class', 'delegateExpression', 'expression'].some((name) => attributeOf(listener, name) !== null) ||
      ownChildren(listener, 'script').length > 0)
  );
}

/** Refuses a listener that names no code, as Camunda 7 does. */
export function refuseBlank(context: DialectContext, task: ElementDraft, listener: XmlElement): void {
  bindPlaceholder(context, task);
  const message = `this ${listener.name} names no class or bean; name one, or remove the listener`;
  context.report.error('SUTRA.DIALECT.VALUE_INVALID', listener, message);
}

function bindListener(context: DialectContext, task: ElementDraft, listener: XmlElement): void {
  const [script] = ownChildren(listener, 'script');
  if (bindCode(context, task, listener, ownAttribute)) return;
  if (script === undefined) {
    refuseBlank(context, task, listener);
    return;
  }
  bindScript(context, task, {
    format: attributeOf(script, 'scriptFormat') ?? '',
    text: trimmed(writtenText(context.document, script)),
    at: textAt(context, script, ''),
    resource: ownAttribute(context, script, 'resource'),
    result: null,
  });
}

/** Returns false, with a warning, for a listener that is code which the package does not give to a worker. */
function isKept(context: DialectContext, node: XmlElement, listener: XmlElement): boolean {
  const { listeners, unboundTasks } = context;
  if (listeners === 'refuse' || (listeners === 'ignore-unsupported' && unboundTasks === 'external-task'))
    return true;
  const trial = new ElementDraft(context.make.bpmn('serviceTask', textAt(context, listener, '')), []);
  bindListener(quietly(context), trial, listener);
  if (trial.localName === 'scriptTask') return true;
  refuseListener(context, node, listener, 'it is code of another engine');
  return false;
}

function isOfCamunda7({ namespace }: XmlElement): boolean {
  return camunda7.namespaces.includes(namespace);
}

/** Adds the tasks for the listeners of the scope's flow nodes, and for those with which a process or event sub-process starts. */
export function addListenerTasks(context: DialectContext, scope: ElementDraft): void {
  if (!(context.isCamunda7 || context.isCamunda8)) return;
  const children = scope.children.filter(({ namespace }) => namespace === BPMN_NAMESPACE);
  const isProcess = scope.localName === 'process';
  const own = listenersOf(context, scope.base, (each) => isProcess || runsInside(context, scope.base, each));
  const atStart = own.filter((listener) => eventTypeOf(context, listener) === 'start');
  addEndTasks(
    context,
    scope,
    own.filter((listener) => !atStart.includes(listener)),
  );
  const onFlows: OnFlows = { incoming: new Map(), outgoing: new Map() };
  const isFlow = ({ localName }: XmlElement): boolean => localName === 'sequenceFlow';
  for (const node of children.filter((child) => !isFlow(child)))
    addTasksOf(context, scope, node, node.localName === 'startEvent' ? atStart : [], onFlows);
  for (const flow of children.filter(isFlow)) addTasksOnFlow(context, scope, flow, onFlows);
}

/** No flow leads to the tasks for the end listeners of a scope. The core starts them when the scope's last token has ended. */
function addEndTasks(context: DialectContext, scope: ElementDraft, listeners: readonly XmlElement[]): void {
  const isSingle = context.rules.runsEndListenerOfProcess && scope.localName === 'process';
  const canRun = (runsScopeListeners(context) || isSingle) && scope.bpmn('startEvent').length > 0;
  for (const [index, listener] of listeners.entries()) {
    if (!canRun || eventTypeOf(context, listener) !== 'end') {
      refuseListener(context, scope.base, listener, 'a process has only start listeners here');
      continue;
    }
    if (isSingle && index > 0)
      refuseListener(context, scope.base, listener, 'a process has only one end listener here');
    else addDetachedTask(context, scope, scope.base, listener, `${scope.id}.after.${index + 1}`);
  }
}

/** Adds the task for an end listener of `owner` outside the sequence flow. The core starts it when the owner ends. */
function addDetachedTask(
  context: DialectContext,
  scope: ElementDraft,
  owner: XmlElement,
  listener: XmlElement,
  id: string,
): void {
  const at = textAt(context, listener, id);
  const element = taskOf(context, owner, listener, id, false);
  const task = new ElementDraft(element, element.children);
  task.addExtension(context.make.semantics('atScopeEnd', at));
  scope.addChildren({ ...task.build(context.make, at), offset: listener.offset });
  context.listenerTasks.set(id, { elementId: attributeOf(owner, 'id') ?? '', event: 'end' });
}

/** An error end event ends only when its error has been caught, so its end listeners see the error's variables. */
function runsAfterThrow(context: DialectContext, node: XmlElement, listener: XmlElement): boolean {
  return (
    context.isCamunda7Proper &&
    node.localName === 'endEvent' &&
    bpmnChildren(node, 'errorEventDefinition').length > 0 &&
    eventTypeOf(context, listener) === 'end'
  );
}

/** No flow leads to an event sub-process or leaves it, so its listeners run inside it. */
function runsInside(context: DialectContext, node: XmlElement, listener: XmlElement): boolean {
  return (
    attributeOf(node, 'triggeredByEvent') === 'true' &&
    runsAllListeners(context) &&
    isOfCamunda7(listener) &&
    (eventTypeOf(context, listener) === 'start' || runsScopeListeners(context))
  );
}

/** The place of a listener's task, or the reason why it has none. With `isInner`, the task is inside a wrapper around the node. */
type Placing = { readonly place: ListenerPlace; readonly isInner: boolean } | { readonly obstacle: string };

function placingOf(
  context: DialectContext,
  scope: ElementDraft,
  node: XmlElement,
  listener: XmlElement,
): Placing {
  const eventType = eventTypeOf(context, listener);
  if (!isOfCamunda7(listener)) {
    const place = sideOf(node, eventType);
    const isInner = eventType !== 'beforeAll' && needsOwnScope(node);
    // The sub-process must stand where a task before the element could.
    const obstacle = isInner
      ? (obstacleOf(scope, node, eventType, 'before') ?? scopeObstacleOf(scope, node))
      : obstacleOf(scope, node, eventType, place);
    return obstacle === null ? { place, isInner } : { obstacle };
  }
  if (isAmongMappings(context, scope, node, eventType) && !isApartFromMappings(node, listener))
    return { obstacle: 'the element has mappings or a loop' };
  const side = /^(?:start|boundary)Event$/.test(node.localName) ? 'after' : sideOf(node, eventType);
  const obstacle = obstacleOf(scope, node, eventType, side);
  if (obstacle === null) return { place: side, isInner: false };
  const place = runsAllListeners(context) ? otherPlaceOf(scope, node, eventType) : null;
  return place === null ? { obstacle } : { place, isInner: false };
}

/** @param ofScope listeners that run after the node, before its own */
function addTasksOf(
  context: DialectContext,
  scope: ElementDraft,
  node: XmlElement,
  ofScope: readonly XmlElement[],
  onFlows: OnFlows,
): void {
  const outer: Record<Side, XmlElement[]> = { before: [], after: [...ofScope] };
  const inner: Record<Side, XmlElement[]> = { before: [], after: [] };
  // Start and end listeners may stand on the same side of the node. The start listeners then come first.
  const rankOf = (listener: XmlElement): number =>
    Number(context.isCamunda7 && eventTypeOf(context, listener) === 'end');
  const listeners = listenersOf(context, node, (listener) => !runsInside(context, node, listener));
  for (const [index, listener] of listeners.toSorted((one, other) => rankOf(one) - rankOf(other)).entries()) {
    const placing = placingOf(context, scope, node, listener);
    if ('obstacle' in placing) refuseListener(context, node, listener, placing.obstacle);
    else if (runsAfterThrow(context, node, listener))
      addDetachedTask(context, scope, node, listener, `${attributeOf(node, 'id') ?? ''}.before.${index + 1}`);
    else if (placing.place === 'before' || placing.place === 'after')
      (placing.isInner ? inner : outer)[placing.place].push(listener);
    else {
      for (const flow of flowsAt(scope, node, placing.place === 'incoming' ? 'targetRef' : 'sourceRef'))
        getOrAdd(onFlows[placing.place], attributeOf(flow, 'id'), () => []).push([node, listener]);
    }
  }
  const insert = (into: ElementDraft, at: XmlElement, sides: typeof outer): void => {
    for (const side of ['before', 'after'] as const) {
      const tasks = sides[side].map((listener, index) => {
        const id = `${attributeOf(at, 'id') ?? ''}.${side}.${index + 1}`;
        const event = side === 'before' ? 'start' : 'end';
        if (ofScope.includes(listener))
          context.listenerTasks.set(id, { elementId: scope.id, event: 'start' });
        else if (eventTypeOf(context, listener) === event && node.localName !== 'startEvent')
          context.listenerTasks.set(id, { elementId: attributeOf(at, 'id') ?? '', event });
        else if (!isOfCamunda7(listener))
          context.listenerTasks.set(id, {
            elementId: attributeOf(at, 'id') ?? '',
            event: eventTypeOf(context, listener) === 'end' ? 'end' : 'start',
          });
        const isOfEventScope = scope.localName !== 'process' && ofScope.includes(listener);
        return taskOf(
          context,
          isOfEventScope ? scope.base : node,
          listener,
          id,
          sides === inner || isScopeOf(scope, node),
        );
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

/** Inserts the tasks for the listeners on a flow, after those of the nodes are in place. The flow keeps its id and its condition. */
function addTasksOnFlow(
  context: DialectContext,
  scope: ElementDraft,
  flow: XmlElement,
  onFlows: OnFlows,
): void {
  const id = attributeOf(flow, 'id');
  const all = [
    ...(onFlows.outgoing.get(id) ?? []),
    ...listenersOf(context, flow).map((listener) => [flow, listener] as const),
    ...(onFlows.incoming.get(id) ?? []),
  ];
  const tasks = all.flatMap(([holder, listener], index) => {
    if (isOfCamunda7(listener) && id !== null && !leavesEventGateway(scope, flow))
      return [taskOf(context, holder, listener, `${id}.take.${index + 1}`, false)];
    refuseListener(context, flow, listener, 'no task can stand on this flow');
    return [];
  });
  if (tasks.length === 0) return;
  const byId = (wanted: string | null): XmlElement | undefined =>
    scope.children.find((child) => attributeOf(child, 'id') === wanted);
  // A start listener of the target may have redirected the flow already.
  const node = byId(attributeOf(byId(id) ?? flow, 'targetRef') ?? '');
  if (node !== undefined) insertTasks(context, scope, node, 'before', tasks, id);
}

/** Lists the element's wanted listeners that will run, and reports the wanted ones that the package leaves out. */
export function listenersOf(
  context: DialectContext,
  element: XmlElement,
  isWanted: (listener: XmlElement) => boolean = () => true,
): readonly XmlElement[] {
  const listeners = context.listeners === 'ignore' ? null : zeebeElement(element, 'executionListeners');
  // Camunda 7 ignores the listeners of other elements, such as data objects.
  const isRun = [...FLOW_NODES, 'process', 'sequenceFlow'].includes(element.localName);
  return [
    ...(listeners === null ? [] : ownChildren(listeners, 'executionListener')).filter(isWanted),
    ...(isRun ? camundaElements(element, 'executionListener') : []).filter(
      (listener) =>
        isWanted(listener) && becomesTask(context, listener) && isKept(context, element, listener),
    ),
  ];
}

function eventTypeOf(context: DialectContext, listener: XmlElement): string {
  return ownAttribute(context, listener, isOfCamunda7(listener) ? 'event' : 'eventType')?.text ?? '';
}

/** Whether the node has mappings or a loop that belong around the listener, and that camunda7/listener-scopes.ts could not move. */
function isAmongMappings(
  context: DialectContext,
  scope: ElementDraft,
  node: XmlElement,
  eventType: string,
): boolean {
  if (!runsAllListeners(context))
    return (
      needsOwnScope(node) || (eventType === 'end' && bpmnChildren(node, 'dataOutputAssociation').length > 0)
    );
  if (isScopeOf(scope, node)) return false;
  const parameters = camundaElements(node, 'inputOutput').flatMap(({ children }) => children);
  return (
    bpmnChildren(node, 'multiInstanceLoopCharacteristics').length > 0 ||
    parameters.some(({ localName }) => localName === 'inputParameter' || eventType === 'end')
  );
}

/** A listener that only sets variables may run outside of the mappings if neither names a variable that the other sets. */
export function isApartFromMappings(node: XmlElement, listener: XmlElement): boolean {
  const code = attributeOf(listener, 'expression') ?? listener.children[0]?.text ?? '';
  const set = [...code.matchAll(/\bexecution\.setVariable\(\s*['"](\w+)['"]/g)].map(([, name = '']) => name);
  const isLoop = bpmnChildren(node, 'multiInstanceLoopCharacteristics').length > 0;
  const parameters = camundaElements(node, 'inputOutput').flatMap(({ children }) => children);
  if (!isOfCamunda7(listener) || set.length === 0 || isLoop || parameters.length === 0) return false;
  const textContent = ({ text, children }: XmlElement): string =>
    `${text} ${children.map(textContent).join(' ')}`;
  const names = (text: string, name: string): boolean => text.split(/[^\p{L}\p{N}_]+/u).includes(name);
  return parameters.every((parameter) => {
    const [target = ''] = /[\p{L}\p{N}_]+/u.exec(attributeOf(parameter, 'name') ?? '') ?? [];
    return !names(code, target) && !set.some((name) => names(textContent(parameter), name));
  });
}

/** Returns the side on which a listener's task stands. No flow leaves an end event, so all its listeners stand before it. */
function sideOf(node: XmlElement, eventType: string): Side {
  return eventType === 'end' && node.localName !== 'endEvent' ? 'after' : 'before';
}

/** Returns the reason why no task can stand for the listener, or null if one can. */
export function obstacleOf(
  scope: ElementDraft,
  node: XmlElement,
  eventType: string,
  side: Side,
): string | null {
  const has = (localName: string): boolean => bpmnChildren(node, localName).length > 0;
  const incoming = flowsAt(scope, node, 'targetRef');
  const followsEventGateway = incoming.some((flow) => leavesEventGateway(scope, flow));
  const isOutsideFlow = ['triggeredByEvent', 'isForCompensation'].some(
    (name) => attributeOf(node, name) === 'true',
  );
  if (!FLOW_NODES.some((kind) => kind === node.localName))
    return 'only activities, events and gateways have listeners';
  if (!['start', 'end', 'beforeAll'].includes(eventType)) return `its event is ${shown(eventType)}`;
  if (side === 'before' && (incoming.length === 0 || isJoin(scope, node) || followsEventGateway))
    return 'no task can stand before the element';
  const isDeadEnd =
    node.localName.endsWith('Gateway') || has('compensateEventDefinition') || has('linkEventDefinition');
  const throwsAtEnd =
    node.localName === 'endEvent' &&
    node.children.some(({ localName }) => localName.endsWith('EventDefinition'));
  const cannotFollow = isDeadEnd || isOutsideFlow || throwsAtEnd;
  return (eventType === 'end' || side === 'after') && cannotFollow
    ? 'no task can stand after the element'
    : null;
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

/** Inserts tasks before or after a node. @param flowId the only flow to redirect. Default: all flows on that side. */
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
  const text = (value: string): ReturnType<typeof textAt> => textAt(context, node, value);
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
  const at = textAt(context, listener, id);
  const task = new ElementDraft(context.make.bpmn('serviceTask', at, { id: at }), []);
  if (isOfCamunda7(listener)) {
    const facts = { event: eventTypeOf(context, listener) || 'take', element: attributeOf(node, 'id') ?? '' };
    const activityId = attributeOf(node, 'sourceRef') ?? facts.element;
    bindListener({ ...context, listener: facts, activityId: writtenIdOf(activityId) }, task, listener);
    const isRefused = task.localName === 'serviceTask' && context.unboundTasks === 'refuse';
    if (isRefused || context.isCamunda7Proper) return task.build(context.make, at);
    const uncovered = isEnclosed ? '' : ", and the element's boundary events do not cover it";
    const message = `this listener of ${labelOf(node)} runs as the task ${shown(id)}; it does not run when the element is cancelled${uncovered}`;
    warnOfDifference(context, at, message);
    return task.build(context.make, at);
  }
  bindJob(context, task, listener, node);
  const more = isEnclosed
    ? "it sees the element's inputs and mapped outputs but not its other local variables"
    : "the element's boundary events do not interrupt it";
  const message = `this listener of ${labelOf(node)} runs as the service task ${shown(id)}: its incident has that element id, the variables that it returns are not local to the element, and ${more}`;
  warnOfDifference(context, at, message);
  return task.build(context.make, at);
}
