/** Translates the mappings, calls and loops of Camunda 7 activities. */
import { attributeOf, type XmlElement } from '../../data/xml/document.ts';
import { shown } from '../../data/xml/shown.ts';
import {
  filled,
  joined,
  stringLiteral,
  trimmed,
  type Written,
  writtenAttribute,
  writtenText,
} from '../../data/xml/source-text.ts';
import { isFeelName } from '../../feel/camunda/juel/feel-text.ts';
import { BPMN_NAMESPACE } from '../../notations/bpmn/namespaces.ts';
import { isCamundaName, isVariableName } from '../../notations/bpmn/q-values.ts';
import { bpmnChildren } from '../../notations/bpmn/read/context.ts';
import { camunda7Binding } from '../called-versions.ts';
import {
  warnOfDifference,
  type DialectContext,
  labelOf,
  textAt,
  ofSetting,
  refuse,
} from '../dialect-context.ts';
import type { ElementDraft } from '../element-draft.ts';
import { noteRead, variablesOfJuel } from '../juel/variables.ts';
import { feelOfJuel, feelOfValue, isJuel, tryJuel } from '../juel/written.ts';
import {
  addInputs,
  addOutputs,
  isEvent,
  mapEventData,
  passInputs,
  type VariableMapping,
} from '../task-drafts.ts';
import { camundaAttribute, camundaElements, ownAttribute, ownChildren } from '../vendor-settings.ts';
import { writtenIdOf } from '../zeebe/listener-scope.ts';
import { hasDecisionResult } from './decision-rows.ts';
import { takeEventInputs } from './event-inputs.ts';
import { feelOfHolder } from './values.ts';

/** Translates the `camunda:inputOutput` of an activity or event. */
export function mapInputOutput(context: DialectContext, draft: ElementDraft, scope?: XmlElement): void {
  const [inputOutput] = camundaElements(draft.base, 'inputOutput');
  if (inputOutput === undefined) return;
  const activityId = writtenIdOf(draft.id);
  const before = activityId === draft.id ? context : { ...context, activityId };
  const inputs = parameters(before, inputOutput, 'inputParameter', draft.base);
  const after = { ...before, hasDecisionResult: hasDecisionResult(context, draft) };
  const outputs = parameters(after, inputOutput, 'outputParameter', draft.base);
  const left = takeEventInputs(context, draft, scope, { inputs, outputs });
  if (isEvent(draft) && mapEventData(context, draft, inputOutput, left, outputs)) return;
  addInputs(context, draft, inputs);
  addOutputs(context, draft, outputs);
}

/** Translates input or output parameters. @param node the element beside which a worker's task may compute a value */
export function parameters(
  context: DialectContext,
  inputOutput: XmlElement,
  kind: string,
  node?: XmlElement,
): readonly VariableMapping[] {
  const side = kind === 'inputParameter' ? 'before' : 'after';
  return ownChildren(inputOutput, kind).flatMap((element) => {
    const target = ownAttribute(context, element, 'name');
    const source = feelOfHolder(
      { ...context, site: node ? { node, side, parameter: element } : null },
      element,
    );
    return target === null || source === null ? [] : [{ target, source, element }];
  });
}

export function hasCallMapping(call: XmlElement): boolean {
  return camundaElements(call, 'in').length + camundaElements(call, 'out').length > 0;
}

/** Translates a call's binding, `camunda:in` and `camunda:out`. Without a mapping, no variable goes in or comes out. */
export function mapCall(context: DialectContext, draft: ElementDraft): void {
  const { make } = context;
  const type = camundaAttribute(context, draft.base, 'calledElementType');
  if (type !== null && type.text !== 'key') {
    const message = `calledElementType is ${shown(type.text)}; a call finds a process by its key, the id that it has in its file`;
    refuse(context, 'SUTRA.DIALECT.EXTENSION_REFUSED', type, message);
  }
  const ins = mapDirection(context, draft, 'in');
  const outs = mapDirection(context, draft, 'out');
  const at = textAt(context, draft.base, '');
  const none = textAt(context, draft.base, 'none');
  if (draft.hasQ('call')) return;
  draft.addExtension(
    make.q('call', at, {
      ...camunda7Binding(context, draft.base, 'calledElement'),
      input: ins === 'none' ? none : null,
      output: outs === 'none' ? none : null,
    }),
  );
}

/** Translates only the version binding, for a call whose variables follow Sutra's own rules. */
export function mapCallBinding(context: DialectContext, draft: ElementDraft): void {
  const written = filled(camundaAttribute(context, draft.base, 'calledElementBinding'));
  if (written === null || draft.hasQ('call')) return;
  draft.addExtension(context.make.q('call', written, camunda7Binding(context, draft.base, 'calledElement')));
}

