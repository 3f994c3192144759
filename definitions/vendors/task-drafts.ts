/** Turns a task that is being translated into a call or a script, and gives it inputs and outputs. */
import type { XmlElement } from '../data/xml/document.ts';
import { shown } from '../data/xml/shown.ts';
import { joined, type Written } from '../data/xml/source-text.ts';
import { ANY_JOB_TYPE } from '../model/vendor-model.ts';
import { isEventDefinition } from '../notations/bpmn/elements.ts';
import { BPMN_NAMESPACE } from '../notations/bpmn/namespaces.ts';
import { isCamundaName, isVariableName } from '../notations/bpmn/q-values.ts';
import { type DialectContext, labelOf, textAt, refuse, requestChannel } from './dialect-context.ts';
import type { ElementDraft } from './element-draft.ts';

/** A node loses these attributes when it becomes another kind of task, which could not have them. */
const OTHER_ATTRIBUTES = ['messageRef', 'operationRef', 'scriptFormat', 'instantiate'];

/** Makes the node a call of a channel on which workers take tasks. */
export function makeCall(context: DialectContext, draft: ElementDraft, channel: Written): void {
  const requested = requestChannel(context, channel, 'work');
  if (requested === null) {
    bindPlaceholder(context, draft);
    return;
  }
  becomeCall(context, draft, requested);
  // `implementation` cannot name a channel with spaces.
  if (channel.text.includes(' ')) draft.addExtension(context.make.semantics('jobType', channel, { channel }));
}

/** Makes the node a call of the channel that the FEEL `expression` gives when the task begins. */
export function makeComputedCall(context: DialectContext, draft: ElementDraft, expression: Written): void {
  makeCall(context, draft, { ...expression, text: ANY_JOB_TYPE });
  draft.addExtension(context.make.semantics('jobType', expression, { expression }));
}

/** Makes the node a call of a channel, without requesting that channel. */
export function becomeCall({ make }: DialectContext, draft: ElementDraft, channel: Written): void {
  if (draft.localName !== 'businessRuleTask') becomeTask(draft, 'serviceTask');
  draft.set(make.attribute('implementation', joined(channel, ['channel:', channel])));
}

/** Makes the node a script task. Without a result variable, a context that it gives becomes variables. */
export function makeScript(
  context: DialectContext,
  draft: ElementDraft,
  feel: Written,
  resultVariable: Written | null,
): void {
  becomeTask(draft, 'scriptTask');
  draft.drop('implementation');
  draft.addChildren(context.make.bpmnText('script', feel));
  if (resultVariable !== null) {
    draft.addExtension(context.make.q('output', resultVariable, { variable: resultVariable }));
  }
}

/** Gives a refused node a placeholder implementation, so that the BPMN reader does not report it a second time. */
export function bindPlaceholder(context: DialectContext, draft: ElementDraft): void {
  becomeCall(context, draft, textAt(context, draft.base, 'unbound'));
}

/** Changes the node into a task of this kind, and drops the attributes and children that only its old kind can have. */
export function becomeTask(draft: ElementDraft, kind: string): void {
  draft.localName = kind;
  draft.drop(...OTHER_ATTRIBUTES);
  draft.dropChildren(
    ({ namespace, localName }) =>
      namespace === BPMN_NAMESPACE &&
      (localName === 'script' || isEventDefinition(localName) || localName === 'eventDefinitionRef'),
  );
}

/** A mapping that sets one variable when an activity begins or completes. */
export interface VariableMapping {
  /** A variable or a dotted path into one. */
  readonly target: Written;
  /** The FEEL expression that gives the value. */
  readonly source: Written;
  readonly element: XmlElement;
}

/** Adds input mappings as BPMN data inputs with assignments. They set local variables when the activity begins. */
export function addInputs(
  context: DialectContext,
  draft: ElementDraft,
  mappings: readonly VariableMapping[],
): void {
  const { make } = context;
  const ids = new Map<string, Written>();
  const data: XmlElement[] = [];
  const associations: XmlElement[] = [];
  for (const mapping of mappings) {
    const name = rootOf(context, mapping);
    if (name === null) continue;
    const at = textAt(context, mapping.element, '');
    const id =
      ids.get(name) ??
      textAt(context, mapping.element, `${idPrefix(draft)}-in-${isVariableName(name) ? name : ids.size}`);
    if (!ids.has(name)) {
      ids.set(name, id);
      data.push(make.bpmn('dataInput', at, { id, name: textAt(context, mapping.element, name) }));
    }
    associations.push(
      make.bpmn('dataInputAssociation', at, {}, [
        make.bpmnText('targetRef', id),
        assignment(context, mapping),
      ]),
    );
  }
  const [first] = mappings;
  if (first === undefined || data.length === 0) return;
  addSpecification(context, draft, textAt(context, first.element, ''), data);
  draft.addChildren(...associations);
}

