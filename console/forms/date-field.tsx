/**
 * This field for dates and times stores what was typed, or says why it cannot. The field of form-js turns any digits into some
 * date, and rounds times. The values have the same formats as its own, and the calendar is the browser's.
 */
import { Datetime, Description, Errors, Label } from '@bpmn-io/form-js-viewer';
import { useRef, useState } from 'preact/hooks';
import { isSame } from './data.ts';
import { frameClass, stateClass, type FieldProps } from './field-props.ts';
import {
  DATE_PATTERN,
  HAS_12_HOURS,
  isMistake,
  readDate,
  readTime,
  showDate,
  showTime,
  twoDigits,
  type Mistake,
} from './typed-text.ts';

interface DateSettings {
  subtype?: 'date' | 'time' | 'datetime';
  dateLabel?: string;
  timeLabel?: string;
  use24h?: boolean;
  /** A time must be a multiple of so many minutes. */
  timeInterval?: number;
  timeSerializingFormat?: 'utc_offset' | 'utc_normalized' | 'no_timezone';
  disallowPassedDates?: boolean;
  /** The engine sets this for a `date-time` of a JSON Schema, which is invalid without seconds. */
  hasSeconds?: boolean;
}

type DateValue = string | Mistake | null;
type Typed = readonly string[];

const MINUTES_OF_DAY = 24 * 60;

const has12Hours = ({ use24h }: DateSettings): boolean => use24h !== true && HAS_12_HOURS;
const dayOf = (at: Date): string =>
  `${at.getFullYear()}-${twoDigits(at.getMonth() + 1)}-${twoDigits(at.getDate())}`;
const minutesOf = (at: Date): number => at.getHours() * 60 + at.getMinutes();

function valueOf(typed: Typed, field: DateSettings): DateValue {
  const [dateText = '', timeText = ''] = typed;
  if (`${dateText}${timeText}`.trim() === '') return null;
  const { subtype = 'date', timeInterval = 1 } = field;
  const today = dayOf(new Date());
  const day = subtype === 'time' ? today : readDate(dateText);
  if (day === null) {
    const patterns = [...new Set([DATE_PATTERN, 'yyyy-mm-dd'])].join(' or ');
    return { typed, problem: `Enter a date that exists, as ${patterns}.` };
  }
  if (field.disallowPassedDates === true && day < today)
    return { typed, problem: 'The date must not be in the past.' };
  if (subtype === 'date') return day;
  const minutes = readTime(timeText, has12Hours(field));
  if (minutes === null)
    return { typed, problem: `Enter a time, such as ${showTime(15 * 60, has12Hours(field))}.` };
  if (minutes % timeInterval > 0)
    return { typed, problem: `Enter a time in steps of ${timeInterval} minutes.` };
  const moment = serialized(`${day}T${showTime(minutes, false)}`, field);
  if (moment === null)
    return { typed, problem: 'This time does not exist, because the clocks change on that day.' };
  return subtype === 'time' ? moment.slice(moment.indexOf('T') + 1) : moment;
}

/** Adds the time zone to a local date and time. Returns null if the zone skips that time. */
function serialized(
  local: string,
  { timeSerializingFormat: format = 'no_timezone', hasSeconds }: DateSettings,
): string | null {
  if (format === 'no_timezone') return local;
  const at = new Date(local);
  if (!local.endsWith(showTime(minutesOf(at), false))) return null;
  if (format === 'utc_normalized')
    return at.toISOString().replace(':00.000Z', hasSeconds === true ? ':00Z' : 'Z');
  const offset = at.getTimezoneOffset();
  return `${local}${offset > 0 ? '-' : '+'}${showTime(Math.abs(offset), false)}`;
}

