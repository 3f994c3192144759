/** Translates the job of a Zeebe task: its type, retries, headers and priority. */
import type { XmlElement } from '../../data/xml/document.ts';
import { shown } from '../../data/xml/shown.ts';
import { filled, stringLiteral, trimmed, type Written } from '../../data/xml/source-text.ts';
import { ANY_JOB_TYPE } from '../../model/vendor-model.ts';
import { valueProblem } from '../../notations/bpmn/q-values.ts';
import { type DialectContext, labelOf, textAt, refuse } from '../dialect-context.ts';
import type { ElementDraft } from '../element-draft.ts';
import { makeCall, makeComputedCall, bindPlaceholder } from '../task-drafts.ts';
import { ownAttribute, ownChildren, zeebeElement } from '../vendor-settings.ts';
import { addPriority } from '../work-priority.ts';
import { constantText, feelOfZeebe, isZeebeExpression } from './expressions.ts';

/**
 * @param definition has `type` and `retries`
 * @param holder the BPMN element whose extensions have the headers and the priority
 */
export function bindJob(
  context: DialectContext,
  draft: ElementDraft,
  definition: XmlElement,
  holder: XmlElement,
): void {
  const type = ownAttribute(context, definition, 'type');
  if (type === null) {
    const message = `the ${definition.localName} of ${labelOf(holder)} has no type; add one`;
    refuse(context, 'SUTRA.DIALECT.VALUE_INVALID', textAt(context, definition, ''), message);
    bindPlaceholder(context, draft);
    return;
  }
  const channel = constantText(type);
  if (channel === null) makeComputedCall(context, draft, feelOfZeebe(type));
  else makeCall(context, draft, channel);
  addRetries(context, draft, filled(ownAttribute(context, definition, 'retries')));
  addHeaders(context, draft, [
    zeebeElement(holder, 'taskHeaders'),
    ...ownChildren(definition, 'taskHeaders'),
  ]);
  addJobPriority(context, draft, holder, trimmed(channel ?? { ...type, text: ANY_JOB_TYPE }));
}

function addRetries(context: DialectContext, draft: ElementDraft, retries: Written | null): void {
  if (retries === null) return;
  if (!isZeebeExpression(retries) && !/^\s*\d{1,9}\s*$/.test(retries.text)) {
    const message = `the retries ${shown(retries.text)} of ${labelOf(draft.base)} must be a whole number, or FEEL after =`;
    refuse(context, 'SUTRA.DIALECT.VALUE_INVALID', retries, message);
    return;
  }
  const expression = isZeebeExpression(retries) ? feelOfZeebe(retries) : retries;
  draft.addExtension(context.make.semantics('jobRetries', retries, { expression }));
}

/** If two headers have the same key, the later one counts. */
function addHeaders(
  context: DialectContext,
  draft: ElementDraft,
  lists: readonly (XmlElement | null)[],
): void {
  const headers = new Map<string, { readonly name: Written; readonly value: Written }>();
  for (const header of lists.flatMap((list) => (list === null ? [] : ownChildren(list, 'header')))) {
    const name = filled(ownAttribute(context, header, 'key'));
    const value = ownAttribute(context, header, 'value');
    // Camunda leaves out a header whose value is empty. Source: TaskHeadersTransformer.
    if (value?.text === '') continue;
    if (name !== null && value !== null) headers.set(name.text, { name, value });
  }
  const plainNames = new Set<string>();
  for (const { name, value } of headers.values()) {
    const hasBreaks = /[\t\n\r]/.test(value.text);
    const key = name.text.toLowerCase();
    const isPlain = !hasBreaks && valueProblem('header-name', name.text) === null && !plainNames.has(key);
    // A reserved name becomes a `q:header` too, so that it is reported and left out like any other reserved header.
    if (isPlain || key.startsWith('sutra-park-')) {
      plainNames.add(key);
      draft.addExtension(context.make.q('header', name, { name, value: stringLiteral(value) }));
    } else {
      draft.addExtension(context.make.semantics('jobHeader', name, { name, value }));
    }
  }
}

/** The priority of the process applies to tasks that have none of their own. */
function addJobPriority(
  context: DialectContext,
  draft: ElementDraft,
  holder: XmlElement,
  channel: Written,
): void {
  for (const element of [holder, draft.base, context.process]) {
    const definition = element === null ? null : zeebeElement(element, 'jobPriorityDefinition');
    const priority = definition === null ? null : ownAttribute(context, definition, 'priority');
    if (priority === null) continue;
    addPriority(
      context,
      draft,
      channel,
      priority,
      isZeebeExpression(priority) ? feelOfZeebe(priority) : null,
    );
    return;
  }
}
