/** Translates the implementation of a Camunda 7 task: an external task, a decision, an expression or code. */
import { attributeOf, type XmlElement } from '../../data/xml/document.ts';
import { shown } from '../../data/xml/shown.ts';
import {
  filled,
  joined,
  stringLiteral,
  trimmed,
  type Written,
  writtenText,
} from '../../data/xml/source-text.ts';
import { ALL_VARIABLES } from '../../feel/camunda/names.ts';
import { ANY_JOB_TYPE, type CodeFacts } from '../../model/vendor-model.ts';
import { isEventDefinition } from '../../notations/bpmn/elements.ts';
import { BPMN_NAMESPACE } from '../../notations/bpmn/namespaces.ts';
import { camunda7Binding } from '../called-versions.ts';
import {
  type DialectContext,
  labelOf,
  textAt,
  ofSetting,
  refuse,
  warnOfDifference,
} from '../dialect-context.ts';
import type { ElementDraft } from '../element-draft.ts';
import { feelOfJuel, feelOfValue, isJuel, tryJuel } from '../juel/written.ts';
import {
  addInputs,
  addOutputs,
  makeCall,
  makeComputedCall,
  makeScript,
  bindPlaceholder,
  type VariableMapping,
} from '../task-drafts.ts';
import { bindUnbound, channelOfCode } from '../unbound-work.ts';
import { camundaAttribute, camundaElements, ownAttribute, ownChildren } from '../vendor-settings.ts';
import { addPriority } from '../work-priority.ts';
import { callMapping } from './activities.ts';
import { bindAssignment } from './assignment.ts';
import { BEAN_CALL, readsBean } from './beans.ts';
import { codeOfExpression, fieldOperands, fieldsOf, innerText, type WrittenCode } from './code-work.ts';
import { bindConnector } from './connector.ts';
import { hasDecisionResult, keepRows } from './decision-rows.ts';
import { feelOfHolder } from './values.ts';

/** Binds a service, send or business rule task, or a message throw event, to its implementation. It returns whether it did. */
export function bindCamundaWork(context: DialectContext, draft: ElementDraft): boolean {
  const holder = workHolder(draft);
  const type = unlessBlank(camundaAttribute(context, holder, 'type'));
  if (type !== null && (/^external$/i.test(type.text) || type.text === 'external-worker'))
    return bindExternal(context, draft, holder, type);
  if (type !== null) {
    const work = { what: `${labelOf(holder)} of the type ${shown(type.text)}`, at: type, channel: null };
    const code = (): WrittenCode => ({
      facts: { kind: 'connector', connector: type.text },
      operands: fieldOperands(context, holder),
    });
    return bindUnbound(context, draft, { ...work, code });
  }
  const decision = unlessBlank(camundaAttribute(context, holder, 'decisionRef'));
  if (decision !== null) return bindDecision(context, draft, decision);
  return bindCode(context, draft, holder);
}

/** Treats a blank attribute as missing. Modelers leave one when the kind of implementation is changed. */
function unlessBlank(attribute: Written | null): Written | null {
  return attribute?.text.trim() === '' ? null : attribute;
}

/** A throwing event has the settings of its work on its message definition. */
function workHolder(draft: ElementDraft): XmlElement {
  return (
    draft.base.children.find(
      ({ namespace, localName }) =>
        namespace === BPMN_NAMESPACE &&
        localName === 'messageEventDefinition' &&
        /^(?:intermediateThrow|end)Event$/.test(draft.base.localName),
    ) ?? draft.base
  );
}

function bindExternal(
  context: DialectContext,
  draft: ElementDraft,
  holder: XmlElement,
  type: Written,
): boolean {
  const topic = camundaAttribute(context, holder, 'topic');
  if (topic === null) {
    bindPlaceholder(context, draft);
    refuse(
      context,
      'SUTRA.DIALECT.VALUE_INVALID',
      type,
      `${labelOf(draft.base)} is an external task without a topic; add camunda:topic`,
    );
    return true;
  }
  const isComputed = isJuel(topic.text);
  if (isComputed)
    makeComputedCall(
      context,
      draft,
      feelOfJuel(ofSetting(context, draft.base), topic) ?? { ...topic, text: 'null' },
    );
  else makeCall(context, draft, trimmed(topic));
  addTaskPriority(context, draft, holder, isComputed ? { ...topic, text: ANY_JOB_TYPE } : trimmed(topic));
  addFields(context, draft, holder, false);
  addThrows(context, draft, holder);
  addWorkerParameters(context, draft, holder);
  return true;
}

/** A task without a priority of its own takes the priority of its process. */
function addTaskPriority(
  context: DialectContext,
  draft: ElementDraft,
  holder: XmlElement,
  topic: Written,
): void {
  const { process } = context;
  const ofProcess = process === null ? null : camundaAttribute(context, process, 'taskPriority');
  const priority = camundaAttribute(context, holder, 'taskPriority') ?? ofProcess;
  if (priority === null) return;
  const feel = isJuel(priority.text) ? feelOfJuel(ofSetting(context, draft.base), priority) : null;
  if (feel !== null || !isJuel(priority.text)) addPriority(context, draft, topic, priority, feel);
}