/** Translates a `calledElement` that is a JUEL expression. */
export function translateCalled(context: DialectContext, draft: ElementDraft): void {
  const called = draft.attribute('calledElement');
  if (called === null || !isJuel(called.value)) return;
  const written = {
    text: called.value,
    place: () => context.document.placeOfAttribute(draft.base, called),
    inside: (index: number) => context.document.placeInAttribute(draft.base, called, index),
  };
  const feel = feelOfJuel(ofSetting(context, draft.base), written);
  draft.set(
    context.make.attribute(
      'calledElement',
      feel === null ? { ...written, text: '=null' } : joined(feel, ['=', feel]),
    ),
  );
}

/** Translates a call's mappings in one direction. It returns `all` if all variables pass, with or without named ones. */
function mapDirection(
  context: DialectContext,
  draft: ElementDraft,
  direction: 'in' | 'out',
): 'all' | 'some' | 'none' {
  const elements = camundaElements(draft.base, direction);
  const all = elements.filter((element) => ownAttribute(context, element, 'variables')?.text === 'all');
  const given = elements.flatMap((parameter) => {
    const site = direction === 'in' ? ({ node: draft.base, side: 'before', parameter } as const) : null;
    return callMapping({ ...context, site }, parameter) ?? [];
  });
  if (direction === 'in') for (const { element } of given) warnOfOuterRead(context, draft, element);
  if (direction === 'out') keepLocalOutputs(context, draft, elements);
  else given.push(...inheritedKey(context, draft));
  const passesLocals =
    direction === 'in' && all.length > 0 && all.every((element) => isLocal(context, element));
  const inherits = direction === 'in' && isSet(context, draft, 'inheritVariables');
  const hasAll = (all.length > 0 && !passesLocals) || inherits;
  if (hasAll && given.length === 0) return 'all';
  if (hasAll && direction === 'out' && draft.hasQ('local')) {
    refuseLocal(context, draft);
    return 'all';
  }
  const at = textAt(context, draft.base, '');
  const mappings = lastOfEach(given);
  const locals = passesLocals ? localNames(context, draft, mappings) : [];
  passInputs(context, draft, locals);
  if (hasAll) {
    const position = elements.findLastIndex((element) => all.includes(element));
    // The business key is not a variable in Camunda 7, so `variables="all"` does not override it.
    const isUnder = ({ element }: VariableMapping): boolean =>
      elements.slice(0, Math.max(position, 0)).includes(element) &&
      attributeOf(element, 'businessKey') === null;
    const under = mappings.filter(isUnder);
    const after = { ...at, text: String(under.length) };
    draft.addExtension(
      context.make.semantics(direction === 'in' ? 'allInputs' : 'allOutputs', at, { after }),
    );
    addNamed(context, draft, direction, [...under, ...mappings.filter((mapping) => !isUnder(mapping))]);
    return 'all';
  }
  addNamed(context, draft, direction, mappings);
  return mappings.length + locals.length === 0 ? 'none' : 'some';
}

function addNamed(
  context: DialectContext,
  draft: ElementDraft,
  direction: 'in' | 'out',
  mappings: readonly VariableMapping[],
): void {
  for (const { target, source, element } of mappings) {
    const at = textAt(context, element, '');
    draft.addExtension(
      direction === 'in'
        ? context.make.q('param', at, { name: target, expression: source })
        : context.make.q('output', at, { variable: target, expression: source }),
    );
  }
}

/** Camunda 7 puts the mappings into one map, so the last with a target counts. */
function lastOfEach(mappings: readonly VariableMapping[]): readonly VariableMapping[] {
  return [...new Map(mappings.map((mapping) => [mapping.target.text, mapping])).values()];
}

function isLocal(context: DialectContext, mapping: XmlElement): boolean {
  return ownAttribute(context, mapping, 'local')?.text === 'true';
}

/** In Camunda 7, a `camunda:in` with `local` sees only the variables of the call activity itself. */
function warnOfOuterRead(context: DialectContext, draft: ElementDraft, mapping: XmlElement): void {
  if (!context.isCamunda7 || attributeOf(mapping, 'local') !== 'true') return;
  const variable = ownAttribute(context, mapping, 'source');
  const source = ownAttribute(context, mapping, 'sourceExpression') ?? variable;
  if (source === null) return;
  const locals = ['execution', 'loopCounter', ...localNames(context, draft, []).map(({ text }) => text)];
  const names =
    source === variable && !isJuel(source.text) ? [source.text.trim()] : variablesOfJuel(source.text);
  const name = names.find((each) => !locals.includes(each));
  if (name === undefined) return;
  const message = `${labelOf(draft.base)} reads ${shown(name)}, which is none of its input parameters; with local="true", Camunda 7 passes null for such a variable, and fails in an expression`;
  warnOfDifference(context, source, message);
}

