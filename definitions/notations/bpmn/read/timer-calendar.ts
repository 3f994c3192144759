/** Reads `q:calendar`, which lets a timer count and fire on open days only. */
import { nearestName } from '../../../../base/nearest-name.ts';
import { quoteText } from '../../../../base/quote-text.ts';
import { attributeOf, type XmlElement } from '../../../data/xml/document.ts';
import { everyDay, type OpenDays } from '../../../model/time/open-days.ts';
import {
  calendarMisfitOf,
  NO_HOURS,
  NO_OPEN_DAY,
  ONLY_DAYS,
  openTimesOf,
} from '../../../model/time/open-times.ts';
import type { TimerDefinition } from '../../../model/time/timer-definition.ts';
import { writtenTimeOf } from '../../../model/time/timer-times.ts';
import { qChild, type ReadContext } from './context.ts';

/** Gives the timer its calendar, if it names one. Returns null after reporting an error. */
export function withCalendar(
  context: ReadContext,
  definition: XmlElement,
  timer: TimerDefinition,
  text: string,
): TimerDefinition | null {
  const element = qChild(definition, 'calendar');
  const name = element && attributeOf(element, 'name');
  if (element === null || name === null) return timer;
  const { calendars, report } = context;
  const calendar = calendars === undefined ? everyDay(name) : calendars.find((each) => each.name === name);
  if (calendar === undefined) {
    const similar = nearestName(name, calendars?.map((each) => each.name) ?? []);
    const remedy = similar === null ? 'add it under calendars' : `did you mean ${quoteText(similar)}?`;
    report.error(
      'SUTRA.BPMN.CALENDAR_UNKNOWN',
      element,
      `package.yaml has no calendar ${quoteText(name)}; ${remedy}`,
    );
    return null;
  }
  const problem = context.rules.isOfOtherEngine
    ? 'the file is made for another engine'
    : problemOf(timer, calendar, text);
  if (problem === null) return { ...timer, calendar };
  const message = `${quoteText(text)} cannot have the calendar ${quoteText(name)}: ${problem}`;
  report.at('SUTRA.BPMN.TIMER_INVALID', timer.place, message);
  return null;
}

function problemOf(timer: TimerDefinition, calendar: OpenDays, text: string): string | null {
  const time = writtenTimeOf(timer);
  if (time === null) return null;
  // The value no longer shows the units. `PT48H` may be meant as working hours, and `P1W` as five days or as seven.
  if (time.kind === 'duration' && !/^P\d+D$/.test(text)) return ONLY_DAYS;
  if (/^R.*\/P[^/]*T[^/]*$/.test(text)) return NO_HOURS;
  const misfit = calendarMisfitOf(time);
  if (misfit !== null || time.kind !== 'cycle') return misfit;
  // The times of any other cycle depend on when it begins.
  const isFixed = 'text' in time.cycle || ('start' in time.cycle && time.cycle.start !== null);
  const times = isFixed ? openTimesOf(time, { ...calendar, closedDays: [] }, 0, 0) : null;
  return times === NO_OPEN_DAY ? times : null;
}