function addHeader(context: DialectContext, draft: ElementDraft, name: Written, text: Written): void {
  const value = feelOfValue(context, text);
  if (value !== null) draft.addExtension(context.make.q('header', text, { name, value }));
}

/** Passes injected fields to the worker as headers. If the task is code, a field without a translation gets a warning instead. */
function addFields(
  context: DialectContext,
  draft: ElementDraft,
  holder: XmlElement,
  isUnbound: boolean,
): void {
  for (const field of fieldsOf(holder).values()) {
    const name = ownAttribute(context, field, 'name');
    if (name === null) continue;
    const text = ownAttribute(context, field, 'stringValue') ?? ownAttribute(context, field, 'expression');
    const code = isUnbound ? codeOf(context, text ?? innerText(context, field)) : null;
    if (code !== null) {
      const message = `the field ${shown(name.text)} of ${labelOf(draft.base)} is code of another engine (${code}) and does not go to the worker, which does what it did`;
      context.report.warningAt('SUTRA.DIALECT.TASK_UNBOUND', name.place(), message);
    } else if (text !== null) addHeader(context, draft, name, text);
    else {
      const value = feelOfHolder(context, field);
      if (value !== null) draft.addExtension(context.make.q('header', value, { name, value }));
    }
  }
}

/** Returns the reason why a value has no translation, or null if it has one or is plain text. */
function codeOf(context: DialectContext, value: Written): string | null {
  const feel = isJuel(value.text) ? tryJuel(context, value) : value;
  return typeof feel === 'string' ? feel : null;
}

/** Translates an external task's `camunda:errorEventDefinition`, which throws a BPMN error if the result meets a condition. */
function addThrows(context: DialectContext, draft: ElementDraft, holder: XmlElement): void {
  for (const definition of camundaElements(holder, 'errorEventDefinition')) {
    const reference = ownAttribute(context, definition, 'errorRef');
    const condition = ownAttribute(context, definition, 'expression');
    if (reference === null || condition === null) continue;
    const when = isJuel(condition.text) ? feelOfJuel(context, condition) : stringLiteral(condition);
    const error = context.roots.get(reference.text);
    const code = (error === undefined ? null : attributeOf(error, 'errorCode')) ?? reference.text;
    if (when === null) continue;
    const message = `this error of ${labelOf(draft.base)} is thrown only when the worker completes the task, and without its errorMessage; Camunda 7 also evaluates the expression when the worker reports a failure`;
    warnOfDifference(context, condition, message);
    draft.addExtension(context.make.q('throw', condition, { code: { ...reference, text: code }, when }));
  }
}

/** Translates Flowable's input and output parameters of an external worker. */
function addWorkerParameters(context: DialectContext, draft: ElementDraft, holder: XmlElement): void {
  const read = (name: string): readonly VariableMapping[] =>
    camundaElements(holder, name).flatMap((element) => callMapping(context, element) ?? []);
  const inputs = read('externalWorkerInParameter');
  const outputs = read('externalWorkerOutParameter');
  if (camundaAttribute(context, holder, 'doNotIncludeVariables')?.text === 'true') {
    for (const { source, target, element } of inputs) {
      const at = textAt(context, element, '');
      draft.addExtension(context.make.q('param', at, { name: target, expression: source }));
    }
  } else {
    addInputs(context, draft, inputs);
  }
  addOutputs(context, draft, outputs);
  if (outputs.length > 0) draft.addExtension(context.make.q('local', textAt(context, holder, '')));
}

function bindDecision(context: DialectContext, draft: ElementDraft, decision: Written): boolean {
  const { make } = context;
  const computed = isJuel(decision.text)
    ? ['=', feelOfJuel(ofSetting(context, draft.base), decision) ?? 'null']
    : [decision];
  draft.set(make.attribute('implementation', joined(decision, ['decision:', ...computed])));
  const mapping = filled(camundaAttribute(context, draft.base, 'mapDecisionResult'));
  const hasRows = hasDecisionResult(context, draft);
  if (hasRows) keepRows(context, draft, resultVariable(context, draft.base), mapping);
  else addResult(context, draft, draft.base);
  if (!hasRows) refuseDecisionResult(context, draft);
  if (draft.hasQ('call')) return true;
  const result = (hasRows ? null : mapping) ?? textAt(context, draft.base, 'resultList');
  draft.addExtension(
    make.q('call', decision, { result, ...camunda7Binding(context, draft.base, 'decisionRef') }),
  );
  return true;
}

