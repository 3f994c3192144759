/** Timers: a duration, a date or a cycle, written down or as FEEL. */
import { quoteText } from '../../../../base/quote-text.ts';
import type { XmlElement } from '../../../data/xml/document.ts';
import type { TimerDefinition, TimerDialect, TimerKind } from '../../../model/time/timer-definition.ts';
import { assumesUtc, isWrittenTime, parseTimerText } from '../../../model/time/timer-text.ts';
import { bpmnChildren, label, placeOf, type ReadContext } from './context.ts';
import { withCalendar } from './timer-calendar.ts';

const KINDS = { timeDuration: 'duration', timeDate: 'date', timeCycle: 'cycle' } as const;

const UNKNOWN_TIMES = {
  duration: { kind: 'duration', durationMs: null },
  date: { kind: 'date', dueAtMs: null },
  cycle: { kind: 'cycle', cycle: null },
} as const;

/** Reads a `timerEventDefinition`. Returns null after reporting an error. BPMN 2.0.2 §10.5.5. */
export function readTimer(
  context: ReadContext,
  event: XmlElement,
  definition: XmlElement,
): TimerDefinition | null {
  const [time, second] = Object.entries(KINDS).flatMap(([localName, kind]) =>
    bpmnChildren(definition, localName).map((element) => ({ element, kind })),
  );
  if (time === undefined || second !== undefined) {
    const message = `the timer of ${label(event)} needs exactly one timeDuration, timeDate or timeCycle`;
    context.report.error('SUTRA.BPMN.TIMER_MISSING', second?.element ?? definition, message);
    return null;
  }
  const dialect = context.timerDialect ?? null;
  const plain = readTime(context, event, time.element, time.kind, dialect);
  const timer = plain && withCalendar(context, definition, plain, time.element.text.trim());
  if (timer === null || dialect === null) return timer;
  // The dialect says how to read a computed text, and what a start in the past means.
  const isPeriod = timer.kind === 'cycle' && timer.cycle !== null && 'period' in timer.cycle;
  return timer.expression !== null || isPeriod ? { dialect, ...timer } : timer;
}

function readTime(
  context: ReadContext,
  event: XmlElement,
  element: XmlElement,
  kind: TimerKind,
  dialect: TimerDialect | null,
): TimerDefinition | null {
  const text = element.text.trim();
  const place = placeOf(context, element);
  if (text === '') {
    context.report.at('SUTRA.BPMN.TIMER_INVALID', place, `${element.localName} of ${label(event)} is empty`);
    return null;
  }
  if (!isWrittenTime(kind, text, dialect)) {
    const expression = context.expressions.formal(element);
    return expression === null ? null : { ...UNKNOWN_TIMES[kind], expression, place };
  }
  const time = parseTimerText(kind, text, dialect);
  if (typeof time === 'string') {
    const at = context.report.placeInText(element, element.text.indexOf(text));
    context.report.at('SUTRA.BPMN.TIMER_INVALID', at, `${time}; FEEL starts with "="`);
    return null;
  }
  if (dialect !== null && assumesUtc(text, dialect)) {
    const message = `${quoteText(text)} names no time zone and is read in UTC, where Camunda uses the zone of its server; if that was another, add the zone`;
    context.report.warning('SUTRA.BPMN.TIMER_ZONE_ASSUMED', element, message);
  }
  return { ...time, expression: null, place, ...(/P\d+M$/.test(text) && { monthsText: text }) };
}
