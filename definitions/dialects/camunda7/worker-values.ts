/**
 * Conditions, parameters and other values that only the application's code can compute, such as `${stock.has(item)}`.
 *
 * With `unbound-tasks`, a task beside the element gets the code, and the element reads the variable that it sets.
 */
import { bpmnChildren } from '../../bpmn/read/context.ts';
import { hasBehaviour } from '../../edition.ts';
import { attributeOf, type XmlElement } from '../../xml/document.ts';
import { shown } from '../../xml/shown.ts';
import type { Written } from '../../xml/source-text.ts';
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
import { codeOfExpression, codeOfResource, codeOfScript, type WrittenCode } from './code-work.ts';
import { feelOfHolder } from './values.ts';

/** The site of an expression element of BPMN. Null: it is evaluated where no task can come first. */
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
  if (!hasBehaviour(context, 'code-as-work')) return;
  for (const node of scope.base.children) {
    for (const side of ['before', 'after'] as const) {
      const id = attributeOf(node, 'id');
      const values = context.workerValues.filter(
        ({ site }) => site.side === side && attributeOf(site.node, 'id') === id,
      );
      const current =
        values.length === 0 ? undefined : scope.children.find((child) => attributeOf(child, 'id') === id);
      if (current === undefined) continue;
      const tasks = values.flatMap((value, index) => {
        const { code, format, variable, isOwn } = value;
        const inputs = inputsFor(context, value);
        const obstacle =
          obstacleOf(scope, current, side === 'after' ? 'end' : 'start', side) ??
          (typeof inputs === 'string' ? inputs : localObstacleOf(context, value));
        if (obstacle !== null) {
          const message = `${shown(code.text.trim())} is code that a worker would have to run, but ${obstacle}; compute it in a task of its own`;
          refuse(context, 'SUTRA.DIALECT.EXPRESSION_REFUSED', code, message);
          return [];
        }
        const plain = (text: string): Written => ({ ...code, text, inside: code.place });
        const taskId = plain(`${id ?? ''}.${side}.value.${index + 1}`);
        const task = new ElementDraft(context.make.bpmn('serviceTask', taskId, { id: taskId }), []);
        if (typeof inputs !== 'string') addInputs(context, task, inputs);
        const what =
          format === null ? `expression ${shown(code.text.trim())}` : `the script in ${shown(format)}`;
        bindUnbound(context, task, {
          what,
          at: code,
          channel: null,
          code: () => codeOf(context, value),
          result: plain(variable),
        });
        const message = `a worker computes this value in the task ${shown(taskId.text)}, each time ${side} ${labelOf(node)} and even if the value is not needed`;
        warnOfDifference(context, code, message);
        // Runs of a sub-process must not share it.
        if (isOwn && scope.localName !== 'process')
          scope.addChildren(
            context.make.bpmn('property', code, {
              id: plain(`${taskId.text}.variable`),
              name: plain(variable),
            }),
          );
        return task.build(context.make, taskId);
      });
      if (tasks.length > 0) insertTasks(context, scope, current, side, tasks);
    }
  }
}

function codeOf(context: DialectContext, { code, format, isResource }: WorkerValue): WrittenCode {
  if (format === null) return codeOfExpression(context, code);
  return isResource ? codeOfResource(format, code) : codeOfScript(context, format, code);
}

function mentions(text: string, name: string | null): boolean {
  return text.split(/[^\p{L}\p{N}_]+/u).includes(name ?? ' ');
}

/** The inputs of the element that the code may read, which its task then has too. A text: why it cannot have them. */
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

/** The task stands outside the element, where its own variables do not exist. */
function localObstacleOf(
  context: DialectContext,
  { site: { node, side, parameter }, code, isResource }: WorkerValue,
): string | null {
  const loops = bpmnChildren(node, 'multiInstanceLoopCharacteristics');
  if (parameter !== undefined && loops.length > 0)
    return `${labelOf(node)} needs it for each instance of its loop`;
  const [io] = camundaElements(node, 'inputOutput');
  if (parameter === undefined || io === undefined) return null;
  const textOf = ({ text, children }: XmlElement): string => [text, ...children.map(textOf)].join(' ');
  const outputs = side === 'after' ? ownChildren(io, 'outputParameter') : [];
  const isRead = outputs
    .slice(outputs.indexOf(parameter) + 1)
    .some((later) => mentions(textOf(later), attributeOf(parameter, 'name')));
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
