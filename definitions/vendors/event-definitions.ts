/** Translates the vendors' settings on signal, error, escalation, terminate and conditional events. */
import { attributeOf, findAttribute, type XmlElement } from '../data/xml/document.ts';
import { shown } from '../data/xml/shown.ts';
import { filled, joined, type Written, writtenAttribute } from '../data/xml/source-text.ts';
import { compileExpression } from '../feel.ts';
import { contextParts } from '../feel/camunda/juel/feel-text.ts';
import { callMapping } from './camunda7/activities.ts';
import { type DialectContext, labelOf, textAt, refuse } from './dialect-context.ts';
import type { ElementDraft } from './element-draft.ts';
import { feelOfJuel, feelOfValue, isJuel } from './juel/written.ts';
import { camundaAttribute, camundaElements, ownAttribute, zeebeElement } from './vendor-settings.ts';
import { feelOfZeebe, isZeebeExpression } from './zeebe/expressions.ts';

/** Translates the settings of a signal event definition. @param around its ancestors, outermost first */
export function mapSignal(context: DialectContext, draft: ElementDraft, around: readonly XmlElement[]): void {
  const signal = rootOf(context, draft, 'signalRef');
  const [scope, event] = around.slice(-2);
  // A signal that starts a process is known by its name when the package is deployed.
  const mayCompute =
    event !== undefined && !(event.localName === 'startEvent' && scope?.localName === 'process');
  if (mayCompute) addComputedName(context, draft, rootAttribute(context, signal, 'name'), context.isCamunda7);
  const reach = signal === null ? null : camundaAttribute(context, signal, 'scope');
  if (reach?.text === 'processInstance') {
    draft.addExtension(context.make.semantics('signalInInstance', reach));
  }
  addSignalPayload(context, draft);
}

/** Translates `camunda:in` on a signal event definition into the signal's payload. */
function addSignalPayload(context: DialectContext, draft: ElementDraft): void {
  const elements = camundaElements(draft.base, 'in');
  const at = textAt(context, elements[0] ?? draft.base, '');
  if (elements.length === 0) return;
  const entries = new Map<string, Written>();
  for (const element of elements) {
    const key = ownAttribute(context, element, 'businessKey');
    const local = ownAttribute(context, element, 'local');
    const unsupported = key ?? (local?.text === 'true' ? local : null);
    if (unsupported !== null) {
      const message = `${element.name} of a signal is not executed with ${key === null ? 'local' : 'businessKey'}; name the variables with source and target`;
      refuse(context, 'SUTRA.DIALECT.EXTENSION_REFUSED', unsupported, message);
    } else if (ownAttribute(context, element, 'variables')?.text === 'all') {
      draft.addExtension(context.make.semantics('signalWithAllVariables', at));
    } else {
      const { source, target } = callMapping(context, element) ?? {};
      if (source === undefined || target === undefined) continue;
      entries.set(target.text, source);
    }
  }
  if (entries.size === 0) return;
  draft.addExtension(
    context.make.q('signal', at, {
      body: joined(
        at,
        contextParts(entries, ({ text }) => text),
      ),
    }),
  );
}

/** Translates the code and the message of a thrown error or escalation. */
export function mapThrownCode(
  context: DialectContext,
  draft: ElementDraft,
  around: readonly XmlElement[],
  kind: 'error' | 'escalation',
): void {
  if (!/^(?:intermediateThrow|end)Event$/.test(around.at(-1)?.localName ?? '')) return;
  const root = rootOf(context, draft, `${kind}Ref`);
  addComputedName(context, draft, rootAttribute(context, root, `${kind}Code`), false);
  const message = root === null ? null : filled(camundaAttribute(context, root, 'errorMessage'));
  if (message === null) return;
  const expression = feelOfValue(context, message);
  if (expression !== null)
    draft.addExtension(context.make.semantics('errorMessage', message, { expression }));
}

function addComputedName(
  context: DialectContext,
  draft: ElementDraft,
  name: Written | null,
  hasJuel: boolean,
): void {
  if (name === null) return;
  const isFeel = context.isCamunda8 && isZeebeExpression(name);
  if (!isFeel && !(hasJuel && isJuel(name.text))) return;
  const expression = isFeel ? feelOfZeebe(name) : feelOfJuel(context, name);
  draft.addExtension(context.make.semantics('computedName', name, { expression }));
}

export function mapTerminate(context: DialectContext, draft: ElementDraft): void {
  const all = camundaAttribute(context, draft.base, 'terminateAll');
  if (all?.text === 'true') {
    draft.addExtension(context.make.semantics('terminateAll', all));
  }
}

/**
 * A condition is evaluated here whenever a variable changes. A filter of variables and of their events is therefore
 * accepted only when it lets through every change that can make the condition true.
 */
export function checkConditionFilter(context: DialectContext, draft: ElementDraft): void {
  const filter = zeebeElement(draft.base, 'conditionalFilter');
  const read = (zeebeName: string, camundaName: string): Written | null =>
    filled(
      filter === null
        ? camundaAttribute(context, draft.base, camundaName)
        : ownAttribute(context, filter, zeebeName),
    );
  const [names, events] = [read('variableNames', 'variableName'), read('variableEvents', 'variableEvents')];
  // Camunda's rules of execution apply the filter, but no variable is ever deleted here.
  if (
    (context.isCamunda7Proper || context.rules.checksConditionsAtEachUpdate) &&
    (events?.text.split(',') ?? []).every((kind) => /^\s*(?:create|update)\s*$/.test(kind))
  )
    return;
  const leavesOut = (list: Written | null, needed: readonly string[]): Written | null => {
    const listed = list?.text.split(',').map((item) => item.trim());
    return listed !== undefined && needed.some((item) => !listed.includes(item)) ? list : null;
  };
  const narrow =
    leavesOut(names, namesIn(draft.bpmn('condition')[0])) ?? leavesOut(events, ['create', 'update']);
  if (narrow === null) return;
  const attribute =
    narrow === names ? (filter === null ? 'variableName' : 'variableNames') : 'variableEvents';
  const message = `${attribute} ${shown(narrow.text)} of ${labelOf(draft.base)} is not executed: the condition is evaluated whenever one of its variables is created or updated; remove the filter, or express it in the condition`;
  refuse(context, 'SUTRA.DIALECT.EXTENSION_REFUSED', narrow, message);
}

export function namesIn(expression: XmlElement | undefined): readonly string[] {
  try {
    return compileExpression(expression?.text ?? 'null', 'camunda').names;
  } catch {
    // The BPMN reader reports the invalid expression.
    return [];
  }
}

function rootOf({ roots }: DialectContext, { base }: ElementDraft, reference: string): XmlElement | null {
  return roots.get((attributeOf(base, reference) ?? '').trim().replace(/^[^:]*:/, '')) ?? null;
}

function rootAttribute({ document }: DialectContext, root: XmlElement | null, name: string): Written | null {
  const attribute = root === null ? null : findAttribute(root, name);
  return root === null || attribute === null ? null : writtenAttribute(document, root, attribute);
}
