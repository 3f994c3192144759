/** Translates the input parameters of events, which Camunda 7 makes local variables of the event. */
import { attributeOf, type XmlElement } from '../../data/xml/document.ts';
import { bpmnChildren } from '../../notations/bpmn/read/context.ts';
import { type DialectContext, labelOf, textAt, warnOfDifference } from '../dialect-context.ts';
import type { ElementDraft } from '../element-draft.ts';
import { addInputs, type VariableMapping } from '../task-drafts.ts';
import { enclose } from '../zeebe/listener-scope.ts';

/** Handles the inputs that nothing reads, or that a sub-process around the event can hold. Returns the remaining inputs. */
export function takeEventInputs(
  context: DialectContext,
  draft: ElementDraft,
  scope: XmlElement | undefined,
  { inputs, outputs }: Readonly<Record<'inputs' | 'outputs', readonly VariableMapping[]>>,
): readonly VariableMapping[] {
  const has = (kind: string): boolean => draft.bpmn(`${kind}EventDefinition`).length > 0;
  const isDefined = draft.children.some(({ localName }) => localName.endsWith('EventDefinition'));
  const isIntermediate = draft.localName.startsWith('intermediate');
  if (
    !context.isCamunda7 ||
    !isDefined ||
    inputs.length === 0 ||
    !(isIntermediate || draft.localName === 'endEvent')
  )
    return inputs;
  const names = inputs.map(({ target }) => target.text.trim());
  const code = codeIn(context, draft.base);
  if (code !== null && !names.some((name) => code.includes(name))) {
    const message = `nothing on ${labelOf(draft.base)} reads its input parameters, so they are not set; a message cannot be correlated by local variables`;
    warnOfDifference(context, textAt(context, draft.base, ''), message);
    return [];
  }
  // An output with the name of an input would only set the sub-process's local variable.
  const isHidden = outputs.some(({ target }) => names.includes(target.text.trim()));
  if (!isIntermediate || isHidden || has('link') || has('compensate') || isInRace(draft, scope))
    return inputs;
  addInputs(context, draft, inputs);
  return [];
}

/** Collects the texts of an event that may name a variable. It returns null if the event may read any variable. */
function codeIn(context: DialectContext, element: XmlElement): string | null {
  const { localName, attributes, children, text } = element;
  if (/^(?:inputParameter|incoming|outgoing|documentation)$/.test(localName)) return '';
  const isOpen = ['variables', 'resource'].some((name) => attributeOf(element, name) !== null);
  if (isOpen || localName === 'executionListener') return null;
  const values = attributes.flatMap(({ localName: name, value }) => {
    const root = name.endsWith('Ref') ? context.roots.get(value) : undefined;
    return root?.attributes.map((each) => each.value) ?? [value];
  });
  const expressions = values.filter((value) => localName === 'in' || /[$#]\{/.test(value));
  const inner = children.map((child) => codeIn(context, child));
  return inner.includes(null) ? null : [text, ...expressions, ...inner].join(' ');
}

function isInRace({ id }: ElementDraft, scope: XmlElement | undefined): boolean {
  if (scope === undefined) return false;
  const gateways = bpmnChildren(scope, 'eventBasedGateway').map((gateway) => attributeOf(gateway, 'id'));
  return bpmnChildren(scope, 'sequenceFlow').some(
    (flow) => attributeOf(flow, 'targetRef') === id && gateways.includes(attributeOf(flow, 'sourceRef')),
  );
}

/** Moves the inputs that `takeEventInputs` has added to a sub-process around their event. */
export function encloseEvents(context: DialectContext, scope: ElementDraft): void {
  if (!context.isCamunda7) return;
  const isAdded = (child: XmlElement): boolean =>
    child.localName === 'ioSpecification' &&
    !scope.base.children.some(({ children }) => children.includes(child));
  for (const event of [...scope.bpmn('intermediateCatchEvent'), ...scope.bpmn('intermediateThrowEvent')]) {
    if (event.children.some(isAdded)) enclose(context, scope, event, () => undefined);
  }
}