/** Refuses an output parameter that reads `decisionResult` where the task does not keep it, because it would read null. */
function refuseDecisionResult(context: DialectContext, { base }: ElementDraft): void {
  if (resultVariable(context, base)?.text === 'decisionResult') return;
  for (const parameter of camundaElements(base, 'inputOutput').flatMap((io) =>
    ownChildren(io, 'outputParameter'),
  )) {
    if (!isJuel(parameter.text) || !/(?<![\w.])decisionResult\b/.test(parameter.text)) continue;
    const message = `${labelOf(base)} reads decisionResult, which does not exist here; set resultVariable and mapDecisionResult, and read that variable`;
    refuse(context, 'SUTRA.DIALECT.EXTENSION_REFUSED', writtenText(context.document, parameter), message);
  }
}

export function resultVariable(context: DialectContext, holder: XmlElement): Written | null {
  return filled(
    camundaAttribute(context, holder, 'resultVariable') ??
      camundaAttribute(context, holder, 'resultVariableName'),
  );
}

function addResult(context: DialectContext, draft: ElementDraft, holder: XmlElement): void {
  const variable = resultVariable(context, holder);
  if (variable !== null) draft.addExtension(context.make.q('output', variable, { variable }));
}

/**
 * Binds a task or an execution listener to its class, bean, expression or connector. It returns false if there is none.
 * @param attribute reads the holder's attributes, which on a listener have no prefix
 */
export function bindCode(
  context: DialectContext,
  draft: ElementDraft,
  holder: XmlElement,
  attribute = camundaAttribute,
): boolean {
  const result = resultVariable(context, holder);
  const expression = attribute(context, holder, 'expression');
  const [connector] = camundaElements(holder, 'connector');
  const others = ['class', 'delegateExpression'].map(
    (name) => [name, unlessBlank(attribute(context, holder, name))] as const,
  );
  const isAlone = connector === undefined && others.every(([, written]) => written === null);
  if (expression !== null && (isAlone || unlessBlank(expression) !== null)) {
    bindExpression(context, draft, expression, result);
    return true;
  }
  for (const [name, written] of others) {
    if (written === null) continue;
    const channel = channelOfCode(written);
    const text = written.text.trim();
    const facts: CodeFacts =
      name === 'class'
        ? { kind: 'class', class: text }
        : { kind: 'bean', expression: text, ...(channel && { bean: channel.text }) };
    const code = (): WrittenCode => ({ facts, operands: fieldOperands(context, holder) });
    const isBound = bindUnbound(context, draft, {
      what: `${name} ${shown(written.text)}`,
      at: written,
      channel,
      code,
      result,
    });
    if (isBound && !draft.hasSemantics('codeWork')) addFields(context, draft, holder, true);
    return true;
  }
  if (connector !== undefined) bindConnector(context, draft, connector);
  return connector !== undefined;
}

const GETTER_CALL = /^\s*[$#]\{\s*(?!execution\b)\w+\.(?:get[A-Z]|is(?!Empty|Blank)[A-Z])\w*\(/;

/** Binds a task to its expression. The engine evaluates it if it can be translated; a call of a bean needs a worker. */
export function bindExpression(
  context: DialectContext,
  draft: ElementDraft,
  expression: Written,
  result: Written | null,
): void {
  if (result === null && bindAssignment(context, draft, expression)) return;
  // A method call that is a task's whole work is taken for a call of a bean, even if strings have such a method too.
  const callsBean = (result === null ? BEAN_CALL : GETTER_CALL).test(expression.text);
  const juel = callsBean || readsBean(context, expression.text) ? 'there are no beans here' : null;
  const feel = isJuel(expression.text) ? (juel ?? tryJuel(context, expression)) : stringLiteral(expression);
  // A computed variable name is translated only if scripts are.
  if (
    typeof feel !== 'string' &&
    (context.translatesScripts || !feel.text.includes(`\`${ALL_VARIABLES}\``))
  ) {
    makeValue(context, draft, feel, result);
    return;
  }
  const what = `expression ${shown(expression.text)}${typeof feel === 'string' ? ` (${feel})` : ''}`;
  bindUnbound(context, draft, {
    what,
    at: expression,
    channel: null,
    code: () => codeOfExpression(context, expression),
    result,
  });
}

/** Makes the node a script task. As in Camunda 7, its value is discarded unless it has a result variable. */
export function makeValue(
  context: DialectContext,
  draft: ElementDraft,
  feel: Written,
  result: Written | null,
): void {
  const mayBeContext =
    result === null && context.isCamunda7 && !/^(?:true|false|null|[\d.]+|"[^"]*")$/.test(feel.text);
  makeScript(context, draft, mayBeContext ? joined(feel, ['[', feel, ']']) : feel, result);
}

/** Tells whether BPMN's own `implementation` attribute names the task's work. */
export function isBound(draft: ElementDraft): boolean {
  const implementation = attributeOf(draft.base, 'implementation');
  return implementation !== null && !/^(?:|##unspecified|##WebService)$/i.test(implementation);
}

export function hasEventDefinition(draft: ElementDraft): boolean {
  return draft.children.some(
    ({ namespace, localName }) => namespace === BPMN_NAMESPACE && isEventDefinition(localName),
  );
}
