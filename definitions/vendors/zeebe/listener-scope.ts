/**
 * A sub-process around an activity whose listeners need its input mappings, or run for each instance of its loop.
 *
 * The sub-process `<id>.scope` takes the inputs, the loop, the flows and the boundary events. The activity keeps its id
 * and its outputs, so workers and people see it as before, and the tasks of the listeners stand beside it inside.
 */
import { attributeOf, type XmlElement } from '../../data/xml/document.ts';
import type { Written } from '../../data/xml/source-text.ts';
import { BPMN_NAMESPACE } from '../../notations/bpmn/namespaces.ts';
import { bpmnChildren } from '../../notations/bpmn/read/context.ts';
import { type DialectContext, textAt } from '../dialect-context.ts';
import { ElementDraft } from '../element-draft.ts';
import { ownChildren, zeebeElement } from '../vendor-settings.ts';

export const SCOPE_SUFFIX = '.scope';

const MOVED = ['ioSpecification', 'property', 'dataInputAssociation', 'multiInstanceLoopCharacteristics'];

export function needsOwnScope(node: XmlElement): boolean {
  return ['dataInputAssociation', 'multiInstanceLoopCharacteristics'].some(
    (name) => bpmnChildren(node, name).length > 0,
  );
}

export function isScopeOf(scope: ElementDraft, node: XmlElement): boolean {
  return scope.id === `${attributeOf(node, 'id') ?? ''}${SCOPE_SUFFIX}`;
}

/** Returns the id of the author's element for the id of its wrapper sub-process. Any other id is returned unchanged. */
export function writtenIdOf(id: string): string {
  return id.endsWith(SCOPE_SUFFIX) ? writtenIdOf(id.slice(0, -SCOPE_SUFFIX.length)) : id;
}

/** Returns the reason why a sub-process around the activity would change its meaning, or null if it would not. */
export function scopeObstacleOf(scope: ElementDraft, node: XmlElement): string | null {
  const io = zeebeElement(node, 'ioMapping');
  const targets = (kind: string): readonly (string | undefined)[] =>
    (io === null ? [] : ownChildren(io, kind)).map(
      (mapping) => attributeOf(mapping, 'target')?.trim().split('.')[0],
    );
  // An output with the name of an input would only set the sub-process's local variable.
  if (targets('output').some((name) => targets('input').includes(name)))
    return 'an input and an output mapping of the element set the same variable';
  const isCompensated = scope
    .bpmn('boundaryEvent')
    .some(
      (event) =>
        attributeOf(event, 'attachedToRef') === attributeOf(node, 'id') &&
        ['compensate', 'cancel'].some((kind) => bpmnChildren(event, `${kind}EventDefinition`).length > 0),
    );
  return isCompensated ? 'the element has input mappings or a loop, and is compensated or cancelled' : null;
}

/**
 * Puts the sub-process in the node's place.
 * @param fill adds to what is inside
 * @param moved the children of the node that the sub-process takes
 */
export function enclose(
  context: DialectContext,
  scope: ElementDraft,
  node: XmlElement,
  fill: (inside: ElementDraft) => void,
  moved: readonly string[] = MOVED,
): XmlElement {
  const { make } = context;
  const nodeId = attributeOf(node, 'id') ?? '';
  const text = (value: string): Written => textAt(context, node, value);
  const [id, start, end] = [text(nodeId + SCOPE_SUFFIX), text(`${nodeId}.start`), text(`${nodeId}.end`)];
  const isOneOf = (names: readonly string[], { namespace, localName }: XmlElement): boolean =>
    namespace === BPMN_NAMESPACE && names.includes(localName);
  const activity = new ElementDraft(node, node.children);
  activity.drop('default');
  activity.dropChildren((child) => isOneOf([...moved, 'incoming', 'outgoing'], child));
  const defaultFlow = attributeOf(node, 'default');
  const inside = new ElementDraft(
    make.bpmn('subProcess', id, { id, default: defaultFlow === null ? null : text(defaultFlow) }),
    [
      ...node.children.filter((child) => isOneOf(moved, child)),
      make.bpmn('startEvent', start, { id: start }),
      activity.build(make, id),
      make.bpmn('endEvent', end, { id: end }),
      make.bpmn('sequenceFlow', id, {
        id: text(`${start.text}.flow`),
        sourceRef: start,
        targetRef: text(nodeId),
      }),
      make.bpmn('sequenceFlow', id, {
        id: text(`${end.text}.flow`),
        sourceRef: text(nodeId),
        targetRef: end,
      }),
    ],
  );
  fill(inside);
  // The sub-process takes the node's offset, so that findings about its copies point to the node too.
  const subProcess = { ...inside.build(make, id), offset: node.offset };
  scope.changeChildren((child) => {
    if (attributeOf(child, 'id') === nodeId) return subProcess;
    if (!isOneOf(['sequenceFlow', 'boundaryEvent'], child)) return child;
    const draft = new ElementDraft(child, child.children);
    for (const name of ['sourceRef', 'targetRef', 'attachedToRef']) {
      if (attributeOf(child, name) === nodeId) draft.set(make.attribute(name, id));
    }
    return draft.build(make, id);
  });
  return subProcess;
}
