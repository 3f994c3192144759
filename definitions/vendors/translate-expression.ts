/** Translates BPMN's expression elements from JUEL or a script language into FEEL. */
import { attributeOf, type XmlElement } from '../data/xml/document.ts';
import { joined, trimmed, writtenText } from '../data/xml/source-text.ts';
import { isFeelLanguage } from '../notations/bpmn/expressions.ts';
import { feelOfScript } from './camunda7/values.ts';
import { type DialectContext, textAt, type ValueSite } from './dialect-context.ts';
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

/** Whether the text begins with `${`. `#{` does not count, because other engines use it too. */
export function startsAsJuel(text: string): boolean {
  return /^\s*\$\{/.test(text);
}

export function isJuelExpression(text: string): boolean {
  return /^\s*[$#]\{/.test(text);
}

/** Translates an element that holds an expression of another language. It returns null for any other element. */
export function translateExpression(
  context: DialectContext,
  element: XmlElement,
  siteOf: () => ValueSite | null,
): XmlElement | null {
  if (!EXPRESSIONS.has(element.localName)) return null;
  const placed = (): DialectContext => ({
    ...context,
    site: context.unboundTasks === 'refuse' ? null : siteOf(),
  });
  // Timers are often text around an expression, as `R3/PT${hours}H`.
  const isComposedTime = element.localName.startsWith('time') && /^\s*[RP\d*][^"]*[$#]\{/.test(element.text);
  if (!isJuelExpression(element.text) && !isComposedTime) return translateCondition(placed, element);
  const whenMissing = element.localName === 'condition' ? 'false' : 'fails';
  const translated = feelOfJuel(placed(), writtenText(context.document, element), whenMissing);
  // Camunda 7 also takes a string of digits for a number of instances.
  const isCount =
    element.localName === 'loopCardinality' && translated !== null && !/^\d+$/.test(translated.text);
  const feel = isCount ? joined(translated, ['number(string(', translated, '))']) : translated;
  // A failed translation has been reported. The placeholder keeps the BPMN reader from reporting it again.
  return context.make.feel(element, feel ?? textAt(context, element, 'null'));
}

/** Translates a Camunda 7 condition that is written as a script. */
function translateCondition(placed: () => DialectContext, element: XmlElement): XmlElement | null {
  const language = attributeOf(element, 'language') ?? 'feel';
  if (!element.localName.startsWith('condition') || isFeelLanguage(language) || /xpath/i.test(language))
    return null;
  const context = placed();
  if (!context.isCamunda7 || element.text.trim() === '') return null;
  const script = trimmed(writtenText(context.document, element));
  const feel = feelOfScript(context, language, script, element.localName === 'condition' ? 'event' : 'value');
  return context.make.feel(element, feel ?? textAt(context, element, 'null'));
}