/** Lets a called process begin with the variables that the activity's own inputs have set. */
export function passInputs({ make }: DialectContext, draft: ElementDraft, targets: readonly Written[]): void {
  const roots = new Map(targets.map((target) => [target.text.trim().split('.')[0] ?? '', target]));
  for (const [text, target] of roots) {
    const name = { ...target, text };
    draft.addExtension(
      make.q('param', name, {
        name,
        expression: isVariableName(text) ? name : joined(name, ['`', name, '`']),
      }),
    );
  }
}

export function addOutputs(
  context: DialectContext,
  draft: ElementDraft,
  mappings: readonly VariableMapping[],
): void {
  draft.addChildren(...outputAssociations(context, mappings));
}

function outputAssociations(
  context: DialectContext,
  mappings: readonly VariableMapping[],
): readonly XmlElement[] {
  return mappings
    .filter((mapping) => rootOf(context, mapping) !== null)
    .map((mapping) =>
      context.make.bpmn('dataOutputAssociation', textAt(context, mapping.element, ''), {}, [
        assignment(context, mapping),
      ]),
    );
}

function assignment({ make }: DialectContext, { source, target }: VariableMapping): XmlElement {
  return make.bpmn('assignment', target, {}, [
    make.bpmnText('from', source, { language: { ...source, text: 'feel' } }),
    make.bpmnText('to', target),
  ]);
}

function addSpecification(
  { make }: DialectContext,
  draft: ElementDraft,
  at: Written,
  data: readonly XmlElement[],
): void {
  const [own] = draft.bpmn('ioSpecification');
  if (own === undefined) {
    draft.addChildren(make.bpmn('ioSpecification', at, {}, data));
    return;
  }
  draft.dropChildren((child) => child === own);
  draft.addChildren({ ...own, children: [...own.children, ...data] });
}

/** Returns the variable with which a target's path begins. It reports an invalid target and returns null. */
function rootOf(context: DialectContext, { target, element }: VariableMapping): string | null {
  const path = target.text.trim().split('.');
  const [root = ''] = path;
  if (path.every(context.isCamunda7 && context.isExactJuel ? isCamundaName : isVariableName)) return root;
  const message = `${labelOf(element)} sets ${shown(target.text)}, which is no variable; write a name with letters, digits and _, or a dotted path`;
  return refuse(context, 'SUTRA.DIALECT.VALUE_INVALID', target, message);
}

/** Returns the prefix for the ids of generated data elements. It is never empty, because an id must be an XML name. */
function idPrefix({ id }: ElementDraft): string {
  return id === '' ? 'data' : id;
}

export function isEvent({ localName }: ElementDraft): boolean {
  return /(?:Event|Gateway)$/.test(localName);
}

/**
 * The mappings of an event or gateway: outputs of events are executed, anything else is refused.
 * @returns false for a throwing event without a definition, which has become a task and takes its mappings as one
 */
export function mapEventData(
  context: DialectContext,
  draft: ElementDraft,
  holder: XmlElement,
  inputs: readonly VariableMapping[],
  outputs: readonly VariableMapping[],
): boolean {
  const at = textAt(context, holder, '');
  const isThrow = draft.localName === 'intermediateThrowEvent' || draft.localName === 'endEvent';
  if (isThrow && !draft.children.some(({ localName }) => /EventDefinition(?:Ref)?$/i.test(localName))) {
    becomeTask(draft, 'task');
    return false;
  }
  if (inputs.length > 0 || (outputs.length > 0 && draft.localName.endsWith('Gateway'))) {
    const message = `${labelOf(draft.base)} has ${inputs.length > 0 ? 'input' : 'output'} mappings, which are not executed on such an element; move them to a task before or after it`;
    refuse(context, 'SUTRA.DIALECT.EXTENSION_REFUSED', at, message);
  } else if (isThrow && outputs.length > 0) {
    draft.addExtension(
      context.make.semantics('throwOutputs', at, null, outputAssociations(context, outputs)),
    );
  } else {
    addOutputs(context, draft, outputs);
  }
  return true;
}
