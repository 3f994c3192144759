/**
 * Conditions, parameters and other values that only the application's code can compute, such as `${stock.has(item)}`.
 *
 * With `unbound-tasks`, a task beside the element gets the code, and the element reads the variable that it sets.
 */
import { attributeOf, type XmlElement } from '../../data/xml/document.ts';
import { shown } from '../../data/xml/shown.ts';
import type { Written } from '../../data/xml/source-text.ts';
import { bpmnChildren } from '../../notations/bpmn/read/context.ts';
import {
  type DialectContext,
  labelOf,
  quietly,
  refuse,
  type ValueSite,
  warnOfDifference,
  type WorkerValue,
} from '../dialect-context.ts';
import { ElementDraft } from '../element-draft.ts';
import { insertTasks, obstacleOf } from '../listener-tasks.ts';
import { addInputs, type VariableMapping } from '../task-drafts.ts';
import { bindUnbound } from '../unbound-work.ts';
import { camundaAttribute, camundaElements, ownAttribute, ownChildren } from '../vendor-settings.ts';
import { enclose, scopeObstacleOf, writtenIdOf } from '../zeebe/listener-scope.ts';
import { codeOfExpression, codeOfResource, codeOfScript, type WrittenCode } from './code-work.ts';
import type { Side } from './listener-places.ts';
import { feelOfHolder } from './values.ts';

const LOOP = 'multiInstanceLoopCharacteristics';

/** Finds where a task could compute a BPMN expression ahead of its use. It returns null if there is no such place. */
export function siteOfExpression(element: XmlElement, around: readonly XmlElement[]): ValueSite | null {
  const [scope, node, parent] = around.slice(-3);
  const find = (holder: XmlElement | undefined, id: string | null): XmlElement | undefined =>
    id === null ? undefined : holder?.children.find((child) => attributeOf(child, 'id') === id);
  if (element.localName === 'conditionExpression') {
    const flow = around.at(-1);
    const source = find(around.at(-2), flow === undefined ? null : attributeOf(flow, 'sourceRef'));
    return source === undefined
      ? null
      : { node: source, side: source.localName.endsWith('Gateway') ? 'before' : 'after' };
  }
  if (node === undefined || parent === undefined || !/^(?:loopCardinality|time\w+)$/.test(element.localName))
    return null;
  // The timers after an event-based gateway begin with the gateway.
  const sources = (scope?.children ?? [])
    .filter((flow) => attributeOf(flow, 'targetRef') === attributeOf(node, 'id'))
    .map((flow) => find(scope, attributeOf(flow, 'sourceRef')));
  const gateway =
    sources.length === 1 && sources[0]?.localName === 'eventBasedGateway' ? sources[0] : undefined;
  return { node: find(scope, attributeOf(node, 'attachedToRef')) ?? gateway ?? node, side: 'before' };
}

/** Adds the tasks for the values of the scope's elements. */
export function addValueTasks(context: DialectContext, scope: ElementDraft): void {
  for (const id of new Set(scope.base.children.map((child) => attributeOf(child, 'id')))) {
    const values = context.workerValues.filter(({ site }) => attributeOf(site.node, 'id') === id);
    if (values.length === 0) continue;
    const nodeIn = ({ children }: ElementDraft): XmlElement | undefined =>
      children.find((child) => attributeOf(child, 'id') === id);
    const add = (into: ElementDraft, side: Side, isTaken: (value: WorkerValue) => boolean): void => {
      const current = nodeIn(into);
      if (current === undefined) return;
      const tasks = values
        .filter(({ site }) => site.side === side)
        .flatMap((value, index) => (isTaken(value) ? taskOf(context, into, current, value, index + 1) : []));
      if (tasks.length > 0) insertTasks(context, into, current, side, tasks);
    };
    const isInner = (value: WorkerValue): boolean => isForEachItem(scope, value);
    add(scope, 'before', (value) => !isInner(value));
    add(scope, 'after', () => true);
    const looped = values.some(isInner) ? nodeIn(scope) : undefined;
    if (looped === undefined) continue;
    const fill = (inside: ElementDraft): void => {
      add(inside, 'before', isInner);
    };
    enclose(context, scope, looped, fill, [LOOP]);
  }
}

/**
 * Whether the value is an input of a looping activity. A wrapper then takes the loop, so that the value is computed for each
 * item.
 */
function isForEachItem(scope: ElementDraft, { site: { node, side, parameter } }: WorkerValue): boolean {
  const isLooped = bpmnChildren(node, LOOP).length > 0;
  return isLooped && side === 'before' && parameter !== undefined && scopeObstacleOf(scope, node) === null;
}

