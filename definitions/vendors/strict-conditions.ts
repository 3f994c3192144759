/**
 * Camunda 7 and 8 stop at a condition that they cannot decide, where BPMN takes it for false.
 * Sources: UelExpressionCondition (7), ExpressionProcessor (8).
 */
import type { XmlElement } from '../data/xml/document.ts';
import { hasBehaviour } from '../edition.ts';
import { type DialectContext, textAt } from './dialect-context.ts';
import type { ElementDraft } from './element-draft.ts';

/** A condition that gives null is an incident. */
export function useStrictConditions(context: DialectContext, process: ElementDraft): void {
  if (
    !hasBehaviour(context, 'strict-conditions') ||
    !(context.isCamunda7 || context.isCamunda8) ||
    !hasCondition(process.base)
  )
    return;
  process.addExtension(context.make.semantics('strictConditions', textAt(context, process.base, '')));
}

function hasCondition({ localName, children }: XmlElement): boolean {
  return (
    localName === 'conditionExpression' || localName === 'completionCondition' || children.some(hasCondition)
  );
}