/** Lists the call activity's local variables, except those that a mapping sets. */
function localNames(
  context: DialectContext,
  { base }: ElementDraft,
  mapped: readonly VariableMapping[],
): readonly Written[] {
  const inputs = camundaElements(base, 'inputOutput').flatMap((holder) =>
    ownChildren(holder, 'inputParameter'),
  );
  const names = [
    ...inputs.map((input) => ownAttribute(context, input, 'name')),
    ...bpmnChildren(base, 'multiInstanceLoopCharacteristics').map((loop) =>
      filled(camundaAttribute(context, loop, 'elementVariable')),
    ),
  ];
  return names.flatMap((name) =>
    name === null || mapped.some(({ target }) => target.text === name.text) ? [] : [name],
  );
}

/** `camunda:out` with `local` sets variables of the call activity, which only its output parameters carry out. */
function keepLocalOutputs(context: DialectContext, draft: ElementDraft, outs: readonly XmlElement[]): void {
  const locals = outs.filter((element) => isLocal(context, element));
  if (locals.length === 0) return;
  if (locals.length < outs.length) refuseLocal(context, draft);
  else draft.addExtension(context.make.q('local', textAt(context, draft.base, '')));
}

function refuseLocal(context: DialectContext, { base }: ElementDraft): void {
  const message = `${labelOf(base)} mixes local with other out mappings, which is not executed; make all of them local and name each variable, or use only variables="all"`;
  refuse(
    context,
    'SUTRA.DIALECT.EXTENSION_REFUSED',
    textAt(context, camundaElements(base, 'out')[0] ?? base, ''),
    message,
  );
}

/** Whether a call activity has the named flag of Activiti or Flowable. */
function isSet(context: DialectContext, { base }: ElementDraft, name: string): boolean {
  return camundaAttribute(context, base, name)?.text === 'true';
}

function inheritedKey(context: DialectContext, draft: ElementDraft): readonly VariableMapping[] {
  const target = textAt(context, draft.base, 'businessKey');
  const key = filled(camundaAttribute(context, draft.base, 'businessKey'));
  const own = key === null ? null : feelOfValue(context, key);
  const source = own ?? (isSet(context, draft, 'inheritBusinessKey') ? target : null);
  return source === null ? [] : [{ target, source, element: draft.base }];
}

/** Reads one `camunda:in`, `camunda:out` or similar element. It returns null if that names no variable or is invalid. */
export function callMapping(context: DialectContext, element: XmlElement): VariableMapping | null {
  const key = ownAttribute(context, element, 'businessKey');
  if (key !== null) {
    const source = key.text === '' ? null : feelOfValue(context, key);
    return source === null ? null : { target: textAt(context, element, 'businessKey'), source, element };
  }
  const target = ownAttribute(context, element, 'target');
  const name = ownAttribute(context, element, 'source');
  const expression = ownAttribute(context, element, 'sourceExpression') ?? name;
  if (target === null || expression === null || expression.text.trim() === '') return null;
  const isText = expression !== name && !isJuel(expression.text);
  if (isText) return { target, source: stringLiteral(expression), element };
  const source = isJuel(expression.text)
    ? feelOfJuel(context, expression)
    : variableOf(context, trimmed(expression));
  if (source === null) return null;
  // The engine keeps the counter from 1, also in a called process.
  const isCounter = target.text === 'loopCounter' && element.localName === 'in';
  return { target, source: isCounter ? joined(source, ['juelNumber(', source, ') + 1']) : source, element };
}

function variableOf(context: DialectContext, name: Written): Written | null {
  if (name.text === 'loopCounter') return feelOfJuel(context, { ...name, text: '${loopCounter}' });
  if (context.isCamunda7) noteRead(context, name, { kind: 'name', name: name.text, offset: 0 }, 'null');
  if (isFeelName(name.text) || (!context.isExactJuel && isVariableName(name.text))) return name;
  const parts = context.isCamunda7 ? name.text.split('.') : [name.text];
  if (context.isExactJuel && parts.every(isCamundaName)) return joined(name, ['`', name, '`']);
  const message = `${shown(name.text)} is no name of a variable: letters, digits and _`;
  return refuse(context, 'SUTRA.DIALECT.VALUE_INVALID', name, message);
}

