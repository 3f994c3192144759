/** Translates the timers and compensation events that Camunda 7 reads differently from BPMN. */
import { attributeOf, type XmlElement } from '../../data/xml/document.ts';
import { shown } from '../../data/xml/shown.ts';
import { type DialectContext, labelOf, textAt, refuse, warnOfDifference } from '../dialect-context.ts';
import type { ElementDraft } from '../element-draft.ts';
import { namesIn } from '../event-definitions.ts';

/** Applies Camunda 7's reading of a timer definition. @param around its ancestors, outermost first */
export function mapTimer(context: DialectContext, draft: ElementDraft, around: readonly XmlElement[]): void {
  if (!context.isCamunda7) return;
  draft.changeChildren((time) => {
    const [, period] = /^\s*R\d*\/(P[\w.]+)\s*$/.exec(time.text) ?? [];
    if (time.localName !== 'timeDuration' || period === undefined) return time;
    const message = `this duration is written as a cycle; the timer fires once, after ${period}, as in Camunda 7`;
    warnOfDifference(context, textAt(context, time, ''), message);
    return { ...time, text: period };
  });
  const [scope, event] = around.slice(-2);
  if (scope?.localName !== 'process' || event?.localName !== 'startEvent') return;
  for (const time of draft.children.filter(({ localName }) => localName.startsWith('time'))) {
    const isTranslated = !draft.base.children.includes(time) && attributeOf(time, 'language') === 'feel';
    // No instance exists yet, so the name can only be that of a bean.
    const [name] = isTranslated ? namesIn(time) : [];
    if (name === undefined) continue;
    const code = context.workerValues.find(({ variable }) => variable === name)?.code.text.trim();
    const message = `the timer of ${labelOf(event)} reads ${shown(code ?? name)}, but a timer that starts instances has no variables or beans; write the time into the model`;
    refuse(context, 'SUTRA.DIALECT.EXPRESSION_REFUSED', textAt(context, event, ''), message);
  }
}

/** Camunda 7 accepts a compensation boundary event without a handler, and undoes nothing for it. */
export function allowIdleCompensation(context: DialectContext, event: ElementDraft): void {
  if (context.isCamunda7 && event.bpmn('compensateEventDefinition').length > 0)
    event.addExtension(context.make.semantics('optionalHandler', textAt(context, event.base, '')));
}
