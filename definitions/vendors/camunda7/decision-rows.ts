/** A business rule task whose output parameters read `decisionResult` keeps the rows in a local variable of that name. */
import { attributeOf, type XmlElement } from '../../data/xml/document.ts';
import { shown } from '../../data/xml/shown.ts';
import { filled, type Written } from '../../data/xml/source-text.ts';
import { DECISION_RESULT, FORMS_OF_ROWS } from '../../feel/camunda/juel/decision-result.ts';
import { RESULT_FORMS } from '../../feel/camunda/names.ts';
import { type DialectContext, textAt, refuse } from '../dialect-context.ts';
import type { ElementDraft } from '../element-draft.ts';
import { addInputs, addOutputs } from '../task-drafts.ts';
import { camundaAttribute, camundaElements, ownChildren } from '../vendor-settings.ts';

export function hasDecisionResult(context: DialectContext, { base }: ElementDraft): boolean {
  const isRead = context.isCamunda7 && context.isExactJuel;
  if (!isRead || filled(camundaAttribute(context, base, 'decisionRef')) === null) return false;
  const reads = ({ text, children }: XmlElement): boolean =>
    /(?<![\w.])decisionResult\b/.test(text) || children.some(reads);
  const outputs = camundaElements(base, 'inputOutput').flatMap((io) => ownChildren(io, 'outputParameter'));
  // The task may already use a variable named `decisionResult`, or define its result with `q:call`.
  const isTaken =
    base.attributes.some(
      ({ localName, value }) => localName.startsWith('resultVariable') && value === DECISION_RESULT,
    ) ||
    outputs.some((output) => attributeOf(output, 'name') === DECISION_RESULT) ||
    base.children.some(({ children }) => children.some(({ localName }) => localName === 'call'));
  return !isTaken && outputs.some(reads);
}

/** @param mapping `mapDecisionResult`, the form in which `result` gets the rows */
export function keepRows(
  context: DialectContext,
  draft: ElementDraft,
  result: Written | null,
  mapping: Written | null,
): void {
  const element = draft.base;
  const variable = textAt(context, element, DECISION_RESULT);
  addInputs(context, draft, [{ target: variable, source: textAt(context, element, 'null'), element }]);
  draft.addExtension(context.make.q('output', variable, { variable }));
  if (result === null) return;
  const { text } = mapping ?? { text: 'resultList' };
  const form = RESULT_FORMS.find((each) => each === text);
  if (form === undefined) {
    const message = `mapDecisionResult is ${shown(text)}; write one of ${RESULT_FORMS.join(', ')}`;
    refuse(context, 'SUTRA.DIALECT.VALUE_INVALID', mapping ?? result, message);
  } else
    addOutputs(context, draft, [
      { target: result, source: textAt(context, element, FORMS_OF_ROWS[form]), element },
    ]);
}
