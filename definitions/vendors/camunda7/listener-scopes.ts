/**
 * Camunda 7 runs execution listeners after the input mappings, before the output mappings, and for each instance of a loop.
 *
 * So before such an element is translated, a sub-process `<id>.scope` takes its parameters and its loop. Inside, it is a plain
 * element with listeners. It keeps its outputs only if they may read a result that never leaves it.
 * An output that a worker computes from the inputs needs the same sub-process, for its task.
 */
import { attributeOf, type XmlElement } from '../../data/xml/document.ts';
import { ACTIVITIES } from '../../notations/bpmn/elements.ts';
import { BPMN_NAMESPACE } from '../../notations/bpmn/namespaces.ts';
import { bpmnChildren } from '../../notations/bpmn/read/context.ts';
import { type DialectContext, labelOf, textAt, quietly, warnOfDifference } from '../dialect-context.ts';
import { ElementDraft } from '../element-draft.ts';
import { isApartFromMappings, listenersOf, obstacleOf } from '../listener-tasks.ts';
import { camundaElements, ownChildren } from '../vendor-settings.ts';
import { enclose, isScopeOf, scopeObstacleOf, SCOPE_SUFFIX } from '../zeebe/listener-scope.ts';
import { readsBean } from './beans.ts';
import { runsAllListeners, runsScopeListeners } from './listener-places.ts';
import { feelOfHolder } from './values.ts';
import { mentions, textContent } from './worker-values.ts';

const LOOP = 'multiInstanceLoopCharacteristics';
const ENCLOSED: ReadonlySet<string> = new Set([
  ...ACTIVITIES,
  'intermediateCatchEvent',
  'intermediateThrowEvent',
]);
/** Matches the elements whose outputs can read a worker's `localVariables` or `decisionResult`. */
const HAS_LOCAL_RESULT = /^(?:(?:service|send|businessRule|script)Task|intermediateThrowEvent)$/;

/** Returns the process or sub-process with a wrapper sub-process around each element that needs one. */
export function withListenerScopes(context: DialectContext, base: XmlElement): XmlElement {
  if (!runsAllListeners(context)) return base;
  const scope = new ElementDraft(base, base.children);
  for (const node of base.children) {
    if (node.namespace === BPMN_NAMESPACE && ENCLOSED.has(node.localName) && !isScopeOf(scope, node))
      encloseIfNeeded(context, scope, node);
  }
  return scope.build(context.make, textAt(context, base, ''));
}

function encloseIfNeeded(context: DialectContext, scope: ElementDraft, node: XmlElement): void {
  const [io] = camundaElements(node, 'inputOutput');
  const [inputs = [], outputs = []] = ['inputParameter', 'outputParameter'].map((kind) =>
    io === undefined ? [] : ownChildren(io, kind),
  );
  const needsInside = inputs.length > 0 || bpmnChildren(node, LOOP).length > 0;
  if (!needsInside && outputs.length === 0) return;
  const listeners = listenersOf({ ...context, report: quietly(context).report }, node).filter(
    (listener) => !isApartFromMappings(node, listener),
  );
  const atEnd = listeners.filter((listener) => attributeOf(listener, 'event') === 'end');
  const hasOutputCode = outputs.some((output) => isCodeOver(context, output, inputs));
  const kept = hasOutputCode || hasLocalResult(context, node) ? outputs : [];
  const isNeeded = hasOutputCode || (needsInside ? listeners : atEnd).length > 0;
  const checked = !runsScopeListeners(context) && HAS_LOCAL_RESULT.test(node.localName) ? outputs : kept;
  if (!isNeeded || !canEnclose(context, scope, node, inputs, checked)) return;
  for (const listener of kept.length > 0 ? atEnd : []) {
    const message = `this listener runs after the output parameters of ${labelOf(node)}, and does not see its local results; in Camunda 7 it runs before them`;
    warnOfDifference(context, textAt(context, listener, ''), message);
  }
  const withParameters = (children: readonly XmlElement[]): readonly XmlElement[] =>
    io === undefined || children.length === 0 ? [] : [{ ...io, children }];
  const inner = new ElementDraft(node, node.children);
  inner.changeChildren((child) =>
    io !== undefined && child.children.includes(io)
      ? { ...child, children: [...child.children.filter((each) => each !== io), ...withParameters(kept)] }
      : child,
  );
  const fill = (inside: ElementDraft): void => {
    for (const moved of withParameters(kept.length > 0 ? inputs : [...inputs, ...outputs]))
      inside.addExtension(moved);
  };
  const isCompensated = node.localName === 'subProcess' || scopeObstacleOf(scope, node) !== null;
  enclose(context, scope, inner.build(context.make, textAt(context, node, '')), fill, [LOOP]);
  if (isCompensated && context.isCamunda7Proper)
    scope.changeChildren((child) => withCompensatedScope(context, child, inner.id));
}

/** Whether the output is code for a worker that may read one of the inputs. */
function isCodeOver(context: DialectContext, output: XmlElement, inputs: readonly XmlElement[]): boolean {
  const isResource = output.children.some((script) => attributeOf(script, 'resource') !== null);
  return (
    context.unboundTasks === 'external-task' &&
    inputs.some((input) => isResource || mentions(textContent(output), attributeOf(input, 'name'))) &&
    (readsBean(context, output.text) || feelOfHolder(quietly(context), output) === null)
  );
}

/**
 * Whether the node has a result that its wrapper cannot see. Under Camunda 7's rules, the wrapper sees a worker's local
 * variables.
 */
function hasLocalResult(context: DialectContext, node: XmlElement): boolean {
  if (!context.isCamunda7Proper) return HAS_LOCAL_RESULT.test(node.localName);
  return camundaElements(node, 'connector').length > 0 || mentions(textContent(node), 'decisionResult');
}

/** A compensation event that names an enclosed activity must name its sub-process, which has the handler. */
function withCompensatedScope(context: DialectContext, element: XmlElement, id: string): XmlElement {
  const draft = new ElementDraft(
    element,
    element.children.map((child) => withCompensatedScope(context, child, id)),
  );
  const scopeId = textAt(context, element, id + SCOPE_SUFFIX);
  if (attributeOf(element, 'activityRef') === id) draft.set(context.make.attribute('activityRef', scopeId));
  return draft.build(context.make, scopeId);
}

function canEnclose(
  context: DialectContext,
  scope: ElementDraft,
  node: XmlElement,
  inputs: readonly XmlElement[],
  keptOutputs: readonly XmlElement[],
): boolean {
  const names = new Set(inputs.map((input) => attributeOf(input, 'name')));
  // An output with the name of an input would only set the sub-process's local variable.
  const isHidden = keptOutputs.some((output) => names.has(attributeOf(output, 'name')));
  const hasLocalMapping = [...camundaElements(node, 'in'), ...camundaElements(node, 'out')].some(
    (mapping) => attributeOf(mapping, 'local') === 'true',
  );
  const isLink = bpmnChildren(node, 'linkEventDefinition').length > 0;
  const compensates = bpmnChildren(node, 'compensateEventDefinition').length > 0;
  // A cancel boundary event must stay on its transaction.
  const canMoveEvents = runsScopeListeners(context) && node.localName !== 'transaction';
  const obstacle =
    obstacleOf(scope, node, 'start', 'before') ?? (canMoveEvents ? null : scopeObstacleOf(scope, node));
  return obstacle === null && !isHidden && !hasLocalMapping && !isLink && !compensates;
}