/**
 * Translates `camunda:collection` and `camunda:elementVariable` of a multi-instance loop. BPMN's own references may repeat these
 * settings, or supply the missing one.
 */
export function mapLoop(context: DialectContext, draft: ElementDraft, node: XmlElement): void {
  const collection = camundaAttribute(context, draft.base, 'collection');
  const variable = camundaAttribute(context, draft.base, 'elementVariable');
  const [reference] = draft.bpmn('loopDataInputRef');
  if ((collection === null && variable === null) || draft.hasQ('loop')) return;
  const written = collection ?? (reference === undefined ? null : writtenText(context.document, reference));
  if (written === null) return;
  const [dataItem] = draft.bpmn('inputDataItem');
  const item = filled(variable) ?? itemName(context, dataItem);
  const name = trimmed(written);
  const feel = isJuel(name.text)
    ? feelOfJuel({ ...context, site: { node, side: 'before' } }, name)
    : variableOf(context, name);
  const count = cardinalityOf(context, draft);
  const items = feel === null || count === null ? feel : countedItems(written, feel, count);
  const taken = ['loopDataInputRef', 'inputDataItem', ...(count === null ? [] : ['loopCardinality'])];
  draft.dropChildren(({ localName }) => taken.includes(localName));
  draft.addExtension(
    context.make.q('loop', written, { collection: items ?? { ...written, text: 'null' }, item }),
  );
}

/** Camunda does not read the loop marker, and its Modeler draws one without a condition. */
export function dropLoopMarker(context: DialectContext, draft: ElementDraft): void {
  const [marker] = draft.bpmn('standardLoopCharacteristics');
  if (marker === undefined || !(context.isCamunda7 || context.rules.ignoresLoopMarkers)) return;
  const engine = context.isCamunda7 ? 'Camunda 7' : 'Camunda 8';
  const at = textAt(context, marker, '');
  const label = labelOf(draft.base);
  if (bpmnChildren(marker, 'loopCondition').length === 0 && attributeOf(marker, 'loopMaximum') === null)
    warnOfDifference(
      context,
      at,
      `${label} has a loop marker without a condition, and runs once, as in ${engine}`,
    );
  else if (context.rules.ignoresLoopMarkers)
    context.report.warningAt(
      'SUTRA.DIALECT.LOOP_IGNORED',
      at.place(),
      `${label} runs once, because ${engine} does not execute a loop marker`,
    );
  else return;
  draft.dropChildren((child) => child === marker);
}

/** Translates `elementIndexVariable` of Activiti and Flowable. `draft` is the activity that has the loop. */
export function addIndexVariable(context: DialectContext, draft: ElementDraft): void {
  for (const element of bpmnChildren(draft.base, 'multiInstanceLoopCharacteristics')) {
    const target = filled(camundaAttribute(context, element, 'elementIndexVariable'));
    if (target === null || target.text === 'loopCounter') continue;
    const source = feelOfJuel(context, { ...target, text: '${loopCounter}' });
    if (source !== null) addInputs(context, draft, [{ target, source, element }]);
  }
}

/** Returns a loop's cardinality as FEEL, or null if it is missing or has no translation. That error is reported elsewhere. */
function cardinalityOf(context: DialectContext, { base }: ElementDraft): Written | null {
  const element = base.children.find(
    ({ namespace, localName }) => namespace === BPMN_NAMESPACE && localName === 'loopCardinality',
  );
  if (element === undefined) return null;
  const written = trimmed(writtenText(context.document, element));
  const feel = isJuel(written.text) ? tryJuel(context, written) : written;
  return typeof feel === 'string' ? null : feel;
}

/** Builds the items of a loop with both a collection and a cardinality. As in Camunda 7, it takes the first `count` items. */
function countedItems(at: Written, collection: Written, count: Written): Written {
  // In FEEL, `1..0` counts down instead of being empty.
  const pieces = [
    'if (',
    count,
    ') < 1 then [] else for instanceNumber in 1..(',
    count,
    ') return (',
    collection,
  ];
  return joined(at, [...pieces, ')[instanceNumber]']);
}

function itemName(context: DialectContext, dataItem: XmlElement | undefined): Written | null {
  const name = dataItem?.attributes.find(
    ({ namespace, localName }) => namespace === '' && localName === 'name',
  );
  return dataItem === undefined || name === undefined
    ? null
    : writtenAttribute(context.document, dataItem, name);
}
