/** Translates Zeebe's variable mappings and loops. They run by the rules in engine/core/data/ordered-mappings.ts. */
import type { XmlElement } from '../../data/xml/document.ts';
import { shown } from '../../data/xml/shown.ts';
import { filled, joined, stringLiteral, type Written } from '../../data/xml/source-text.ts';
import { isVariableName } from '../../notations/bpmn/q-values.ts';
import { type DialectContext, textAt, refuse } from '../dialect-context.ts';
import type { ElementDraft } from '../element-draft.ts';
import { addInputs, addOutputs, isEvent, mapEventData, type VariableMapping } from '../task-drafts.ts';
import { ownAttribute, ownChildren, zeebeElement } from '../vendor-settings.ts';
import { feelOfZeebe } from './expressions.ts';

/** A loop's output element can be one of these names without making it a local variable. */
const NO_LOCALS = ['loopCounter', 'null', 'true', 'false'];

/** Translates `zeebe:ioMapping`. If there are output mappings, no other variable leaves the activity. */
export function mapIo(context: DialectContext, draft: ElementDraft): void {
  const io = zeebeElement(draft.base, 'ioMapping');
  if (io === null) return;
  const at = textAt(context, io, '');
  let inputs = zeebeMappings(context, io, 'input');
  const outputs = zeebeMappings(context, io, 'output');
  if (inputs.length > 0 && outputs.length === 0 && throwsSignal(draft)) {
    draft.addExtension(context.make.q('signal', at, { body: contextOf(at, inputs, 0) }));
    inputs = [];
  }
  if (isEvent(draft) && mapEventData(context, draft, io, inputs, outputs)) return;
  addInputs(context, draft, inputs);
  addOutputs(context, draft, outputs);
  if (outputs.length > 0 && !/^(?:subProcess|transaction|adHocSubProcess)$/.test(draft.localName)) {
    draft.addExtension(context.make.q('local', at));
  }
}

/** A mapping without a source gives null. */
export function zeebeMappings(
  context: DialectContext,
  io: XmlElement,
  kind: 'input' | 'output',
): readonly VariableMapping[] {
  return ownChildren(io, kind).flatMap((element) => {
    const source = ownAttribute(context, element, 'source');
    const target = ownAttribute(context, element, 'target');
    if (target === null) return [];
    const isEmpty = source === null || source.text === '';
    return [{ source: isEmpty ? textAt(context, element, 'null') : feelOfZeebe(source), target, element }];
  });
}

function throwsSignal(draft: ElementDraft): boolean {
  return (
    /^(?:intermediateThrow|end)Event$/.test(draft.localName) && draft.bpmn('signalEventDefinition').length > 0
  );
}

/** Builds one FEEL context from the mappings, ignoring the first `depth` segments of their targets. */
function contextOf(at: Written, mappings: readonly VariableMapping[], depth: number): Written {
  const pathOf = ({ target }: VariableMapping): readonly string[] => target.text.trim().split('.');
  const keys = [...new Set(mappings.map((mapping) => pathOf(mapping)[depth] ?? ''))];
  const entries = keys.flatMap((key, index) => {
    const same = mappings.filter((mapping) => pathOf(mapping)[depth] === key);
    const lastWhole = same.findLastIndex((mapping) => pathOf(mapping).length === depth + 1);
    const nested = same.slice(lastWhole + 1);
    const value = nested.length > 0 ? contextOf(at, nested, depth + 1) : (same[lastWhole]?.source ?? at);
    // The line break ends a comment at the end of the source.
    return [index === 0 ? '' : ', ', stringLiteral({ ...at, text: key }), ': ', value, '\n'];
  });
  return joined(at, ['{', ...entries, '}']);
}

export function mapZeebeLoop(context: DialectContext, draft: ElementDraft): void {
  const loop = zeebeElement(draft.base, 'loopCharacteristics');
  if (loop === null || draft.hasQ('loop')) return;
  const at = textAt(context, loop, '');
  const collection = ownAttribute(context, loop, 'inputCollection');
  const item = filled(ownAttribute(context, loop, 'inputElement'));
  const output = filled(ownAttribute(context, loop, 'outputCollection'));
  const element = ownAttribute(context, loop, 'outputElement');
  const collected = element === null ? null : feelOfZeebe(element);
  // `q:loop` can collect a whole variable, but would hide `loopCounter` behind a null.
  const name = collected?.text.trim() ?? '';
  const isWhole = isVariableName(name) && !NO_LOCALS.includes(name);
  const isComputed = output !== null && collected !== null && !isWhole;
  if (isComputed) addLoopOutput(context, draft, output, collected, item);
  const outputItem = collected === null ? null : { ...collected, text: name };
  draft.addExtension(
    context.make.q('loop', at, {
      collection: collection === null ? null : feelOfZeebe(collection),
      item,
      ...(isComputed || output === null ? {} : { output, outputItem }),
    }),
  );
}

/**
 * An output element that is a variable, or a property of one, makes that variable local to each instance.
 * Source: MultiInstanceBodyProcessor, setLoopVariables.
 */
function addLoopOutput(
  context: DialectContext,
  draft: ElementDraft,
  collection: Written,
  expression: Written,
  item: Written | null,
): void {
  if (!isVariableName(collection.text)) {
    const message = `the outputCollection ${shown(collection.text)} is no name of a variable: letters, digits and _`;
    refuse(context, 'SUTRA.DIALECT.VALUE_INVALID', collection, message);
  }
  const path = expression.text.split('.').map((segment) => segment.trim());
  const [root = ''] = path;
  const isLocal = path.every(isVariableName) && ![item?.text, ...NO_LOCALS].includes(root);
  const local = isLocal ? { ...expression, text: root } : null;
  draft.addExtension(context.make.semantics('loopOutput', expression, { expression, collection, local }));
}

export function mapAdHoc(context: DialectContext, draft: ElementDraft): void {
  const adHoc = zeebeElement(draft.base, 'adHoc');
  const active = adHoc === null ? null : filled(ownAttribute(context, adHoc, 'activeElementsCollection'));
  if (active === null) return;
  draft.addExtension(context.make.semantics('activeElements', active, { expression: feelOfZeebe(active) }));
}