/** Makes the task that computes a value, or none if it is refused. `node` is the value's element as it now stands in `scope`. */
function taskOf(
  context: DialectContext,
  scope: ElementDraft,
  node: XmlElement,
  value: WorkerValue,
  number: number,
): readonly XmlElement[] {
  const { code, format, variable, isOwn, site } = value;
  // `mapTimer` has already refused a start timer that needs a worker.
  if (node.localName === 'startEvent' && scope.localName === 'process' && site.side === 'before') return [];
  const inputs = inputsFor(context, value);
  const obstacle =
    obstacleOf(scope, node, site.side === 'after' ? 'end' : 'start', site.side) ??
    (site.parameter !== undefined && bpmnChildren(node, LOOP).length > 0
      ? `${labelOf(site.node)} needs it for each instance of its loop`
      : null) ??
    (typeof inputs === 'string' ? inputs : localObstacleOf(context, value));
  if (obstacle !== null) {
    const message = `${shown(code.text.trim())} is code that a worker would have to run, but ${obstacle}; compute it in a task of its own`;
    refuse(context, 'SUTRA.DIALECT.EXPRESSION_REFUSED', code, message);
    return [];
  }
  const plain = (text: string): Written => ({ ...code, text, inside: code.place });
  const taskId = plain(`${attributeOf(node, 'id') ?? ''}.${site.side}.value.${number}`);
  const task = new ElementDraft(context.make.bpmn('serviceTask', taskId, { id: taskId }), []);
  if (typeof inputs !== 'string') addInputs(context, task, inputs);
  const what = format === null ? `expression ${shown(code.text.trim())}` : `the script in ${shown(format)}`;
  bindUnbound(context, task, {
    what,
    at: code,
    channel: null,
    code: () => codeOf({ ...context, activityId: writtenIdOf(attributeOf(node, 'id') ?? '') }, value),
    result: plain(variable),
  });
  const message = `a worker computes this value in the task ${shown(taskId.text)}, each time ${site.side} ${labelOf(site.node)} and even if the value is not needed`;
  warnOfDifference(context, code, message);
  // The variable is declared locally, so that parallel runs of the sub-process do not share it.
  if (isOwn && scope.localName !== 'process')
    scope.addChildren(
      context.make.bpmn('property', code, { id: plain(`${taskId.text}.variable`), name: plain(variable) }),
    );
  return [task.build(context.make, taskId)];
}

function codeOf(context: DialectContext, { code, format, isResource }: WorkerValue): WrittenCode {
  if (format === null) return codeOfExpression(context, code);
  return isResource ? codeOfResource(format, code) : codeOfScript(context, format, code);
}

export function textContent({ text, children }: XmlElement): string {
  return [text, ...children.map(textContent)].join(' ');
}

export function mentions(text: string, name: string | null): boolean {
  return text.split(/[^\p{L}\p{N}_]+/u).includes(name ?? ' ');
}

/** Lists the element's inputs that the code may read, so that its task gets them too. A string says why it cannot get them. */
function inputsFor(
  context: DialectContext,
  { site: { node, side, parameter }, code, isResource }: WorkerValue,
): readonly VariableMapping[] | string {
  if (parameter === undefined && node.localName !== 'intermediateCatchEvent') return [];
  const inputs = camundaElements(node, 'inputOutput').flatMap((io) => ownChildren(io, 'inputParameter'));
  const position = inputs.findIndex((input) => input === parameter);
  const earlier = position < 0 ? inputs : inputs.slice(0, position);
  const local = earlier
    .map((input) => attributeOf(input, 'name'))
    .find((name) => isResource || mentions(code.text, name));
  if (local === undefined) return [];
  const mappings = earlier.flatMap((element) => {
    const target = ownAttribute(context, element, 'name');
    const computed = context.workerValues.find(({ site }) => site.parameter === element);
    // The task of an earlier input has run by then, but may have given only a part of a list or map.
    const isWhole = position >= 0 && element.children.every(({ localName }) => localName === 'script');
    const source =
      computed === undefined
        ? feelOfHolder(quietly(context), element)
        : isWhole
          ? { ...code, text: computed.variable, inside: code.place }
          : null;
    return target === null || source === null ? [] : [{ target, source, element }];
  });
  return side === 'before' && mappings.length === earlier.length
    ? mappings
    : `it ${isResource ? 'may read' : 'reads'} ${shown(local ?? '')}, which exists only inside ${labelOf(node)}`;
}

/** Returns why a task outside the element cannot compute the value without the element's local variables, or null if it can. */
function localObstacleOf(
  context: DialectContext,
  { site: { node, side, parameter }, code, isResource }: WorkerValue,
): string | null {
  const [io] = camundaElements(node, 'inputOutput');
  if (parameter === undefined || io === undefined) return null;
  const outputs = side === 'after' ? ownChildren(io, 'outputParameter') : [];
  const isRead = outputs
    .slice(outputs.indexOf(parameter) + 1)
    .some((later) => mentions(textContent(later), attributeOf(parameter, 'name')));
  const hasResult =
    side === 'after' &&
    camundaAttribute(context, node, 'decisionRef') !== null &&
    (isResource || mentions(code.text, 'decisionResult'));
  return isRead
    ? 'a later output parameter reads it'
    : hasResult
      ? `decisionResult exists only inside ${labelOf(node)}`
      : null;
}