function textsOf(value: DateValue, field: DateSettings): Typed {
  if (value === null || isMistake(value)) return value?.typed ?? [];
  if ((field.subtype ?? 'date') === 'date') return [showDate(value)];
  const at = new Date(field.subtype === 'time' ? `${dayOf(new Date())}T${value}` : value);
  return Number.isNaN(at.getTime())
    ? ['', value]
    : [showDate(dayOf(at)), showTime(minutesOf(at), has12Hours(field))];
}

export function DateField(props: FieldProps<DateSettings, DateValue>) {
  const { field, value = null, domId, errors } = props;
  const [typed, setTyped] = useState<Typed>([]);
  // The typed text stays for as long as it spells the value.
  const [dateText = '', timeText = ''] = isSame(valueOf(typed, field), value) ? typed : textsOf(value, field);
  const enter = (date: string, time: string): void => {
    const next = [field.subtype === 'time' ? '' : date, time];
    setTyped(next);
    props.onChange({ value: valueOf(next, field) });
  };
  const { subtype = 'date' } = field;
  return (
    <div class={frameClass('datetime', props)}>
      <div class="fjs-vertical-group">
        {subtype !== 'time' && (
          <Part {...props} kind="date" text={dateText} enter={(text) => enter(text, timeText)} />
        )}
        {subtype !== 'date' && (
          <Part {...props} kind="time" text={timeText} enter={(text) => enter(dateText, text)} />
        )}
      </div>
      <Description id={`${domId}-description`} description={field.description} />
      <Errors id={`${domId}-error-message`} errors={errors} />
    </div>
  );
}

DateField.config = Datetime.config;

interface PartProps extends FieldProps<DateSettings, DateValue> {
  kind: 'date' | 'time';
  text: string;
  enter: (text: string) => void;
}

function Part(props: PartProps) {
  const { kind, text, enter, field, domId, errors, disabled, readonly } = props;
  const id = `${domId}-${kind}`;
  const isRequired = field.validate?.required === true;
  const label = kind === 'date' ? field.dateLabel : (field.timeLabel ?? 'Time');
  const { timeInterval = 1 } = field;
  const step = timeInterval > 1 ? timeInterval : 30;
  return (
    <div class="fjs-datetime-subsection">
      <Label htmlFor={id} label={label} required={isRequired} collapseOnEmpty={false} />
      <div class={`fjs-input-group${stateClass(props)}`}>
        <input
          id={id}
          class="fjs-input"
          type="text"
          autoComplete="off"
          placeholder={kind === 'date' ? DATE_PATTERN : has12Hours(field) ? 'hh:mm AM' : 'hh:mm'}
          list={kind === 'time' ? `${id}-choices` : undefined}
          value={text}
          disabled={disabled}
          readOnly={readonly}
          required={isRequired}
          aria-invalid={errors.length > 0}
          aria-describedby={`${domId}-description ${domId}-error-message`}
          onInput={(event) => enter(event.currentTarget.value)}
          onBlur={props.onBlur}
          onFocus={props.onFocus}
        />
        {kind === 'time' ? (
          <datalist id={`${id}-choices`}>
            {Array.from({ length: MINUTES_OF_DAY / step }, (_, index) => (
              <option value={showTime(index * step, has12Hours(field))} />
            ))}
          </datalist>
        ) : (
          <Calendar {...props} />
        )}
      </div>
    </div>
  );
}

function Calendar({ text, enter, disabled, readonly }: PartProps) {
  const calendar = useRef<HTMLInputElement>(null);
  return (
    <span class="calendar">
      <button
        type="button"
        class="quiet"
        title="Open the calendar"
        disabled={disabled || readonly}
        onClick={() => calendar.current?.showPicker()}
      >
        <svg class="icon" viewBox="0 0 24 24" aria-hidden="true">
          <path d="M4 6h16v14H4zM4 10h16M8 3v4M16 3v4" />
        </svg>
      </button>
      <input
        ref={calendar}
        type="date"
        value={readDate(text) ?? ''}
        onChange={({ currentTarget }) => enter(currentTarget.value && showDate(currentTarget.value))}
      />
    </span>
  );
}
