/** `implementation="decision:<id or name>"` of a business rule task, and what goes into the decision. */
import type { XmlAttribute, XmlElement } from '../../../data/xml/document.ts';
import { attributeOf, findAttribute } from '../../../data/xml/document.ts';
import { shown } from '../../../data/xml/shown.ts';
import type { Decision } from '../../../dmn/decisions.ts';
import { allColumnsOf } from '../../../dmn/file-decisions.ts';
import { RESULT_FORMS } from '../../../feel/camunda/names.ts';
import type { Implementation } from '../../../model/model.ts';
import type { BpmnCode } from '../codes.ts';
import { readBinding } from './binding.ts';
import { label, qChild, qChildren, type ReadContext } from './context.ts';
import { findDecisionFile } from './package-files.ts';
import { rejectQ } from './q.ts';

/** A business rule task writes this before the id or the name of a decision. */
export const DECISION_PREFIX = 'decision:';
/** A task may name a file of `rules/` instead, for all its decisions. */
export const DECISION_FILE = /^[^:]+\.dmn$/;

/** Returns null if the attribute names no usable decision, which has been reported. */
export function readDecision(
  context: ReadContext,
  element: XmlElement,
  attribute: XmlAttribute,
): Implementation | null {
  rejectQ(context, element, ['source', 'alias', 'header', 'timeout', 'retry'], 'a decision is made at once');
  if (DECISION_FILE.test(attribute.value)) {
    rejectQ(context, element, ['call'], 'a file is one of this package');
    const decision = findDecisionFile(context, element, attribute.value, allColumnsOf);
    return decision === null ? null : { kind: 'decision', decision };
  }
  const call = qChild(element, 'call');
  if (call !== null) return readCalledDecision(context, element, attribute, call);
  const decision = readOwnDecision(context, element, attribute);
  return decision === null ? null : { kind: 'decision', decision };
}

/** With `q:call` the decision may be of another deployment, and its id may be computed. */
function readCalledDecision(
  context: ReadContext,
  element: XmlElement,
  attribute: XmlAttribute,
  call: XmlElement,
): Implementation | null {
  const binding = readBinding(context, call);
  const form = RESULT_FORMS.find((known) => known === attributeOf(call, 'result')) ?? null;
  const reference = attribute.value.slice(DECISION_PREFIX.length).trim();
  if (reference.startsWith('=')) {
    const decisionId = context.expressions.attribute(element, 'implementation', DECISION_PREFIX.length);
    return decisionId === null
      ? null
      : { kind: 'decision', decision: null, call: { decisionId, binding, form } };
  }
  const byId = context.decisions.called(reference);
  const found = context.decisions.find(reference);
  if (byId === null && found.kind === 'unknown' && reference !== '') {
    const message = `${unknownDecision(context, element, reference, found.known)}; it must come from another deployment of the tenant`;
    context.report.warning('SUTRA.BPMN.DECISION_ELSEWHERE', element, message);
    return { kind: 'decision', decision: null, call: { decisionId: reference, binding, form } };
  }
  const decision = byId ?? readOwnDecision(context, element, attribute);
  if (decision === null) return null;
  const own = decision.byCamunda ?? decision;
  return { kind: 'decision', decision: own, call: { decisionId: own.id ?? reference, binding, form } };
}

function readOwnDecision(
  context: ReadContext,
  element: XmlElement,
  attribute: XmlAttribute,
): Decision | null {
  const reference = attribute.value.slice(DECISION_PREFIX.length);
  const found = context.decisions.find(reference);
  const refuse = (code: BpmnCode, message: string): null => {
    context.report.attributeError(code, element, attribute, message);
    return null;
  };
  switch (found.kind) {
    case 'assumed':
    case 'found':
      if (found.kind === 'found' && !context.decisions.isStored)
        checkParams(context, element, found.decision);
      return found.decision;
    case 'unknown':
      return refuse('SUTRA.BPMN.DECISION_UNKNOWN', unknownDecision(context, element, reference, found.known));
    case 'not-callable':
      return refuse(
        'SUTRA.BPMN.DECISION_UNKNOWN',
        `${label(element)} names ${shown(reference)}, which is a business knowledge model: only decisions call it; name a decision or a decision service`,
      );
    case 'ambiguous': {
      const files = found.places.map(({ file, line }) => `${file ?? '?'}:${String(line ?? 1)}`);
      const message = `${label(element)} names the decision ${shown(reference)}, which is in ${files.slice(0, 3).join(', ')}; name it by an id or a name that only one has`;
      return refuse('SUTRA.BPMN.DECISION_AMBIGUOUS', message);
    }
    case 'uncertain':
      return null;
  }
}

function unknownDecision(
  { report }: ReadContext,
  element: XmlElement,
  reference: string,
  known: readonly string[],
): string {
  const hint = known.length === 0 ? '; rules/ has no decision' : report.suggest(reference.trim(), known);
  return `${label(element)} names ${shown(reference)}, but no decision of the package has that id or name${hint}`;
}

/** Reports parameters that the decision does not take, which would otherwise be silently ignored. */
function checkParams({ report }: ReadContext, element: XmlElement, { name, inputs }: Decision): void {
  const known = inputs.map((input) => input.name);
  for (const param of qChildren(element, 'param')) {
    const attribute = findAttribute(param, 'name');
    if (attribute === null || known.includes(attribute.value)) continue;
    const hint = known.length === 0 ? '; it has none' : report.suggest(attribute.value, known);
    const message = `the decision ${shown(name)} has no input ${shown(attribute.value)}${hint}`;
    report.attributeError('SUTRA.BPMN.DECISION_INPUT_UNKNOWN', param, attribute, message);
  }
}
