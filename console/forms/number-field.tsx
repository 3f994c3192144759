/**
 * This number field keeps every digit. The field of form-js rounds to about 15, and keeps a copy of its value that can overwrite
 * later typing. The form's data has a string if JavaScript would round the number.
 */
import {
  Description,
  Errors,
  Label,
  Numberfield,
  useSingleLineTemplateEvaluation,
} from '@bpmn-io/form-js-viewer';
import { Decimal } from 'decimal.js';
import { useState } from 'preact/hooks';
import { isSame } from './data.ts';
import { frameClass, stateClass, type FieldProps } from './field-props.ts';
import { isMistake, readNumber, showNumber, type Mistake } from './typed-text.ts';

/** The engine keeps this many digits of a number. */
const MAX_DIGITS = 34;
const NUMBER = /^-?(?:\d+\.?\d*|\.\d+)$/;
const Exact = Decimal.clone({ precision: 100 });

interface NumberSettings {
  label?: string;
  decimalDigits?: number;
  increment?: string;
  serializeToString?: boolean;
  appearance?: { prefixAdorner?: string; suffixAdorner?: string };
}

type NumberValue = number | string | Mistake | null;

export function plainDigits(number: number | string): string {
  return new Exact(number).toFixed();
}

/** @param text digits with a decimal point */
function valueOf(text: string, { serializeToString }: NumberSettings): NumberValue {
  // Trailing zeros stay: in a string, 1.50 is not 1.5.
  if (serializeToString === true) return new Exact(text).toFixed(text.split('.')[1]?.length ?? 0);
  return new Exact(text).equals(Number(text)) ? Number(text) : plainDigits(text);
}

function typedValueOf(typed: string, field: NumberSettings): NumberValue {
  if (typed.trim() === '') return null;
  const digits = readNumber(typed);
  return isMistake(digits) ? digits : valueOf(digits, field);
}

function textOf(value: NumberValue): string {
  if (isMistake(value)) return value.typed.join('');
  return showNumber(typeof value === 'number' ? plainDigits(value) : (value ?? ''));
}

/** Returns the error to show if the engine cannot store a number, and otherwise null. */
export function numberError(value: unknown, { serializeToString }: NumberSettings): string | null {
  if (typeof value !== 'string' || !NUMBER.test(value)) return null;
  const isKept = serializeToString === true || new Exact(value).precision() <= MAX_DIGITS;
  return isKept ? null : `A number can have at most ${MAX_DIGITS} significant digits.`;
}

export function NumberField(props: FieldProps<NumberSettings, NumberValue>) {
  const { field, value = null, domId, errors, disabled, readonly } = props;
  const [typed, setTyped] = useState('');
  // The typed text, such as `1.0`, stays for as long as it spells the value.
  const text = isSame(typedValueOf(typed, field), value) ? typed : textOf(value);
  const enter = (entered: string): void => {
    setTyped(entered);
    props.onChange({ value: typedValueOf(entered, field) });
  };
  const step = (event: KeyboardEvent): void => {
    if (readonly || !['ArrowUp', 'ArrowDown'].includes(event.key) || isMistake(value)) return;
    event.preventDefault();
    const size = new Exact(field.increment || `1e-${field.decimalDigits ?? 0}`);
    const [sign, rounding] = event.key === 'ArrowUp' ? [1, Exact.ROUND_FLOOR] : [-1, Exact.ROUND_CEIL];
    enter(showNumber(new Exact(value ?? 0).toNearest(size, rounding).plus(size.times(sign)).toFixed()));
  };
  const isRequired = field.validate?.required === true;
  return (
    <div class={frameClass('number', props)}>
      <Label htmlFor={domId} label={field.label} required={isRequired} />
      <div class={`fjs-input-group${stateClass(props)}`}>
        <Adornment template={field.appearance?.prefixAdorner} borders="border-right border-radius-left" />
        <input
          id={domId}
          class="fjs-input"
          type="text"
          autoComplete="off"
          value={text}
          disabled={disabled}
          readOnly={readonly}
          required={isRequired}
          aria-invalid={errors.length > 0}
          aria-describedby={`${domId}-description ${domId}-error-message`}
          onInput={(event) => enter(event.currentTarget.value)}
          onKeyDown={step}
          onBlur={props.onBlur}
          onFocus={props.onFocus}
        />
        <Adornment template={field.appearance?.suffixAdorner} borders="border-left border-radius-right" />
      </div>
      <Description id={`${domId}-description`} description={field.description} />
      <Errors id={`${domId}-error-message`} errors={errors} />
    </div>
  );
}

NumberField.config = {
  ...Numberfield.config,
  sanitizeValue({ value, formField }: { value: unknown; formField: NumberSettings }): NumberValue {
    const text = typeof value === 'number' ? plainDigits(value) : value;
    return typeof text === 'string' && NUMBER.test(text) ? valueOf(text, formField) : null;
  },
};

function Adornment({ template = '', borders }: { template: string | undefined; borders: string }) {
  const text: unknown = useSingleLineTemplateEvaluation(template, { debug: true });
  if (typeof text !== 'string' || text === '') return null;
  return (
    <span class={`fjs-input-adornment ${borders}`}>
      <span class="fjs-input-adornment-text">{text}</span>
    </span>
  );
}
