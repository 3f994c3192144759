/** Puts expressions and timers into the few words of a label. */
import type { FlowTimer } from '../../notations/flows/flow.ts';

const MAX_LENGTH = 52;
const TAIL_LENGTH = 21;

/** A long text loses its middle, because the conditions of one gateway often differ only at their ends. */
export function brief(text: string): string {
  const characters = Array.from(text.replace(/^\s*=/, '').replaceAll(/\s+/g, ' ').trim());
  if (characters.length <= MAX_LENGTH) return characters.join('');
  const head = characters.slice(0, MAX_LENGTH - TAIL_LENGTH - 3).join('');
  const tail = characters.slice(-TAIL_LENGTH).join('');
  return `${head.replace(/ \S{0,12}$/, '')} … ${tail.replace(/^\S{0,12} /, '')}`;
}

export function conditionWords(expression: string): string {
  return brief(expression).replace(/^not\(([\p{L}\d_.]+)\)$/u, 'not $1');
}

export function times(count: string): string {
  return count === '1' ? 'once' : `${brief(count)} times`;
}

/** Gives words such as "2 days" or "daily at 02:00". An expression, or a rare form, stays as it is. */
export function timerWords(kind: FlowTimer['kind'], value: string): string {
  const text = brief(value);
  if (kind === 'at')
    return text.replace(/^(\d{4}-\d\d-\d\d)T(\d\d:\d\d)(?::00)?(?=[Z+[-])/, '$1 $2 ').replace(/ Z$/, ' UTC');
  if (kind === 'after') return durationWords(text) ?? text;
  const [, count = '', period = text] = /^R(\d*)\/([^/]+)$/.exec(text) ?? [];
  const interval = durationWords(period)?.replace(/^1 (\w+)$/, '$1');
  if (interval === undefined) return cronWords(text) ?? text;
  return count === '' ? `every ${interval}` : `every ${interval},\n${times(count)}`;
}

const DURATION =
  /^P(?=.*\d)(?:(\d+)Y)?(?:(\d+)M)?(?:(\d+)W)?(?:([\d.]+)D)?(?:T(?:([\d.]+)H)?(?:([\d.]+)M)?(?:([\d.]+)S)?)?$/;
const UNITS = ['year', 'month', 'week', 'day', 'hour', 'minute', 'second'];

function durationWords(text: string): string | null {
  const match = DURATION.exec(text);
  if (match === null) return null;
  return UNITS.flatMap((unit, index) => {
    const count = match[index + 1];
    return count === undefined ? [] : `${count} ${unit}${count === '1' ? '' : 's'}`;
  }).join(' ');
}

const TIME_OF_DAY = /^(\d\d?) (\d\d?) (\*|\d\d?) \* (\S+)( [A-Za-z]+\/\S+| UTC)?$/;
const DAYS = ['Sundays', 'Mondays', 'Tuesdays', 'Wednesdays', 'Thursdays', 'Fridays', 'Saturdays'];

function cronWords(text: string): string | null {
  if (text === '0 * * * *') return 'every hour';
  const minutes = Number(/^\*\/(\d+)(?: \*){4}$/.exec(text)?.[1]);
  if (minutes > 1 && 60 % minutes === 0) return `every ${minutes} minutes`;
  const [, minute = '', hour = '', day, weekday = '', zone = ''] = TIME_OF_DAY.exec(text) ?? [];
  const days = day === undefined ? null : dayWords(day, weekday.toUpperCase());
  return days && `${days} at ${hour.padStart(2, '0')}:${minute.padStart(2, '0')}${zone}`;
}

function dayWords(day: string, weekday: string): string | null {
  if (weekday === '*') return day === '*' ? 'daily' : `monthly on day ${day}`;
  if (day !== '*') return null;
  if (weekday === '1-5' || weekday === 'MON-FRI') return 'weekdays';
  return (
    DAYS.find((name, index) => weekday === String(index) || weekday === name.slice(0, 3).toUpperCase()) ??
    null
  );
}
