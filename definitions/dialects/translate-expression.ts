/** Expressions of BPMN that are written in JUEL. */
import type { XmlElement } from '../xml/document.ts';
import { joined, writtenText } from '../xml/source-text.ts';
import { type DialectContext, made } from './dialect-context.ts';
import { feelOfJuel } from './juel/written.ts';

const EXPRESSIONS: ReadonlySet<string> = new Set([
  'conditionExpression',
  'condition',
  'loopCardinality',
  'completionCondition',
  'loopCondition',
  'activationCondition',
  'timeDuration',
  'timeDate',
  'timeCycle',
  'transformation',
  'from',
]);

/** `#{` is that of other engines too. */
export function startsAsJuel(text: string): boolean {
  return /^\s*\$\{/.test(text);
}

export function isJuelExpression(text: string): boolean {
  return /^\s*[$#]\{/.test(text);
}

/** Null: the element is no such expression. */
export function translateExpression(context: DialectContext, element: XmlElement): XmlElement | null {
  // Timers are often text around an expression, as `R3/PT${hours}H`.
  const isComposedTime = element.localName.startsWith('time') && /^\s*[RP\d*][^"]*[$#]\{/.test(element.text);
  if (!EXPRESSIONS.has(element.localName) || !(isJuelExpression(element.text) || isComposedTime)) return null;
  const whenMissing = element.localName === 'condition' ? 'false' : 'fails';
  const translated = feelOfJuel(context, writtenText(context.document, element), whenMissing);
  // Camunda 7 also takes a string of digits for a number of instances.
  const isCount =
    element.localName === 'loopCardinality' && translated !== null && !/^\d+$/.test(translated.text);
  const feel = isCount ? joined(translated, ['number(string(', translated, '))']) : translated;
  // Reported: the reader need not say it again.
  return context.make.feel(element, feel ?? made(context, element, 'null'));
}
